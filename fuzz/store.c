#include "fuzz/store.h"

#include "fuzz/input.h"
#include "node/call.h"
#include "node/kv/session.h"

static const struct kv_entry *next_entry(const selkie_node *node, struct kv_cursor *cursor) {
    return kv_entries_next_by_hash(node, cursor, UINT64_MAX);
}

/* ---- Copies ---- */

struct store_copy store_copy(const selkie_node *node) {
    struct store_copy copy = {0};
    for (struct kv_cursor cursor = {0}; next_entry(node, &cursor) != NULL;) {
        copy.count++;
    }
    copy.updates = calloc(copy.count + 1, sizeof *copy.updates);
    FUZZ_MUST(copy.updates != NULL);
    struct kv_cursor cursor = {0};
    for (size_t i = 0; i < copy.count; i++) {
        struct kv_update update = kv_entry_to_update(node, next_entry(node, &cursor));
        char *bytes = malloc(update.key_size + update.value_size);
        FUZZ_MUST(bytes != NULL);
        update.key = memcpy(bytes, update.key, update.key_size);
        update.value = memcpy(bytes + update.key_size, update.value, update.value_size);
        copy.updates[i] = update;
    }
    return copy;
}

void store_copy_free(struct store_copy *copy) {
    for (size_t i = 0; i < copy->count; i++) {
        free((void *)(uintptr_t)copy->updates[i].key);
    }
    free(copy->updates);
}

/* ---- Properties ---- */

static void must_cover(const selkie_node *node, const struct kv_update *earlier) {
    const struct kv_entry *entry = kv_entries_find_for(node, earlier);
    if (entry == NULL) { /* the node's timers may have been due */
        FUZZ_MUST(earlier->is_tombstone && earlier->ttl_us == 1);
        return;
    }
    FUZZ_MUST(entry->time > earlier->time || (entry->time == earlier->time && entry->tag >= earlier->tag));
    if (entry->time == earlier->time && entry->tag == earlier->tag && !earlier->is_tombstone) {
        FUZZ_MUST(!entry->is_tombstone && entry->value_size == earlier->value_size);
        FUZZ_MUST(memcmp(kv_entry_value(entry), earlier->value, earlier->value_size) == 0);
        FUZZ_MUST(earlier->ttl_us == 0 ? entry->expires_at == NEVER : entry->expires_at >= node->now + earlier->ttl_us);
    }
}

void store_must_cover(const selkie_node *node, const struct store_copy *copy) {
    for (size_t i = 0; i < copy->count; i++) {
        must_cover(node, &copy->updates[i]);
    }
}

void store_must_add_up(const selkie_node *node) {
    const struct kv_entries *entries = &node->kv->entries;
    struct kv_entries expected = {0};
    struct kv_cursor cursor = {0};
    for (const struct kv_entry *entry; (entry = next_entry(node, &cursor)) != NULL;) {
        const struct kv_name name = kv_entry_name(entry);
        FUZZ_MUST(kv_entries_find(node, &name) == entry);
        expected.tombstone_count += entry->is_tombstone;
        expected.spaces[entry->space].size += entry->is_tombstone ? 0 : kv_cost(entry->key_size, entry->value_size);
        expected.total_sum += kv_entry_is_hidden(entry) ? 0 : cursor.hash;
        expected.visible_count += kv_entry_is_visible(entry);
        expected.digest += kv_entry_is_visible(entry) ? cursor.hash : 0;
    }
    FUZZ_MUST(entries->visible_count == expected.visible_count && entries->tombstone_count == expected.tombstone_count);
    for (unsigned i = 0; i < KV_SPACES; i++) {
        FUZZ_MUST(entries->spaces[i].size == expected.spaces[i].size);
    }
    FUZZ_MUST(entries->total_sum == expected.total_sum && entries->digest == expected.digest);
}

/* ---- Frames ---- */

void store_inject_frame(selkie_node *node, const struct selkie_inet *sender, unsigned flags, const void *records,
                        size_t size) {
    const struct kv_link *link = kv_link_find(node, sender);
    const uint32_t session = (link != NULL ? link->session.id : 0) + (flags & FRAME_OF_NEW_SESSION ? 1u : 0u);
    unsigned char frame[10 + STORE_RECORDS_MAX];
    struct selkie_writer out = {frame, sizeof frame, false};
    const bool is_next = link != NULL && (flags & FRAME_IS_FIRST) == 0;
    kv_put_number(&out,
                  is_next ? kv_link_position(link, link->session.received_count, link->session.received_hash) : 0);
    FUZZ_MUST(selkie_put(&out, records, size));
    const size_t frame_size = sizeof frame - out.left;
    unsigned char *exact = malloc(frame_size); /* so that reading beyond the end is noticed */
    FUZZ_MUST(exact != NULL);
    call_begin(node);
    kv_links_receive(node, sender, session, memcpy(exact, frame, frame_size), frame_size);
    call_end(node, 0);
    free(exact);
}
