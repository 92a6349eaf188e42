/* What waits for one handler, in order. Of each member or service and kind the latest occurrence waits, so it is bounded
 * by their number. Events and queries take up to QUEUE_MOST bytes. */
#ifndef SELKIE_AGENT_HANDLERS_QUEUE_H
#define SELKIE_AGENT_HANDLERS_QUEUE_H

#include "agent/events/event.h"

enum { QUEUE_MOST = 1 << 20, QUEUE_BUCKETS = 1024 };

/* An occurrence with all that it points to. */
struct waiting {
    struct waiting *next, *previous;
    struct waiting *next_in_bucket;
    uint64_t number;  /* of the occurrence: later ones have larger numbers */
    uint64_t ends_ms; /* of a query: when its time is over */
    struct occurrence occurrence;
    size_t size;
};

struct queue {
    struct waiting *first, *last;
    struct waiting **buckets; /* those about members, by their names */
    size_t event_bytes;
};

/* Add an occurrence. Returns NULL if there is no room for an event. */
struct waiting *queue_add(struct queue *queue, const struct occurrence *occurrence, uint64_t number);

/* Remove the first one. The caller frees it. */
struct waiting *queue_take(struct queue *queue);

/* Returns the first one about members with this name, or the next one after `last`, in any order. NULL: none. */
struct waiting *queue_next_of(const struct queue *queue, const char *name, const struct waiting *last);

#endif
