/* What a change of the credential, the revocations or the use of a shared key does to member data (P41.8).
 *
 * *Held* data is the member data that we keep of another member, and its *signer* is our note of who signed it. Our
 * identity is *disputed* if data under another certified name exists for it. To *expel* a revoked member is to declare
 * it down. */
#ifndef SELKIE_NODE_MEMBERS_DATA_REVIEW_H
#define SELKIE_NODE_MEMBERS_DATA_REVIEW_H

#include "selkie/node.h"

/* Signs our data again, takes a new identity if ours is disputed, and checks all held data. Also handles
 * DEADLINE_SIGNED_DATA. */
void data_review_all(selkie_node *node);

/* Checks the held data of another member. It must have a row. */
void data_review_member(selkie_node *node, const struct selkie_member *member);

#endif
