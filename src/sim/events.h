/* The queue of events. At the same time, calls of the scenario come first, then packets, then timers. Timers are
 * ordered by member, then by selkie_timer_compare. All other events come in the order in which they were pushed. */
#ifndef SELKIE_SIM_EVENTS_H
#define SELKIE_SIM_EVENTS_H

#include "selkie/sim.h"

struct packet {
    uint64_t sent_us;
    uint32_t from; /* EVENT_REFUSAL: the member that refused it */
    size_t size;
    unsigned char bytes[];
};

/* EVENT_REFUSAL: a packet comes back to its sender, because no program runs at its receiver. */
enum event_kind { EVENT_CALL, EVENT_PACKET, EVENT_REFUSAL, EVENT_TIMER, EVENT_JOIN, EVENT_WORK };

struct event {
    uint64_t time_us;
    uint64_t sequence; /* set by events_push */
    uint32_t member;
    uint32_t life; /* the start of the member that it belongs to; not for EVENT_CALL and EVENT_PACKET */
    enum event_kind kind;
    uint32_t next; /* used by the queue: the next event in the same slot */
    union {
        struct selkie_timer timer;
        struct packet *packet; /* owned by the event */
        struct {
            void (*function)(selkie_sim *sim, void *ctx);
            void *ctx;
        } call;
    } what;
};

#define EVENTS_LEVELS 8u /* one for each byte of the time */
#define EVENTS_SLOTS 256u

/* An empty queue is all zero. events.c explains how it works. */
struct events {
    struct event *pool;
    uint32_t room, used_places, free;
    size_t count;
    uint64_t pushed;
    uint64_t position_us; /* no event is before this time */
    uint32_t slots[EVENTS_LEVELS][EVENTS_SLOTS];
    uint64_t used[EVENTS_LEVELS][EVENTS_SLOTS / 64]; /* a bit for each slot that has events */
    uint32_t *present;                               /* a heap of the events at `position_us` */
    uint32_t present_count, present_room;
};

/* Adds an event. It must not be before the last one taken, nor before a time that events_pop was called with. */
void events_push(struct events *events, const struct event *event);

/* Takes the next event. Returns false if there is none up to and including `until_us`, which must not be before the
 * last one taken. */
bool events_pop(struct events *events, uint64_t until_us, struct event *event);

void sim_events_free(struct events *events);
void event_free(const struct event *event); /* frees what the event owns */

static inline bool event_has_packet(const struct event *event) {
    return event->kind == EVENT_PACKET || event->kind == EVENT_REFUSAL;
}

#endif
