#include "thread/notifications.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Notifications ---- */

struct notification *notification_new(enum selkie_thread_notification_kind kind, enum selkie_log_level level,
                                      const char *text, size_t more_bytes) {
    size_t text_size = strlen(text) + 1;
    size_t size = sizeof(struct notification) + text_size + more_bytes;
    struct notification *item = calloc(1, size);
    if (item == NULL) {
        return NULL;
    }
    item->size = size;
    item->visible.kind = kind;
    item->visible.level = level;
    item->visible.text = memcpy(item->bytes + more_bytes, text, text_size);
    return item;
}

bool notification_is_in_node(const struct notification *item) {
    return item->visible.kind == SELKIE_THREAD_NOTIFY_MESSAGE || item->visible.kind == SELKIE_THREAD_NOTIFY_REQUEST;
}

static struct notification *describe_missed(uint64_t count) {
    char text[100];
    snprintf(text, sizeof text, "%" PRIu64 " notifications were dropped, because the program did not read them in time",
             count);
    struct notification *item = notification_new(SELKIE_THREAD_NOTIFY_MISSED, SELKIE_LOG_WARNING, text, 0);
    if (item != NULL) {
        item->visible.missed = count;
    }
    return item;
}

static void free_list(struct list *list) {
    LIST_EACH_SAFE (item, list, struct notification, link) {
        if (!notification_is_in_node(item)) {
            free(item);
        }
    }
    *list = (struct list){0};
}

/* ---- The queue ---- */

static void update_wakeup(struct notification_queue *queue) {
    const bool has_items = !list_is_empty(&queue->waiting) || queue->missed > 0;
    if (has_items != queue->is_readable && wakeup_set(&queue->wakeup, has_items)) {
        queue->is_readable = has_items;
    }
}

int notifications_init(struct notification_queue *queue) {
    *queue = (struct notification_queue){.size_max = QUEUE_BYTES_MAX};
    int error = wakeup_open(&queue->wakeup);
    if (error == 0) {
        (void)pthread_mutex_init(&queue->lock, NULL); /* does not fail without attributes */
    }
    return error;
}

void notifications_discard(struct notification_queue *queue) {
    free_list(&queue->added);
    free_list(&queue->held);
    pthread_mutex_lock(&queue->lock);
    free_list(&queue->waiting);
    pthread_mutex_unlock(&queue->lock);
}

void notifications_free(struct notification_queue *queue) {
    notifications_discard(queue);
    wakeup_close(&queue->wakeup);
    pthread_mutex_destroy(&queue->lock);
}

void notifications_add(struct notification_queue *queue, struct notification *item) {
    if (item == NULL) {
        queue->failed++;
    } else {
        list_append(&queue->added, &item->link);
    }
}

bool notifications_have_revocations(const struct notification_queue *queue) {
    LIST_EACH (item, &queue->added, struct notification, link) {
        if (item->visible.kind == SELKIE_THREAD_NOTIFY_REVOKED) {
            return true;
        }
    }
    return !list_is_empty(&queue->held);
}

void notifications_hold_revocations(struct notification_queue *queue) {
    LIST_EACH_SAFE (item, &queue->added, struct notification, link) {
        if (item->visible.kind == SELKIE_THREAD_NOTIFY_REVOKED) {
            list_remove(&queue->added, &item->link);
            list_append(&queue->held, &item->link);
        }
    }
}

void notifications_release_revocations(struct notification_queue *queue) {
    list_append_all(&queue->held, &queue->added); /* the held notifications are older, so they come first */
    list_append_all(&queue->added, &queue->held);
}

static void count_dropped(struct notification_queue *queue, uint64_t count) {
    if (queue->missed == 0) {
        queue->gap_at = queue->published;
    }
    queue->missed += count;
}

static bool is_response(const struct notification *item) {
    return item->visible.kind == SELKIE_THREAD_NOTIFY_RESPONSE || item->visible.kind == SELKIE_THREAD_NOTIFY_KV_WAITED;
}

static size_t *size_for(struct notification_queue *queue, const struct notification *item) {
    if (is_response(item)) {
        return &queue->response_size;
    }
    return item->visible.kind == SELKIE_THREAD_NOTIFY_LOST ? &queue->lost_size : &queue->size;
}

/* After one notification is dropped, all are dropped until the program has been told, so there is a single gap. Only
 * messages, requests, responses and reports of lost messages still get through. */
static bool is_admitted(const struct notification_queue *queue, const struct notification *item, bool admits_lost) {
    if (item->size == 0 || is_response(item)) {
        return true;
    }
    if (item->visible.kind == SELKIE_THREAD_NOTIFY_LOST) {
        return admits_lost;
    }
    return queue->missed == 0 && item->size <= queue->size_max - queue->size;
}

struct list notifications_publish(struct notification_queue *queue) {
    struct list dropped = {0};
    if (list_is_empty(&queue->added) && queue->failed == 0) {
        return dropped;
    }
    pthread_mutex_lock(&queue->lock);
    /* Reports of lost messages come in bursts as large as a send queue, so a burst is admitted whole. */
    bool admits_lost = queue->lost_size < queue->size_max;
    LIST_EACH_SAFE (item, &queue->added, struct notification, link) {
        list_remove(&queue->added, &item->link);
        if (is_admitted(queue, item, admits_lost)) {
            queue->messages += notification_is_in_node(item);
            *size_for(queue, item) += item->size;
            queue->published++;
            list_append(&queue->waiting, &item->link);
        } else {
            count_dropped(queue, 1);
            list_append(&dropped, &item->link);
        }
    }
    count_dropped(queue, queue->failed);
    queue->failed = 0;
    update_wakeup(queue);
    pthread_mutex_unlock(&queue->lock);
    return dropped;
}

struct notification *notifications_next(struct notification_queue *queue) {
    pthread_mutex_lock(&queue->lock);
    struct notification *item = NULL;
    if (queue->missed > 0 && queue->taken == queue->gap_at) {
        item = describe_missed(queue->missed);
        if (item != NULL) {
            queue->missed = 0;
        }
    } else if (!list_is_empty(&queue->waiting)) {
        item = LIST_POP(&queue->waiting, struct notification, link);
        *size_for(queue, item) -= item->size;
        queue->messages -= notification_is_in_node(item);
        queue->taken++;
    }
    update_wakeup(queue);
    pthread_mutex_unlock(&queue->lock);
    return item;
}

struct queue_status notifications_status(struct notification_queue *queue) {
    pthread_mutex_lock(&queue->lock);
    struct queue_status status = {.reads = queue->taken,
                                  .is_empty = list_is_empty(&queue->waiting),
                                  .has_messages = queue->messages > 0,
                                  .is_full_of_responses = queue->response_size >= queue->size_max};
    pthread_mutex_unlock(&queue->lock);
    return status;
}
