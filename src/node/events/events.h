/* Events: a name and a payload that every connected member gets exactly once, in the order of a Lamport clock.
 *
 *     accept --> send queue --> publish --> event log --> deliver to the host
 *                                              |  ^
 *                                              v  |
 *                                 gossip (gossip.h) and repair (repair.h)
 *
 * Receivers ignore an event whose time is below their watermark or older than their membership, and repair works only
 * while the event is in the logs. So a sender publishes only when its clock is current and the logs have space. Until
 * then its events wait in the send queue, and when that is full it refuses more. */
#ifndef SELKIE_NODE_EVENTS_EVENTS_H
#define SELKIE_NODE_EVENTS_EVENTS_H

#include "node/events/head.h"
#include "node/events/log.h"
#include "node/events/queue.h"

#define EVENTS_COMPARE_PAUSE SELKIE_S(1) /* between two comparisons with other members */
#define EVENTS_PULL_PAUSE SELKIE_MS(250) /* between two Asks for missing events */
#define EVENTS_ASK_PAUSE SELKIE_MS(100)  /* between two questions for the clock */

enum { EVENT_PRIORITY = 3 }; /* of our own events among the broadcasts */

/* One to tell the host, which may send events meanwhile, so that the log forgets this one. */
struct event_copy {
    struct event_head head;
    uint64_t ends_at;
    unsigned char bytes[EVENT_MAX + 1];
};

struct events {
    struct event_log log;
    struct event_queue queue;
    uint64_t clock;          /* the highest time that we know */
    uint64_t leapt_at;       /* when it last went far ahead */
    uint64_t base;           /* events up to this time are old, and not told */
    uint64_t old;            /* they are older than our membership: the same, or more if we replay events */
    uint64_t told_time;      /* of the latest one that was told */
    uint64_t heard_at;       /* when the last one came; 0: none */
    uint64_t published_at;   /* when we published our latest; 0: never */
    uint64_t spread_at;      /* when we passed some on */
    unsigned spreads;        /* how often we will do so */
    unsigned marker_spreads; /* how often with the latest marker */
    size_t backlog_bytes;    /* of the events that the engine is spreading; too high rather than too low */
    uint64_t compared_at;    /* when the last periodic comparison was */
    uint64_t pulls_until;    /* an event was missing lately: ask other members often, until this time */
    bool knows_clock;        /* we know the cluster's clock, or are the first member */
    uint64_t joined_at;      /* when we first knew another member, if we did not know the clock then; 0: not yet */
    uint64_t asked_at;       /* when we last asked for the clock */
    uint64_t answered_at;    /* when another member that does not know the clock first answered; 0: not yet */
    uint64_t answered_base;
    bool replays;           /* the program wants old events, too */
    uint64_t absence_us;    /* how long members were away that came back lately, */
    uint64_t absence_until; /* and how long that matters */

    /* A member that came up may bring a clock that is ahead of ours: it may be from another partition or cluster. */
    struct clock_check {
        bool is_needed;            /* before the next event is published */
        struct selkie_inet member; /* that came up last */
        uint64_t began;            /* when the first Ask was sent; 0: not yet */
    } clock_check;
};

/* Begins with the clock of the run before. */
void events_init(selkie_node *node, uint64_t clock, bool replay);

/* Accepts an event. `lifetime_us`: how long it counts; NEVER: always. Errors are those of selkie_node_send_event. */
int events_send(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us);

/* Makes the clock leave 0, with an empty event if necessary. Returns false if there is no memory. */
bool events_start_clock(selkie_node *node);

/* See selkie_node_send_event. */
int events_send_plain(selkie_node *node, const char *name, const void *payload, size_t size);

/* Follows the clock of another member. Returns false if that is too far ahead for now. */
bool events_advance(selkie_node *node, uint64_t clock);

/* An event with this head came, from gossip or from a member that we asked. It is no marker. */
enum selkie_verdict events_receive(selkie_node *node, const struct event_head *head, const void *bytes, size_t size);

/* Returns true if the member that the clock check asked first has had its time to answer. */
bool events_is_clock_check_overdue(const selkie_node *node);

/* There is a sign that we have missed an event: starts to pull, or goes on. */
void events_note_missing(selkie_node *node);

/* We are about to join a cluster that has a clock already. */
void events_arrive(selkie_node *node);

/* Returns true while we wait for somebody to tell us the clock. */
bool events_are_arriving(const struct events *events);

/* We are in the cluster, and events up to this time are old. */
void events_learn_clock(selkie_node *node, uint64_t base);

/* The engine's notification, before members/history.h follows it. */
void events_notify(selkie_node *node, const struct selkie_notification *notification);

/* Publishes what may leave the send queue, and takes the next event for the host. Returns false if there is none, or it
 * has to wait. */
bool events_next(selkie_node *node, struct event_copy *next);

/* Tells the host of an event that is no query. */
void events_deliver(selkie_node *node, const struct event_head *head);

/* Returns true while own events are queued or still being gossiped, so that leaving would lose them. */
bool events_are_in_flight(const selkie_node *node);

void events_free(selkie_node *node);

#endif
