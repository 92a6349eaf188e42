/* The query through which `selkie keys` reaches all members: what keys they have, and changes of them.
 *
 * The payload is an object: {"do": "list"}, {"do": "install", "key": DIGITS}, {"do": "use", "key": FINGERPRINT} or
 * "remove". The answer has the fingerprints of all keys that the node has then, {"keys": [...]}, of which the first
 * encrypts, or an "error".
 *
 * The answer also lists members that are away (key_absentees.h), those that left first before the others, as far as there is
 * room: "away": [{"name": ..., "address": ..., "for_s": SECONDS, "keys": [NUMBERS]}], "away_count": all of them. The
 * numbers are places in "keys", from 0, and the first is the key with which the member would encrypt. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_KEY_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_KEY_QUERY_H

#include "selkie/node.h"

#define KEY_QUERY "selkie:keys"

/* Does what is asked, and writes the answer. Returns its size. */
size_t key_query_answer(selkie_node *node, const struct selkie_node_question *question, char *answer, size_t room);

#endif
