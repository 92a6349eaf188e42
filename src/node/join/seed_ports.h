/* A seed that is written without a port gets the default port, and the option second_seed_port can add a second one.
 * Each address of the seed, a *target*, is then asked at both ports, and either reply counts. */
#ifndef SELKIE_NODE_JOIN_SEED_PORTS_H
#define SELKIE_NODE_JOIN_SEED_PORTS_H

#include "node/join/seeds.h"

/* Sends a Who to each port of the target. */
void seed_ports_ask(selkie_node *node, const struct target *target);

/* Call this for a new target. If its IP with the second port is our own address, records this node as the member that
 * has answered there. We do not wait for a real reply, because a node behind NAT may be unable to reach itself. The
 * first port is then only asked in the occasional recheck of a seed that leads to this node. */
void seed_ports_note_own(const selkie_node *node, struct target *target);

/* Returns a resolved address with the seed's port. Only a source (`srv:` or `find:`) can resolve to an address with its
 * own port, which is then kept. */
struct selkie_inet seed_ports_complete(const struct seed *seed, const struct selkie_inet *found);

#endif
