/* Compares, validates and renews identities with the callbacks of the application's identity type. */
#include "engine/identity.h"

#include "base/inline.h"
#include "base/memory.h"

/* Returns true if `a` replaces `b`, which is another identity with the same address. The application's callback
 * decides. Without one, the larger big-endian number after the address wins (P1.3). */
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

/* Replaces *identity with its successor, which the callback `renew` makes, so that we can rejoin (P8.6). Returns false,
 * and changes nothing, if there is none, or if it does not win against the original: the other members would ignore
 * it. */
OUTLINE bool identity_renew(const struct selkie_identity_type *type, struct identity *identity) {
    struct identity renewed = *identity;
    /* The library's own callback needs the sizes in the type, so it gets the type as its context. The cast through
     * uintptr_t only removes the const. */
    bool is_built_in = type->renew == selkie_renew_by_one;
    void *ctx = is_built_in ? (void *)(uintptr_t)type : type->ctx;
    if (!type->renew || !type->renew(ctx, renewed.as.bytes)) {
        return false;
    }
    if (identity_equal(type, renewed.as.bytes, identity->as.bytes) ||
        !identity_wins(type, renewed.as.bytes, identity->as.bytes)) {
        return false;
    }
    *identity = renewed;
    return true;
}

/* A `renew` callback that increments the bytes after the address as a big-endian number: the last byte below 0xff is
 * incremented, and the bytes after it become 0. Returns false if the number would overflow. */
bool selkie_renew_by_one(void *ctx, void *identity) {
    const struct selkie_identity_type *type = (const struct selkie_identity_type *)ctx;
    unsigned char *bytes = (unsigned char *)identity;
    unsigned carry_start = type->size; /* the start of the trailing 0xff bytes */
    while (carry_start > type->addr_size && bytes[carry_start - 1] == 0xff) {
        carry_start--;
    }
    if (carry_start == type->addr_size) {
        return false;
    }
    bytes[carry_start - 1]++;
    memset(bytes + carry_start, 0, (size_t)(type->size - carry_start));
    return true;
}
