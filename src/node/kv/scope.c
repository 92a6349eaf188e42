#include "node/kv/scope.h"

#include "node/kv/store.h"

/* Only our own writes fill a scope. Beyond the limit prefixes merge, and our waits lose: a member that has refused
 * another key under a merged prefix does not confirm them. */
enum { KV_SCOPE_PREFIXES_MAX = 16, KV_SCOPE_PREFIX_MAX = KV_SCOPE_SIZE_MAX / KV_SCOPE_PREFIXES_MAX - 1 };

/* Truncates a key to `size_max` bytes. A shorter key keeps its terminating zero, so that it is no prefix of a longer
 * key. */
static struct kv_horizon_record prefix_of_key(const char *key, size_t key_size, size_t size_max) {
    struct kv_horizon_record prefix = {.size = (uint8_t)min_u64(key_size + 1, size_max)};
    memcpy(prefix.prefix, key, (size_t)min_u64(key_size, size_max));
    return prefix;
}

void kv_scope_add_write(struct kv_written_keys *written, const char *key, size_t key_size, uint64_t time) {
    const struct kv_horizon_record added = prefix_of_key(key, key_size, KV_SCOPE_PREFIX_MAX);
    written->since = written->prefixes.count > 0 ? min_u64(written->since, time) : time;
    for (unsigned i = 0; i < written->prefixes.count; i++) {
        if (kv_horizon_has_key(&written->prefixes.all[i], added.prefix, added.size)) {
            return;
        }
    }
    kv_prefix_horizons_add(&written->prefixes, &added, KV_SCOPE_PREFIXES_MAX);
}

struct kv_scope kv_scope_of(const struct kv_written_keys *written) {
    struct kv_scope scope = {.since = written->since};
    struct selkie_writer out = {scope.prefixes, sizeof scope.prefixes, false};
    for (unsigned i = 0; i < written->prefixes.count; i++) {
        selkie_put_u8(&out, written->prefixes.all[i].size);
        selkie_put(&out, written->prefixes.all[i].prefix, written->prefixes.all[i].size);
    }
    scope.size = (uint16_t)(sizeof scope.prefixes - out.left);
    return scope;
}

void kv_scope_add_refusal(struct kv_prefix_horizons *refused, const struct kv_update *update) {
    struct kv_horizon_record added = prefix_of_key(update->key, update->key_size, KV_HORIZON_PREFIX_MAX);
    added.time = update->time;
    kv_prefix_horizons_add(refused, &added, KV_PREFIX_HORIZONS_MAX);
}

/* Returns true if a refused record may concern a write in the scope: a prefix of the scope and that of the refusal
 * begin alike for the length of the shorter one, and the refusal is not older than the scope's first write. The scope
 * is untrusted, so its last prefix may be cut short, which only makes it cover more keys. */
static bool overlaps_scope(const struct kv_scope *scope, const struct kv_horizon_record *refusal) {
    for (size_t at = 0; at < scope->size; at += 1 + (size_t)scope->prefixes[at]) {
        const size_t size = (size_t)min_u64(scope->prefixes[at], scope->size - at - 1);
        if (memcmp(scope->prefixes + at + 1, refusal->prefix, (size_t)min_u64(size, refusal->size)) == 0) {
            return refusal->time >= scope->since;
        }
    }
    return scope->size == 0; /* a mark without a scope covers all keys */
}

bool kv_scope_has_refusal(const struct kv_scope *scope, const struct kv_prefix_horizons *refused) {
    for (unsigned i = 0; i < refused->count; i++) {
        if (overlaps_scope(scope, &refused->all[i])) {
            return true;
        }
    }
    return false;
}
