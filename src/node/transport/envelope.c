#include "node/transport/envelope.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"
#include "node/members/signed_data.h"
#include "node/transport/output.h"
#include "node/transport/pairwise/pairwise.h"

/* ---- Sending ---- */

/* Returns true if we bind this payload to `to`. P31.23: we do so only once we have member data for that address. Until
 * then the receiver may advertise another address, and so could not decrypt a bound payload. We then send the payload
 * unbound: the receiver challenges us, and gets it inside our answer. */
static bool can_bind_to_receiver(const selkie_node *node, const struct selkie_inet *to, const unsigned char *payload) {
    size_t size;
    return payload_must_be_bound(payload) && selkie_member_data(node->engine, to, &size) != NULL;
}

/* Encrypts a payload under the shared key, and returns the datagram's size. Keeps a copy if we may have to resend the
 * payload after a challenge. P31.9: pads a short payload to the size of a challenge, so that the challenge does not
 * amplify traffic. */
static size_t seal(selkie_node *node, unsigned char *datagram, const struct selkie_inet *to,
                   const unsigned char *payload, size_t size) {
    struct nonce nonce = sent_next_nonce(node);
    unsigned char padded[HANDSHAKE_SIZE] = {0};
    bool binds = can_bind_to_receiver(node, to, payload);
    const bool expects_challenge = payload_must_be_bound(payload) && !binds;
    if (payload_is_kept(payload) || expects_challenge) {
        sent_keep(&node->sent, nonce.counter, to, payload, size);
    }
    if (size < sizeof padded && payload_is_padded(payload)) {
        memcpy(padded, payload, size);
        payload = padded;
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

/* Sends a payload outside any pairwise session: under the shared key, or as plaintext if we have no key or the option
 * `plaintext` says so. A handshake is part of the encryption, so that option does not apply to it. */
static void send_without_session(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload,
                                 size_t size) {
    unsigned char datagram[DATAGRAM_MAX];
    const bool wants_plaintext = node->plaintext == SELKIE_PLAINTEXT_SEND && payload[0] != PAYLOAD_HANDSHAKE;
    size_t datagram_size;
    if (node->keys.count == 0 || wants_plaintext) {
        datagram_size = wrap_plaintext(node, datagram, payload, size);
    } else {
        datagram_size = seal(node, datagram, to, payload, size);
    }
    output_send(node, to, datagram, datagram_size);
}

/* Sends a payload while we have both a certificate and a shared key (P40.20). A member with unsigned data gets it under
 * the key, and a member with signed data in a pairwise session. If we cannot be sure what the receiver accepts, we send
 * it both ways: if we have no data of the receiver, if its session is unanswered, or if the payload is Me.
 *
 * A Who under the key may be from a new process without a certificate, at the address of a member that had one. It may
 * also be a replay, which two answers would amplify. So its Me goes only under the key. */
static void send_during_migration(selkie_node *node, const struct selkie_inet *to, const unsigned char *payload,
                                  size_t size) {
    struct signed_data data;
    size_t data_size;
    const bool lacks_member_data = selkie_member_data(node->engine, to, &data_size) == NULL;
    const bool has_signed_data = !lacks_member_data && signed_data_find(node, to, &data);
    const bool answers_under_key = payload[0] == PAYLOAD_ME && !node->is_handling_session;
    if (payload[0] == PAYLOAD_HANDSHAKE || answers_under_key || (!lacks_member_data && !has_signed_data)) {
        send_without_session(node, to, payload, size);
        return;
    }
    if (lacks_member_data || payload[0] == PAYLOAD_ME || pairwise_is_unanswered(node, to)) {
        send_without_session(node, to, payload, size);
    }
    pairwise_send(node, to, payload, size);
}

void envelope_send(selkie_node *node, const struct selkie_inet *to, const void *payload, size_t size) {
    SELKIE_ASSERT(size > 0 && size <= PAYLOAD_MAX);
    if (node->trust == NULL || trust_own(node) == NULL) {
        send_without_session(node, to, payload, size);
    } else if (node->keys.count > 0) {
        send_during_migration(node, to, payload, size);
    } else {
        pairwise_send(node, to, payload, size);
    }
}

/* ---- Receiving ---- */

static const char *guess_cause(const selkie_node *node, const struct opened *opened) {
    if (!trust_accepts_unsigned(node)) {
        return "it uses a shared key, and this member accepts only credentials";
    }
    return opened->is_bound_to_receiver ? "does it have another key, or is it for another member?"
                                        : "does it have another key or cluster name?";
}

/* Decrypts a datagram under the shared key into `opened`. If that fails, reports the likely cause and returns false. */
static bool open_sealed(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram, size_t size,
                        struct opened *opened) {
    bool fits = size > SEALED_OVERHEAD && size <= sizeof opened->buffer + SEALED_OVERHEAD;
    opened->is_bound_to_receiver = datagram[0] == SEALED_FOR_ONE;
    opened->kind = datagram[0] == SEALED_FOR_ALL ? OPENED_DISCOVERY : OPENED_WITH_KEY;
    opened->authority = NULL;
    if (!fits || !keys_open(&node->keys, datagram, size, node_self(node), &opened->nonce, opened->buffer)) {
        if (opened->kind == OPENED_DISCOVERY) { /* P31.29: LAN discovery of another cluster: no reason to log */
            return false;
        }
        problem_report(node, PROBLEM_NO_KEY, from, guess_cause(node, opened));
        return false;
    }
    opened->payload = opened->buffer;
    opened->size = size - SEALED_OVERHEAD;
    return true;
}

/* Accepts a plaintext datagram, which begins with the hash of the cluster's name. Reports it and returns false if we
 * require encryption (P31.6), or if it is from another cluster (P31.5). */
static bool open_plaintext(selkie_node *node, const struct selkie_inet *from, const unsigned char *datagram,
                           size_t size, struct opened *opened) {
    if (keys_is_encrypted(node)) {
        problem_report(node, PROBLEM_CLEAR, from, NULL);
        return false;
    }
    if (memcmp(datagram, node->cluster, sizeof node->cluster) != 0) {
        problem_report(node, PROBLEM_OTHER_CLUSTER, from, NULL);
        return false;
    }
    opened->kind = OPENED_PLAINTEXT;
    opened->payload = datagram + sizeof node->cluster;
    opened->size = size - sizeof node->cluster;
    return true;
}

/* The first byte of a datagram, its form, selects the transport: plaintext, the shared key, or credentials. */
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
    if (size > 0 && (bytes[0] == SEALED_GATED || bytes[0] == SEALED_PAIRWISE)) {
        return pairwise_open(node, from, bytes, size, opened);
    }
    problem_report(node, PROBLEM_BAD_PACKET, from, "its format is not known");
    return false;
}
