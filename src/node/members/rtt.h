/* Round-trip times to members, measured from the engine's Ping to its Ack. */
#ifndef SELKIE_NODE_MEMBERS_RTT_H
#define SELKIE_NODE_MEMBERS_RTT_H

#include "selkie/node.h"

struct member_rtt {
    uint32_t smoothed_us; /* 0: not measured */
};

/* The latest Ping. */
struct rtt_probe {
    bool is_pending;
    uint8_t number;
    struct selkie_inet target;
    uint64_t sent_at;
};

/* Returns the smoothed RTT of a member in microseconds, or 0 if it has not been measured. */
uint32_t rtt_of(const selkie_node *node, uint32_t slot);

/* Look at every packet that the engine sends or receives. */
void rtt_note_sent(selkie_node *node, const void *payload, size_t size);
void rtt_note_received(selkie_node *node, const void *payload, size_t size);

#endif
