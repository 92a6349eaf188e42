#include "node/transport/sent.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

#define RESEND_WITHIN SELKIE_S(2)

/* The counters start again, so the payloads that were kept under the old counters are forgotten. */
void sent_new_session(selkie_node *node, uint64_t age_us) {
    struct sent *sent = &node->sent;
    if (node->now - sent->started_at < age_us) {
        return;
    }
    node_random(node, &sent->session, sizeof sent->session);
    sent->counter = 0;
    sent->started_at = node->now;
    for (unsigned i = 0; i < SENT_PACKETS; i++) {
        sent->packets[i].counter = 0;
    }
}

/* P31.4: a nonce is our session, the next counter, and random bytes. The random bytes are new for each datagram, except
 * in a burst (see sent_begin_burst), where all datagrams use those of the first one. */
struct nonce sent_next_nonce(selkie_node *node) {
    struct sent *sent = &node->sent;
    if (sent->burst != BURST_HAS_RANDOM) {
        node_random(node, &sent->random, sizeof sent->random);
    }
    if (sent->burst == BURST_BEGUN) {
        sent->burst = BURST_HAS_RANDOM;
    }
    return (struct nonce){.session = sent->session, .counter = ++sent->counter, .random = sent->random};
}

void sent_begin_burst(struct sent *sent) {
    SELKIE_ASSERT(sent->burst == BURST_NONE);
    sent->burst = BURST_BEGUN;
}

void sent_end_burst(struct sent *sent) {
    SELKIE_ASSERT(sent->burst != BURST_NONE);
    sent->burst = BURST_NONE;
}

/* Copies a sent payload into the ring buffer, over the oldest payloads, so that sent_take can find it by its
 * counter. */
void sent_keep(struct sent *sent, uint64_t counter, const struct selkie_inet *to, const void *payload, size_t size) {
    SELKIE_ASSERT(counter != 0 && size <= SENT_BYTES);
    size_t at = sent->written % SENT_BYTES;
    if (size > SENT_BYTES - at) { /* a payload must be contiguous */
        sent->written += SENT_BYTES - at;
        at = 0;
    }
    memmove(sent->bytes + at, payload, size); /* a resent payload is already in the ring */
    sent->packets[counter % SENT_PACKETS] =
        (struct sent_packet){.counter = counter, .begin = sent->written, .to = *to, .size = (uint16_t)size};
    sent->written += size;
}

/* P31.17: a payload is resent at most once, and only to the address that it was meant for. The counter 0 marks an empty
 * entry. */
const void *sent_take(struct sent *sent, uint64_t counter, const struct selkie_inet *to, size_t *size) {
    struct sent_packet *packet = &sent->packets[counter % SENT_PACKETS];
    if (counter == 0 || packet->counter != counter) {
        return NULL;
    }
    const bool is_overwritten = sent->written - packet->begin > SENT_BYTES;
    if (is_overwritten || !selkie_inet_same_address(&packet->to, to)) {
        return NULL;
    }
    packet->counter = 0;
    *size = packet->size;
    return sent->bytes + packet->begin % SENT_BYTES;
}

void sent_keep_for_session(selkie_node *node, uint64_t counter, uint64_t label, const struct selkie_inet *to,
                           const void *payload, size_t size) {
    sent_keep(&node->sent, counter, to, payload, size);
    node->sent.packets[counter % SENT_PACKETS].label = label;
    node->sent.packets[counter % SENT_PACKETS].sent_at = node->now;
}

/* Finds the payload that a Reset asks us to resend (P40.13). A Reset is a peer's notice that it has lost a pairwise
 * session. `label` identifies the datagram: it is the sum of the peer's ID for the session and the datagram's counter.
 * If we have kept the payload and it is recent, copies it, forgets it, and returns its size. Otherwise returns 0. */
size_t sent_take_for_session(selkie_node *node, uint64_t label, const struct selkie_inet *to, void *payload) {
    for (unsigned i = 0; i < SENT_PACKETS; i++) {
        const struct sent_packet *packet = &node->sent.packets[i];
        size_t size;
        const bool is_match = packet->label == label && node->now - packet->sent_at < RESEND_WITHIN;
        const void *kept = is_match ? sent_take(&node->sent, packet->counter, to, &size) : NULL;
        if (kept != NULL) {
            memcpy(payload, kept, size);
            return size;
        }
    }
    return 0;
}
