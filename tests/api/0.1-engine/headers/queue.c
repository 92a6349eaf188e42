/* selkie/queue.h: two engines meet, and all that they want done comes out of their queues. */
#include "selkie/queue.h"

#include "check.h"
#include "selkie/codec.h"

#include <string.h>

struct member {
    struct selkie_queue *queue;
    selkie *engine;
    unsigned notifications, sends, timers;
};

static const unsigned char identities[2][4] = {{0, 1, 0, 1}, {0, 2, 0, 1}};

static void make(struct member *member, unsigned number) {
    struct selkie_codec codec;
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = 4, .addr_size = 2};
    struct selkie_options options = {.struct_size = sizeof options, .identity = identities[number], .type = &type};
    selkie_codec_packed(&codec, 4);
    CHECK(selkie_queue_new(&member->queue, NULL, 4, 0) == SELKIE_OK);
    options.codec = &codec;
    options.runtime = selkie_queue_runtime(member->queue);
    options.seed[0] = 1;
    CHECK(selkie_new(&member->engine, &options) == SELKIE_OK);
}

static void take(struct member *member, const struct selkie_queue_item *item, struct member *other) {
    CHECK(item->struct_size > 0 && item->kind < SELKIE_QUEUED_COUNT);
    if (item->kind == SELKIE_QUEUED_NOTIFICATION) {
        CHECK(item->notification->kind < SELKIE_NOTIFICATION_COUNT);
        member->notifications++;
    } else if (item->kind == SELKIE_QUEUED_SEND) {
        CHECK(memcmp(item->identity, selkie_identity(other->engine), 2) == 0);
        CHECK(selkie_handle_data(other->engine, item->bytes, item->size) == SELKIE_OK);
        member->sends++;
    } else {
        CHECK(item->kind == SELKIE_QUEUED_TIMER);
        member->timers++;
    }
}

int main(void) {
    struct member a = {.queue = NULL}, b = {.queue = NULL};
    const struct selkie_queue_item *item;
    make(&a, 0);
    make(&b, 1);
    CHECK(selkie_queue_wait_ms(a.queue, 0) == -1 && selkie_queue_next(a.queue) == NULL);
    CHECK(selkie_announce(a.engine, identities[1]) == SELKIE_OK);
    CHECK(selkie_queue_wait_ms(a.queue, 0) == 0);
    while ((item = selkie_queue_next(a.queue)) != NULL)
        take(&a, item, &b);
    while ((item = selkie_queue_next(b.queue)) != NULL) { /* each timer with its delay */
        CHECK(item->kind != SELKIE_QUEUED_TIMER || item->delay_us > 0);
        take(&b, item, &a);
    }
    CHECK(a.sends == 1 && b.sends == 1 && b.notifications > 0 && b.timers > 0);
    for (uint64_t now_us = 0; now_us < SELKIE_S(2); now_us += SELKIE_MS(1))
        while ((item = selkie_queue_next_due(a.queue, now_us)) != NULL) { /* each timer when it is due */
            take(&a, item, &b);
            if (item->kind == SELKIE_QUEUED_TIMER)
                CHECK(item->delay_us == 0 && selkie_handle_timer(a.engine, &item->timer) == SELKIE_OK);
        }
    CHECK(a.sends > 1 && a.notifications > 0 && a.timers > 0 && selkie_active_count(a.engine) == 1);
    CHECK(selkie_queue_lost(a.queue, SELKIE_QUEUED_SEND) == 0);
    CHECK(selkie_free(a.engine) == SELKIE_OK && selkie_free(b.engine) == SELKIE_OK);
    selkie_queue_free(a.queue);
    selkie_queue_free(b.queue);
    return 0;
}
