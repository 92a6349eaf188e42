#include "node/transport/envelope.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

/* ---- The columns of payloads.h ---- */

_Static_assert((int)PAYLOAD_WHO == (int)SELKIE_MESSAGES_MAX, "the kinds follow the messages of the engine");

struct properties {
    bool is_bound, is_padded;
    enum resend resend;
};

#define PROPERTIES_CASE(name, number, handler, bound, padded, resend)                                                  \
    case PAYLOAD_##name:                                                                                               \
        return (struct properties){bound, padded, resend};

/* A packet of the engine names its receiver in its header. Retired kinds and those of later versions must be bound. */
static struct properties properties_of(uint8_t kind) {
    switch (kind) {
        PAYLOADS(PROPERTIES_CASE) /* NOLINT(bugprone-branch-clone) */
    default:
        return (struct properties){.is_bound = kind >= PAYLOAD_WHO, .resend = RESEND_ALWAYS};
    }
}

bool payload_is_bound(const unsigned char *payload) {
    return properties_of(payload[0]).is_bound;
}

static bool payload_is_padded(const unsigned char *payload) {
    return properties_of(payload[0]).is_padded;
}

bool payload_is_kept(const unsigned char *payload) {
    enum resend resend = properties_of(payload[0]).resend;
    return resend == RESEND_ALWAYS || (resend == RESEND_AT_START && (payload[1] & PAYLOAD_AT_START) != 0);
}

/* ---- Sending ---- */

/* P31.23: returns false until we have the receiver's member data: it may not be a member yet, or have another address
 * than the one that we send to. A payload that has to be bound then draws a challenge, and travels in the answer. */
static bool binds_receiver(const selkie_node *node, const struct selkie_inet *to, const unsigned char *payload) {
    size_t size;
    return payload_is_bound(payload) && selkie_member_data(node->engine, to, &size) != NULL;
}

/* P31.9: pads short payloads, so that the challenge that they may draw is no larger (no amplification). */
static size_t seal(selkie_node *node, unsigned char *datagram, const struct selkie_inet *to,
                   const unsigned char *payload, size_t size) {
    struct nonce nonce = sent_next_nonce(node);
    unsigned char padded[HANDSHAKE_SIZE] = {0};
    bool binds = binds_receiver(node, to, payload);
    if (payload_is_kept(payload) || (payload_is_bound(payload) && !binds)) { /* that one will draw a challenge */
        sent_keep(&node->sent, nonce.counter, to, payload, size);
    }
    if (size < sizeof padded && payload_is_padded(payload)) {
        payload = memcpy(padded, payload, size);
        size = sizeof padded;
    }
    keys_seal(&node->keys, datagram, &nonce, binds ? to : NULL, payload, size);
    return size + SEALED_OVERHEAD;
}

static size_t wrap_plaintext(const selkie_node *node, unsigned char *datagram, const unsigned char *payload,
                             size_t size) {
    memcpy(datagram, node->cluster, sizeof node->cluster);
    memcpy(datagram + sizeof node->cluster, payload, size);
    return size + sizeof node->cluster;
}

void envelope_send(selkie_node *node, const struct selkie_inet *to, const void *payload, size_t size) {
    unsigned char datagram[DATAGRAM_MAX];
    const unsigned char *bytes = payload;
    SELKIE_ASSERT(size > 0 && size <= PAYLOAD_MAX);
    bool sealed = node->keys.count > 0 && (node->plaintext != SELKIE_PLAINTEXT_SEND || bytes[0] == PAYLOAD_HANDSHAKE);
    size_t total = sealed ? seal(node, datagram, to, bytes, size) : wrap_plaintext(node, datagram, bytes, size);
    node->stats.datagrams_sent++;
    node->stats.bytes_sent += total;
    int error = node->host.send(node->host.ctx, to, datagram, total);
    if (error != 0) {
        bool is_outside = selkie_inet_is_loopback(node_self(node)) && !selkie_inet_is_loopback(to);
        problem_report(node, PROBLEM_SEND, to,
                       is_outside ? "this node has a loopback address, which other machines cannot reach"
                                  : strerror(error));
    }
}

/* ---- Receiving ---- */

static bool open_sealed(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram, size_t size,
                        struct opened *opened) {
    bool fits = size > SEALED_OVERHEAD && size <= sizeof opened->buffer + SEALED_OVERHEAD;
    opened->names_receiver = datagram[0] == SEALED_FOR_ONE;
    opened->is_for_all = datagram[0] == SEALED_FOR_ALL;
    if (!fits || !keys_open(&node->keys, datagram, size, node_self(node), &opened->nonce, opened->buffer)) {
        if (opened->is_for_all) { /* P31.29: LAN discovery of another cluster: no reason to log */
            return false;
        }
        problem_report(node, PROBLEM_NO_KEY, from,
                       opened->names_receiver ? "does it have another key, or is it for another member?"
                                              : "does it have another key or cluster name?");
        return false;
    }
    opened->payload = opened->buffer;
    opened->size = size - SEALED_OVERHEAD;
    opened->is_sealed = true;
    return true;
}

/* P31.6 */
static bool open_plaintext(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram,
                           size_t size, struct opened *opened) {
    if (node->keys.count > 0 && node->plaintext == SELKIE_PLAINTEXT_REFUSE) {
        problem_report(node, PROBLEM_CLEAR, from, NULL);
        return false;
    }
    if (memcmp(datagram, node->cluster, sizeof node->cluster) != 0) {
        problem_report(node, PROBLEM_OTHER_CLUSTER, from, NULL); /* P31.5 */
        return false;
    }
    opened->is_sealed = false;
    opened->is_for_all = false;
    opened->payload = datagram + sizeof node->cluster;
    opened->size = size - sizeof node->cluster;
    return true;
}

bool envelope_open(selkie_node *node, const struct selkie_inet *from, const void *datagram, size_t size,
                   struct opened *opened) {
    const unsigned char *bytes = datagram;
    node->stats.datagrams_received++;
    node->stats.bytes_received += size;
    if (size > sizeof node->cluster && bytes[0] == SELKIE_CLUSTER_MARK) {
        return open_plaintext(node, from, bytes, size, opened);
    }
    if (size > 0 && bytes[0] >= SEALED_FORMAT && bytes[0] <= SEALED_FOR_ALL) {
        return open_sealed(node, from, bytes, size, opened);
    }
    problem_report(node, PROBLEM_BAD_PACKET, from, "its format is not known");
    return false;
}
