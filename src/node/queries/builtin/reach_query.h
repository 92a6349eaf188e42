/* The reachability query: which members can reach each other directly.
 *
 * Each target pings all other members several times, and answers with the addresses that did not reply: "silent:
 * 10.0.0.5:7946 <10.0.0.6:7946". A `<` says that packets from that address did arrive, so only the outgoing direction
 * is broken. All members run the test at the same time, so both ends of a broken path see what gets through.
 *
 * A member that replies gets full-size pings next. Their replies are small, so each end tests its outgoing direction.
 * If the query's payload is "full-size", the answer continues with the addresses that replied only to small pings:
 * " full-size: 10.0.0.7:7946".
 *
 * The test runs in *rounds*. Each round pings the members that still owe a reply, spread over *ticks* of the timer, and
 * then waits a few ticks. The table `others` has an entry for each *slot*, a member's index in the engine. Replies echo
 * the test's token; full-size pings have its complement. */
#ifndef SELKIE_NODE_QUERIES_BUILTIN_REACH_QUERY_H
#define SELKIE_NODE_QUERIES_BUILTIN_REACH_QUERY_H

#include "node/events/head.h" /* for REACH_QUERY */
#include "selkie/node.h"

struct reach;

/* Starts the test, unless it is running. Returns false if out of memory. */
bool reach_start(selkie_node *node);

/* Pings the next batch of members. Returns true when all have replied or timed out: then read the answer, and call
 * reach_free. */
bool reach_run(selkie_node *node);

bool reach_wants_full_size(const void *payload, size_t size);

/* Writes the answer and returns its size, or 0 if it does not fit. */
size_t reach_query_answer(const selkie_node *node, bool with_full_size, char *answer, size_t capacity);

void reach_free(selkie_node *node);

/* Records that a datagram arrived from this address. */
void reach_note_datagram(selkie_node *node, const struct selkie_inet *from);

/* Handles a ping reply. Returns false if its token does not belong to the test. */
bool reach_receive_answer(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif
