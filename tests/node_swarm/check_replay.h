/* The invariant of replay protection, for encrypted clusters.
 *
 *   replay-inert  A datagram that a node has accepted changes nothing when it is sent again, to whichever member and
 *                 from whichever address: no notification, the same members and leader, no message or event. It draws
 *                 at most one answer, which is no larger.
 *
 * A datagram that was never accepted may count when it arrives again: that is only a slow network. */
#ifndef NODE_SWARM_CHECK_REPLAY_H
#define NODE_SWARM_CHECK_REPLAY_H

#include "network.h"

struct recording {
    const struct process *receiver; /* NULL: the slot is unused */
    unsigned from;
    bool is_from_second;
    uint64_t at_us;
    size_t size;
    unsigned char bytes[DATAGRAM_SIZE_MAX];
};

/* Recent datagrams, and a sample of older ones. */
struct recordings {
    struct recording items[48];
};

/* Passes a datagram to a node, and perhaps records it. */
void replay_receive_and_record(struct process *receiver, const struct datagram *datagram);

/* Replays one of the recordings, and checks that it has no effect. */
void replay_recorded_datagram(struct world *world);

#endif
