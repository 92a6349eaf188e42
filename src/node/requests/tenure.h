/* Admission of requests for keys, and the tenures of keys: the option owns_among and selkie_node_tenure. Section 38 of
 * docs/protocol/messages.md has the rules.
 *
 * Nothing is kept per key. A key can only come back to this node if the node's own rank rises, or if a candidate that
 * outranked it goes. The first is a *break*, which starts a new tenure of all keys. The second starts a new tenure of
 * the keys for which that candidate outranked this node. So a key's tenure is that of the latest former candidate that
 * outranks us, or else that of the latest break. */
#ifndef SELKIE_NODE_REQUESTS_TENURE_H
#define SELKIE_NODE_REQUESTS_TENURE_H

#include "selkie/node.h"

/* `among` is the option, and may be NULL. Returns 0 or NO_MEMORY. */
int tenure_init(selkie_node *node, const char *among);
void tenure_free(selkie_node *node);

/* Returns the option, which must be set. */
const char *tenure_filter(const selkie_node *node);

/* Other members may have served our keys. */
void tenure_break(selkie_node *node);

/* This process has not run for this long. */
void tenure_paused(selkie_node *node, uint64_t duration_us);

/* Another member may have served our keys: notices.h. */
void tenure_receive_notice(selkie_node *node);

/* Follows the member list. Not for callbacks of the engine. */
void tenure_review(selkie_node *node);

/* See selkie_node_tenure. */
uint64_t tenure_of(selkie_node *node, const void *key, size_t key_size);

/* Returns true if the program may get a request for this key, and then counts the key as served. */
bool tenure_admit(selkie_node *node, const void *key, size_t key_size);

#endif
