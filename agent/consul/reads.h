/* Reads, and blocking reads.
 *
 * Requests with the same path and the same selecting parameters (see format_selection) share a query. Its answer is
 * produced once for all of them, in time slices, and is freed when it has been sent. A waiting request keeps only a
 * hash. */
#ifndef SELKIE_AGENT_CONSUL_READS_H
#define SELKIE_AGENT_CONSUL_READS_H

#include "agent/consul/call.h"
#include "agent/consul/catalog_reads.h"
#include "agent/consul/sources.h"

struct consul_read {
    enum consul_source source;
    size_t cursor_size;

    /* Appends the next part of the answer, with little work, such as one entry. Returns false when the answer is
     * complete. Anything may change between two calls, so keep the position in `cursor`, which begins as zeros, and no
     * pointer into the node. The answer must be the same on all agents that have the same data. */
    bool (*step)(const struct consul_call *call, void *cursor, struct consul_answer *answer);

    enum consul_catalog_route route; /* replaces `step` for a read of the catalog */
};

/* Responds now or later, as `index` and `wait` demand. `read` is static, and follows from the path and the selecting
 * parameters. A route without a handler of its own names its read in the table. */
void consul_read(const struct consul_call *call, const struct consul_read *read);

/* ---- For held_reads.c ---- */

/* Makes all earlier writes visible. Returns why the read gets 503, or NULL. */
const char *consul_prepare_source(const struct consul_call *call, const struct consul_read *read);

/* Responds to a request without an index, whose source is available. */
void consul_answer_read(const struct consul_call *call, const struct consul_read *read, struct http_request *request);

/* Responds with status 503, and counts that for the metrics. */
void consul_fail_as_unavailable(struct consul *consul, struct http_request *request, const char *reason);

#endif
