#include "node/kv/prefix_horizons.h"

#include "node/kv/store.h"

_Static_assert(sizeof(struct kv_horizon_record) * 2 * KV_PREFIX_HORIZONS_MAX <= KV_RECORD_MAX,
               "all Horizons fit into the space of one record");

bool kv_horizon_has_key(const struct kv_horizon_record *horizon, const char *key, size_t key_size) {
    return horizon->size <= key_size && memcmp(horizon->prefix, key, horizon->size) == 0;
}

static int compare_prefixes(const struct kv_horizon_record *one, const struct kv_horizon_record *other) {
    const int order = memcmp(one->prefix, other->prefix, (size_t)min_u64(one->size, other->size));
    return order != 0 ? order : kv_compare(one->size, other->size);
}

static uint8_t common_prefix_size(const struct kv_horizon_record *one, const struct kv_horizon_record *other) {
    uint8_t size = 0;
    while (size < one->size && size < other->size && one->prefix[size] == other->prefix[size]) {
        size++;
    }
    return size;
}

static void remove_horizon(struct kv_prefix_horizons *horizons, unsigned index) {
    horizons->count--;
    memmove(&horizons->all[index], &horizons->all[index + 1], (horizons->count - index) * sizeof *horizons->all);
}

/* Inserts a horizon in the order of prefixes. If its prefix is already there, only the later time is kept. */
static void insert_horizon(struct kv_prefix_horizons *horizons, struct kv_horizon_record horizon) {
    unsigned index = 0;
    while (index < horizons->count && compare_prefixes(&horizons->all[index], &horizon) < 0) {
        index++;
    }
    struct kv_horizon_record *at = &horizons->all[index];
    if (index < horizons->count && compare_prefixes(at, &horizon) == 0) {
        at->time = max_u64(at->time, horizon.time);
        return;
    }
    memmove(at + 1, at, (horizons->count - index) * sizeof *at);
    *at = horizon;
    horizons->count++;
}

/* Replaces the two horizons with the longest common prefix by one horizon for that prefix. The array is sorted, so they
 * are adjacent. */
static void merge_closest_horizons(struct kv_prefix_horizons *horizons) {
    unsigned first = 0;
    uint8_t longest = 0;
    for (unsigned i = 0; i + 1 < horizons->count; i++) {
        const uint8_t size = common_prefix_size(&horizons->all[i], &horizons->all[i + 1]);
        if (size > longest) {
            first = i;
            longest = size;
        }
    }
    struct kv_horizon_record merged = horizons->all[first];
    merged.size = longest;
    merged.time = max_u64(merged.time, horizons->all[first + 1].time);
    remove_horizon(horizons, first);
    remove_horizon(horizons, first);
    insert_horizon(horizons, merged);
}

void kv_prefix_horizons_prune(selkie_node *node, uint64_t horizon_of_all_keys) {
    struct kv_prefix_horizons *horizons = &node->kv->prefix_horizons;
    for (unsigned i = horizons->count; i-- > 0;) {
        if (horizons->all[i].time <= horizon_of_all_keys) {
            remove_horizon(horizons, i);
        }
    }
}

void kv_prefix_horizons_add(struct kv_prefix_horizons *horizons, const struct kv_horizon_record *horizon,
                            unsigned count_max) {
    insert_horizon(horizons, *horizon);
    if (horizons->count > count_max) {
        merge_closest_horizons(horizons);
    }
}

void kv_prefix_horizons_raise(selkie_node *node, const struct kv_horizon_record *raised) {
    struct kv_horizon_record horizon = *raised;
    horizon.time = min_u64(horizon.time, kv_wall_clock(node));
    kv_prefix_horizons_add(&node->kv->prefix_horizons, &horizon, KV_PREFIX_HORIZONS_MAX);
}

bool kv_prefix_horizons_write(const selkie_node *node, struct selkie_writer *out) {
    const struct kv_prefix_horizons *horizons = &node->kv->prefix_horizons;
    if (horizons->count > 0 && kv_is_full(out)) {
        return false;
    }
    for (unsigned i = 0; i < horizons->count; i++) {
        kv_record_write(out, &(struct kv_record){.type = KV_HORIZON, .horizon = horizons->all[i]}, 0);
    }
    return true;
}
