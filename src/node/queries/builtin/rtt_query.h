/* The query through which members tell others their round-trip times, for `selkie rtt --from`.
 *
 * The payload names members by their addresses, with spaces between them: "10.0.0.5:7946 10.0.0.6:7946". The answer has
 * as many words: the round-trip time to each in microseconds; "0": not known yet; "unknown": there is no such member.
 * */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_RTT_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_RTT_QUERY_H

#include "selkie/node.h"

#define RTT_QUERY "selkie:rtt"

/* Writes the answer, and returns its size. */
size_t rtt_query_answer(const selkie_node *node, const struct selkie_node_question *question, char *answer,
                        size_t room);

#endif
