/* What a receiver of our deltas, a neighbour or the file, still lacks. A backlog is the receiver's version vector as it
 * will be when all that we sent has arrived. It holds no entries, so a slow receiver costs no memory. */
#ifndef SELKIE_NODE_KV_BACKLOG_H
#define SELKIE_NODE_KV_BACKLOG_H

#include "selkie/node.h"

#include "node/kv/records.h"

enum { KV_QUEUE_MAX = 4096 };

/* A ring buffer of up to KV_QUEUE_MAX ranges. */
struct kv_queue {
    struct kv_range *ranges;
    uint32_t capacity, first, count;
};

struct kv_cell {
    uint64_t time;
    uint32_t next_due;
    bool is_due;       /* it is in the list of due writers */
    bool is_corrected; /* we have ignored a delta from this neighbour, and have told it our time or refused it */
};

struct kv_backlog {
    struct kv_backlog *next;
    struct kv_cell *cells; /* by the index of the writer */
    uint32_t capacity;
    uint32_t due_count, first_due, last_due; /* the writers that may have a delta for the receiver */
    struct kv_queue lists;                   /* ranges to list */
    struct kv_queue corrections;             /* writers for which the neighbour assumes too high a time */
    struct kv_range ignored;                 /* the last delta from the neighbour that we have ignored */
    uint64_t started_at;
    uint64_t drained_bytes; /* kv_entries.added_bytes when no delta was due */
    bool is_file;           /* the file gets no ephemeral entries */
    bool has_missed_delete; /* it may hold an entry that is dead, and no delta will tell it */
    bool is_broken;         /* something for the receiver was lost, so it must start again */
};

struct kv_writer;

/* Adds a zeroed backlog to the store. Returns false if out of memory. */
bool kv_backlog_init(selkie_node *node, struct kv_backlog *backlog);
void kv_backlog_free(selkie_node *node, struct kv_backlog *backlog);

/* Starts again, with a receiver that has nothing. */
void kv_backlog_restart(selkie_node *node, struct kv_backlog *backlog);

/* Sets the receiver's time for a writer, which makes a delta due if ours is higher. */
void kv_backlog_set(selkie_node *node, struct kv_backlog *backlog, const struct kv_writer *writer, uint64_t time);

/* Returns the next writer for which a delta is due, or NULL. */
struct kv_writer *kv_backlog_first_due(const selkie_node *node, struct kv_backlog *backlog);

/* Adds a range to one of the backlog's queues. If that is not possible, the backlog is broken. */
void kv_backlog_enqueue(selkie_node *node, struct kv_backlog *backlog, struct kv_queue *queue, struct kv_range range);
struct kv_range *kv_queue_first(const struct kv_queue *queue); /* NULL: it is empty */
void kv_queue_pop(struct kv_queue *queue);

/* The following concern all backlogs. */

/* Makes sure that they have a cell with this index. Returns false if out of memory. */
bool kv_backlogs_reserve(selkie_node *node, uint32_t index);

/* Our time for a writer has advanced, or it is no longer hidden. */
void kv_backlogs_offer(selkie_node *node, const struct kv_writer *writer);

/* Returns true if some receiver lacks this version. */
bool kv_backlogs_lack(const selkie_node *node, const struct kv_writer *writer, uint64_t time);

/* This version is gone without a successor, so receivers that lack it keep what it replaced. It arrived at `since`. */
void kv_backlogs_miss(selkie_node *node, const struct kv_writer *writer, uint64_t time, uint64_t since);

/* Starts anti-entropy on all links. */
void kv_backlogs_check_links(selkie_node *node);

/* Entries in this range were found dead, so all receivers but `source` get a list. */
void kv_backlogs_list(selkie_node *node, const struct kv_backlog *source, struct kv_range range);

/* The writer is forgotten. If it is ephemeral, neighbours are told the time 0. */
void kv_backlogs_forget(selkie_node *node, const struct kv_writer *writer);

/* Makes all links start again, and the file too if `with_file`. */
void kv_backlogs_break(selkie_node *node, bool with_file);

#endif
