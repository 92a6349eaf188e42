/* Events: a name and a payload that every connected member gets exactly once, in the order of a Lamport clock.
 *
 *     accept --> send queue --> publish --> event log --> deliver to the host
 *                                              |  ^
 *                                              v  |
 *                                 gossip (gossip.h) and repair (repair.h)
 *
 * Receivers ignore an event whose time is below their watermark or older than their membership, and repair works only
 * while the event is in the logs. So a sender publishes only when its clock is current and the logs have space. Until
 * then its events wait in the send queue, and when that is full it refuses more.
 *
 * The *watermark* is the latest event that the log has evicted. To *publish* an event is to give it its Lamport time
 * and start gossiping it; before that it is a *draft*. An Ask requests a member's clock and recent events, and Known is
 * the answer. To *pull* is to send frequent Asks because we seem to have missed an event.
 *
 * Our clock may be behind after we have paused, or when a member has come up. Others might then ignore our next event
 * as too old. So before we publish it, we send an Ask and wait for the clock in the answer: the *clock check*.
 *
 * We *hold back* an event that may predate our join: it is in the log, but is delivered only if its sender *confirms*
 * that it is new (senders.h). A *strict* node has a certificate and no shared key. trust_accepts_unsigned is true for
 * all other nodes. */
#ifndef SELKIE_NODE_EVENTS_EVENTS_H
#define SELKIE_NODE_EVENTS_EVENTS_H

#include "selkie/node.h"

#include "base/list.h"
#include "node/events/head.h"
#include "node/events/log.h"
#include "node/events/signing.h"

struct event_queue {
    struct list list;
    uint32_t count;
    size_t bytes; /* that these events will take in the log */

    uint64_t interval_start;
    size_t spent, spent_before; /* of the budget, in this interval and in the previous one */
};

/* Charges an event of this size to the budget. Returns false if it has to wait for the next interval. */
bool event_queue_spend_budget(selkie_node *node, size_t size);

#define EVENTS_REPAIR_INTERVAL SELKIE_S(1)  /* between two rounds of repair */
#define EVENTS_PULL_INTERVAL SELKIE_MS(250) /* between two Asks for missing events */
#define EVENTS_ASK_INTERVAL SELKIE_MS(100)  /* between two Asks for the clock */

enum { EVENT_PRIORITY = 3 }; /* of our own events among the broadcasts */

/* A copy of an event for delivery. The host may send events from its callback, which can evict the original from the
 * log. */
struct event_copy {
    struct event_header head;
    uint64_t ends_at;
    unsigned char bytes[EVENT_MAX + 1];
};

struct events {
    struct event_log log;
    struct event_queue queue;
    struct event_quota quota;
    uint64_t clock;             /* the Lamport clock: the highest time that we know */
    uint64_t leapt_at;          /* when the clock last jumped by more than CLOCK_STEP_MAX */
    uint64_t base;              /* events up to this time are not delivered */
    uint64_t joined_time;       /* events up to this time predate our membership; above `base` only with replay */
    uint64_t delivered_time;    /* the highest time of a delivered event */
    uint64_t received_at;       /* when the last event arrived; 0: never */
    uint64_t published_at;      /* when we published our latest; 0: never */
    uint64_t gossiped_at;       /* when the last gossip round ran */
    unsigned gossip_rounds;     /* remaining gossip rounds */
    unsigned marker_rounds;     /* remaining gossip rounds for the latest marker */
    size_t backlog_bytes;       /* of the events in the engine's broadcast queue; may overestimate */
    uint64_t repaired_at;       /* when the last periodic round of repair ran */
    uint64_t pulls_until;       /* an event was missed recently: send frequent Asks until this time */
    uint64_t asks_floors_until; /* an event was held back recently: ask for floors until this time */
    uint64_t floors_asked_at;
    bool knows_clock;        /* we know the cluster's clock, and our base */
    bool is_first;           /* we have had no seeds and no snapshot of members, so we may have founded the cluster */
    uint64_t joined_at;      /* when we first saw another member, if we did not know the clock then; 0: not yet */
    uint64_t asked_at;       /* when we last asked for the clock */
    uint64_t first_guess_at; /* when the first guess of our base arrived (repair.h); 0: not yet */
    uint64_t highest_guess;
    bool replays;           /* the option replay_events */
    uint64_t absence_us;    /* how long recently returned members were silent; repair looks back this much further */
    uint64_t absence_until; /* until this time */

    /* A member that started before us may be from a cluster that ran before we took ourselves for the founder, so we
     * ask it for our base again (P32.23). Only with `is_first`. */
    struct older_member {
        struct selkie_inet member; /* the oldest that has come up during the current wait */
        uint64_t met_at;           /* when that wait began; 0: we wait for no older member */
        bool has_given_base;       /* so we are no founder, and ask no further member */
    } older;

    /* A member that came up may bring a clock that is ahead of ours: it may be from another partition or cluster. */
    struct clock_check {
        bool is_needed;            /* before the next event is published */
        struct selkie_inet member; /* the member that came up last */
        uint64_t started_at;       /* when the first Ask was sent; 0: not yet */
    } clock_check;
};

/* Starts with `clock`, the Lamport clock of the previous run, from the snapshot. `replay` is the option
 * replay_events. */
void events_init(selkie_node *node, uint64_t clock, bool replay);

/* Accepts an event, which expires after `lifetime_us` unless that is NEVER. The errors are those of
 * selkie_node_send_event. */
int events_send(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us);

/* Advances the clock beyond 0, with an empty event if necessary. Returns false if out of memory. */
bool events_start_clock(selkie_node *node);

/* See selkie_node_send_event. */
int events_send_plain(selkie_node *node, const char *name, const void *payload, size_t size);

/* Advances our clock to that of another member. Returns false if that clock is implausibly far ahead. */
bool events_advance_clock(selkie_node *node, uint64_t clock);

/* Handles an event from gossip or repair. It must not be a marker. */
enum selkie_verdict events_receive(selkie_node *node, struct event_header *head, const void *bytes, size_t size);

/* Returns true if a clock check has been waiting for its answer for EVENTS_ASK_INTERVAL or longer. */
bool events_is_clock_check_overdue(const selkie_node *node);

/* Starts or prolongs pulling. Call it when we seem to have missed an event. */
void events_note_missing(selkie_node *node);

/* Call it before a join. If we have no other member, we will have to ask for the cluster's clock and our base. */
void events_start_join(selkie_node *node);

/* Returns true while we have joined and are waiting for the cluster's clock. */
bool events_is_awaiting_clock(const struct events *events);

/* Returns true while an older member that comes up would be asked for our base. */
bool events_may_ask_older_member(const selkie_node *node);

/* Completes the join: events up to `base` predate our membership. */
void events_learn_clock(selkie_node *node, uint64_t base);

/* Handles a notification of the engine. Call it before members/rows.h is updated. */
void events_notify(selkie_node *node, const struct selkie_notification *notification);

/* Publishes the queued events that are ready, and copies the next event for the host to *next. Returns false if there
 * is none, or it has to wait. */
bool events_next(selkie_node *node, struct event_copy *next);

/* Delivers an event that is not a query to the host. */
void events_deliver(selkie_node *node, const struct event_header *head);

/* Returns true while own events are queued or still being gossiped, so that leaving would lose them. */
bool events_are_in_flight(const selkie_node *node);

/* Drops the events that are revoked, or no longer trusted. */
void events_review(selkie_node *node);

void events_free(selkie_node *node);

#endif
