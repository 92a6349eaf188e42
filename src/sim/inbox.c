/* The inbox of a host: a ring of events. */
#include "sim/inbox.h"

#include "sim/memory.h"

#include <stdlib.h>

static struct event *at(struct inbox *inbox, size_t place) {
    return &inbox->events[(inbox->first + place) % inbox->room];
}

enum order { AS_THEY_CAME, TIMERS_FIRST, PACKETS_FIRST };

/* Copies the events into another ring. */
static void copy(struct inbox *inbox, size_t room, enum order order) {
    struct event *events = sim_realloc(NULL, room, sizeof *events);
    size_t copied = 0;
    for (unsigned round = 0; round < 2; round++) {
        for (size_t place = 0; place < inbox->count; place++) {
            bool is_packet = event_has_packet(at(inbox, place));
            bool later = order != AS_THEY_CAME && is_packet == (order == TIMERS_FIRST);
            if (later == (round == 1)) {
                events[copied++] = *at(inbox, place);
            }
        }
    }
    free(inbox->events);
    inbox->events = events;
    inbox->first = 0;
    inbox->room = room;
}

void inbox_put(struct inbox *inbox, const struct event *event) {
    if (inbox->count == inbox->room) {
        copy(inbox, inbox->room == 0 ? 16 : inbox->room * 2, AS_THEY_CAME);
    }
    *at(inbox, inbox->count++) = *event;
    inbox->packets += event->kind == EVENT_PACKET;
}

const struct event *inbox_first(struct inbox *inbox) {
    return inbox->count > 0 ? at(inbox, 0) : NULL;
}

bool inbox_take(struct inbox *inbox, struct event *event) {
    if (inbox->count == 0) {
        return false;
    }
    *event = *at(inbox, 0);
    inbox->first = (inbox->first + 1) % inbox->room;
    inbox->count--;
    inbox->packets -= event->kind == EVENT_PACKET;
    return true;
}

void inbox_sort(struct inbox *inbox, bool packets_first) {
    if (inbox->count > 0) {
        copy(inbox, inbox->room, packets_first ? PACKETS_FIRST : TIMERS_FIRST);
    }
}

void inbox_free(struct inbox *inbox) {
    struct event event;
    while (inbox_take(inbox, &event)) {
        event_free(&event);
    }
    free(inbox->events);
    *inbox = (struct inbox){0};
}
