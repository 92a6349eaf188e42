/* The snapshot: what a node remembers from one run to the next, as bytes for its host to keep.
 *
 * It holds the node's own generation, so that the next one is higher even if the clock was set back, members to ask
 * when no seed answers, the Lamport clock of events, since when the node has its keys, the terms of leaders, and what
 * remembered.h says. Section 33 of docs/protocol.md draws it. */
#ifndef SELKIE_NODE_SNAPSHOT_SNAPSHOT_H
#define SELKIE_NODE_SNAPSHOT_SNAPSHOT_H

#include "selkie/node.h"

enum { SNAPSHOT_MEMBERS_MAX = 1024 };

/* What was read from one, and when the next one is due. */
struct snapshot {
    struct selkie_inet self;
    uint64_t clock;              /* of events */
    struct selkie_inet *members; /* to ask when we are alone */
    uint32_t count, room;
    bool is_due;               /* store it at the end of this call */
    uint64_t pause_until;      /* no list of members is stored before, unless our generation changed */
    unsigned char *remembered; /* the members of the run before: see remembered.h */
    size_t remembered_size;
    const void *draining; /* services of this node, in the bytes that were read: valid until the node is made */
    size_t draining_size;
    uint64_t term_given, term_stored; /* the term floor in the latest snapshot that the host has got, and has stored */
};

/* Reads the snapshot of an earlier run. One that is damaged is logged and ignored. Returns false if there is no memory.
 * */
bool snapshot_read(selkie_node *node, const void *bytes, size_t size);

/* The node has its first identity and its keys: date them, and store the new generation. */
void snapshot_init(selkie_node *node);

/* Makes sure that a snapshot with a term floor of at least this term is being stored. */
void snapshot_store_term(selkie_node *node, uint64_t term);

/* Returns true once such a snapshot is stored, or if the host keeps no snapshots. */
bool snapshot_has_term(const selkie_node *node, uint64_t term);

/* See selkie_node_stored. */
void snapshot_stored(selkie_node *node);

/* Handles DEADLINE_STORE. The host is called only at the end of a call, by snapshot_deliver. */
void snapshot_mark_due(selkie_node *node);

/* Gives it to the host if it is time. Returns false if it is not. */
bool snapshot_deliver(selkie_node *node);

void snapshot_free(selkie_node *node);

#endif
