/* What the libuv host needs to choose the node's address, and to keep other users out. */
#ifndef SELKIE_PRIVATE_HOST_H
#define SELKIE_PRIVATE_HOST_H

#include "selkie/node.h"

/* Returns 32 bytes that the host may change at any time. Each later snapshot has them, and the next run starts with
 * them, or else with zeros. */
SELKIE_API uint8_t *selkie_node_host_note(selkie_node *node);

/* For a host that tests a network by the replies (host.contact): searches `lan`, and resolves and asks the seeds
 * although they are members. A node with N other members acts on one call in N + 1, so all members may call this every
 * second. */
SELKIE_API void selkie_node_probe_seeds(selkie_node *node);

/* Returns true if the node has no key or credential, or its option `plaintext` allows plaintext too. */
SELKIE_API bool selkie_node_accepts_plaintext(const selkie_node *node);

#endif
