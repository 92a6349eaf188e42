#include "node/kv/writers.h"

#include "base/panic.h"
#include "node/kv/store.h"

enum { KV_SLOTS_FIRST = 16, KV_WRITERS_BASE = 16384, KV_BYTES_PER_WRITER = 1024 };

static int order_by_id(const void *id, const struct kv_tree *at) {
    return kv_compare(*(const uint64_t *)id, KV_OWNER(at, struct kv_writer, by_id)->id);
}

static int order_by_age(const void *key, const struct kv_tree *at) {
    const struct kv_writer *writer = key, *other = KV_OWNER(at, struct kv_writer, by_age);
    return writer->age != other->age ? kv_compare(writer->age, other->age) : kv_compare(writer->id, other->id);
}

struct kv_writer *kv_writer_find(const selkie_node *node, uint64_t id) {
    return KV_OWNER(kv_tree_find(node->kv->writers.all, &id, order_by_id), struct kv_writer, by_id);
}

struct kv_writer *kv_writer_after(const selkie_node *node, uint64_t id) {
    return KV_OWNER(kv_tree_after(node->kv->writers.all, &id, order_by_id), struct kv_writer, by_id);
}

struct kv_writer *kv_writer_oldest(struct kv_tree *idle_or_hidden) {
    return KV_OWNER(kv_tree_first(idle_or_hidden), struct kv_writer, by_age);
}

uint64_t kv_writer_time(const selkie_node *node, uint64_t id) {
    const struct kv_writer *writer = kv_writer_find(node, id);
    return writer != NULL ? writer->time : 0;
}

uint64_t kv_writers_limit(const selkie_node *node) {
    return KV_WRITERS_BASE + node->kv->limit / KV_BYTES_PER_WRITER;
}

static void set_writer_idle(struct kv_writers *writers, struct kv_writer *writer, bool is_idle) {
    if (writer->is_idle) {
        kv_tree_remove(&writers->idle, &writer->by_age, writer, order_by_age);
        writers->idle_count--;
    }
    writer->is_idle = is_idle;
    if (is_idle) {
        writer->age = writer->time;
        kv_tree_insert(&writers->idle, &writer->by_age, writer, order_by_age);
        writers->idle_count++;
    }
}

void kv_writer_update_idle(selkie_node *node, struct kv_writer *writer) {
    set_writer_idle(&node->kv->writers, writer, writer->entries == NULL && !kv_is_ephemeral(writer->id));
}

static bool reserve_writer_slot(selkie_node *node, uint32_t index) {
    struct kv_writers *writers = &node->kv->writers;
    struct kv_writer_slot *slots =
        node_grow_array(node, writers->slots, &writers->capacity, sizeof *slots, index, KV_SLOTS_FIRST);
    writers->slots = slots != NULL ? slots : writers->slots;
    return slots != NULL && kv_backlogs_reserve(node, index);
}

struct kv_writer *kv_writer_add(selkie_node *node, uint64_t id, const struct selkie_inet *member) {
    struct kv_writers *writers = &node->kv->writers;
    const uint32_t index = writers->count < writers->used ? writers->first_free : writers->used;
    struct kv_writer *writer = reserve_writer_slot(node, index) ? node_allocate(node, sizeof *writer) : NULL;
    if (writer == NULL) {
        return NULL;
    }
    *writer = (struct kv_writer){.id = id, .index = index};
    if (kv_is_ephemeral(id)) {
        writer->member = *member;
    }
    writers->first_free = writers->slots[index].next_free;
    writers->slots[index].writer = writer;
    writers->used += index == writers->used;
    writers->count++;
    kv_tree_insert(&writers->all, &writer->by_id, &id, order_by_id);
    kv_writer_update_idle(node, writer);
    return writer;
}

void kv_writer_set_time(selkie_node *node, struct kv_writer *writer, uint64_t time) {
    writer->time = time;
    node->kv->revision += !kv_is_ephemeral(writer->id);
    kv_writer_update_idle(node, writer);
    kv_backlogs_offer(node, writer);
}

void kv_writer_set_hidden(selkie_node *node, struct kv_writer *writer, bool is_hidden) {
    struct kv_writers *writers = &node->kv->writers;
    SELKIE_ASSERT(kv_is_ephemeral(writer->id) && writer->is_hidden != is_hidden);
    writer->is_hidden = is_hidden;
    if (is_hidden) {
        writer->age = node->now;
        kv_tree_insert(&writers->hidden, &writer->by_age, writer, order_by_age);
    } else {
        kv_tree_remove(&writers->hidden, &writer->by_age, writer, order_by_age);
    }
}

void kv_writer_forget(selkie_node *node, struct kv_writer *writer) {
    struct kv_writers *writers = &node->kv->writers;
    SELKIE_ASSERT(writer->entries == NULL && writer->sum == 0 && node->kv->reports.first == NULL);
    if (writer->is_hidden) {
        kv_writer_set_hidden(node, writer, false);
    }
    set_writer_idle(writers, writer, false);
    kv_backlogs_forget(node, writer);
    kv_tree_remove(&writers->all, &writer->by_id, &writer->id, order_by_id);
    writers->slots[writer->index] = (struct kv_writer_slot){.next_free = writers->first_free};
    writers->first_free = writer->index;
    writers->count--;
    node_release(node, writer, sizeof *writer);
}

void kv_writers_trim(selkie_node *node) {
    while (node->kv->writers.idle_count > KV_IDLE_WRITERS_MAX) {
        kv_writer_forget(node, kv_writer_oldest(node->kv->writers.idle));
    }
}

void kv_writers_free(selkie_node *node) {
    struct kv_writers *writers = &node->kv->writers;
    for (uint32_t index = 0; index < writers->used; index++) {
        node_release(node, writers->slots[index].writer, sizeof(struct kv_writer));
    }
    node_release(node, writers->slots, writers->capacity * sizeof *writers->slots);
}
