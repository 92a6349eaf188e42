/* The snapshot: the state that survives a restart, as bytes that the host stores.
 *
 * It holds the node's generation, so that the next one is higher even if the wall clock went backwards; members to use
 * as seeds; the Lamport clock of events; the times of keys; draining and maintenance; election terms; and the members
 * of remembered.h. Section 33 of docs/protocol.md has the format. snapshot_change in core/state.h schedules the next
 * one. */
#ifndef SELKIE_NODE_SNAPSHOT_SNAPSHOT_H
#define SELKIE_NODE_SNAPSHOT_SNAPSHOT_H

#include "selkie/bytes.h"
#include "selkie/node.h"

enum { SNAPSHOT_MEMBERS_MAX = 1024 };

/* What was read from the previous run's snapshot, and the state of storing the next one. */
struct snapshot {
    struct selkie_inet self;
    uint64_t clock;              /* of events */
    struct selkie_inet *members; /* seeds while we are alone */
    uint32_t count, capacity;
    bool is_due;               /* store it at the end of this call */
    uint64_t pause_until;      /* only urgent changes are stored before this time */
    unsigned char *remembered; /* the members of the previous run: see remembered.h */
    size_t remembered_size;
    const void *draining, *instances; /* point into the host's snapshot: valid only in selkie_node_new */
    size_t draining_size, instances_size;
    struct selkie_reader terms; /* likewise: see stored_terms.h */
};

/* Reads the snapshot of the previous run. A damaged snapshot is logged and ignored. Returns false if there is no
 * memory. */
bool snapshot_read(selkie_node *node, const void *bytes, size_t size);

/* Call once the node has its identity and keys. Sets the wall clock and the keys' times, and stores the new
 * generation. */
void snapshot_init(selkie_node *node);

/* Handles DEADLINE_STORE. The host is called only at the end of a call, by snapshot_deliver. */
void snapshot_mark_due(selkie_node *node);

/* Passes the snapshot to the host if it is due. Returns false if it is not. */
bool snapshot_deliver(selkie_node *node);

void snapshot_free(selkie_node *node);

#endif
