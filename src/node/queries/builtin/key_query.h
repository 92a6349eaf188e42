/* The query with which `selkie keys` lists and changes the keys of all members.
 *
 * The payload is a JSON object: {"do": "list"}, {"do": "install", "key": DIGITS}, {"do": "use", "key": FINGERPRINT} or
 * the same with "remove". The answer has an "error", or the fingerprints of the node's keys after the change, {"keys":
 * [...]}. The first key encrypts.
 *
 * The answer also lists as many absentees as fit, earliest departure first: "away": [{"name": ...,
 * "address": ..., "for_s": SECONDS, "keys": [INDEXES]}], and their total in "away_count". The indexes refer to "keys",
 * from 0, and the absentee would encrypt with the first. "forgotten_count" is the number of forgotten members
 * (members/forgetting.h), which are no absentees. "failed_count" is the number of failed members whose data we have:
 * an asker that has joined later does not know them. Both are left out if they are 0.
 *
 * An *absentee* is a member that has left recently, and may return with the keys that it had then. A change is first
 * worked out on a copy of the keys, the *plan*. The `prepare_` functions do that: they return an error message or NULL,
 * and set `changes_nothing` if the keys are already as requested. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_QUERY_H

#include "node/events/head.h" /* for KEY_QUERY */
#include "node/queries/builtin/key_request.h"
#include "selkie/node.h"

/* Applies the request and writes the answer. Returns the answer's size.
 * Returns 0 while the host is storing the keys: call it again later. */
size_t key_query_answer(selkie_node *node, const struct key_request *request, const struct selkie_inet *sender,
                        char *answer, size_t capacity);

#endif
