/* The writers of this node, and what keeps their versions unique.
 *
 * A machine that is restored from a VM snapshot has forgotten some of its writes. If it went on with the same writer,
 * its version vector would cover those writes, and anti-entropy would delete them everywhere. So the node draws a new
 * writer when the transport notices a restore, and after a long pause, which may have been a restore. It also remembers
 * its latest times: a neighbour that has another time for our writer proves that there was a second history. */
#ifndef SELKIE_NODE_KV_OWN_WRITERS_H
#define SELKIE_NODE_KV_OWN_WRITERS_H

#include "node/kv/records.h"
#include "node/kv/writers.h"

enum kv_role { KV_CURRENT, KV_FORMER, KV_EPHEMERAL, KV_ROLES };

enum { KV_HISTORY_TIMES = 128 };

struct kv_history {
    uint64_t id;                       /* 0: no writer has this role */
    uint64_t latest;                   /* the time of its last write */
    uint64_t confirmed;                /* a neighbour has got its writes up to this time */
    uint64_t stated;                   /* the latest of its times that a neighbour has named as its own */
    uint64_t floor;                    /* `issued` has all times above this */
    uint64_t issued[KV_HISTORY_TIMES]; /* a ring buffer */
    unsigned next;
};

struct kv_own {
    struct kv_history roles[KV_ROLES];
    struct selkie_inet identity; /* of the ephemeral writer */
    uint64_t moving;             /* the ephemeral writer of our former identity, while it has entries; or 0 */
    uint64_t retired_time;       /* when the former writer was replaced, on the logical clock */
    uint64_t void_time;          /* writes up to this time may be lost, or can no longer be confirmed */
    uint64_t revision;           /* of the store, after our last shared write */
    uint64_t restores;           /* that the transport has noticed */
    bool has_unreported_loss;    /* a restore has ended a writer of ours, and no wait has failed for that yet */
};

void kv_own_init(selkie_node *node);

/* Adds a write of this node, and sets its time. Returns 0, KV_FULL, TOO_MANY or NO_MEMORY. */
int kv_own_write(selkie_node *node, struct kv_item *item, bool is_ephemeral);

/* Returns true if the store has room for this write, and for its writer. */
bool kv_own_has_room(const selkie_node *node, const struct kv_item *item, bool is_ephemeral);
bool kv_own_has_writer_room(const selkie_node *node, bool is_ephemeral);

/* Moves our ephemeral entries to our current identity, if that has changed. Returns false if out of memory. */
bool kv_own_follow_identity(selkie_node *node);

/* Draws a new writer. */
void kv_own_replace_writer(selkie_node *node);

/* A neighbour has this time for a writer, which may be ours. */
void kv_own_verify(selkie_node *node, uint64_t writer, uint64_t time);

/* A neighbour has got the writes of this writer up to this time. */
void kv_own_confirm(selkie_node *node, uint64_t writer, uint64_t time);

/* Gives our ephemeral entries new versions, because a neighbour has another history of them. */
void kv_own_reissue_ephemeral(selkie_node *node);

#endif
