/* The body of a query's event: its name, a zero, an ID, the lifetime in milliseconds, the names and the tags that
 * select its targets, and the payload. A list consists of zero-terminated strings, and ends with an empty string. */
#ifndef SELKIE_NODE_QUERIES_TEXT_H
#define SELKIE_NODE_QUERIES_TEXT_H

#include "selkie/codec.h"
#include "selkie/node.h"

#include "node/events/head.h"

struct query_text {
    const char *name, *names, *tags;
    uint64_t id;
    uint32_t lifetime_ms;
    const void *payload;
    size_t payload_size;
};

void query_text_put(struct selkie_writer *writer, const struct query_text *query);

/* Parses a body, which must begin with a zero-terminated name. Returns false if it is malformed. */
bool query_text_read(struct query_text *query, const void *text, size_t size);

/* Returns true if the member is a target: it has one of the names, if any are given, and all of the tags. */
bool query_text_selects(const struct query_text *query, const struct selkie_node_member *member);

#endif
