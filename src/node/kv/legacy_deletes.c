#include "node/kv/legacy_deletes.h"

#include <stdlib.h>

#include "node/kv/store.h"

/* A List is about a range of one writer's times, so we need the values in that order. */
struct legacy_value {
    uint64_t writer, time;
    struct kv_entry *entry; /* NULL: a List has deleted it */
};

struct legacy_index {
    struct legacy_value *values;
    size_t count;
};

static int compare_legacy_values(const void *one, const void *other) {
    const struct legacy_value *left = one;
    const struct legacy_value *right = other;
    const int order = kv_compare(left->writer, right->writer);
    return order != 0 ? order : kv_compare(left->time, right->time);
}

/* Returns false if out of memory. */
static bool index_legacy_values(selkie_node *node, struct legacy_index *index) {
    index->count = (size_t)node->kv->entries.visible_count;
    index->values = node_allocate(node, index->count * sizeof *index->values);
    if (index->values == NULL) {
        return false;
    }
    struct kv_name name = {"", 0, NULL};
    for (size_t i = 0; i < index->count; i++) {
        struct kv_entry *entry = kv_entries_next_visible(node, &name);
        index->values[i] = (struct legacy_value){entry->tag, entry->time, entry};
        name = kv_entry_name(entry);
    }
    qsort(index->values, index->count, sizeof *index->values, compare_legacy_values);
    return true;
}

static size_t first_legacy_value_after(const struct legacy_index *index, uint64_t writer, uint64_t time) {
    const struct legacy_value key = {writer, time, NULL};
    size_t low = 0;
    size_t high = index->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_legacy_values(&index->values[middle], &key) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The version of the delete is lost. Writers are even, so the next tag is above the value and below any later write.
 * Returns false if out of memory. */
static bool delete_legacy_value(selkie_node *node, struct legacy_value *value) {
    struct kv_update update = kv_entry_to_update(node, value->entry);
    update.tag |= 1;
    update.is_lasting = true;
    kv_update_make_tombstone(node, &update);
    if (kv_entries_put(node, value->entry, &update, 0) == NULL) {
        return false;
    }
    value->entry = NULL;
    return true;
}

/* Returns false if out of memory. */
static bool apply_legacy_list(selkie_node *node, const struct legacy_index *index, struct kv_legacy_list list) {
    uint64_t listed = list.after;
    for (size_t i = first_legacy_value_after(index, list.writer, list.after); i < index->count; i++) {
        struct legacy_value *value = &index->values[i];
        if (value->writer != list.writer || value->time > list.last) {
            break;
        }
        while (listed < value->time) {
            const uint64_t step = kv_get_number(&list.steps);
            listed = step != 0 ? listed + step : NEVER;
        }
        if (listed != value->time && value->entry != NULL && !delete_legacy_value(node, value)) {
            return false;
        }
    }
    return true;
}

int kv_legacy_deletes_load(selkie_node *node, struct kv_file_reader reader) {
    struct legacy_index index;
    if (node->kv->entries.visible_count == 0) {
        return 0;
    }
    if (!index_legacy_values(node, &index)) {
        return SELKIE_NODE_E_NO_MEMORY;
    }
    bool has_memory = true;
    struct kv_record record;
    while (has_memory && kv_file_reader_next(&reader, &record)) {
        if (record.type == KV_LEGACY_LIST) {
            has_memory = apply_legacy_list(node, &index, record.legacy_list);
        }
    }
    node_release(node, index.values, index.count * sizeof *index.values);
    return has_memory ? 0 : SELKIE_NODE_E_NO_MEMORY;
}
