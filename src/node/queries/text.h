/* The text of a query's event: its name, a zero, an id, the lifetime in milliseconds, the names and tags of the members
 * that are asked, and the payload. Lists are texts with a zero behind each, and an empty text at the end. */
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

/* Reads a text that begins with a name and a zero. Returns false if it is malformed. */
bool query_text_read(struct query_text *query, const void *text, size_t size);

/* Returns true if the member has one of the names, if there are any, and all tags. */
bool query_text_asks(const struct query_text *query, const struct selkie_node_member *member);

#endif
