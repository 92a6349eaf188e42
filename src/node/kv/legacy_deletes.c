#include "node/kv/legacy_deletes.h"

#include <stdlib.h>

#include "node/kv/store.h"

struct kv_legacy_version {
    uint64_t writer, time;
    struct kv_entry *entry; /* NULL: it is a time of the vector, or a List has deleted the value */
};

static int compare_legacy_versions(const void *one, const void *other) {
    const struct kv_legacy_version *left = one;
    const struct kv_legacy_version *right = other;
    const int order = kv_compare(left->writer, right->writer);
    return order != 0 ? order : kv_compare(left->time, right->time);
}

/* Returns the index of the first version that is not lower. */
static size_t search_legacy_versions(const struct kv_legacy_versions *versions, uint64_t writer, uint64_t time) {
    const struct kv_legacy_version key = {writer, time, NULL};
    size_t low = 0;
    size_t high = versions->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (compare_legacy_versions(&versions->all[middle], &key) < 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Returns false if out of memory. */
static bool allocate_legacy_versions(selkie_node *node, struct kv_legacy_versions *versions, size_t count) {
    versions->all = count > 0 ? node_allocate(node, count * sizeof *versions->all) : NULL;
    versions->count = versions->all != NULL ? count : 0;
    return versions->count == count;
}

static void sort_legacy_versions(struct kv_legacy_versions *versions) {
    if (versions->count > 0) {
        qsort(versions->all, versions->count, sizeof *versions->all, compare_legacy_versions);
    }
}

static void free_legacy_versions(selkie_node *node, struct kv_legacy_versions *versions) {
    node_release(node, versions->all, versions->count * sizeof *versions->all);
    *versions = (struct kv_legacy_versions){0};
}

/* Turns the update of a value into the tombstone that deletes it. The file does not have the version of that delete, so
 * we use the value's tag plus 1, which sets the lowest bit because the numbers of writers are even. That version is
 * above the value's, and below that of any later write. */
static void delete_legacy_version(const selkie_node *node, struct kv_update *update) {
    update->tag |= 1;
    update->is_lasting = true;
    kv_update_make_tombstone(node, update);
}

/* ---- Lists. These functions return false if out of memory. ---- */

/* Fills `values` with all visible entries, sorted by writer and time, so that a List can find the entries in its range.
 * Returns false if out of memory. */
static bool index_legacy_values(selkie_node *node, struct kv_legacy_versions *values) {
    if (!allocate_legacy_versions(node, values, (size_t)node->kv->entries.visible_count)) {
        return false;
    }
    struct kv_name name = {"", 0, NULL};
    for (size_t i = 0; i < values->count; i++) {
        struct kv_entry *entry = kv_entries_next_visible(node, &name);
        values->all[i] = (struct kv_legacy_version){entry->tag, entry->time, entry};
        name = kv_entry_name(entry);
    }
    sort_legacy_versions(values);
    return true;
}

/* Deletes each value of the List's writer that has a time in (list.after, list.last] and is not listed. Both the values
 * and the listed times ascend, and a step of 0 ends the List. Returns false if out of memory. */
static bool apply_legacy_list(selkie_node *node, const struct kv_legacy_versions *values, struct kv_legacy_list list) {
    uint64_t listed_time = list.after;
    for (size_t i = search_legacy_versions(values, list.writer, list.after + 1); i < values->count; i++) {
        struct kv_legacy_version *value = &values->all[i];
        if (value->writer != list.writer || value->time > list.last) {
            break;
        }
        while (listed_time < value->time) {
            const uint64_t step = kv_get_number(&list.steps);
            listed_time = step != 0 ? listed_time + step : NEVER;
        }
        if (listed_time == value->time || value->entry == NULL) {
            continue;
        }
        struct kv_update update = kv_entry_to_update(node, value->entry);
        delete_legacy_version(node, &update);
        if (kv_entries_put(node, value->entry, &update, 0) == NULL) {
            return false;
        }
        value->entry = NULL;
    }
    return true;
}

/* Deletes the loaded values that the Lists of the file leave out (P39.28). Returns false if out of memory. */
static bool apply_legacy_lists(selkie_node *node, struct kv_file_reader reader) {
    struct kv_legacy_versions values;
    struct kv_record record;
    bool has_memory = index_legacy_values(node, &values);
    while (has_memory && kv_file_reader_next(&reader, &record)) {
        if (record.type == KV_LEGACY_LIST) {
            has_memory = apply_legacy_list(node, &values, record.legacy_list);
        }
    }
    free_legacy_versions(node, &values);
    return has_memory;
}

/* ---- The version vector ---- */

/* Returns the number of deltas, and stores their ends unless `ends` is NULL. */
static size_t read_delta_ends(struct kv_file_reader reader, struct kv_legacy_version *ends) {
    size_t count = 0;
    struct kv_record record;
    while (kv_file_reader_next(&reader, &record)) {
        if (record.type != KV_LEGACY_DELTA_END) {
            continue;
        }
        if (ends != NULL) {
            ends[count] = (struct kv_legacy_version){record.legacy_list.writer, record.legacy_list.last, NULL};
        }
        count++;
    }
    return count;
}

/* Builds the version vector of the file. The deltas of a writer have no gaps, so the end of its last delta is its time
 * in the vector. Returns false if out of memory. */
static bool load_legacy_vector(selkie_node *node, const struct kv_file_reader *reader) {
    struct kv_legacy_versions ends;
    if (!allocate_legacy_versions(node, &ends, read_delta_ends(*reader, NULL))) {
        return false;
    }
    read_delta_ends(*reader, ends.all);
    sort_legacy_versions(&ends);
    size_t count = 0;
    for (size_t i = 0; i < ends.count; i++) {
        if (i + 1 == ends.count || ends.all[i + 1].writer != ends.all[i].writer) {
            ends.all[count++] = ends.all[i];
        }
    }
    struct kv_legacy_versions *vector = &node->kv->legacy_vector;
    const bool has_memory = allocate_legacy_versions(node, vector, count);
    for (size_t i = 0; i < vector->count; i++) {
        vector->all[i] = ends.all[i];
    }
    free_legacy_versions(node, &ends);
    return has_memory;
}

/* Applies the deletes that a file of version 0.3 has no tombstones for. The vector of a damaged file is not used. Such
 * a file may have lost the write that replaced a value, and the vector would then make that value look deleted. */
int kv_legacy_deletes_load(selkie_node *node, const struct kv_file_reader *reader) {
    kv_legacy_deletes_free(node);
    bool has_memory = apply_legacy_lists(node, *reader);
    if (has_memory && reader->state != SELKIE_KV_FILE_DAMAGED) {
        has_memory = load_legacy_vector(node, reader);
    }
    return has_memory ? 0 : SELKIE_NODE_E_NO_MEMORY;
}

/* Turns an update into a tombstone if our file of version 0.3 shows that it was deleted (P39.28). The caller has found
 * that we lack its key. If its time is not after the vector's time for its writer, we once had this write, so it must
 * have been deleted. Values with a TTL are exempt: a wrong clock may have made them expire too early. */
bool kv_legacy_deletes_apply(const selkie_node *node, struct kv_update *update) {
    const struct kv_legacy_versions *vector = &node->kv->legacy_vector;
    if (update->is_ephemeral || update->ttl_us != 0) {
        return false;
    }
    const size_t index = search_legacy_versions(vector, update->tag, update->time);
    if (index == vector->count || vector->all[index].writer != update->tag) {
        return false;
    }
    delete_legacy_version(node, update);
    return true;
}

void kv_legacy_deletes_free(selkie_node *node) {
    free_legacy_versions(node, &node->kv->legacy_vector);
}
