/* Events: a name and a payload that every live member gets once, in the order of a Lamport clock.
 *
 * The engine spreads them with its broadcasts (event_spread.h). Gossip misses a member now and then, so members also
 * compare what they know (event_exchange.h). A member that arrives first asks for the cluster's clock: what is older
 * is not for it. */
#ifndef SELKIE_NODE_EVENTS_H
#define SELKIE_NODE_EVENTS_H

#include "node/event_head.h"
#include "node/event_log.h"

#define EVENTS_COMPARE_PAUSE SELKIE_S(1) /* between two comparisons with other members */
#define EVENTS_ASK_PAUSE SELKIE_MS(100)  /* between two questions for the clock */

enum {
    EVENTS_WAITING_MAX = 64,
    EVENT_PRIORITY = 3 /* of our own among the broadcasts */
};

/* One to tell the host, which may send events meanwhile, so that the log forgets this one. */
struct event_copy {
    struct event_head head;
    uint64_t ends_at;
    unsigned char bytes[EVENT_MAX + 1];
};

struct events {
    struct event_log log;
    uint64_t clock;          /* the highest time that we know */
    uint64_t leapt_at;       /* when it last went far ahead */
    uint64_t base;           /* events up to this time are old, and not told */
    uint64_t old;            /* they are older than our membership: the same, or more if we replay events */
    uint64_t told_time;      /* of the latest one that was told */
    uint64_t heard_at;       /* when the last one came; 0: none */
    uint64_t spread_at;      /* when we passed some on */
    unsigned spreads;        /* how often we will do so */
    unsigned marker_spreads; /* how often with the latest marker */
    bool knows_clock;        /* we know the cluster's clock, or are the first member */
    uint64_t joined_at;      /* when we first knew another member, if we did not know the clock then; 0: not yet */
    uint64_t asked_at;       /* when we last asked for the clock */
    uint64_t answered_at;    /* when another member that does not know the clock first answered; 0: not yet */
    uint64_t answered_base;
    bool replays;           /* the program wants old events, too */
    uint64_t absence_us;    /* how long members were away that came back lately, */
    uint64_t absence_until; /* and how long that matters */
    struct waiting {        /* our own events, until we know the clock */
        struct waiting *next;
        uint64_t lifetime_us;
        uint8_t kind;
        uint16_t size;
        unsigned char text[]; /* name, zero, payload */
    } * waiting, **waiting_end;
    unsigned waiting_count;
};

/* Begins with the clock of the run before. */
void events_begin(selkie_node *node, uint64_t clock, bool replay);

/* Sends an event. `lifetime_us`: how long it counts; NEVER: always. The errors are those of selkie_node_send_event. */
int events_send(selkie_node *node, enum event_kind kind, const void *text, size_t size, uint64_t lifetime_us);

/* See selkie_node_send_event. */
int events_send_plain(selkie_node *node, const char *name, const void *payload, size_t size);

/* Follows the clock of another member. Returns false if that is too far ahead for now. */
bool events_advance(selkie_node *node, uint64_t clock);

/* An event with this head came, from gossip or from a member that we asked. It is no marker. */
enum selkie_verdict events_hear(selkie_node *node, const struct event_head *head, const void *bytes, size_t size);

/* We are about to join a cluster that has a clock already. */
void events_arrive(selkie_node *node);

/* Returns true while we wait for somebody to tell us the clock. */
bool events_are_arriving(const struct events *events);

/* We are in the cluster, and events up to this time are old. */
void events_learn_clock(selkie_node *node, uint64_t base);

/* The engine's notification, before the contacts follow it. */
void events_notify(selkie_node *node, const struct selkie_notification *notification);

/* Takes the next event that the host is to be told of. Returns false if there is none, or it has to wait. */
bool events_next(selkie_node *node, struct event_copy *next);

/* Tells the host of an event that is no query. */
void events_tell(selkie_node *node, const struct event_head *head);

void events_free(selkie_node *node);

#endif
