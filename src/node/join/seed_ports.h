/* A seed without a port can have a second port. Its targets are asked at both, and either reply counts. */
#ifndef SELKIE_NODE_JOIN_SEED_PORTS_H
#define SELKIE_NODE_JOIN_SEED_PORTS_H

#include "node/join/seeds.h"

/* Sends a Who to each port of the target. */
void seed_ports_ask(selkie_node *node, const struct target *target);

/* A new target whose second port is this node's address leads to this node, which behind NAT may be unable to reach
 * itself. Its first port is then rechecked. */
void seed_ports_note_own(const selkie_node *node, struct target *target);

#endif
