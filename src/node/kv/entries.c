#include "node/kv/entries.h"

#include "base/panic.h"
#include "node/kv/store.h"

enum { KV_ITEM_OVERHEAD = 12 }; /* in a file: more than usual, and at least half of the maximum */

/* ---- Orders ---- */

static const struct selkie_inet *member_of_writer(const struct kv_writer *writer) {
    return kv_is_ephemeral(writer->id) ? &writer->member : NULL;
}

static int order_by_name(const void *key, const struct kv_tree *at) {
    const struct kv_name *name = key;
    const struct kv_entry *entry = KV_OWNER(at, struct kv_entry, by_name);
    const int order = memcmp(name->key, entry->bytes, (size_t)kv_min(name->key_size, entry->key_size));
    if (order != 0 || name->key_size != entry->key_size) {
        return order != 0 ? order : kv_compare(name->key_size, entry->key_size);
    }
    const struct selkie_inet *member = member_of_writer(entry->writer);
    if (name->member == NULL || member == NULL) {
        return kv_compare(name->member != NULL, member != NULL);
    }
    return memcmp(name->member, member, sizeof *member);
}

static int order_by_time(const void *time, const struct kv_tree *at) {
    return kv_compare(*(const uint64_t *)time, KV_OWNER(at, struct kv_entry, by_time)->time);
}

static int order_by_expiry(const void *key, const struct kv_tree *at) {
    const struct kv_entry *entry = key, *other = KV_OWNER(at, struct kv_entry, by_expiry);
    int order = entry->kind == KV_UNDECIDED ? kv_compare(entry->date, other->date)
                                            : kv_compare(entry->expires_at, other->expires_at);
    order = order != 0 ? order : kv_compare(entry->time, other->time);
    return order != 0 ? order : kv_compare(entry->writer->id, other->writer->id);
}

/* ---- Finding ---- */

struct kv_entry *kv_entries_find(const selkie_node *node, const struct kv_name *name) {
    const struct kv_entries *entries = &node->kv->entries;
    struct kv_tree *found = kv_tree_find(entries->visible, name, order_by_name);
    found = found != NULL ? found : kv_tree_find(entries->invisible, name, order_by_name);
    return KV_OWNER(found, struct kv_entry, by_name);
}

struct kv_entry *kv_entries_next_visible(const selkie_node *node, const struct kv_name *after) {
    return KV_OWNER(kv_tree_after(node->kv->entries.visible, after, order_by_name), struct kv_entry, by_name);
}

struct kv_entry *kv_entries_after(const struct kv_writer *writer, uint64_t time) {
    return KV_OWNER(kv_tree_after(writer->entries, &time, order_by_time), struct kv_entry, by_time);
}

struct kv_entry *kv_entries_first_expiring(const selkie_node *node, enum kv_kind kind) {
    return KV_OWNER(kv_tree_first(node->kv->entries.expiring[kind]), struct kv_entry, by_expiry);
}

struct kv_name kv_item_name(const struct kv_writer *writer, const struct kv_item *item) {
    return (struct kv_name){item->key, item->key_size, member_of_writer(writer)};
}

/* ---- Indexes and sums. Between unindex_entry and index_entry, any field of an entry may change. ---- */

/* `sign` is 1 or -1 modulo 2^64. */
static void account_entry(struct kv_entries *entries, const struct kv_entry *entry, uint64_t sign) {
    const bool is_tombstone = entry->kind == KV_TOMBSTONE;
    *(is_tombstone ? &entries->tombstone_size : &entries->size) += sign * kv_cost(entry->key_size, entry->value_size);
    entries->tombstone_count += is_tombstone ? sign : 0;
    entries->visible_count += kv_entry_is_visible(entry) ? sign : 0;
    entries->digest += entry->writer->is_hidden ? 0 : sign * kv_entry_hash(entry);
    entry->writer->sum += sign * kv_entry_hash(entry);
    if (!kv_is_ephemeral(entry->writer->id)) {
        entries->file_bytes += sign * ((uint64_t)KV_ITEM_OVERHEAD + entry->key_size + entry->value_size);
    }
}

struct kv_name kv_entry_name(const struct kv_entry *entry) {
    return (struct kv_name){entry->bytes, entry->key_size, member_of_writer(entry->writer)};
}

static struct kv_tree **name_index(struct kv_entries *entries, bool is_visible) {
    return is_visible ? &entries->visible : &entries->invisible;
}

static void index_entry(selkie_node *node, struct kv_entry *entry) {
    struct kv_entries *entries = &node->kv->entries;
    const struct kv_name name = kv_entry_name(entry);
    kv_tree_insert(name_index(entries, kv_entry_is_visible(entry)), &entry->by_name, &name, order_by_name);
    kv_tree_insert(&entry->writer->entries, &entry->by_time, &entry->time, order_by_time);
    if (entry->expires_at != NEVER) {
        kv_tree_insert(&entries->expiring[entry->kind], &entry->by_expiry, entry, order_by_expiry);
        kv_wake_at(node, kv_entry_end(node, entry));
    }
    account_entry(entries, entry, 1);
}

static void unindex_entry(selkie_node *node, struct kv_entry *entry) {
    struct kv_entries *entries = &node->kv->entries;
    const struct kv_name name = kv_entry_name(entry);
    kv_tree_remove(name_index(entries, kv_entry_is_visible(entry)), &entry->by_name, &name, order_by_name);
    kv_tree_remove(&entry->writer->entries, &entry->by_time, &entry->time, order_by_time);
    if (entry->expires_at != NEVER) {
        kv_tree_remove(&entries->expiring[entry->kind], &entry->by_expiry, entry, order_by_expiry);
    }
    account_entry(entries, entry, UINT64_MAX);
}

/* ---- Changing ---- */

static void release_entry(selkie_node *node, struct kv_entry *entry) {
    unindex_entry(node, entry);
    kv_writer_update_idle(node, entry->writer);
    kv_report_removal(node, entry);
}

void kv_entries_remove(selkie_node *node, struct kv_entry *entry) {
    struct kv_writer *writer = entry->writer;
    if (entry->kind != KV_TOMBSTONE) {
        node->kv->changed_at = node->now;
        node->kv->revision += !kv_is_ephemeral(writer->id);
        kv_wake(node);
    }
    if (writer->is_hidden) {
        writer->has_hidden_delete = true;
    } else {
        kv_backlogs_miss(node, writer, entry->time,
                         entry->kind == KV_TOMBSTONE ? entry->expires_at - KV_TOMBSTONE_US : node->now);
    }
    release_entry(node, entry);
}

bool kv_entries_fit(const selkie_node *node, const struct kv_entry *old, const struct kv_item *item, uint64_t limit) {
    const uint64_t added = item->is_tombstone ? 0 : kv_cost(item->key_size, item->value_size);
    const uint64_t freed = old == NULL || old->kind == KV_TOMBSTONE ? 0 : kv_cost(old->key_size, old->value_size);
    return added <= freed || node->kv->entries.size + (added - freed) <= limit;
}

static struct kv_entry *create_entry(selkie_node *node, struct kv_writer *writer, const struct kv_item *item) {
    struct kv_entry *entry = node_allocate(node, kv_entry_allocation(item->key_size, item->value_size));
    if (entry == NULL) {
        return NULL;
    }
    const uint64_t ttl_us = item->is_tombstone ? KV_TOMBSTONE_US : item->ttl_us;
    *entry = (struct kv_entry){.writer = writer,
                               .time = item->time,
                               .expires_at = ttl_us != 0 ? node->now + ttl_us : NEVER,
                               .date = item->date,
                               .value_size = (uint16_t)item->value_size,
                               .key_size = (uint8_t)item->key_size,
                               .kind = item->is_tombstone ? KV_TOMBSTONE : KV_VALUE};
    if (item->date != 0) {
        entry->kind = item->date > kv_clock_date(node) ? KV_UNDECIDED : KV_DOUBTFUL;
    }
    struct selkie_writer bytes = {(unsigned char *)entry->bytes, item->key_size + item->value_size + 2, false};
    selkie_put(&bytes, item->key, item->key_size);
    selkie_put_u8(&bytes, 0);
    selkie_put(&bytes, item->value, item->value_size);
    selkie_put_u8(&bytes, 0);
    return entry;
}

bool kv_entries_put(selkie_node *node, struct kv_writer *writer, struct kv_entry *old, const struct kv_item *item) {
    struct kv *kv = node->kv;
    struct kv_entry *entry = create_entry(node, writer, item);
    if (entry == NULL) {
        return false;
    }
    if (old != NULL) {
        entry->is_reported = old->is_reported;
        old->is_reported = false;
        release_entry(node, old);
    }
    index_entry(node, entry);
    kv_writer_update_idle(node, writer);
    kv_report(node, entry);
    kv->entries.added_bytes += (uint64_t)KV_ITEM_OVERHEAD + entry->key_size + entry->value_size;
    kv->changed_at = node->now;
    while (kv->entries.tombstone_size > kv->limit / 4) {
        kv_entries_remove(node, kv_entries_first_expiring(node, KV_TOMBSTONE));
    }
    return true;
}

void kv_entries_set_expiry(selkie_node *node, struct kv_entry *entry, enum kv_kind kind, uint64_t expires_at) {
    const bool was_visible = kv_entry_is_visible(entry);
    SELKIE_ASSERT(entry->kind != KV_TOMBSTONE && kind != KV_TOMBSTONE);
    unindex_entry(node, entry);
    entry->kind = (uint8_t)kind;
    entry->expires_at = expires_at;
    index_entry(node, entry);
    if (kv_entry_is_visible(entry) != was_visible) {
        kv_report(node, entry);
    }
}

void kv_entries_set_time(selkie_node *node, struct kv_entry *entry, uint64_t time) {
    unindex_entry(node, entry);
    entry->time = time;
    index_entry(node, entry);
}

void kv_entries_set_hidden(selkie_node *node, struct kv_writer *writer, bool is_hidden) {
    struct kv_entries *entries = &node->kv->entries;
    if (writer->is_hidden == is_hidden) {
        return;
    }
    kv_writer_set_hidden(node, writer, is_hidden);
    entries->digest += is_hidden ? 0 - writer->sum : writer->sum;
    for (struct kv_entry *entry = kv_entries_after(writer, 0); entry != NULL;
         entry = kv_entries_after(writer, entry->time)) {
        if (entry->kind == KV_VALUE) {
            const struct kv_name name = kv_entry_name(entry);
            kv_tree_remove(name_index(entries, is_hidden), &entry->by_name, &name, order_by_name);
            kv_tree_insert(name_index(entries, !is_hidden), &entry->by_name, &name, order_by_name);
            entries->visible_count += is_hidden ? UINT64_MAX : 1;
            node->kv->changed_at = node->now;
            kv_report(node, entry);
        }
    }
}

void kv_entries_free(selkie_node *node) {
    for (int is_visible = 0; is_visible <= 1; is_visible++) {
        for (struct kv_tree *at; (at = kv_tree_dismantle(name_index(&node->kv->entries, is_visible))) != NULL;) {
            struct kv_entry *entry = KV_OWNER(at, struct kv_entry, by_name);
            node_release(node, entry, kv_entry_allocation(entry->key_size, entry->value_size));
        }
    }
}
