/* Measures how long events take: selkie/propagation.h. Section 32 of docs/protocol.md has the rules.
 *
 * A marker travels like an event, but stays out of the log, the Lamport clock and the snapshot. Otherwise a cluster at
 * rest would compare events half of the time, write to its disks each minute, and forget real events for markers. */
#ifndef SELKIE_NODE_EVENTS_PROPAGATION_H
#define SELKIE_NODE_EVENTS_PROPAGATION_H

#include "node/events/head.h"
#include "selkie/node.h"

enum { DELAYS_MAX = 16 };

/* Of the members that confirmed one marker. */
struct delays {
    uint8_t count;
    uint16_t ms[DELAYS_MAX];
};

struct propagation {
    uint64_t every_us; /* 0: this node sends no markers */
    struct marker {
        uint64_t id, date; /* the date is that of its sender */
        uint64_t seen_at;  /* when we sent or got it; NEVER: there was none */
        bool is_ours;
    } latest;
    struct delays delays; /* of the latest marker, if it is ours */
    struct selkie_node_propagation histogram;
};

void propagation_init(selkie_node *node, uint64_t every_us);

/* The deadline: send a marker. */
void propagation_run(selkie_node *node);

/* Gossip brought a marker. Returns true if it is new, and has to be passed on. */
bool propagation_receive_marker(selkie_node *node, const struct event_head *head);

/* Handles a confirmation. */
void propagation_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

#endif
