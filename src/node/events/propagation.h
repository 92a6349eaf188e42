/* Measures propagation latency: selkie/propagation.h. Section 32 of docs/protocol/node.md has the rules.
 *
 * A marker is gossiped like an event, but stays out of the log, the Lamport clock and the snapshot. Otherwise an idle
 * cluster would run repair half of the time, write to its disks every minute, and evict real events for markers.
 *
 * One member sends a *marker* in each period. A few random receivers *confirm* it, and the sender notes the time until
 * each confirmation as a *delay*. Its next marker carries those delays, so that all members can add them to their
 * histograms. */
#ifndef SELKIE_NODE_EVENTS_PROPAGATION_H
#define SELKIE_NODE_EVENTS_PROPAGATION_H

#include "node/events/head.h"
#include "selkie/node.h"

enum { DELAYS_MAX = 16 };

/* The latency samples of one marker, from the members that confirmed it. */
struct delays {
    uint8_t count;
    uint16_t ms[DELAYS_MAX];
};

struct propagation {
    uint64_t every_us; /* 0: this node sends no markers */
    struct marker {
        uint64_t id, wall_ms; /* wall_ms is the sender's wall-clock time */
        uint64_t seen_at;     /* when we sent or received it; NEVER: no marker yet */
        bool is_ours;
    } latest;
    struct delays delays; /* of the latest marker, if it is ours */
    struct selkie_node_propagation histogram;
};

void propagation_init(selkie_node *node, uint64_t every_us);

/* Timer: sends a marker. */
void propagation_run(selkie_node *node);

/* Handles a marker from gossip. Returns SELKIE_NEW if it must be forwarded. */
enum selkie_verdict propagation_receive_marker(selkie_node *node, struct event_header *head, const void *bytes,
                                               size_t size);

/* Handles a confirmation. */
void propagation_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

#endif
