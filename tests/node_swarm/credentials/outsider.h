/* An outsider on the network, who sees the datagrams of members without a shared key, and can use any source address.
 * It replays, redirects and damages them, often ahead of the original. With the gate key it also forges handshakes. It
 * drops nothing, so no invariant makes an exception for it. */
#ifndef NODE_SWARM_CREDENTIALS_OUTSIDER_H
#define NODE_SWARM_CREDENTIALS_OUTSIDER_H

#include "node_swarm/check_replay.h"

struct fault;

struct outsider {
    struct draw draw;
    unsigned address;
    bool has_gate_key;
    uint64_t until_us;
    struct recording handshake; /* an old one */
};

void outsider_init(struct world *world);
bool inject_outsider(const struct fault *fault);

/* A process has sent a datagram that will arrive. */
void outsider_overhear(struct world *world, const struct datagram *datagram);

#endif
