#include "node/event_spread.h"

#include <string.h>

#include "node/state.h"

#define SPREAD_PAUSE SELKIE_MS(20)

enum { SPREADS = 3, BURST = 64, BURSTS_MAX = 8 };

/* Passes events on at once, instead of with the packets that the engine sends anyway. After some times those do. */
static void plan_spread(selkie_node *node, unsigned times) {
    uint64_t next = node->events.spread_at + SPREAD_PAUSE;
    node->events.spreads = times;
    if (node->deadlines[DEADLINE_SPREAD] == NEVER) {
        node->deadlines[DEADLINE_SPREAD] = next > node->now ? next : node->now;
    }
}

static enum selkie_verdict on_broadcast(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    selkie_node *node = ctx;
    struct event_head head;
    uint64_t id = 0;
    enum selkie_verdict verdict = SELKIE_NEW;
    if (sender != NULL) {
        verdict = events_hear(node, bytes, size, &id);
    } else if (event_head_read(bytes, size, &head)) { /* our own one, which is in the log already */
        id = head.id;
    }
    memcpy(key, &id, sizeof id);
    if (verdict == SELKIE_NEW) {
        plan_spread(node, SPREADS);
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
    node->events.spread_at = node->now;
    if (left > 0) {
        plan_spread(node, left);
    }
}
