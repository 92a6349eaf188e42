#include "node/events/gossip.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

#define SPREAD_PAUSE SELKIE_MS(20)

/* Two rounds miss one member in 20,000. That is enough for a marker, and halves what it costs. */
enum { SPREADS = 3, MARKER_SPREADS = 2 };

enum { ROUND_DATAGRAMS_MAX = 24 }; /* 1,200 a second: enough to spread what the event log admits */

/* The engine returns the key of a broadcast when it is done with it, and so tells us how much its backlog shrank. */
struct key {
    uint64_t id, size;
};

static const struct key marker_key = {0}; /* of all markers, so that each replaces the one before */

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
        return propagation_receive_marker(node, head) ? SELKIE_NEW : SELKIE_KNOWN;
    }
    return events_receive(node, head, bytes, size);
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
    const struct key event_key = {.id = head.id, .size = size};
    memcpy(key, is_marker ? &marker_key : &event_key, sizeof event_key);
    if (selkie_broadcasts_backlog(node->engine) == 0) { /* events that the engine could not queue were counted, too */
        node->events.backlog_bytes = 0;
    }
    if (verdict == SELKIE_NEW) {
        node->events.backlog_bytes += is_marker ? 0 : size;
        plan_spread(node, SPREADS);
    }
    if (verdict == SELKIE_NEW && is_marker) {
        node->events.marker_spreads = MARKER_SPREADS;
    }
    return verdict;
}

static void on_done(void *ctx, const void *key, enum selkie_broadcast_end end) {
    selkie_node *node = ctx;
    struct key done;
    (void)end;
    memcpy(&done, key, sizeof done);
    SELKIE_ASSERT(done.size <= node->events.backlog_bytes);
    node->events.backlog_bytes -= (size_t)done.size;
}

static bool wants_broadcasts(void *ctx, const void *identity) {
    const selkie_node *node = ctx;
    (void)identity;
    return node->engine != NULL && selkie_broadcasts_backlog(node->engine) > 0;
}

const struct selkie_broadcasts *event_gossip_handler(struct selkie_broadcasts *handler, selkie_node *node) {
    *handler = (struct selkie_broadcasts){.struct_size = sizeof *handler,
                                          .ctx = node,
                                          .key_size = sizeof(struct key),
                                          .receive = on_broadcast,
                                          .done = on_done,
                                          .wants = wants_broadcasts};
    return handler;
}

/* Sends the whole backlog to a few members, or as much of it as a round allows. Returns false if nothing was sent. */
static bool send_round(selkie_node *node) {
    uint64_t sent_before = node->stats.datagrams_sent;
    size_t packets = 1 + node->events.backlog_bytes / node->payload_most;
    for (size_t i = 0; i < packets && node->stats.datagrams_sent - sent_before < ROUND_DATAGRAMS_MAX; i++) {
        node_check(node, selkie_send_broadcasts(node->engine));
    }
    return node->stats.datagrams_sent > sent_before;
}

/* Piggybacking is enough only for a backlog that fits into one packet. */
void event_gossip_run(selkie_node *node) {
    struct events *events = &node->events;
    bool has_sent = send_round(node);
    if (events->marker_spreads > 0 && --events->marker_spreads == 0) {
        node_check(node, selkie_withdraw_broadcast(node->engine, &marker_key));
    }
    events->spread_at = node->now;
    if (events->spreads > 1) {
        plan_spread(node, events->spreads - 1);
    } else if (has_sent && events->backlog_bytes > node->payload_most) {
        plan_spread(node, 1);
    }
}
