/* The version vector: for each writer, the time up to which this node has applied all its writes. A version that the
 * vector covers and that is not in the store is dead. So a time may advance only together with its entries. */
#ifndef SELKIE_NODE_KV_WRITERS_H
#define SELKIE_NODE_KV_WRITERS_H

#include "selkie/node.h"

#include "node/kv/tree.h"

enum { KV_IDLE_WRITERS_MAX = 16384 };

struct kv_writer {
    struct kv_tree by_id;
    struct kv_tree by_age;   /* in kv_writers.idle or kv_writers.hidden */
    struct kv_tree *entries; /* by time, including tombstones */
    uint64_t id, time;
    uint64_t sum;   /* of the hashes of its values' versions */
    uint64_t age;   /* the key of by_age: `time` if it is idle, or else when it was hidden */
    uint32_t index; /* in kv_writers.slots, and in each backlog */
    bool is_idle;   /* it has no entries, and is not ephemeral */

    /* Of an ephemeral writer. */
    struct selkie_inet member;
    bool is_hidden;         /* the member is not active */
    bool has_hidden_delete; /* neighbours may have missed a delete while it was hidden */
};

struct kv_writers {
    struct kv_tree *all, *idle, *hidden;
    struct kv_writer_slot {
        struct kv_writer *writer; /* NULL: the slot is free */
        uint32_t next_free;
    } * slots;
    uint32_t capacity, used, first_free; /* first_free is valid if count < used */
    uint32_t count, idle_count;
};

/* These return NULL if there is no such writer. */
struct kv_writer *kv_writer_find(const selkie_node *node, uint64_t id);
struct kv_writer *kv_writer_after(const selkie_node *node, uint64_t id);
struct kv_writer *kv_writer_oldest(struct kv_tree *idle_or_hidden);

/* Returns our time for a writer, or 0 if it is unknown. */
uint64_t kv_writer_time(const selkie_node *node, uint64_t id);

/* Returns how many writers may have entries before local writes are refused. Writers cost memory in each backlog. */
uint64_t kv_writers_limit(const selkie_node *node);

/* Adds a writer with the time 0. `member` is read if it is ephemeral. Returns NULL if out of memory. */
struct kv_writer *kv_writer_add(selkie_node *node, uint64_t id, const struct selkie_inet *member);

/* Sets the time, and offers what is new to all backlogs. */
void kv_writer_set_time(selkie_node *node, struct kv_writer *writer, uint64_t time);

/* Call this after the writer's entries have changed. */
void kv_writer_update_idle(selkie_node *node, struct kv_writer *writer);

/* Only for entries.c, which hides the entries. */
void kv_writer_set_hidden(selkie_node *node, struct kv_writer *writer, bool is_hidden);

/* Frees a writer without entries. No report may be pending, because it may refer to the writer. */
void kv_writer_forget(selkie_node *node, struct kv_writer *writer);

/* Forgets the idle writers beyond KV_IDLE_WRITERS_MAX, under the same condition. */
void kv_writers_trim(selkie_node *node);

void kv_writers_free(selkie_node *node);

#endif
