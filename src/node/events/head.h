/* The header of an event. Section 32 of docs/protocol/node.md has the format. */
#ifndef SELKIE_NODE_EVENTS_HEAD_H
#define SELKIE_NODE_EVENTS_HEAD_H

#include "node/credentials/certificate.h"
#include "selkie/codec.h"
#include "selkie/inet.h"

enum {
    EVENT_TEXT_MAX = 1024,       /* name and payload together */
    EVENT_HEAD_MAX = 1 + 8 + 24, /* bytes before the name */
    EVENT_MAX = EVENT_HEAD_MAX + 1 + EVENT_TEXT_MAX
};

/* The kind of an event, in its first byte. Unknown kinds are forwarded, but not delivered. */
enum event_kind {
    EVENT_KIND_PLAIN,
    EVENT_KIND_QUERY,
    EVENT_KIND_MARKER,     /* see propagation.h */
    EVENT_KIND_EMPTY,      /* only advances the clock */
    EVENT_KIND_SIGNED = 32 /* is added to the others on the wire: see signing.h */
};

struct event_header {
    uint8_t kind; /* without EVENT_KIND_SIGNED */
    uint64_t time, id;
    struct selkie_inet sender;
    const unsigned char *text; /* the body: the name, a zero, and the rest, depending on the kind */
    size_t text_size;
    struct certificate certificate; /* of a signed event. Its authority is 0 unless the event has been verified */
};

/* Returns the size of a header with this sender. */
size_t event_head_size(const struct selkie_inet *sender);

/* Writes a header, and returns the ID that an unsigned event has. */
uint64_t event_head_put(struct selkie_writer *writer, unsigned kind, uint64_t time, const struct selkie_inet *sender);

/* Parses the header of a complete event. Returns false if it is malformed. */
bool event_head_read(const void *bytes, size_t size, struct event_header *head);

/* Like event_head_read, but does not compute the ID, which is slow for a signed event. */
bool event_head_read_fields(const void *bytes, size_t size, struct event_header *head);

/* The built-in queries that need a right: see queries/builtin. */
#define KEY_QUERY "selkie:keys"
#define REACH_QUERY "selkie:reach"

/* P32.33: reserved queries are never delivered to the host. */
bool query_is_reserved(const char *name);

#define QUERY_LIFETIME_MAX SELKIE_S(3600)

/* The fields between the name and the payload of a query. A list of strings ends with an empty string. */
struct query_header {
    uint64_t id;
    uint32_t lifetime_ms;
    const char *names, *tags; /* lists that select the targets */
    size_t size;              /* including the name */
};

/* Reads the text of a query, which begins with a name and a zero. Returns false if it is malformed. */
bool event_head_read_query(const void *text, size_t size, struct query_header *head);

#endif
