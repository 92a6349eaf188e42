#include "node/join/lan.h"

#include <string.h>

#include "node/core/state.h"
#include "node/transport/handshake.h"
#include "node/transport/pairwise/responder.h"
#include "node/transport/who.h"

/* Flags of a request. Other bits are ignored. */
enum { HAS_OTHERS = 1 };

/* The members nearest to the requester reply, and about as many others. All replies together are smaller than a
 * request, even with the minimum datagram size of 500. */
enum { NEAREST = 3, OTHERS = 3 };

#define RATE_WINDOW SELKIE_S(1)
#define NEAREST_RATE_MAX 20u /* requests per window, because each one scans all members */

/* ---- Requests ---- */

static int broadcast(selkie_node *node, const unsigned char *datagram, size_t size) {
    node->stats.datagrams_sent++;
    node->stats.bytes_sent += size;
    return node->host.discover(node->host.ctx, datagram, size);
}

/* Broadcasts a request under the shared key, padded to the full size. Remembers its counter at `index`, because a reply
 * names that counter. */
static int ask_with_key(selkie_node *node, unsigned index, uint8_t flags) {
    struct lan *lan = &node->seeds.lan;
    unsigned char request[PAYLOAD_MAX] = {flags}, datagram[DATAGRAM_MAX];
    struct nonce nonce = sent_next_nonce(node);
    lan->request_counters[index] = nonce.counter;
    lan->session = nonce.session;
    keys_seal_for_all(&node->keys, datagram, &nonce, request, node->max_payload_size);
    return broadcast(node, datagram, node->max_payload_size + SEALED_OVERHEAD);
}

/* Broadcasts a request under the gate key, padded to the full size (P40.10). Remembers its random id at `index`,
 * because a reply echoes that id. */
static int ask_with_gate_key(selkie_node *node, unsigned index, uint8_t flags) {
    uint64_t *id = &node->seeds.lan.request_ids[index];
    unsigned char request[GATED_MAX] = {0}, datagram[DATAGRAM_MAX];
    struct selkie_writer writer = {request, sizeof request, false};
    node_random(node, id, sizeof *id);
    selkie_put_u8(&writer, GATED_DISCOVER);
    selkie_put_u64(&writer, *id);
    selkie_put_u8(&writer, flags);
    gate_seal(node, trust_own(node)->authority, datagram, request, sizeof request);
    return broadcast(node, datagram, sizeof request + SEALED_OVERHEAD);
}

/* Sends the request under the shared key if we have one, and under the gate key if we have a certificate. Forgets the
 * replies to earlier requests. */
const char *lan_ask(selkie_node *node) {
    struct lan *lan = &node->seeds.lan;
    const uint8_t flags = selkie_active_count(node->engine) > 0 ? HAS_OTHERS : 0;
    const unsigned index = lan->request_count++ % LAN_REQUESTS; /* replaces the oldest request */
    lan->reply_count = 0;
    lan->retry_sender_count = 0;
    int error = 0;
    if (node->keys.count > 0) {
        error = ask_with_key(node, index, flags);
    }
    if (error == 0 && trust_own(node) != NULL) {
        error = ask_with_gate_key(node, index, flags);
    }
    if (error != 0 && selkie_inet_is_loopback(node_self(node))) {
        return "this node has a loopback address, which other machines cannot reach";
    }
    return error != 0 ? strerror(error) : NULL;
}

bool lan_is_own_id(const selkie_node *node, uint64_t id) {
    for (unsigned i = 0; i < LAN_REQUESTS && id != 0; i++) {
        if (node->seeds.lan.request_ids[i] == id) {
            return true;
        }
    }
    return false;
}

/* Sends a Who to each of the first LAN_REPLIES machines that reply to one of our requests (P40.10). */
void lan_receive_retry(selkie_node *node, const struct selkie_inet *from, const struct opened *retry) {
    struct lan *lan = &node->seeds.lan;
    for (uint32_t i = 0; i < lan->retry_sender_count; i++) {
        /* Ports are ignored, so that one machine cannot fill the whole array. */
        if (memcmp(lan->retry_senders[i].ip, from->ip, sizeof from->ip) == 0) {
            return;
        }
    }
    if (lan_is_own_id(node, retry->discovery_id) && lan->retry_sender_count < LAN_REPLIES) {
        lan->retry_senders[lan->retry_sender_count++] = *from;
        who_ask(node, from, retry->discovery_id, NULL);
    }
}

/* If the datagram is a challenge to one of our recent requests, and not a replay, remembers the sender's session.
 * lan_take_verified_reply then waits for that session to complete the handshake. */
void lan_note_reply(selkie_node *node, const struct opened *opened) {
    struct lan *lan = &node->seeds.lan;
    /* A reply is a challenge, which names the counter of the datagram that caused it. */
    uint64_t challenged_counter = handshake_missed(node, opened);
    if (challenged_counter == 0 || lan->session != node->sent.session) {
        return;
    }
    const struct session *sender = sessions_find(&node->sessions, opened->nonce.session);
    if (sender != NULL && replay_window_has_seen(&sender->window, opened->nonce.counter)) {
        return;
    }
    for (unsigned i = 0; i < LAN_REQUESTS; i++) {
        if (lan->request_counters[i] == challenged_counter && lan->reply_count < LAN_REPLIES) {
            lan->reply_sessions[lan->reply_count++] = opened->nonce.session;
            return;
        }
    }
}

bool lan_take_verified_reply(selkie_node *node, const struct selkie_inet *from, const struct opened *opened) {
    struct lan *lan = &node->seeds.lan;
    for (uint32_t i = 0; i < lan->reply_count; i++) {
        const struct session *verified_session = sessions_at(&node->sessions, from);
        if (lan->reply_sessions[i] == opened->nonce.session && verified_session != NULL &&
            verified_session->id == opened->nonce.session) {
            lan->reply_sessions[i] = 0;
            return true;
        }
    }
    return false;
}

/* ---- Replies ---- */

static bool is_own_request(const selkie_node *node, const struct opened *request) {
    if (request->authority != NULL) {
        return lan_is_own_id(node, request->discovery_id);
    }
    return request->nonce.session == node->sent.session;
}

/* Returns true for our own request, and for that of an active member of our cluster, which only searches for other
 * clusters. But a requester that knows no other members needs a reply even if we know it as active, because it may have
 * restarted (P31.32). */
static bool should_ignore(const selkie_node *node, const struct selkie_inet *from, const struct opened *request) {
    if (is_own_request(node, request)) {
        return true;
    }
    struct selkie_member member;
    const bool is_alone = (request->payload[0] & HAS_OTHERS) == 0;
    return !is_alone && node_find_active(node, from, &member);
}

/* Counts a request, and estimates how many nodes receive it. That is normally the number of active members. But when
 * many nodes start at once, none knows the others yet, and each broadcasts requests. So the number of requests in the
 * current second is used if it is higher. */
static uint32_t estimate_receivers(selkie_node *node) {
    struct lan *lan = &node->seeds.lan;
    uint32_t active = selkie_active_count(node->engine) + 1;
    if (node->now - lan->received_since > RATE_WINDOW) {
        lan->received_since = node->now;
        lan->received = 0;
    }
    lan->received++;
    return max_u32(lan->received, active);
}

/* Compares the XOR distances of `a` and `b` from `to`, like strcmp. Ports break ties. */
static int compare_distance(const struct selkie_inet *to, const struct selkie_inet *a, const struct selkie_inet *b) {
    int difference = 0;
    for (size_t i = 0; i < sizeof to->ip && difference == 0; i++) {
        difference = (a->ip[i] ^ to->ip[i]) - (b->ip[i] ^ to->ip[i]);
    }
    return difference != 0 ? difference : memcmp(a->port, b->port, sizeof a->port);
}

/* Returns true if fewer than NEAREST active members have an address that is nearer to the requester than ours.
 * Addresses on one network share a prefix. So the nearest members are those that receive the broadcast, even if most of
 * the cluster is on other networks. */
static bool is_among_nearest(const selkie_node *node, const struct selkie_inet *from) {
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    unsigned nearer = 0;
    while (nearer < NEAREST && selkie_next(node->engine, &cursor, &member)) {
        if (member.state != SELKIE_DOWN && compare_distance(from, member.identity, node_self(node)) < 0) {
            nearer++;
        }
    }
    return nearer < NEAREST;
}

static void reply_to_lan_request(selkie_node *node, const struct selkie_inet *from, const struct opened *request) {
    if (request->authority != NULL) {
        pairwise_responder_send_retry(node, request->authority->id, from, request->discovery_id);
    } else {
        handshake_challenge(node, from, request);
    }
}

/* Only about six members reply, so that the replies together stay smaller than the request: the NEAREST members by
 * address, and about OTHERS random ones (P31.31). */
void lan_receive(selkie_node *node, const struct selkie_inet *from, const struct opened *request) {
    uint64_t random;
    if (!node->seeds.lan.is_on || node_is_leaving(node) || selkie_inet_is_placeholder(node_self(node)) ||
        should_ignore(node, from, request)) {
        return;
    }
    const uint32_t receivers = estimate_receivers(node);
    node_random(node, &random, sizeof random);
    if (random % receivers < OTHERS) { /* about OTHERS of the receivers */
        reply_to_lan_request(node, from, request);
        return;
    }
    /* The nearest members can only be determined if we know all receivers. */
    const bool knows_all_receivers = receivers == selkie_active_count(node->engine) + 1;
    if (knows_all_receivers && node->seeds.lan.received <= NEAREST_RATE_MAX && is_among_nearest(node, from)) {
        reply_to_lan_request(node, from, request);
    }
}
