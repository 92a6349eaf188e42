#include "node/event_spread.h"

#include <string.h>

#include "node/state.h"

#define SPREAD_PAUSE SELKIE_MS(20)

/* Two rounds miss one member in 20,000. That is enough for a marker, and halves what it costs. */
enum { SPREADS = 3, MARKER_SPREADS = 2, BURST = 64, BURSTS_MAX = 8 };

static const uint64_t marker_key = 0; /* of all markers, so that each replaces the one before */

/* Passes events on at once, instead of with the packets that the engine sends anyway. After some times those do. */
static void plan_spread(selkie_node *node, unsigned times) {
    uint64_t next = node->events.spread_at + SPREAD_PAUSE;
    node->events.spreads = times;
    if (node->deadlines[DEADLINE_SPREAD] == NEVER) {
        node->deadlines[DEADLINE_SPREAD] = next > node->now ? next : node->now;
    }
}

static enum selkie_verdict hear(selkie_node *node, const struct event_head *head, const void *bytes, size_t size) {
    if (head->kind == EVENT_KIND_MARKER) {
        return propagation_hear_marker(node, head) ? SELKIE_NEW : SELKIE_KNOWN;
    }
    return events_hear(node, head, bytes, size);
}

/* Without a sender, it is our own. */
static enum selkie_verdict on_broadcast(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    selkie_node *node = ctx;
    struct event_head head;
    if (!event_head_read(bytes, size, &head)) {
        return SELKIE_REFUSED;
    }
    bool is_marker = head.kind == EVENT_KIND_MARKER;
    enum selkie_verdict verdict = sender != NULL ? hear(node, &head, bytes, size) : SELKIE_NEW;
    memcpy(key, is_marker ? &marker_key : &head.id, sizeof head.id);
    if (verdict == SELKIE_NEW) {
        plan_spread(node, SPREADS);
    }
    if (verdict == SELKIE_NEW && is_marker) {
        node->events.marker_spreads = MARKER_SPREADS;
    }
    return verdict;
}

static bool wants_broadcasts(void *ctx, const void *identity) {
    const selkie_node *node = ctx;
    (void)identity;
    return node->engine != NULL && selkie_broadcasts_backlog(node->engine) > 0;
}

const struct selkie_broadcasts *event_spread_handler(struct selkie_broadcasts *handler, selkie_node *node) {
    *handler = (struct selkie_broadcasts){.struct_size = sizeof *handler,
                                          .ctx = node,
                                          .key_size = sizeof(uint64_t),
                                          .receive = on_broadcast,
                                          .wants = wants_broadcasts};
    return handler;
}

void event_spread_run(selkie_node *node) {
    uint32_t waiting = selkie_broadcasts_backlog(node->engine);
    unsigned left = node->events.spreads - 1;
    for (uint32_t i = 0; i <= waiting / BURST && i < BURSTS_MAX; i++) {
        node_check(node, selkie_send_broadcasts(node->engine));
    }
    if (node->events.marker_spreads > 0 && --node->events.marker_spreads == 0) {
        node_check(node, selkie_withdraw_broadcast(node->engine, &marker_key));
    }
    node->events.spread_at = node->now;
    if (left > 0) {
        plan_spread(node, left);
    }
}
