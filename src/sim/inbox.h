/* The inbox of a host: events that wait while its member is paused or busy, in order of arrival. */
#ifndef SELKIE_SIM_INBOX_H
#define SELKIE_SIM_INBOX_H

#include "sim/events.h"

/* An empty inbox is all zero. */
struct inbox {
    struct event *events;
    size_t first, count, room; /* a ring */
    uint32_t packets;          /* the number of packets among them */
};

void inbox_free(struct inbox *inbox); /* including its events */

const struct event *inbox_first(struct inbox *inbox); /* NULL: there is none */

void inbox_put(struct inbox *inbox, const struct event *event); /* takes ownership of the event */
bool inbox_take(struct inbox *inbox, struct event *event);      /* takes the first event; false: there is none */
void inbox_sort(struct inbox *inbox, bool packets_first); /* packets before timers or after; both keep their order */

#endif
