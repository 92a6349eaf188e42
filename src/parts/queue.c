/* The runtime without callbacks. It has two buffers. The engine writes to the end of one while the program reads the
 * other, so items that the program holds do not move when a buffer grows.
 *
 * Each item is a struct record, followed by its identities and bytes, each rounded up to ALIGN. While a record is
 * stored, its pointers only say whether there is something (&mark) or not (NULL). They are set when the program gets
 * it. */
#include "selkie/queue.h"

#include <string.h>

#include "base/allocator.h"

#define ALIGN 16u
#if defined(__STDC_VERSION__) && __STDC_VERSION__ >= 201112L /* tcc has max_align_t only with -std=c11 */
_Static_assert(_Alignof(max_align_t) <= ALIGN, "identities are aligned for any type");
#endif

struct record {
    size_t size; /* including everything that follows it */
    struct selkie_queue_item item;
};

struct stored_notification {
    struct selkie_notification notification;
    struct selkie_header header;
};

struct buffer {
    unsigned char *bytes;
    size_t size;
    size_t used;
    size_t limited; /* the part of `used` that counts for the limit: notifications and sends */
};

struct selkie_queue {
    struct selkie_allocator allocator;
    struct selkie_runtime runtime;
    struct selkie_schedule *timers;
    uint32_t timers_waiting; /* timers in the buffers that are not in `timers` yet; there is room for them */
    size_t identity_size;
    size_t limit; /* SIZE_MAX: no limit */
    struct buffer filling;
    struct buffer draining;
    size_t drained;                     /* the part of draining.used that the program has read */
    struct selkie_queue_item due;       /* the timer that selkie_queue_next_due returned */
    uint64_t lost[SELKIE_QUEUED_COUNT]; /* since the last selkie_queue_lost */
};

static size_t aligned(size_t size) {
    return (size + ALIGN - 1) / ALIGN * ALIGN;
}

/* ---- Writing ---- */

static bool reserve_bytes(struct selkie_queue *queue, size_t size) {
    struct buffer *filling = &queue->filling;
    if (size <= filling->size - filling->used) {
        return true;
    }
    size_t needed = filling->used + size;
    size_t doubled = filling->size <= SIZE_MAX / 2 ? filling->size * 2 : SIZE_MAX;
    size_t new_size = needed > doubled ? needed : doubled;
    unsigned char *bytes = (unsigned char *)queue->allocator.resize(queue->allocator.ctx, NULL, 0, new_size);
    if (bytes == NULL) {
        return false;
    }
    if (filling->bytes != NULL) {
        memcpy(bytes, filling->bytes, filling->used);
        queue->allocator.resize(queue->allocator.ctx, filling->bytes, filling->size, 0);
    }
    filling->bytes = bytes;
    filling->size = new_size;
    return true;
}

/* Returns a new record with `extra` bytes (aligned) after it, or NULL if there is no memory. */
static struct record *append(struct selkie_queue *queue, enum selkie_queued kind, size_t extra) {
    size_t size = aligned(sizeof(struct record)) + extra;
    if (!reserve_bytes(queue, size)) {
        return NULL;
    }
    struct record *record = (struct record *)(void *)(queue->filling.bytes + queue->filling.used);
    *record = (struct record){.size = size, .item = {.struct_size = sizeof record->item, .kind = kind}};
    queue->filling.used += size;
    return record;
}

/* The same for items that count for the limit. Returns NULL if there is no room or no memory. */
static struct record *append_limited(struct selkie_queue *queue, enum selkie_queued kind, size_t extra) {
    size_t size = aligned(sizeof(struct record)) + extra;
    size_t waiting = queue->filling.limited + queue->draining.limited;
    if (size > queue->limit || waiting > queue->limit - size) {
        return NULL;
    }
    struct record *record = append(queue, kind, extra);
    if (record != NULL) {
        queue->filling.limited += size;
    }
    return record;
}

static unsigned char *after_record(struct record *record) {
    return (unsigned char *)record + aligned(sizeof *record);
}

static const char mark = 0; /* see above: stands for something that follows the record */

/* Collects all pointers to identities in a notification that are not NULL, in a fixed order. Returns their number. */
static size_t identities_of(struct stored_notification *stored, const void **fields[6]) {
    struct selkie_notification *notification = &stored->notification;
    const void **candidates[6] = {&notification->member.identity, &notification->member.accuser,
                                  &notification->old_identity,    &stored->header.source,
                                  &stored->header.destination,    &stored->header.peer};
    size_t count = 0;
    for (size_t i = 0; i < 6; i++) {
        if (*candidates[i] != NULL) {
            fields[count++] = candidates[i];
        }
    }
    return count;
}

static void on_notify(void *ctx, const struct selkie_notification *notification) {
    struct selkie_queue *queue = (struct selkie_queue *)ctx;
    struct stored_notification stored = {.notification = *notification};
    if (notification->header != NULL) {
        stored.header = *notification->header;
    }
    const void **fields[6];
    size_t count = identities_of(&stored, fields);
    size_t stride = aligned(queue->identity_size);
    struct record *record = append_limited(queue, SELKIE_QUEUED_NOTIFICATION, aligned(sizeof stored) + count * stride);
    if (record == NULL) {
        queue->lost[SELKIE_QUEUED_NOTIFICATION]++;
        return;
    }
    unsigned char *at = after_record(record) + aligned(sizeof stored);
    for (size_t i = 0; i < count; i++, at += stride) {
        memcpy(at, *fields[i], queue->identity_size);
        *fields[i] = &mark;
    }
    memcpy(after_record(record), &stored, sizeof stored);
}

static void on_send(void *ctx, const void *identity, const void *bytes, size_t size) {
    struct selkie_queue *queue = (struct selkie_queue *)ctx;
    size_t stride = aligned(queue->identity_size);
    struct record *record = NULL;
    if (size <= SIZE_MAX / 4) { /* so that no sum of sizes overflows */
        record = append_limited(queue, SELKIE_QUEUED_SEND, stride + aligned(size));
    }
    if (record == NULL) {
        queue->lost[SELKIE_QUEUED_SEND]++;
        return;
    }
    record->item.size = size;
    memcpy(after_record(record), identity, queue->identity_size);
    memcpy(after_record(record) + stride, bytes, size);
}

/* Keeps a timer only if the schedule has room for it, because selkie_queue_next_due must be able to move it there. */
static bool on_submit(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct selkie_queue *queue = (struct selkie_queue *)ctx;
    struct record *record = NULL;
    if (selkie_schedule_reserve(queue->timers, queue->timers_waiting + 1)) {
        record = append(queue, SELKIE_QUEUED_TIMER, 0);
    }
    if (record == NULL) {
        queue->lost[SELKIE_QUEUED_TIMER]++;
        return false;
    }
    queue->timers_waiting++;
    record->item.timer = *timer;
    record->item.delay_us = delay_us;
    return true;
}

/* ---- Reading ---- */

static void hand_out_notification(struct selkie_queue *queue, struct record *record) {
    struct stored_notification *stored = (struct stored_notification *)(void *)after_record(record);
    const void **fields[6];
    size_t count = identities_of(stored, fields);
    unsigned char *at = after_record(record) + aligned(sizeof *stored);
    for (size_t i = 0; i < count; i++, at += aligned(queue->identity_size)) {
        *fields[i] = at;
    }
    if (stored->notification.header != NULL) {
        stored->notification.header = &stored->header;
    }
    record->item.notification = &stored->notification;
}

static void hand_out_send(struct selkie_queue *queue, struct record *record) {
    record->item.identity = after_record(record);
    record->item.bytes = after_record(record) + aligned(queue->identity_size);
}

static void swap_buffers(struct selkie_queue *queue) {
    struct buffer filled = queue->filling;
    queue->filling = queue->draining;
    queue->filling.used = 0;
    queue->draining = filled;
    queue->drained = 0;
}

const struct selkie_queue_item *selkie_queue_next(struct selkie_queue *queue) {
    if (queue->drained == queue->draining.used) {
        swap_buffers(queue);
    }
    if (queue->drained == queue->draining.used) {
        return NULL;
    }
    struct record *record = (struct record *)(void *)(queue->draining.bytes + queue->drained);
    queue->drained += record->size;
    if (record->item.kind == SELKIE_QUEUED_TIMER) {
        queue->timers_waiting--;
        return &record->item;
    }
    queue->draining.limited -= record->size;
    if (record->item.kind == SELKIE_QUEUED_SEND) {
        hand_out_send(queue, record);
    } else {
        hand_out_notification(queue, record);
    }
    return &record->item;
}

const struct selkie_queue_item *selkie_queue_next_due(struct selkie_queue *queue, uint64_t now_us) {
    const struct selkie_queue_item *item;
    while ((item = selkie_queue_next(queue)) != NULL && item->kind == SELKIE_QUEUED_TIMER) {
        uint64_t due_us = item->delay_us < UINT64_MAX - now_us ? now_us + item->delay_us : UINT64_MAX;
        if (!selkie_schedule_push(queue->timers, &item->timer, due_us)) {
            selkie_panic("queue: the room for a timer that was reserved is gone");
        }
    }
    if (item != NULL) {
        return item;
    }
    queue->due = (struct selkie_queue_item){.struct_size = sizeof queue->due, .kind = SELKIE_QUEUED_TIMER};
    return selkie_schedule_pop(queue->timers, now_us, &queue->due.timer) ? &queue->due : NULL;
}

int selkie_queue_wait_ms(const struct selkie_queue *queue, uint64_t now_us) {
    if (queue->filling.used != 0 || queue->drained != queue->draining.used) {
        return 0;
    }
    return selkie_schedule_wait_ms(queue->timers, now_us);
}

uint64_t selkie_queue_lost(struct selkie_queue *queue, int kind) {
    if (kind < 0 || kind >= SELKIE_QUEUED_COUNT) {
        return 0;
    }
    uint64_t lost = queue->lost[kind];
    queue->lost[kind] = 0;
    return lost;
}

/* ---- Life ---- */

const struct selkie_runtime *selkie_queue_runtime(struct selkie_queue *queue) {
    return &queue->runtime;
}

int selkie_queue_new(struct selkie_queue **queue, const struct selkie_allocator *allocator, size_t identity_size,
                     size_t limit_bytes) {
    if (identity_size == 0 || identity_size > SELKIE_IDENTITY_MAX) {
        return SELKIE_E_INVALID_CONFIG;
    }
    struct selkie_allocator own = allocator_or_default(allocator);
    struct selkie_queue *made = (struct selkie_queue *)own.resize(own.ctx, NULL, 0, sizeof *made);
    if (made == NULL) {
        return SELKIE_E_NO_MEMORY;
    }
    *made = (struct selkie_queue){
        .allocator = own, .identity_size = identity_size, .limit = limit_bytes == 0 ? SIZE_MAX : limit_bytes};
    made->runtime = (struct selkie_runtime){.struct_size = offsetof(struct selkie_runtime, reserved_pointers),
                                            .ctx = made,
                                            .notify = on_notify,
                                            .send_to = on_send,
                                            .submit_after = on_submit,
                                            .identity_size = &made->identity_size};
    if (selkie_schedule_new(&made->timers, &own, 0) != SELKIE_OK) {
        selkie_queue_free(made);
        return SELKIE_E_NO_MEMORY;
    }
    *queue = made;
    return SELKIE_OK;
}

static void free_buffer(const struct selkie_allocator *allocator, const struct buffer *buffer) {
    if (buffer->bytes != NULL) {
        allocator->resize(allocator->ctx, buffer->bytes, buffer->size, 0);
    }
}

void selkie_queue_free(struct selkie_queue *queue) {
    if (queue == NULL) {
        return;
    }
    struct selkie_allocator allocator = queue->allocator;
    selkie_schedule_free(queue->timers);
    free_buffer(&allocator, &queue->filling);
    free_buffer(&allocator, &queue->draining);
    allocator.resize(allocator.ctx, queue, sizeof *queue, 0);
}
