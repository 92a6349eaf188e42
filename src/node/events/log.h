/* The event log: recent events, ordered by Lamport time. It recognises duplicates, and supplies members that missed an
 * event. An event that sorts at or below the latest evicted one, the watermark, counts as a duplicate.
 *
 * Evicting an event too early therefore loses the events before it that are still in flight. So the log keeps each
 * event for EVENT_RETENTION, and senders stop when that fills the log's capacity. Since they notice this with a delay,
 * the log has a reserve of the same size again. Only when that is full too does it evict young events.
 *
 * With credentials, times cannot be trusted: the log evicts in the order of arrival, and has a watermark for each
 * signer. senders.h has the exception for a new event below a watermark.
 *
 * The watermark for a signer is shared by all certified names with the same hash: `signer` is that hash.
 * trust_accepts_unsigned is false only for a strict node, one with credentials alone. An event with received_at 0
 * predates our membership. */
#ifndef SELKIE_NODE_EVENTS_LOG_H
#define SELKIE_NODE_EVENTS_LOG_H

#include "base/list.h"
#include "selkie/node.h"

#define EVENT_RETENTION SELKIE_S(20)

enum { EVENTS_MAX = 4096, EVENTS_BYTES = 1 << 20 }; /* the capacity, without the reserve */

enum { SIGNER_BUCKETS = 256 };

struct event {
    struct list_link by_arrival;
    uint64_t time;        /* of the Lamport clock */
    uint64_t id;          /* a hash, unique per event */
    uint64_t received_at; /* 0: it predates this node's membership */
    uint64_t ends_at;     /* when it expires; NEVER: it does not */
    uint64_t authority;   /* that certified its signer; 0: it is unsigned, or was not verified */
    uint16_t late_ms;     /* see event_log_waiting_since */
    bool delivered;       /* to the host, or it is not for the host */
    bool is_own;
    bool is_confirmed; /* its sender says that it is new, whatever the watermarks say */
    uint8_t signer;    /* the bucket of its certificate's name; 0: it is unsigned */
    uint16_t size;
    unsigned char bytes[]; /* in wire format, followed by a zero */
};

struct event_log {
    struct event **events; /* ordered by time, then by id */
    uint32_t count, slots;
    uint32_t undelivered;
    size_t bytes;
    uint64_t last_time, last_id; /* the watermark */

    struct list by_arrival;
    uint64_t signer_times[SIGNER_BUCKETS]; /* the watermarks with credentials */
    uint64_t evicted_time;                 /* the highest of them that our clock had reached */
    uint64_t evicted_at;                   /* the latest arrival of an evicted event; 0: none */
    uint64_t own_evicted_time;
};

enum event_added { EVENT_DUPLICATE, EVENT_ADDED, EVENT_NO_MEMORY };

/* The bytes of the capacity that an event of this size takes. */
size_t event_log_footprint(size_t size);

/* Evicts events that have been kept for `retention_us`, until `count` more events with a footprint of `bytes` fit into
 * the capacity. Returns false if they do not. */
bool event_log_make_space(selkie_node *node, uint32_t count, size_t bytes, uint64_t retention_us);

/* Returns true if the log has this time and ID. */
bool event_log_contains(const struct event_log *log, const struct event *event);

/* Returns true if an event with this time, ID and signer may have been evicted. */
bool event_log_is_below_watermark(const struct event_log *log, const struct event *event);

/* Returns when the event arrived. Among signed events, a late one counts from the arrival of a waiting successor. */
uint64_t event_log_waiting_since(const struct event *event);

/* Keeps a copy of an event, unless it is a duplicate. */
enum event_added event_log_add(selkie_node *node, const struct event *event, const void *bytes);

/* Returns the first event that was not delivered, or NULL. */
struct event *event_log_next_undelivered(const struct event_log *log);

void event_log_mark_delivered(struct event_log *log, struct event *event);

/* Treats an event that seemed to predate our membership as if it had just arrived. */
void event_log_release(selkie_node *node, struct event *event);

void event_log_free(selkie_node *node);

#endif
