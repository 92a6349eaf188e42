#include "node/events/gossip.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

#define ROUND_INTERVAL SELKIE_MS(20)

/* Two rounds miss one member in 20,000. That is good enough for a marker, and halves its cost. */
enum { ROUNDS = 3, MARKER_ROUNDS = 2 };

enum { ROUND_DATAGRAMS_MAX = 24 }; /* 1,200 per second: enough to spread what the event log admits */

/* The key includes the size, because the engine reports only the key when a broadcast leaves its backlog. */
struct key {
    uint64_t id, size;
};

static const struct key marker_key = {0}; /* shared by all markers, so that each replaces its predecessor */

/* Schedules gossip rounds in dedicated packets. After these rounds, events are only piggybacked. */
static void schedule_rounds(selkie_node *node, unsigned rounds) {
    uint64_t next = node->events.gossiped_at + ROUND_INTERVAL;
    node->events.gossip_rounds = rounds;
    if (node->deadlines[DEADLINE_EVENT_GOSSIP] == NEVER) {
        node->deadlines[DEADLINE_EVENT_GOSSIP] = max_u64(next, node->now);
    }
}

static enum selkie_verdict receive_broadcast(selkie_node *node, struct event_header *head, const void *bytes,
                                             size_t size) {
    if (head->kind == EVENT_KIND_MARKER) {
        return propagation_receive_marker(node, head, bytes, size);
    }
    return events_receive(node, head, bytes, size);
}

/* The engine calls this for each broadcast that it receives, and for each of our own, whose `sender` is NULL. Writes
 * the key under which the engine keeps the broadcast. If the broadcast is new, schedules rounds for it, and returns
 * SELKIE_NEW, so that the engine spreads it. All markers have the same key, so each replaces its predecessor. */
static enum selkie_verdict on_broadcast(void *ctx, const void *bytes, size_t size, const void *sender, void *key) {
    selkie_node *node = ctx;
    struct event_header head;
    if (!event_head_read(bytes, size, &head)) {
        return SELKIE_REFUSED;
    }
    bool is_marker = head.kind == EVENT_KIND_MARKER;
    enum selkie_verdict verdict = sender != NULL ? receive_broadcast(node, &head, bytes, size) : SELKIE_NEW;
    const struct key event_key = {.id = head.id, .size = size};
    memcpy(key, is_marker ? &marker_key : &event_key, sizeof event_key);
    /* Our byte count includes events that the engine failed to queue, so correct it when the backlog is empty. */
    if (selkie_broadcasts_backlog(node->engine) == 0) {
        node->events.backlog_bytes = 0;
    }
    if (verdict != SELKIE_NEW) {
        return verdict;
    }
    if (is_marker) {
        node->events.marker_rounds = MARKER_ROUNDS;
    } else {
        node->events.backlog_bytes += size;
    }
    schedule_rounds(node, ROUNDS);
    return SELKIE_NEW;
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

void event_gossip_withdraw(selkie_node *node, uint64_t id, size_t size) {
    node_check(node, selkie_withdraw_broadcast(node->engine, &(struct key){.id = id, .size = size}));
}

/* Sends the whole backlog to a few members, or as much of it as a round allows. Returns false if nothing was sent. */
static bool send_round(selkie_node *node) {
    uint64_t sent_before = node->stats.datagrams_sent;
    size_t packets = 1 + node->events.backlog_bytes / node->max_payload_size;
    for (size_t i = 0; i < packets && node->stats.datagrams_sent - sent_before < ROUND_DATAGRAMS_MAX; i++) {
        node_check(node, selkie_send_broadcasts(node->engine));
    }
    return node->stats.datagrams_sent > sent_before;
}

/* Sends a round, and schedules the next one. Withdraws the latest marker once it has had its rounds. P32.12: when the
 * scheduled rounds are over, the engine only piggybacks the events on its other packets. That is too slow for a backlog
 * of more than one packet, so such a backlog gets further rounds. */
void event_gossip_run(selkie_node *node) {
    struct events *events = &node->events;
    bool has_sent = send_round(node);
    if (events->marker_rounds > 0 && --events->marker_rounds == 0) {
        node_check(node, selkie_withdraw_broadcast(node->engine, &marker_key));
    }
    events->gossiped_at = node->now;
    if (events->gossip_rounds > 1) {
        schedule_rounds(node, events->gossip_rounds - 1);
    } else if (has_sent && events->backlog_bytes > node->max_payload_size) {
        schedule_rounds(node, 1);
    }
}
