/* Queries: events with answers.
 *
 * A query travels like an event, and names the members that are asked by their names or tags. Each of them sends its
 * answer straight to the asker (answers.h). Section 32 of docs/protocol.md has the format. */
#ifndef SELKIE_NODE_QUERIES_QUERIES_H
#define SELKIE_NODE_QUERIES_QUERIES_H

#include "selkie/node.h"

enum { QUERIES_MAX = 64 }; /* of ours at once */

struct event_head;
struct query;
struct question;
struct reach;

struct queries {
    struct query *asked;        /* by us */
    struct question *questions; /* to us */
    struct reach *reach;        /* NULL: nobody wants to know whom we reach */
    unsigned asked_count, question_count;
};

/* See selkie_node_send_query. */
int queries_send(selkie_node *node, const struct selkie_node_query *query, uint64_t *number);

/* See selkie_node_answer, and selkie_node_answer_cut for `may_cut`. */
int queries_answer(selkie_node *node, uint64_t query, const void *bytes, size_t size, bool may_cut);

/* Tells the host of a query, perhaps of ours. */
void queries_receive(selkie_node *node, const struct event_head *head, uint64_t ends_at);

/* Handlers of payloads: see transport/payloads.h. */
void queries_receive_answer(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size);
void queries_receive_receipt(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                             size_t size);

/* The deadline: send answers again, and end queries. */
void queries_retransmit(selkie_node *node);

/* The deadline: find out whom we reach, and then tell those who asked. */
void queries_reach(selkie_node *node);

/* Tells the host the next member that did not answer, or that a query is over. Returns false if there is nothing to
 * tell. */
bool queries_deliver(selkie_node *node);

void queries_free(selkie_node *node);

#endif
