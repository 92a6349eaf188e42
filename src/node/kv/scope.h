/* A mark says that a member's writes have arrived. That may be false after we have refused a record, but only for
 * earlier writes to the key of that record. So a mark has a *scope*, which covers the keys that its member has written,
 * and a session ignores a mark only if it has refused a record in that scope (P43.16). Both ends summarise keys as
 * prefixes, which may cover too many keys, but never too few. The sets of prefixes reuse the types of
 * prefix_horizons.h. */
#ifndef SELKIE_NODE_KV_SCOPE_H
#define SELKIE_NODE_KV_SCOPE_H

#include "node/kv/prefix_horizons.h"

/* The writes and endorsements of this process. */
struct kv_written_keys {
    struct kv_prefix_horizons prefixes; /* without times */
    uint64_t since;                     /* the earliest time, once there is a prefix */
};

void kv_scope_add_write(struct kv_written_keys *written, const char *key, size_t key_size, uint64_t time);
struct kv_scope kv_scope_of(const struct kv_written_keys *written);

void kv_scope_add_refusal(struct kv_prefix_horizons *refused, const struct kv_update *update);

/* Returns true if a refused record may be a write in this scope, or may have replaced one. */
bool kv_scope_has_refusal(const struct kv_scope *scope, const struct kv_prefix_horizons *refused);

#endif
