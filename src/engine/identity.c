/* Compares, validates and renews identities with the callbacks of the application's identity type. */
#include "engine/identity.h"

#include "base/generation.h"
#include "base/inline.h"
#include "base/memory.h"

/* Returns true if `a` replaces `b`, which is another identity with the same address. The application's callback
 * decides. Without one, the larger generation wins (P1.3). */
bool identity_wins(const struct selkie_identity_type *type, const void *a, const void *b) {
    if (!type->wins) { /* the addresses are equal, so only the bytes after them decide */
        return memcmp(a, b, type->size) > 0;
    }
    struct identity aligned_a, aligned_b;
    identity_copy(type, &aligned_a, a);
    identity_copy(type, &aligned_b, b);
    return type->wins(type->ctx, aligned_a.as.bytes, aligned_b.as.bytes) &&
           !type->wins(type->ctx, aligned_b.as.bytes, aligned_a.as.bytes); /* P1.2: if each wins, neither does */
}

bool identity_is_accepted(const struct selkie_identity_type *type, const void *identity) {
    struct identity aligned;
    identity_copy(type, &aligned, identity);
    return type->is_valid_address(type->ctx, aligned.as.bytes);
}

OUTLINE bool identity_renew(const struct selkie_identity_type *type, struct identity *ours, const void *rival) {
    memcpy(ours->as.bytes, rival, (size_t)type->addr_size + type->generation_size);
    return generation_raise(type, ours->as.bytes) && !identity_equal(type, ours->as.bytes, rival) &&
           identity_wins(type, ours->as.bytes, rival);
}
