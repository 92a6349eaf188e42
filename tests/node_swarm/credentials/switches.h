/* Switches off the checks of an intruder's node, both of itself and of others, so that it sends and relays anything. */
#ifndef NODE_SWARM_CREDENTIALS_SWITCHES_H
#define NODE_SWARM_CREDENTIALS_SWITCHES_H

#include "selkie/node.h"

#define FORGED "forged" /* such a node damages the signature of every object that contains this text */

/* Is set during each call of an intruder's node. */
extern bool checks_are_off;

/* Leaves a node with a certificate whose secrets it does not have. */
void switches_spoil_secrets(selkie_node *node);

/* Sets the Lamport clock of a node. */
void switches_set_event_clock(selkie_node *node, uint64_t clock);

/* Returns true if a node has the session with this ID of 8 bytes. */
bool switches_has_session(const selkie_node *node, const unsigned char *id);

#endif
