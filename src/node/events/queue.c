#include "node/events/queue.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

enum {
    CLUSTER_BUDGET = EVENTS_BYTES / 4,   /* of all members together, in their first interval */
    COST_MIN = EVENTS_BYTES / EVENTS_MAX /* the log also limits the number of events */
};

struct queued_event {
    struct list_link link;
    struct event_draft draft;
    unsigned char text[];
};

bool event_queue_push(selkie_node *node, const struct event_draft *draft) {
    struct event_queue *queue = &node->events.queue;
    SELKIE_ASSERT(queue->count < EVENTS_MAX);
    struct queued_event *queued = node_allocate(node, sizeof *queued + draft->text_size);
    if (queued == NULL) {
        return false;
    }
    queued->draft = *draft;
    queued->draft.text = memcpy(queued->text, draft->text, draft->text_size);
    list_append(&queue->list, &queued->link);
    queue->count++;
    queue->bytes += event_log_footprint(draft->size);
    return true;
}

const struct event_draft *event_queue_peek(const struct event_queue *queue) {
    return queue->count > 0 ? &LIST_FRONT(&queue->list, struct queued_event, link)->draft : NULL;
}

void event_queue_pop(selkie_node *node) {
    struct event_queue *queue = &node->events.queue;
    struct queued_event *queued = LIST_POP(&queue->list, struct queued_event, link);
    SELKIE_ASSERT(queue->count > 0);
    queue->count--;
    queue->bytes -= event_log_footprint(queued->draft.size);
    SELKIE_ASSERT(queue->count > 0 || queue->bytes == 0);
    node_release(node, queued, sizeof *queued + queued->draft.text_size);
}

/* The budget grows by what was spent in the previous interval: the others have seen those events by now. The first
 * event of an interval always passes, because a share in a large cluster may be smaller than one event. */
bool event_queue_spend_budget(selkie_node *node, size_t size) {
    struct event_queue *queue = &node->events.queue;
    uint64_t elapsed_us = node->now - queue->interval_start;
    if (elapsed_us >= EVENT_PACING_INTERVAL) {
        queue->spent_before = elapsed_us < 2 * EVENT_PACING_INTERVAL ? queue->spent : 0;
        queue->spent = 0;
        queue->interval_start = node->now;
    }
    size_t share = CLUSTER_BUDGET / (selkie_active_count(node->engine) + 1); /* P32.10 */
    size_t cost = max_size(event_log_footprint(size), COST_MIN);
    if (queue->spent >= share + queue->spent_before) {
        return false;
    }
    queue->spent += cost;
    return true;
}

void event_queue_free(selkie_node *node) {
    while (node->events.queue.count > 0) {
        event_queue_pop(node);
    }
}
