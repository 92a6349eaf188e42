/* Changes of the credential and of the revocations, which concern all modules. */
#ifndef SELKIE_NODE_CREDENTIALS_H
#define SELKIE_NODE_CREDENTIALS_H

#include "selkie/node.h"

/* Sets the credential and the revocations from the options. Either may be NULL. The credential has been validated
 * already. Returns 0 or NO_MEMORY. */
int credentials_init(selkie_node *node, const char *text, const char *revocations);

/* See selkie_node_set_credential. */
int credentials_set(selkie_node *node, const char *text);

/* Handles node->needs_review: lets each module drop what is revoked or no longer trusted, and sign its own data
 * again. */
void credentials_review(selkie_node *node);

#endif
