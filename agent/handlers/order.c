#include "agent/handlers/order.h"

#include "agent/agent_state.h"

#include <string.h>

enum { RUNNING_MAX = 16 }; /* running programs, above which queries wait */

/* ---- Ordering ---- */

/* Returns 1 if the event says that the member is present or its service is usable, and -1 for the opposite. */
static int presence(const struct agent_event *event) {
    static const char *const ends[] = {"member-left", "member-failed", "member-forgotten"};
    if (event->instance.service != NULL) {
        return strcmp(event->kind, "service-passing") == 0 ? 1 : -1;
    }
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        if (strcmp(event->kind, ends[i]) == 0) {
            return -1;
        }
    }
    return strcmp(event->kind, "member-join") == 0;
}

static bool must_follow(const struct handler *handler, const struct waiting *waiting, const struct waiting *other) {
    return other->number < waiting->number && strcmp(other->event.member.name, waiting->event.member.name) == 0 &&
           agent_event_same_service(&other->event, &waiting->event) &&
           presence(&other->event) * presence(&waiting->event) == -1 &&
           handler_match(handler->text, &other->event) == NULL;
}

/* What a removed handler started as the leader has to stop before another handler starts it. */
static bool waits_for_removed_handler(const struct handlers *handlers, const struct handler *handler,
                                      const char *election) {
    for (const struct handler *other = handlers->first; other != NULL && handler->is_active; other = other->next) {
        if (!other->is_active && duties_have(other->duties, election)) {
            return true;
        }
    }
    return false;
}

/* If one handler adds members somewhere and another removes them, they have to run in event order: for a member that
 * joined and left, the removal must not run first. A handler that receives both types waits for no other. */
static bool waits_for_others(const struct handlers *handlers, const struct handler *handler,
                             const struct waiting *waiting) {
    const char *name = waiting->event.member.name;
    if (waiting->event.is_about_leader) {
        return waits_for_removed_handler(handlers, handler, waiting->event.election);
    }
    if (waiting->event.name != NULL || presence(&waiting->event) == 0 || name[0] == '\0') {
        return false;
    }
    for (const struct handler *other = handlers->first; other != NULL; other = other->next) {
        if (other == handler || handler_match(other->text, &waiting->event) != NULL) {
            continue;
        }
        if (other->run != NULL && must_follow(handler, waiting, other->run->events)) {
            return true;
        }
        for (const struct waiting *at = NULL; (at = queue_next_of(&other->queue, name, at)) != NULL;) {
            if (must_follow(handler, waiting, at)) {
                return true;
            }
        }
    }
    return false;
}

/* ---- Selection ---- */

static bool is_running_for(const struct handlers *handlers, const struct handler *handler, const char *election) {
    const struct run *run = handlers->runs;
    while (run != NULL && !(run->handler == handler && waiting_is_about_election(run->events, election))) {
        run = run->next;
    }
    return run != NULL;
}

struct waiting *order_take_stop(const struct agent *agent, struct handler *handler) {
    for (struct waiting *waiting = handler->queue.first; waiting != NULL && handler->duties != NULL;
         waiting = waiting->next) {
        const struct agent_event *event = &waiting->event;
        if (event->is_about_leader && !event->member.is_self && duties_have(handler->duties, event->election) &&
            !is_running_for(&agent->handlers, handler, event->election)) {
            return queue_remove(&handler->queue, waiting);
        }
    }
    return NULL;
}

/* Queries can be slow and numerous. They must not delay events. */
static bool may_start(const struct agent *agent, const struct handler *handler, const struct queue *queue) {
    const struct handlers *handlers = &agent->handlers;
    if (queue->first == NULL) {
        return false;
    }
    if (agent->options.serf_handlers) {
        return handlers->running == 0;
    }
    if (queue == &handler->queries) {
        return handlers->running < RUNNING_MAX;
    }
    return handler->run == NULL && handler->stops == 0 && !waits_for_others(handlers, handler, queue->first);
}

struct queue *order_next(struct agent *agent, struct handler **its_handler) {
    struct queue *next = NULL;
    for (struct handler *handler = agent->handlers.first; handler != NULL; handler = handler->next) {
        struct queue *const queues[] = {&handler->queue, &handler->queries};
        for (size_t i = 0; i < 2; i++) {
            if (may_start(agent, handler, queues[i]) &&
                (next == NULL || queues[i]->first->number < next->first->number)) {
                next = queues[i];
                *its_handler = handler;
            }
        }
    }
    return next;
}

/* Returns the number of the first event of another type that is queued for any handler. */
static uint64_t next_of_other_kind(const struct handlers *handlers, const char *kind) {
    uint64_t next = UINT64_MAX;
    for (const struct handler *handler = handlers->first; handler != NULL; handler = handler->next) {
        const struct waiting *waiting = handler->queue.first;
        while (waiting != NULL && strcmp(waiting->event.kind, kind) == 0) {
            waiting = waiting->next;
        }
        next = waiting != NULL && waiting->number < next ? waiting->number : next;
    }
    return next;
}

struct waiting *order_take(const struct agent *agent, struct queue *queue) {
    struct waiting *first = queue_take(queue), *last = first;
    const char *kind = first->event.kind;
    if (agent->options.serf_handlers && first->event.name == NULL) {
        uint64_t end = next_of_other_kind(&agent->handlers, kind);
        while (queue->first != NULL && queue->first->number < end && strcmp(queue->first->event.kind, kind) == 0) {
            last = last->next = queue_take(queue);
        }
    }
    return first;
}
