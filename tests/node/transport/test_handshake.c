/* The handshake and replay protection, step by step: the test plays a peer that has the key, and looks at each datagram
 * with which the node responds. A payload counts if the node answers it: Who draws Me, and Ask draws Known. */
#include "node/fixture.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

enum { CHALLENGE = 1, ANSWER = 2, COUNTERS_SEEN = 8 }; /* flags of a handshake payload */
enum { NOTHING = -1, FIRST_COUNTER = 100 };

static const unsigned char key[SELKIE_KEY_SIZE] = {1}, who[34] = {PAYLOAD_WHO}, ask[26] = {PAYLOAD_ASK};
static selkie_node *node;

struct remote {
    struct selkie_inet address;
    uint64_t session, counter;
};

struct handshake {
    uint8_t flags;
    uint64_t challenge, answer, missed;
};

/* The last datagram that the node sent. */
static struct response {
    int kind;
    struct selkie_inet to;
    struct nonce nonce;
    struct handshake handshake;
    unsigned char payload[DATAGRAM_MAX];
    size_t size;
} response;

static bool read_response(struct network *where, struct datagram *datagram) {
    (void)where;
    assert_true(
        keys_open(&node->keys, datagram->bytes, datagram->size, &datagram->to, &response.nonce, response.payload));
    response.kind = response.payload[0];
    response.to = datagram->to;
    response.size = datagram->size - SEALED_OVERHEAD;
    struct selkie_reader reader = {response.payload + 1, response.size - 1, false};
    selkie_get_u8(&reader, &response.handshake.flags);
    selkie_get_u64(&reader, &response.handshake.challenge);
    selkie_get_u64(&reader, &response.handshake.answer);
    selkie_get_u64(&reader, &response.handshake.missed);
    return false;
}

static int start(void **state) {
    (void)state;
    network_init(&network, 1, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network_start(&network, 0, "");
    node = network.members[0].node;
    network.on_datagram = read_response;
    return 0;
}

static int stop(void **state) {
    (void)state;
    network_free(&network);
    return 0;
}

static struct remote new_peer(uint64_t session, uint16_t port) {
    struct remote peer = {network_address("10.0.0.2:1"), session, FIRST_COUNTER};
    selkie_inet_set_port(&peer.address, port);
    return peer;
}

/* Sends a payload with the peer's next counter, in form 02 if there is a receiver. Returns the kind of the response. */
static int send_for(const struct selkie_inet *receiver, struct remote *peer, const void *payload, size_t size) {
    const struct nonce nonce = {.session = peer->session, .counter = peer->counter++};
    unsigned char datagram[2 * DATAGRAM_MAX]; /* a peer may exceed the limit */
    keys_seal(&node->keys, datagram, &nonce, receiver, payload, size);
    response = (struct response){.kind = NOTHING};
    selkie_node_receive(node, &peer->address, datagram, size + SEALED_OVERHEAD);
    return response.kind;
}

static int send_who(struct remote *peer) {
    return send_for(NULL, peer, who, sizeof who);
}

static int send_who_with_counter(struct remote peer, uint64_t counter) {
    peer.counter = counter;
    return send_who(&peer);
}

static int send_handshake_with_who(struct remote *peer, struct handshake handshake, size_t who_size) {
    unsigned char payload[HANDSHAKE_SIZE + sizeof who];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_HANDSHAKE);
    selkie_put_u8(&writer, handshake.flags);
    selkie_put_u64(&writer, handshake.challenge);
    selkie_put_u64(&writer, handshake.answer);
    selkie_put_u64(&writer, handshake.missed);
    selkie_put(&writer, who, who_size);
    return send_for(NULL, peer, payload, sizeof payload - writer.left);
}

/* If the handshake is an answer and names a missed datagram, a Who follows it. */
static int send_handshake(struct remote *peer, struct handshake handshake) {
    const bool has_who = (handshake.flags & ANSWER) != 0 && handshake.missed != 0;
    return send_handshake_with_who(peer, handshake, has_who ? sizeof who : 0);
}

/* Draws a challenge, and returns the right answer to it. */
static struct handshake draw_challenge(struct remote *peer) {
    assert_int_equal(send_who(peer), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.handshake.flags, CHALLENGE);
    return (struct handshake){ANSWER, 0, response.handshake.challenge, response.handshake.missed};
}

static struct remote known_peer(uint64_t session, uint16_t port) {
    struct remote peer = new_peer(session, port);
    assert_int_equal(send_handshake(&peer, draw_challenge(&peer)), PAYLOAD_ME);
    return peer;
}

/* Sends a packet of the engine that says that `member` is down. Returns true if the engine handled it. */
static bool send_gossip(struct remote *peer, const struct selkie_inet *destination, const struct selkie_inet *member) {
    const struct selkie_header header = {
        .struct_size = sizeof header, .message = SELKIE_GOSSIP, .source = &peer->address, .destination = destination};
    const struct selkie_member update = {.struct_size = sizeof update, .identity = member, .state = SELKIE_DOWN};
    unsigned char payload[200];
    struct selkie_writer writer = {payload, sizeof payload, false};
    struct selkie_codec codec;
    struct selkie_stats before, after;
    codec_fill(&codec);
    assert_true(codec.encode_header(&codec, &writer, &header));
    selkie_put(&writer, "\0\1", 2);
    assert_true(codec.encode_member(&codec, &writer, &update));
    selkie_get_stats(node->engine, &before);
    (void)send_for(NULL, peer, payload, sizeof payload - writer.left);
    selkie_get_stats(node->engine, &after);
    return after.gossip_received > before.gossip_received;
}

static bool send_gossip_to_node(struct remote *peer) {
    const struct selkie_inet other = network_address("10.0.0.9:7946");
    return send_gossip(peer, &network.members[0].address, &other);
}

/* ---- The handshake ---- */

#define WITH_NODE(name) TEST_WITH(name, start, stop)

/* Rules: P31.15, P31.18 */
WITH_NODE(an_unknown_session_counts_only_after_the_handshake) {
    struct remote peer = new_peer(7, 1);
    assert_false(send_gossip_to_node(&peer));
    struct handshake answer = draw_challenge(&peer);
    assert_int_equal(response.handshake.answer, 7);
    assert_int_equal(response.handshake.missed, FIRST_COUNTER + 1);
    assert_int_equal(send_handshake(&peer, answer), PAYLOAD_ME);
    assert_int_equal(send_who(&peer), PAYLOAD_ME);
    assert_true(send_gossip_to_node(&peer));
}

/* Rules: P31.16 */
WITH_NODE(a_challenge_is_no_larger_than_its_cause) {
    struct remote peer = new_peer(7, 1);
    for (size_t size = 1; size <= sizeof ask; size++) {
        assert_int_equal(send_for(node_self(node), &peer, ask, size), PAYLOAD_HANDSHAKE);
        assert_int_equal(response.size, size);
    }
    /* A larger payload must not make the node send the bytes that follow the challenge in memory. */
    assert_int_equal(send_for(node_self(node), &peer, who, HANDSHAKE_SIZE + 1), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE);
}

/* Rules: P31.18 */
WITH_NODE(an_answer_is_valid_only_for_its_session_and_address) {
    struct remote peer = new_peer(7, 1);
    struct handshake answer = draw_challenge(&peer), wrong = answer;
    struct remote other_session = peer, other_address = peer;
    other_session.session = 8;
    selkie_inet_set_port(&other_address.address, 2);
    wrong.answer ^= 1;
    assert_int_equal(send_handshake(&other_session, answer), NOTHING);
    assert_int_equal(send_handshake(&other_address, answer), NOTHING);
    assert_int_equal(send_handshake(&peer, wrong), NOTHING);
    assert_int_equal(node->sessions.by_id.count, 0);
    assert_int_equal(send_handshake(&peer, answer), PAYLOAD_ME);
}

/* Rules: P31.17 */
WITH_NODE(a_missed_payload_goes_only_to_its_destination_and_only_once) {
    struct remote destination = new_peer(7, 1), other = new_peer(8, 2);
    envelope_send(node, &destination.address, who, sizeof who);
    struct handshake challenge = {CHALLENGE, 5, response.nonce.session, response.nonce.counter}, stale = challenge;
    stale.answer++; /* of another session */
    assert_int_equal(send_handshake(&other, challenge), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE);
    assert_int_equal(send_handshake(&destination, stale), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE);
    stale.answer = 0; /* of no session */
    assert_int_equal(send_handshake(&destination, stale), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE);
    assert_int_equal(send_handshake(&destination, challenge), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE + sizeof who);
    assert_int_equal(response.handshake.answer, 5);
    assert_int_equal(send_handshake(&destination, challenge), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.size, HANDSHAKE_SIZE);
}

/* ---- Replays ---- */

/* Rules: P31.19 */
WITH_NODE(a_counter_counts_once) {
    struct remote peer = known_peer(7, 1);
    assert_int_equal(send_who_with_counter(peer, 205), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 204), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 205), NOTHING);
    assert_int_equal(send_who_with_counter(peer, 204), NOTHING);
    assert_int_equal(send_who_with_counter(peer, 2000), PAYLOAD_ME);
    assert_int_not_equal(send_who_with_counter(peer, 2000 - 1024), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 2000 - 1023), PAYLOAD_ME);
}

/* Rules: P31.20 */
WITH_NODE(datagrams_from_before_the_handshake_do_not_count) {
    struct remote peer = new_peer(7, 1);
    struct handshake answer = draw_challenge(&peer);
    assert_int_equal(send_handshake(&peer, answer), PAYLOAD_ME);
    assert_int_equal(send_handshake(&peer, answer), NOTHING); /* the same missed payload in a new handshake */
    assert_int_equal(send_who_with_counter(peer, FIRST_COUNTER), NOTHING);
    assert_int_equal(send_who_with_counter(peer, FIRST_COUNTER - 1), PAYLOAD_HANDSHAKE);
}

/* Rules: P31.21 */
WITH_NODE(a_new_session_ends_the_previous_one_at_its_address) {
    struct remote previous = known_peer(7, 1), next = known_peer(8, 1);
    assert_int_equal(send_who(&previous), PAYLOAD_HANDSHAKE);
    assert_false(send_gossip_to_node(&previous));
    assert_int_equal(send_who(&next), PAYLOAD_ME);
}

/* Rules: P31.22 */
WITH_NODE(only_a_contact_needs_a_proof_at_its_source_address) {
    struct remote peer = known_peer(7, 1);
    selkie_inet_set_port(&peer.address, 2);
    assert_int_equal(send_who(&peer), PAYLOAD_HANDSHAKE);
    assert_true(send_gossip_to_node(&peer));
    assert_int_equal(send_for(node_self(node), &peer, ask, sizeof ask), PAYLOAD_KNOWN);
}

/* Sends an Ask from this source port, and returns the port to which the reply goes. */
static unsigned ask_from(struct remote *peer, uint16_t port) {
    selkie_inet_set_port(&peer->address, port);
    assert_int_equal(send_for(node_self(node), peer, ask, sizeof ask), PAYLOAD_KNOWN);
    return selkie_inet_port(&response.to);
}

/* Sends a packet of the engine whose header names this port and generation as the sender. */
static void speak_as(struct remote *peer, uint16_t port, uint64_t generation) {
    selkie_inet_set_port(&peer->address, port);
    selkie_inet_set_generation(&peer->address, generation);
    assert_true(send_gossip_to_node(peer));
}

/* Rules: P31.22 */
WITH_NODE(replies_go_to_the_member_and_never_to_an_unproved_source) {
    enum { PROVED = 1, FORGED, ADVERTISED, MOVED_TO };
    struct remote peer = known_peer(7, PROVED);
    assert_int_equal(ask_from(&peer, FORGED), PROVED); /* no packet of the engine has named the member yet */
    speak_as(&peer, ADVERTISED, 5);
    assert_int_equal(ask_from(&peer, FORGED), ADVERTISED);
    assert_int_equal(ask_from(&peer, PROVED), ADVERTISED);
    assert_int_equal(send_who(&peer), PAYLOAD_ME); /* the asker need not be reachable where it advertises */
    assert_int_equal(selkie_inet_port(&response.to), PROVED);
    speak_as(&peer, MOVED_TO, 6);
    speak_as(&peer, ADVERTISED, 5); /* a late packet from before the move */
    assert_int_equal(ask_from(&peer, FORGED), MOVED_TO);
}

/* Rules: P31.23 */
WITH_NODE(a_bound_payload_counts_only_in_form_02) {
    struct remote peer = known_peer(7, 1);
    assert_int_equal(send_for(NULL, &peer, ask, sizeof ask), PAYLOAD_HANDSHAKE);
    assert_int_equal(send_for(node_self(node), &peer, ask, sizeof ask), PAYLOAD_KNOWN);
}

/* Rules: P31.24 */
WITH_NODE(a_packet_for_another_member_draws_no_challenge) {
    struct remote peer = new_peer(7, 1);
    const struct selkie_inet other = network_address("10.0.0.9:7946");
    assert_false(send_gossip(&peer, &other, &other));
    assert_int_equal(response.kind, NOTHING);
}

/* Rules: P31.25 */
WITH_NODE(evicting_a_session_invalidates_recorded_answers) {
    struct remote peer = new_peer(7, 1);
    struct handshake answer = draw_challenge(&peer);
    struct remote recorded = peer;
    assert_int_equal(send_handshake(&peer, answer), PAYLOAD_ME);
    for (uint16_t port = 2; sessions_find(&node->sessions, 7) != NULL; port++) {
        assert_true(port < 2000);
        network_run(&network, SELKIE_MS(1));
        (void)known_peer(port * UINT64_C(2654435761), port);
        assert_true(node->sessions.by_id.count <= 65);
    }
    assert_int_equal(send_handshake(&recorded, answer), NOTHING);
}

/* Rules: P31.25 */
WITH_NODE(a_table_full_of_former_sessions_does_not_void_each_challenge) {
    enum { CAPACITY = 65, PAIRS = 32 };
    uint16_t port = 1;
    for (; port <= CAPACITY; port++) {
        network_run(&network, SELKIE_MS(1));
        (void)known_peer(port * UINT64_C(2654435761), port);
    }

    /* In each pair, the second peer's challenge is in flight while the first peer's session is added. */
    unsigned accepted = 0;
    for (unsigned i = 0; i < PAIRS; i++, port += 2) {
        network_run(&network, SELKIE_MS(2));
        struct remote second = new_peer((port + 1u) * UINT64_C(2654435761), (uint16_t)(port + 1));
        const struct handshake answer = draw_challenge(&second);
        (void)known_peer(port * UINT64_C(2654435761), port);
        if (send_handshake(&second, answer) == PAYLOAD_ME) {
            accepted++;
        }
    }
    assert_in_range(accepted, PAIRS * 3 / 4, PAIRS);
}

/* ---- A machine that was rolled back ---- */

/* Rules: P31.26 */
WITH_NODE(a_duplicate_far_behind_is_told_the_highest_counter) {
    struct remote peer = known_peer(7, 1);
    assert_int_equal(send_who_with_counter(peer, 200), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 215), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 200), NOTHING);
    assert_int_equal(send_who_with_counter(peer, 216), PAYLOAD_ME);
    assert_int_equal(send_who_with_counter(peer, 200), PAYLOAD_HANDSHAKE);
    assert_int_equal(response.handshake.flags, COUNTERS_SEEN);
    assert_int_equal(response.handshake.challenge, 7);
    assert_int_equal(response.handshake.missed, 216);
    peer.counter = 200;
    assert_int_equal(send_for(NULL, &peer, who, HANDSHAKE_SIZE - 1), NOTHING); /* the greeting would be larger */
    selkie_inet_set_port(&peer.address, 2);
    assert_int_equal(send_who_with_counter(peer, 200), NOTHING);
}

/* Rules: P31.27 */
WITH_NODE(a_node_draws_a_new_session_only_if_its_counters_were_used) {
    struct remote peer = known_peer(7, 1);
    uint64_t session = node->sent.session, counter = node->sent.counter;
    (void)send_handshake(&peer, (struct handshake){COUNTERS_SEEN, session, 0, counter});
    (void)send_handshake(&peer, (struct handshake){COUNTERS_SEEN, session + 1, 0, counter + 1});
    assert_int_equal(node->sent.session, session);
    (void)send_handshake(&peer, (struct handshake){COUNTERS_SEEN, session, 0, counter + 1});
    assert_int_not_equal(node->sent.session, session);
}

/* Rules: P31.27 */
WITH_NODE(a_node_that_is_told_it_is_down_draws_a_new_session) {
    struct remote peer = known_peer(7, 1);
    uint64_t session = node->sent.session;
    assert_true(send_gossip(&peer, &network.members[0].address, &network.members[0].address));
    assert_int_equal(node->sent.session, session);
    network_run(&network, SELKIE_S(10));
    assert_true(send_gossip(&peer, &network.members[0].address, &network.members[0].address));
    assert_int_not_equal(node->sent.session, session);
}

/* Rules: P31.4 */
WITH_NODE(a_repeated_counter_gives_another_nonce) {
    const struct selkie_inet to = network_address("10.0.0.2:1");
    envelope_send(node, &to, who, sizeof who);
    struct nonce first = response.nonce;
    assert_int_equal(first.counter, 1);
    node->sent.counter = 0;
    envelope_send(node, &to, who, sizeof who);
    assert_int_equal(response.nonce.counter, 1);
    assert_int_not_equal(response.nonce.random, first.random);
}

/* ---- Sizes and keys ---- */

/* Rules: P31.9 */
WITH_NODE(short_payloads_are_padded_to_the_size_of_a_challenge) {
    static const unsigned char kinds[] = {32, 33, 36, 37, 38, 40, 45}, zeros[HANDSHAKE_SIZE - 1];
    const struct selkie_inet to = network_address("10.0.0.2:1");
    for (size_t i = 0; i < sizeof kinds; i++) {
        envelope_send(node, &to, &kinds[i], 1);
        assert_int_equal(response.size, HANDSHAKE_SIZE);
        assert_memory_equal(response.payload + 1, zeros, sizeof zeros);
    }
}

/* Rules: P31.1, P31.7 */
WITH_NODE(a_payload_counts_only_if_it_is_not_empty_and_fits_the_buffer) {
    enum { PADS_REPLY = 1, BUFFER_SIZE = sizeof((struct opened *)0)->buffer };
    static const unsigned char padded_who[BUFFER_SIZE + 1] = {PAYLOAD_WHO, PADS_REPLY};
    struct remote stranger = new_peer(8, 2), peer = known_peer(7, 1);
    assert_int_equal(send_for(NULL, &stranger, padded_who, 0), NOTHING); /* any payload would draw a challenge */
    assert_int_equal(send_for(NULL, &peer, padded_who, BUFFER_SIZE + 1), NOTHING);
    assert_int_equal(send_for(NULL, &peer, padded_who, BUFFER_SIZE), PAYLOAD_ME);
    assert_int_equal(response.size, node->max_payload_size);
}

/* Rules: P31.20 */
WITH_NODE(an_answer_without_a_payload_does_not_use_up_the_missed_counter) {
    struct remote peer = new_peer(7, 1);
    const struct handshake answer = draw_challenge(&peer);
    assert_int_equal(send_handshake_with_who(&peer, answer, 0), NOTHING);
    assert_int_equal(send_handshake(&peer, answer), PAYLOAD_ME);
}

/* Rules: P31.12 */
WITH_NODE(a_removed_key_decrypts_nothing) {
    static const unsigned char new_key[SELKIE_KEY_SIZE] = {2};
    struct remote peer = known_peer(7, 1);
    unsigned char datagrams[2][sizeof who + SEALED_OVERHEAD];
    for (unsigned i = 0; i < 2; i++) {
        keys_seal(&node->keys, datagrams[i], &(struct nonce){7, peer.counter++, 0}, NULL, who, sizeof who);
    }
    assert_int_equal(selkie_node_add_key(node, new_key), 0);
    assert_int_equal(selkie_node_use_key(node, new_key), 0);
    for (unsigned i = 0; i < 2; i++) {
        response.kind = NOTHING;
        selkie_node_receive(node, &peer.address, datagrams[i], sizeof datagrams[i]);
        assert_int_equal(response.kind, i == 0 ? PAYLOAD_ME : NOTHING);
        assert_int_equal(selkie_node_remove_key(node, key), i == 0 ? 0 : SELKIE_NODE_E_UNKNOWN_KEY);
    }
    assert_int_equal(send_who(&peer), PAYLOAD_ME); /* the session outlasts the key */
}
