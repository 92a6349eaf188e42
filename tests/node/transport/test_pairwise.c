/* Pairwise sessions, step by step. */
#include "pairs.h"

#include "node/false_leave.h"
#include "node/transport/pairwise/initiator.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

/* Rules: P40.11 */
WITH_MEMBERS(a_datagram_counts_once_and_only_unchanged_at_its_receiver) {
    assert_int_equal(ping(A, B) + ping(A, C), 2);
    dropped_kind = IN_SESSION;
    assert_int_equal(ping(A, B), 0);
    dropped_kind = 0;
    const struct datagram withheld = seen[A][IN_SESSION].last;
    for (size_t i = 0; i < withheld.size; i++) {
        struct datagram changed = withheld;
        changed.bytes[i] ^= 0x10;
        replay(&changed);
    }
    inject(address_of(A), C, withheld.bytes, withheld.size);
    inject(address_of(B), A, withheld.bytes, withheld.size);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
    replay(&withheld);
    replay(&withheld);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
    assert_int_equal(seen[B][GATED_RESET].count, 0);
}

/* Rules: P40.12, P40.13 */
WITH_MEMBERS(a_restarted_peer_gets_the_payload_in_a_new_session) {
    assert_int_equal(ping(A, B), 1);
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[B][GATED_RESET].count, 1);
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 1); /* P40.14 */
    replay(&seen[B][GATED_RESET].last); /* each datagram that was on its way draws such a late Reset */
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(node_of(A)->stats.ignored_replayed, 0);
}

/* Rules: P40.12 */
WITH_MEMBERS(garbage_draws_no_reply) {
    unsigned char garbage[100];
    for (unsigned i = 0; i < 1000; i++) {
        node_random(node_of(C), garbage, sizeof garbage);
        garbage[0] = i % 2 == 0 ? SEALED_PAIRWISE : SEALED_GATED;
        inject(address_of(A), B, garbage, 1 + i % sizeof garbage);
    }
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(network.members[B].sent, 0);
}

/* Gives B a recorded datagram at every size but its own, cut or padded with zeros. That needs no key. */
static void expect_refusal_at_other_sizes(struct datagram recorded) {
    assert_true(recorded.size > 0);
    memset(recorded.bytes + recorded.size, 0, sizeof recorded.bytes - recorded.size);
    is_forging = true; /* so that the replies are not recorded */
    for (size_t size = 0; size <= sizeof recorded.bytes; size++) {
        const uint64_t sent_before = network.members[B].sent_bytes;
        if (size != recorded.size) {
            assert_false(yields_payload(recorded.bytes, size));
        }
        assert_true(network.members[B].sent_bytes - sent_before <= size);
    }
    is_forging = false;
}

/* Rules: P31.5, P40.12 */
WITH_MEMBERS(a_datagram_of_a_wrong_size_is_refused_without_a_larger_reply) {
    assert_int_equal(ping(A, B), 1);
    expect_refusal_at_other_sizes(seen[A][GATED_HELLO].last);
    expect_refusal_at_other_sizes(seen[A][IN_SESSION].last);

    /* After a restart, B answers the datagrams of its former session with Resets. */
    network.options.keys = key;
    network.options.key_count = 1;
    start_member(B);
    expect_refusal_at_other_sizes(seen[A][IN_SESSION].last);

    /* Without a credential, A uses the shared key. */
    start_as(A, "");
    assert_int_equal(ping(A, B), 1);
    expect_refusal_at_other_sizes(seen[A][WITH_KEY].last);
}

WITH_MEMBERS(a_datagram_above_the_largest_size_is_not_decrypted) {
    static const unsigned char datagram[DATAGRAM_MAX + 1] = {SEALED_GATED};
    assert_false(yields_payload(datagram, DATAGRAM_MAX));
    assert_int_equal(node_of(B)->stats.ignored_invalid, 0);
    assert_false(yields_payload(datagram, DATAGRAM_MAX + 1));
    assert_int_equal(network_logged(&network, B, "it is too large"), 1);
}

WITH_MEMBERS(a_plaintext_datagram_needs_the_whole_prefix_and_a_payload) {
    unsigned char datagram[SELKIE_CLUSTER_PREFIX + 1] = {0};
    start_as(B, "");
    memcpy(datagram, node_of(B)->cluster, SELKIE_CLUSTER_PREFIX);
    for (size_t size = 0; size <= sizeof datagram; size++) {
        assert_int_equal(yields_payload(datagram, size), size == sizeof datagram);
    }
}

/* A encrypts too few bytes for the digest of its revocations, then only the digest, and then a payload of one byte. */
static void expect_payload_only_after_the_digest(void) {
    static const unsigned char zeros[PAIRWISE_DIGEST_SIZE + 1];
    struct pairwise_session *session = session_of(A, B);
    for (size_t size = 0; size <= sizeof zeros; size++) {
        unsigned char datagram[PAIRWISE_OVERHEAD + 1] = {SEALED_PAIRWISE};
        struct selkie_writer writer = {datagram + 1, PAIRWISE_HEAD - 1, false};
        selkie_put_u64(&writer, session->remote_id);
        selkie_put_u64(&writer, ++session->counter);
        crypto_aead_xchacha20poly1305_ietf_encrypt(datagram + PAIRWISE_HEAD, NULL, zeros, size, NULL, 0, NULL,
                                                   datagram + 1, session->slot->keys.send);
        assert_int_equal(yields_payload(datagram, PAIRWISE_HEAD + size + NOISE_TAG_SIZE), size == sizeof zeros);
    }
}

WITH_MEMBERS(an_authentic_datagram_without_a_payload_reaches_no_handler) {
    assert_int_equal(ping(A, B), 1);
    expect_payload_only_after_the_digest();

    /* Other code reads the datagram after a rollback to the shared key. */
    assert_int_equal(selkie_node_add_key(node_of(B), key), 0);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), 0);
    expect_payload_only_after_the_digest();
}

/* Rules: P40.11, P40.12 */
WITH_MEMBERS(a_restored_sender_repeats_no_nonce_and_loses_no_payload) {
    assert_int_equal(ping(A, B) + ping(A, B), 2);
    const struct datagram before = seen[A][IN_SESSION].last;
    session_of(A, B)->counter--;
    send_ping(A, B);
    assert_memory_equal(seen[A][IN_SESSION].last.bytes, before.bytes, 17);
    assert_memory_not_equal(seen[A][IN_SESSION].last.bytes, before.bytes, PAIRWISE_HEAD);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
}

/* Rules: P40.12 */
WITH_MEMBERS(a_replay_far_behind_draws_a_reset_but_no_second_delivery) {
    assert_int_equal(ping(A, B), 1);
    const struct datagram first = seen[A][IN_SESSION].last;
    for (unsigned i = 0; i < PAIRWISE_RECENT; i++) {
        assert_int_equal(ping(A, B), 1);
    }
    inject(address_of(C), B, first.bytes, first.size);
    replay(&first);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
    assert_int_equal(seen[B][GATED_RESET].count, 1);
    assert_int_equal(seen[A][GATED_HELLO].count, 2);
}

/* Rules: P40.13 */
WITH_MEMBERS(forged_resets_cost_one_handshake_a_second) {
    assert_int_equal(ping(A, B), 1);
    forge_pair(address_of(C), A, GATED_RESET, session_of(A, B)->remote_id, 0);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(seen[A][GATED_HELLO].count, 1);
    assert_int_equal(node_of(A)->stats.ignored_replayed, 1);
    for (unsigned i = 0; i < 60; i++) {
        dropped_kind = i < 40 ? 0 : GATED_HELLO;
        forge_pair(address_of(B), A, GATED_RESET, session_of(A, B)->remote_id, 0);
        assert_int_equal(ping(A, B), 1);
        assert_true(i >= 40 || seen[A][GATED_HELLO].count <= 3);
    }
}

/* Rules: P40.13 */
WITH_MEMBERS(the_reset_of_another_member_delivers_nothing_again) {
    assert_int_equal(ping(A, B), 1);
    inject(address_of(A), C, seen[A][IN_SESSION].last.bytes, seen[A][IN_SESSION].last.size);
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(seen[C][GATED_RESET].count, 1);
    inject(address_of(B), A, seen[C][GATED_RESET].last.bytes, seen[C][GATED_RESET].last.size);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
}

/* Each machine sends from its second address. */
static bool masquerade(struct network *where, struct datagram *datagram) {
    datagram->to.ip[14] = 0;
    const bool is_kept = observe(where, datagram);
    datagram->from.ip[14] = 9;
    return is_kept;
}

/* Rules: P40.16 */
WITH_MEMBERS(members_with_two_addresses_keep_their_sessions) {
    network.on_datagram = masquerade;
    join_all();
    const unsigned before = seen[A][GATED_HELLO].count;
    network_run(&network, SELKIE_S(60));
    assert_int_equal(seen[A][GATED_HELLO].count, before);
    assert_int_equal(network.members[A].changes[SELKIE_NODE_SUSPECTED], 0);
}

static unsigned replies;

static void check_that_no_session_is_in_use(struct member *member, const struct selkie_node_reply *reply) {
    assert_null(member->node->peer);
    replies += reply->kind == SELKIE_REPLY_ANSWER;
}

/* The callback may call selkie_node_wake, which may close sessions. */
WITH_MEMBERS(an_answer_is_delivered_outside_its_session) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "q"};
    unsigned char answer[64] = {PAYLOAD_ANSWER};
    struct selkie_writer writer = {answer + 2, sizeof answer - 2, false};
    uint64_t id;
    join_all();
    network.on_reply = check_that_no_session_is_in_use;
    assert_int_equal(selkie_node_send_query(node_of(A), &query, &id), 0);
    selkie_put_u64(&writer, id);
    codec_put_identity(&writer, node_self(node_of(B)));
    envelope_send(node_of(B), address_of(A), answer, sizeof answer - writer.left);
    network_run(&network, SELKIE_MS(2));
    assert_int_equal(replies, 1);
}

/* Rules: P40.14 */
WITH_MEMBERS(sessions_from_many_ports_displace_no_member) {
    struct introduction introduction = {.peer.certificate = *trust_own(node_of(C))};
    struct selkie_inet from = *address_of(C);
    join_all();
    for (uint16_t port = 1; port <= 2000; port++) {
        selkie_inet_set_port(&from, port);
        pairwise_session_confirm(node_of(A), pairwise_session_new(node_of(A), port, &introduction, &from));
    }
    assert_in_range(node_of(A)->pairwise.sessions.by_id.count, 1024, 1024 + 2 * MEMBERS);
    assert_non_null(session_of(A, B));
}

/* Rules: P40.14 */
WITH_MEMBERS(a_new_peer_gets_a_session_in_a_table_full_of_former_ones) {
    struct introduction introduction = {.peer.certificate = *trust_own(node_of(C))};
    struct selkie_inet gone = *address_of(C);
    for (uint16_t port = 1; port <= 1100; port++) {
        selkie_inet_set_port(&gone, port);
        pairwise_session_confirm(node_of(A), pairwise_session_new(node_of(A), port, &introduction, &gone));
    }
    network_run(&network, SELKIE_S(1));
    assert_int_equal(node_of(A)->pairwise.sessions.by_address.count, 1024);
    assert_int_equal(ping(B, A), 1);
    const struct pairwise_session *session = session_of(A, B);
    assert_non_null(session);

    /* The first peer is no member yet, and still keeps its session when the next one comes. */
    assert_int_equal(ping(C, A), 1);
    assert_ptr_equal(session_of(A, B), session);
}

/* Rules: P40.14 */
WITH_MEMBERS(sessions_are_renewed_and_their_keys_erased) {
    assert_int_equal(ping(A, B) + ping(A, C), 2);
    network_run(&network, SELKIE_S(54 * 60));
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[A][GATED_HELLO].count, 2);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[A][GATED_HELLO].count, 3);
    network_run(&network, SELKIE_S(6 * 60));
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 1);
    assert_int_equal(node_of(B)->pairwise.sessions.by_id.count, 1);
    assert_int_equal(node_of(C)->pairwise.sessions.by_id.count, 0);
}

/* Rules: P40.14 */
WITH_MEMBERS(simultaneous_handshakes_lose_nothing) {
    send_ping(A, B);
    send_ping(B, A);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(ping(A, B) + ping(B, A), 2);
    assert_int_equal(network.members[A].answers + network.members[B].answers, 4);
    assert_int_equal(seen[A][GATED_RESET].count + seen[B][GATED_RESET].count, 0);
}

/* With jitter, one handshake can overtake the other, and both members then send in the same session. */
static bool observe_without_jitter(struct network *where, struct datagram *datagram) {
    datagram->at = where->now + where->delay_us;
    return observe(where, datagram);
}

/* Rules: P40.14 */
WITH_MEMBERS(a_renewal_after_simultaneous_handshakes_keeps_the_session_that_the_peer_uses) {
    network.on_datagram = observe_without_jitter;
    send_ping(A, B);
    send_ping(B, A);
    network_run(&network, SELKIE_S(2));
    assert_int_not_equal(session_of(A, B)->id, session_of(B, A)->remote_id);
    assert_int_equal(ping(A, B), 1);
    dropped_kind = IN_SESSION; /* so B does not learn that A has the new session */
    pairwise_initiator_connect(node_of(A), address_of(B), NULL, 0, false);
    selkie_node_wake(node_of(A));
    network_run(&network, SELKIE_MS(50));
    dropped_kind = 0;
    assert_int_equal(ping(B, A), 1);
    assert_int_equal(seen[A][GATED_RESET].count, 0);
}

/* Rules: P40.14. B gets a new generation when it refutes that it has left. */
WITH_MEMBERS(a_renewal_keeps_the_session_of_a_process_with_a_new_generation) {
    join_all();
    const uint64_t generation = selkie_inet_generation(node_self(node_of(B)));
    assert_int_equal(announce_false_leave(node_of(A), address_of(B)), 0);
    network_run(&network, SELKIE_S(20));
    assert_true(selkie_inet_generation(node_self(node_of(B))) > generation);
    const uint64_t former_id = session_of(A, B)->id, used_id = session_of(B, A)->remote_id;
    pairwise_initiator_connect(node_of(A), address_of(B), NULL, 0, false);
    selkie_node_wake(node_of(A));
    network_run(&network, SELKIE_MS(50));
    assert_int_not_equal(session_of(A, B)->id, former_id);
    assert_non_null(pairwise_session_find(node_of(A), used_id));
}

/* Rules: P40.14 */
WITH_MEMBERS(an_implausible_generation_does_not_keep_a_session_past_a_restart) {
    assert_int_equal(ping(A, B), 1);
    struct selkie_inet source = *node_self(node_of(B));
    selkie_inet_set_generation(&source, (UINT64_C(1) << 48) - 1);
    pairwise_session_note_generation(node_of(A), session_of(A, B), &source);
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 1);
}

/* Rules: P40.14 */
WITH_MEMBERS(a_peer_with_another_name_is_another_process) {
    assert_int_equal(ping(A, B), 1);
    session_of(A, B)->latest_generation += SELKIE_S(60);
    start_as(B, authority_credential(0, "successor", "all", 1));
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 1);
}

/* Rules: P40.15 */
WITH_MEMBERS(a_new_credential_or_address_gets_new_sessions) {
    const struct selkie_inet moved = network_address("10.0.0.77:7946");
    assert_int_equal(ping(A, B), 1);
    send_ping(A, C);
    selkie_node_wake(node_of(A)); /* its Hello is on its way */
    assert_int_equal(selkie_node_set_credential(node_of(A), authority_credential(0, "a", "all", 2)), 0);
    send_ping(A, B);
    assert_int_equal(seen[A][IN_SESSION].count, 2); /* it does not wait for the handshake */
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 2);
    assert_int_equal(session_of(B, A)->peer.certificate.serial, 2);
    assert_int_equal(session_of(C, A)->peer.certificate.serial, 2);
    assert_int_equal(selkie_node_move(node_of(A), &moved), 0);
    assert_int_equal(ping(B, A), 0);
    assert_int_equal(ping(B, A), 1); /* its socket has not moved */
    assert_int_equal(seen[A][GATED_RESET].count, 1);
    assert_true(selkie_inet_same_address(&pairwise_session_at(node_of(B), address_of(A), false)->peer.address, &moved));
}

/* Rules: P40.16 */
WITH_MEMBERS(silence_renews_a_session) {
    char both[2 * SELKIE_CREDENTIAL_SIZE];
    snprintf(both, sizeof both, "%s%s", authority_credential(1, "a", "all", 1), authority_line(0));
    start_as(A, both);
    snprintf(both, sizeof both, "%s%s", authority_credential(0, "b", "all", 1), authority_line(1));
    start_as(B, both);
    assert_int_equal(ping(B, A), 1);
    start_as(B, authority_credential(1, "b", "all", 1));
    assert_int_equal(ping(A, B), 0);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(ping(A, B), 0);
    assert_int_equal(ping(A, B), 1);
}

WITH_MEMBERS(a_seed_can_have_another_address) {
    network.alias = network_address("192.0.2.1:7946");
    network.alias_for = *address_of(B);
    assert_int_equal(selkie_node_ping(node_of(A), &network.alias), 0);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
    start_member(B);
    assert_int_equal(selkie_node_ping(node_of(A), &network.alias), 0);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
}

/* A member whose routes have changed pings others, to learn whether they answer it there.
 * Rules: P40.12 */
WITH_MEMBERS(a_member_that_sends_from_another_address_is_answered_at_its_own) {
    const struct selkie_inet other_source = network_address("192.0.2.1:7946");
    assert_int_equal(ping(A, B), 1);
    dropped_kind = IN_SESSION;
    assert_int_equal(ping(A, B), 0);
    dropped_kind = 0;
    const struct datagram who = seen[A][IN_SESSION].last;
    inject(&other_source, B, who.bytes, who.size);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
    assert_int_equal(seen[B][GATED_RESET].count, 0);
}

/* Rules: P40.17 */
WITH_MEMBERS(a_packet_that_names_another_source_is_dropped) {
    unsigned char packet[PAYLOAD_MAX];
    struct selkie_codec codec;
    codec_fill(&codec);
    for (unsigned i = 0; i < 2; i++) {
        const unsigned source = i == 0 ? C : A;
        struct selkie_writer writer = {packet, sizeof packet, false};
        const struct selkie_header header = {.struct_size = sizeof header,
                                             .source = node_self(node_of(source)),
                                             .destination = node_self(node_of(B)),
                                             .message = SELKIE_ANNOUNCE};
        assert_true(codec.encode_header(&codec, &writer, &header));
        envelope_send(node_of(A), address_of(B), packet, sizeof packet - writer.left);
        selkie_node_wake(node_of(A));
        network_run(&network, SELKIE_MS(10));
        assert_int_equal(selkie_active_count(selkie_node_engine(node_of(B))) > 0, source == A);
    }
}

static unsigned messages;

static void count_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
    messages++;
}

static void send_message(unsigned from, unsigned to) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .name = "m"};
    assert_int_equal(selkie_node_send(node_of(from), address_of(to), &message), 0);
}

/* Rules: P40.18. For A, the session with B looks as if C had answered at B's address. */
WITH_MEMBERS(messages_need_the_certified_name_of_the_member) {
    network.on_message = count_message;
    for (unsigned member = 0; member < MEMBERS; member++) {
        start_member(member);
    }
    join_all();
    dropped_kind = GATED_HELLO;
    LIST_EACH (session, &node_of(A)->pairwise.sessions.by_age, struct pairwise_session, by_age) {
        session->peer.certificate.name = "c";
    }
    node_of(A)->pairwise.epoch++;
    messages = 0;
    send_message(A, B);
    send_message(B, A);
    network_run(&network, SELKIE_MS(500));
    assert_int_equal(messages, 0);
    dropped_kind = 0;
    network_run(&network, SELKIE_S(2));
    assert_int_equal(messages, 2);
}

/* Rules: P40.20 */
WITH_MEMBERS(only_a_member_with_the_key_accepts_the_key) {
    network.options.keys = key;
    network.options.key_count = 1;
    start_as(A, "");
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(ping(B, A), 1);
    assert_int_equal(ping(B, C), 1);
    assert_int_equal(selkie_node_remove_key(node_of(A), key), SELKIE_NODE_E_KEY_IN_USE);
    node_of(B)->plaintext = SELKIE_PLAINTEXT_ACCEPT;
    assert_int_equal(selkie_node_remove_key(node_of(B), key), 0);
    assert_int_equal(node_of(B)->plaintext, SELKIE_PLAINTEXT_REFUSE);
    const unsigned before = seen[B][WITH_KEY].count;
    assert_int_equal(ping(A, B) + ping(B, A), 0);
    assert_int_equal(seen[B][WITH_KEY].count, before);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_set_plaintext(node_of(B), SELKIE_PLAINTEXT_ACCEPT), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_add_key(node_of(B), key), 0);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), 0);
    assert_int_equal(ping(A, B), 1);
}

/* Rules: P40.20 */
WITH_MEMBERS(a_who_under_the_key_is_answered_only_under_the_key) {
    network.options.keys = key;
    network.options.key_count = 1;
    start_as(A, "");
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_true(seen[B][WITH_KEY].count > 0);
    assert_int_equal(seen[B][GATED_HELLO].count + seen[B][IN_SESSION].count, 0);
}

/* Returns true if B responds to this payload of A. */
static bool draws_response(bool is_of_engine) {
    const uint64_t before = network.members[B].sent;
    unsigned char packet[PAYLOAD_MAX] = {PAYLOAD_WHO};
    struct selkie_writer writer = {packet, sizeof packet, false};
    const struct selkie_header header = {.struct_size = sizeof header,
                                         .source = node_self(node_of(A)),
                                         .destination = node_self(node_of(B)),
                                         .message = SELKIE_ANNOUNCE};
    struct selkie_codec codec;
    codec_fill(&codec);
    assert_true(!is_of_engine || codec.encode_header(&codec, &writer, &header));
    pairwise_session_send(node_of(A), session_of(A, B), packet, is_of_engine ? sizeof packet - writer.left : 40);
    selkie_node_receive(node_of(B), address_of(A), seen[A][IN_SESSION].last.bytes, seen[A][IN_SESSION].last.size);
    return network.members[B].sent > before;
}

/* Rules: P40.20 */
WITH_MEMBERS(probes_in_a_session_still_count_just_after_a_rollback) {
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(selkie_node_add_key(node_of(B), key), 0);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), 0);
    assert_false(draws_response(false));
    assert_true(draws_response(true));
    network_run(&network, SELKIE_S(10));
    assert_int_equal(node_of(B)->pairwise.sessions.by_id.count, 0);
}

/* Rules: P40.13 */
WITH_MEMBERS(a_copy_of_a_reset_draws_no_hello) {
    assert_int_equal(ping(A, B), 1);
    dropped_kind = GATED_HELLO;
    for (unsigned i = 0; i < 3; i++) {
        forge_pair(address_of(B), A, GATED_RESET, session_of(A, B)->remote_id, 0);
        network_run(&network, SELKIE_S(6));
    }
    assert_int_equal(seen[A][GATED_HELLO].count, 2);
    dropped_kind = 0;
    const uint64_t id = session_of(A, B)->id;
    assert_int_equal(ping(A, B), 1);
    assert_true(session_of(A, B)->id != id);
}

/* Linux lists the flag `lo` for a locked mapping. Sanitizers make mlock do nothing. */
static bool is_locked(const void *memory) {
    char line[512], *end;
    bool is_in_mapping = false, has_flag = false;
    FILE *maps = fopen("/proc/self/smaps", "r");
    while (maps != NULL && fgets(line, sizeof line, maps) != NULL) {
        const unsigned long long first = strtoull(line, &end, 16);
        if (*end == '-') {
            is_in_mapping = first <= (uintptr_t)memory && (uintptr_t)memory < strtoull(end + 1, NULL, 16);
        }
        has_flag |= is_in_mapping && strstr(line, "VmFlags:") == line && strstr(line, " lo") != NULL;
    }
    assert_true(maps == NULL || fclose(maps) == 0);
    return has_flag;
}

WITH_MEMBERS(the_keys_of_a_session_are_locked_like_the_credential) {
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(is_locked(session_of(A, B)->slot), is_locked(node_of(A)->trust->credential));
}
