#include "agent/handlers/queue.h"

#include "base/fnv.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

/* Copies the event and all that it points to into one allocation. */
static struct waiting *copy(const struct agent_event *event, uint64_t number) {
    size_t size = sizeof(struct waiting) + agent_event_copy_size(event);
    struct waiting *waiting = memory_zeroed(1, size);
    waiting->number = number;
    waiting->size = size;
    waiting->event = agent_event_copy(event, (char *)(waiting + 1));
    return waiting;
}

bool waiting_is_about_election(const struct waiting *waiting, const char *election) {
    return waiting->event.is_about_leader && strcmp(waiting->event.election, election) == 0;
}

/* ---- Index by name ---- */

static struct waiting **bucket_of(const struct queue *queue, const char *name) {
    return &queue->buckets[fnv64_add(FNV64_INIT, name, strlen(name)) % QUEUE_BUCKETS];
}

struct waiting *queue_next_of(const struct queue *queue, const char *name, const struct waiting *last) {
    struct waiting *waiting = last != NULL ? last->next_in_bucket : NULL;
    if (last == NULL && queue->buckets != NULL) {
        waiting = *bucket_of(queue, name);
    }
    while (waiting != NULL && strcmp(waiting->event.member.name, name) != 0) {
        waiting = waiting->next_in_bucket;
    }
    return waiting;
}

static void add_to_bucket(struct queue *queue, struct waiting *waiting) {
    if (queue->buckets == NULL) {
        queue->buckets = memory_zeroed(QUEUE_BUCKETS, sizeof *queue->buckets);
    }
    struct waiting **bucket = bucket_of(queue, waiting->event.member.name);
    waiting->next_in_bucket = *bucket;
    *bucket = waiting;
}

static void remove_from_bucket(const struct queue *queue, const struct waiting *waiting) {
    struct waiting **at = bucket_of(queue, waiting->event.member.name);
    while (*at != waiting) {
        at = &(*at)->next_in_bucket;
    }
    *at = waiting->next_in_bucket;
}

/* ---- The queue ---- */

static void remove_from(struct queue *queue, const struct waiting *waiting) {
    *(waiting->previous != NULL ? &waiting->previous->next : &queue->first) = waiting->next;
    *(waiting->next != NULL ? &waiting->next->previous : &queue->last) = waiting->previous;
    if (waiting->event.name == NULL) {
        remove_from_bucket(queue, waiting);
    } else {
        queue->event_bytes -= waiting->size;
    }
}

/* Finds the entry of the same type for the member with this name and address, or for the same service of that member.
 * Another name at that address is another member, whose departure must still be delivered. */
static struct waiting *find_same(const struct queue *queue, const struct agent_event *event) {
    struct waiting *old = NULL;
    while ((old = queue_next_of(queue, event->member.name, old)) != NULL &&
           !(strcmp(old->event.kind, event->kind) == 0 && agent_event_same_service(&old->event, event) &&
             selkie_inet_same_address(&old->event.member.address, &event->member.address))) {
    }
    return old;
}

static void discard(struct queue *queue, struct waiting *old) {
    if (old != NULL) {
        remove_from(queue, old);
        free(old);
    }
}

/* Earlier leaders no longer matter. But a service has to stop between two terms of this member, or it would keep the old
 * term as its fencing token. */
static void discard_earlier_leaders(struct queue *queue, const struct agent_event *event) {
    bool keeps_stop = event->member.is_self;
    for (struct waiting *old = queue->first, *next; old != NULL; old = next) {
        next = old->next;
        if (waiting_is_about_election(old, event->election) && (!keeps_stop || old->event.member.is_self)) {
            discard(queue, old);
        }
    }
}

static void replace(struct queue *queue, const struct agent_event *event) {
    if (event->is_about_leader) {
        discard_earlier_leaders(queue, event);
    } else {
        discard(queue, find_same(queue, event));
    }
}

struct waiting *queue_add(struct queue *queue, const struct agent_event *event, uint64_t number) {
    struct waiting *waiting = copy(event, number);
    if (event->name == NULL) {
        replace(queue, event);
        add_to_bucket(queue, waiting);
    } else if (queue->event_bytes + waiting->size > QUEUE_MAX) {
        free(waiting);
        return NULL;
    } else {
        queue->event_bytes += waiting->size;
    }
    waiting->previous = queue->last;
    *(queue->last != NULL ? &queue->last->next : &queue->first) = waiting;
    queue->last = waiting;
    return waiting;
}

struct waiting *queue_remove(struct queue *queue, struct waiting *waiting) {
    remove_from(queue, waiting);
    waiting->next = waiting->previous = NULL;
    return waiting;
}

struct waiting *queue_take(struct queue *queue) {
    return queue_remove(queue, queue->first);
}
