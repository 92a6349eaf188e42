/* The event log: recent events, ordered by Lamport time. It recognises duplicates, and supplies members that missed an
 * event. An event that sorts at or below the latest evicted one, the watermark, counts as a duplicate.
 *
 * Evicting an event too early therefore loses the events before it that are still in flight. So the log keeps each
 * event for EVENT_RETENTION, and senders stop when that fills the log's capacity. Since they notice this with a delay,
 * the log has a reserve of the same size again. Only when that is full too does it evict young events.
 *
 * A *strict* node has a certificate and no shared key; trust_accepts_unsigned is true for all other nodes. A strict
 * node does not trust the Lamport times that senders choose. So it evicts in the order of arrival, and has a separate
 * watermark for each signer. Signers whose certified names have the same hash share a watermark.
 *
 * The sender of an event below a watermark can *confirm* that the event is new (senders.h). An event that may predate
 * our join is *held back*: it is in the log with received_at 0, and is marked as delivered. */
#ifndef SELKIE_NODE_EVENTS_LOG_H
#define SELKIE_NODE_EVENTS_LOG_H

#include "base/list.h"
#include "selkie/node.h"

#define EVENT_RETENTION SELKIE_S(20)

/* The capacity, without the reserve. Events that are older than EVENT_RETENTION lose, or else the new event. */
enum { EVENTS_MAX = 4096, EVENTS_BYTES = 1 << 20 };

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
    uint64_t watermark_time, watermark_id; /* the watermark */

    struct list by_arrival;
    uint64_t signer_times[SIGNER_BUCKETS]; /* the watermarks with credentials */
    uint64_t evicted_time;                 /* the highest of them that our clock had reached */
    uint64_t evicted_arrived_at;           /* the latest arrival of an evicted event; 0: none */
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

/* Returns since when the event has been waiting for delivery. That is its arrival, minus `late_ms`: on a strict node,
 * an event that sorts before an undelivered one takes over the waiting time of that event. */
uint64_t event_log_waiting_since(const struct event *event);

/* Keeps a copy of an event, unless it is a duplicate. */
enum event_added event_log_add(selkie_node *node, const struct event *event, const void *bytes);

/* Returns the first event that was not delivered, or NULL. */
struct event *event_log_next_undelivered(const struct event_log *log);

void event_log_mark_delivered(struct event_log *log, struct event *event);

/* Makes an event that was held back due for delivery, as if it had just arrived. */
void event_log_release_held(selkie_node *node, struct event *event);

void event_log_free(selkie_node *node);

#endif
