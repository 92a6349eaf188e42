#include "node/events/propagation.h"

#include <string.h>

#include "base/versioned.h"
#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

#define MARKER_LIFETIME SELKIE_S(30) /* much longer than gossip takes */

enum { CONFIRMERS = 5, MARKER_TEXT_MAX = 1 + 2 * DELAYS_MAX };

/* ---- Delays ---- */

static void add_delay(struct delays *delays, uint64_t delay_us) {
    uint64_t ms = (delay_us + 999) / 1000;
    if (delays->count < DELAYS_MAX) {
        delays->ms[delays->count++] = (uint16_t)min_u64(ms, UINT16_MAX);
    }
}

static void put_delays(struct selkie_writer *writer, const struct delays *delays) {
    selkie_put_u8(writer, delays->count);
    for (unsigned i = 0; i < delays->count; i++) {
        selkie_put_u16(writer, delays->ms[i]);
    }
}

/* Reads the body of a marker: a count, and that many delays in milliseconds. Ignores those beyond DELAYS_MAX. */
static struct delays read_delays(const struct event_header *head) {
    struct selkie_reader reader = {head->text, head->text_size, false};
    struct delays delays = {0};
    uint8_t count = 0;
    uint16_t ms;
    selkie_get_u8(&reader, &count);
    for (; count > 0 && selkie_get_u16(&reader, &ms); count--) {
        add_delay(&delays, SELKIE_MS(ms));
    }
    return delays;
}

/* ---- The histogram ---- */

/* Adds the delays of one marker to the histogram, and remembers the slowest. The last bucket has no upper limit. */
static void count_delays(selkie_node *node, const struct delays *delays) {
    struct selkie_node_propagation *histogram = &node->propagation.histogram;
    uint64_t slowest_us = 0;
    for (unsigned i = 0; i < delays->count; i++) {
        uint64_t delay_us = SELKIE_MS(delays->ms[i]);
        unsigned bucket = 0;
        while (delay_us > histogram->up_to_us[bucket]) {
            bucket++;
        }
        histogram->counts[bucket]++;
        histogram->sum_us += delay_us;
        slowest_us = max_u64(slowest_us, delay_us);
    }
    if (delays->count > 0) {
        histogram->latest_count = delays->count;
        histogram->latest_slowest_us = slowest_us;
        histogram->latest_at_us = node->now;
    }
}

void selkie_node_get_propagation_(const selkie_node *node, struct selkie_node_propagation *propagation,
                                  size_t struct_size) {
    versioned_give(propagation, struct_size, &node->propagation.histogram, sizeof node->propagation.histogram);
}

/* ---- Choosing the sender ---- */

static uint64_t random_below(const selkie_node *node, uint64_t limit) {
    uint64_t random;
    node_random(node, &random, sizeof random);
    return random % limit;
}

/* Leaves the sending of markers to another member: sets our timer to a little more than `periods` periods from now. A
 * marker that arrives meanwhile sets the timer again. The extra time is random, so that only one member takes over when
 * the markers stop. */
static void wait_for_marker(selkie_node *node, unsigned periods) {
    struct propagation *propagation = &node->propagation;
    uint64_t every_us = propagation->every_us;
    propagation->latest.is_ours = false;
    propagation->delays.count = 0;
    if (every_us != 0) {
        node_set_deadline(node, DEADLINE_MARKER, periods * every_us + every_us / 4 + random_below(node, every_us / 2));
    }
}

void propagation_init(selkie_node *node, uint64_t every_us) {
    static const uint64_t limits[SELKIE_PROPAGATION_BUCKETS] = {
        SELKIE_MS(5),   SELKIE_MS(10), SELKIE_MS(25),   SELKIE_MS(50), SELKIE_MS(100), SELKIE_MS(250),
        SELKIE_MS(500), SELKIE_S(1),   SELKIE_MS(2500), SELKIE_S(5),   UINT64_MAX};
    memcpy(node->propagation.histogram.up_to_us, limits, sizeof limits);
    node->propagation.every_us = every_us;
    node->propagation.latest.seen_at = NEVER;
    wait_for_marker(node, 1);
}

/* ---- Sending markers ---- */

/* Gossips a new marker, which carries the delays that we measured for our previous marker, and adds those delays to our
 * own histogram. In the sender's identity, a marker has the wall-clock time in place of the generation. That makes its
 * ID unique, and lets receivers choose between concurrent markers. */
static void send_marker(selkie_node *node) {
    struct propagation *propagation = &node->propagation;
    unsigned char text[MARKER_TEXT_MAX], bytes[EVENT_MAX];
    struct selkie_writer writer = {text, sizeof text, false};
    struct event_header head = {
        .kind = EVENT_KIND_MARKER, .time = node->events.clock, .sender = *node_self(node), .text = text};
    uint64_t wall_ms = node_date(node, node->now) & CODEC_GENERATION_MAX;
    selkie_inet_set_generation(&head.sender, wall_ms);
    put_delays(&writer, &propagation->delays);
    head.text_size = sizeof text - writer.left;
    const size_t size = event_encode(node, bytes, &head);
    count_delays(node, &propagation->delays);
    propagation->delays.count = 0;
    propagation->latest = (struct marker){.id = head.id, .wall_ms = wall_ms, .seen_at = node->now, .is_ours = true};
    node_check(node, selkie_add_broadcast(node->engine, bytes, size, EVENT_PRIORITY));
}

void propagation_run(selkie_node *node) {
    bool may_send_marker = selkie_active_count(node->engine) > 0 && !node_is_leaving(node) &&
                           !events_is_awaiting_clock(&node->events) && !trust_is_revoked(node);
    if (may_send_marker &&
        events_start_clock(node)) { /* a marker has the time of the latest event, and 0 is not valid */
        send_marker(node);
        node_set_deadline(node, DEADLINE_MARKER, node->propagation.every_us);
    } else {
        wait_for_marker(node, 1);
    }
}

void propagation_receive(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size) {
    struct propagation *propagation = &node->propagation;
    struct selkie_reader reader = {payload + 1, size - 1, false};
    uint64_t id;
    (void)from;
    if (selkie_get_u64(&reader, &id) && propagation->latest.is_ours && id == propagation->latest.id) {
        add_delay(&propagation->delays, node->now - propagation->latest.seen_at);
    }
}

/* ---- Receiving markers ---- */

/* Returns true if a received marker replaces the latest one. The later wall-clock time wins, and then the higher ID, so
 * all members choose the same of two concurrent markers. If the latest marker is older than MARKER_LIFETIME, any other
 * marker wins, because a wall clock that is far ahead must not block all later markers. */
static bool supersedes_marker(const struct marker *marker, const struct marker *latest) {
    if (latest->seen_at == NEVER || marker->seen_at - latest->seen_at >= MARKER_LIFETIME) {
        return marker->id != latest->id;
    }
    return marker->wall_ms != latest->wall_ms ? marker->wall_ms > latest->wall_ms : marker->id > latest->id;
}

/* Confirms a marker to its sender, with a probability that makes about CONFIRMERS members do so (P32.35). Confirmations
 * go only to active members, so that a forged marker cannot direct packets elsewhere. */
static void maybe_confirm(selkie_node *node, const struct event_header *head) {
    unsigned char payload[1 + 8];
    struct selkie_writer writer = {payload, sizeof payload, false};
    struct selkie_member sender = {.struct_size = sizeof sender};
    if (node_find_active(node, &head->sender, &sender) &&
        random_below(node, selkie_active_count(node->engine)) < CONFIRMERS) {
        struct selkie_inet to = node_identity_of(&sender);
        selkie_put_u8(&writer, PAYLOAD_CONFIRMATION);
        selkie_put_u64(&writer, head->id);
        envelope_send(node, &to, payload, sizeof payload);
    }
}

/* Counts the delays in a new and authentic marker, and postpones our own next marker, because another member is sending
 * them. The generation field of a marker holds its sender's wall-clock time. */
enum selkie_verdict propagation_receive_marker(selkie_node *node, struct event_header *head, const void *bytes,
                                               size_t size) {
    const struct marker marker = {
        .id = head->id, .wall_ms = selkie_inet_generation(&head->sender), .seen_at = node->now};
    if (!supersedes_marker(&marker, &node->propagation.latest)) {
        return SELKIE_KNOWN;
    }
    const enum selkie_verdict verdict = event_verify(node, head, bytes, size);
    if (verdict != SELKIE_NEW) {
        return verdict;
    }
    const struct delays delays = read_delays(head);
    count_delays(node, &delays);
    node->propagation.latest = marker;
    wait_for_marker(node, 2); /* two periods, because gossip may miss us once */
    maybe_confirm(node, head);
    return SELKIE_NEW;
}
