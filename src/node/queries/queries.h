/* Queries: events with answers.
 *
 * A query is gossiped like an event, and selects its targets by name or tag. Each target sends its answer directly to
 * the asker (answers.h). Section 32 of docs/protocol/node.md has the format.
 *
 * The *targets* of a query are the members that it selects. A target is *silent* if it has not answered when the query
 * times out. A member's *slot* is its index in the engine's member table. Names that begin with `selkie:` are
 * *reserved* for the built-in queries, which the node answers itself: the *key query* changes the shared keys, and the
 * *reach* query tests which members can be pinged. */
#ifndef SELKIE_NODE_QUERIES_QUERIES_H
#define SELKIE_NODE_QUERIES_QUERIES_H

#include "base/list.h"
#include "node/events/head.h"
#include "selkie/codec.h"
#include "selkie/private/agent.h"

/* ---- The body of a query ---- */

/* The body of a query's event: its name, a zero, an ID, the lifetime in milliseconds, the names and the tags that
 * select its targets, and the payload. A list consists of zero-terminated strings, and ends with an empty string. */

struct query_text {
    const char *name, *names, *tags;
    uint64_t id;
    uint32_t lifetime_ms;
    const void *payload;
    size_t payload_size;
};

void query_text_put(struct selkie_writer *writer, const struct query_text *query);

/* ---- Queries ---- */

enum { QUERIES_MAX = 64 }; /* open outgoing queries. A further one fails with BUSY until one has ended */

struct event_header;
struct reach;

struct queries {
    struct list outgoing; /* of struct query */
    struct list incoming; /* of struct incoming_query */
    struct reach *reach;  /* NULL: no reachability test is running */
    unsigned outgoing_count, incoming_count;
    unsigned silent_count;          /* of the members that were reported as silent, in all queries */
    selkie_node_explainer *explain; /* or NULL */
    void *explain_context;
};

/* See selkie_node_send_query. */
int queries_send(selkie_node *node, const struct selkie_node_query *query, uint64_t *query_id);

/* See selkie_node_answer, and selkie_node_answer_truncated for `may_truncate`. */
int queries_answer(selkie_node *node, uint64_t query, const void *bytes, size_t size, bool may_truncate);

/* Delivers a query, which may be our own, to the host or to a built-in handler. */
void queries_receive(selkie_node *node, const struct event_header *head, uint64_t ends_at);

/* Handlers of payloads: see transport/payloads.h. */
void queries_receive_answer(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size);
void queries_receive_receipt(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                             size_t size);

/* Timer: retransmits answers, and schedules the timeouts of outgoing queries. */
void queries_retransmit(selkie_node *node);

/* Timer: advances the reachability test, and answers the waiting queries when it is complete. */
void queries_reach(selkie_node *node);

/* Delivers one result to the host: an answer, a silent member, or the end of a query. Returns false if there is nothing
 * to deliver. */
bool queries_deliver(selkie_node *node);

/* Forgets the queries of revoked members. */
void queries_review(selkie_node *node);

void queries_free(selkie_node *node);

#endif
