/* The handshakes of pairwise sessions, step by step. */
#include "pairs.h"

#include "node/transport/pairwise/responder.h"

/* Rules: P40.2, P40.3 */
WITH_MEMBERS(one_handshake_serves_both_directions) {
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(ping(B, A), 1);
    assert_int_equal(seen[A][GATED_HELLO].count + seen[B][GATED_HELLO].count, 1);
    assert_int_equal(seen[B][GATED_REPLY].count, 1);
    assert_true(seen[B][GATED_REPLY].size <= seen[A][GATED_HELLO].size);
    assert_string_equal(session_of(B, A)->peer.certificate.name, "a");
    assert_string_equal(session_of(A, B)->peer.certificate.name, "b");
    assert_memory_equal(&session_of(B, A)->peer.address, node_self(node_of(A)), sizeof(struct selkie_inet));
}

/* Rules: P40.3 */
WITH_MEMBERS(other_authorities_and_clusters_get_no_reply) {
    start_as(A, authority_credential(1, "a", "all", 1));
    network.options.cluster = "other";
    start_member(C);
    assert_int_equal(ping(A, B) + ping(C, B), 0);
    assert_int_equal(network.members[B].sent, 0);
    assert_true(network_logged(&network, B, "Does this member trust its authority") > 0);
}

/* Member A presents the certificate of C, or one that it has signed itself. Returns how many pings succeed. */
static unsigned ping_with_certificate(const char *text) {
    static struct credential presented;
    uint32_t line;
    assert_null(credential_parse(&presented, text, &line));
    struct certificate *own = &node_of(A)->trust->own;
    own->bytes = presented.certificate;
    own->size = presented.certificate_size;
    return ping(A, B) + ping(C, A);
}

/* Rules: P40.4 */
WITH_MEMBERS(a_copied_certificate_is_refused) {
    assert_int_equal(ping_with_certificate(authority_credential(0, "victim", "all", 1)), 0);
    assert_int_equal(network_logged(&network, B, "the certificate of victim belongs to another key"), 1);
    assert_int_equal(network_logged(&network, C, "the certificate of victim belongs to another key"), 1);
}

/* Rules: P40.1 */
WITH_MEMBERS(a_copied_certificate_with_its_public_key_opens_no_session) {
    static struct credential copied;
    uint32_t line;
    assert_null(credential_parse(&copied, authority_credential(0, "victim", "all", 1), &line));
    node_of(A)->trust->own = credential_certificate(&copied);
    assert_int_equal(ping(A, B) + ping(C, A), 0);
    assert_null(session_of(B, A));
    assert_null(session_of(C, A));
}

/* Rules: P40.4 */
WITH_MEMBERS(a_changed_certificate_is_refused) {
    node_of(A)->trust->credential->certificate[1] ^= 2; /* its serial */
    assert_int_equal(ping(A, B) + ping(C, A), 0);
    assert_int_equal(network_logged(&network, B, "the certificate of a is not from a trusted authority"), 1);
    assert_int_equal(network_logged(&network, C, "the certificate of a is not from a trusted authority"), 1);
}

/* Rules: P40.4, P40.19 */
WITH_MEMBERS(a_revoked_peer_gets_only_handshakes_and_its_revocation) {
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(selkie_node_revoke(node_of(B), authority_revocation(0, "a", 2)), 0);
    assert_int_equal(selkie_node_revoke(node_of(B), authority_revocation(0, "c", 2)), 0);
    const unsigned before = seen[B][IN_SESSION].count;
    assert_int_equal(ping(A, B) + ping(B, C), 0);
    assert_int_equal(seen[B][IN_SESSION].count, before);
    assert_true(trust_is_revoked(node_of(A)) && trust_is_revoked(node_of(C)));
    assert_int_equal(network_logged(&network, B, "the certificate of a is revoked"), 1);
    assert_int_equal(selkie_node_set_credential(node_of(A), authority_credential(0, "a", "all", 2)), 0);
    assert_int_equal(ping(A, B) > 0, true);
}

/* Starts a handshake of A with B, and returns its Hello, which does not arrive. */
static struct datagram withhold_hello(void) {
    pairwise_session_close(node_of(A), session_of(A, B));
    dropped_kind = GATED_HELLO;
    send_ping(A, B);
    selkie_node_wake(node_of(A));
    return seen[A][GATED_HELLO].last;
}

/* Rules: P40.4 */
WITH_MEMBERS(a_hello_that_is_passed_to_another_member_opens_no_session) {
    join_all();
    const struct datagram hello = withhold_hello();
    const unsigned replies = seen[C][GATED_REPLY].count;
    inject(address_of(A), C, hello.bytes, hello.size);
    assert_int_equal(run_and_count(A, SELKIE_MS(10)), 0);
    assert_int_equal(seen[C][GATED_REPLY].count, replies + 1);
    replay(&hello);
    assert_int_equal(run_and_count(A, SELKIE_MS(10)), 1);
    assert_string_equal(session_of(A, B)->peer.certificate.name, "b");
}

/* Rules: P40.14 */
WITH_MEMBERS(a_handshake_that_is_relayed_from_another_address_replaces_no_session) {
    join_all();
    const uint64_t id = session_of(B, C)->id;
    const struct datagram hello = withhold_hello();
    inject(address_of(C), B, hello.bytes, hello.size);
    network_run(&network, SELKIE_MS(10));
    inject(address_of(B), A, seen[B][GATED_REPLY].last.bytes, seen[B][GATED_REPLY].last.size);
    network_run(&network, SELKIE_MS(10));
    assert_string_equal(pairwise_session_at(node_of(B), address_of(C), false)->peer.certificate.name, "a");
    assert_true(session_of(B, C)->id == id);
}

/* Rules: P40.5 */
WITH_MEMBERS(a_replayed_hello_replaces_no_session) {
    assert_int_equal(ping(A, B), 1);
    const uint64_t id = session_of(B, A)->id;
    const struct datagram first = seen[A][IN_SESSION].last;
    replay(&seen[A][GATED_HELLO].last);
    network_run(&network, SELKIE_MS(50));
    replay(&first);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
    assert_int_equal(seen[B][GATED_REPLY].count, 2);
    assert_true(session_of(B, A)->id == id);
    network_run(&network, HANDSHAKE_TIMEOUT);
    assert_int_equal(node_of(B)->pairwise.sessions.by_id.count, 1);
}

/* Rules: P40.6 */
WITH_MEMBERS(a_repeated_hello_draws_the_stored_reply) {
    dropped_kind = GATED_REPLY;
    assert_int_equal(ping(A, B) + ping(A, B), 0);
    assert_int_equal(seen[A][GATED_HELLO].count, 1);
    const struct seen first = seen[B][GATED_REPLY];
    dropped_kind = 0;
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(ping(A, B), 3);
    assert_memory_equal(seen[B][GATED_REPLY].message, first.message, first.size);
}

/* Rules: P40.6 */
WITH_MEMBERS(sixteen_payloads_wait_for_two_seconds) {
    for (unsigned i = 0; i < 20; i++) {
        send_ping(A, B);
    }
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 16);
    dropped_kind = GATED_REPLY;
    assert_int_equal(ping(A, C), 0);
    network_run(&network, SELKIE_S(2));
    replay(&seen[C][GATED_REPLY].last);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
    assert_non_null(session_of(C, A)); /* an empty datagram has confirmed it */
}

/* Rules: P40.6. Nobody answers at 100 addresses, for which 1.6 MB are sent. */
WITH_MEMBERS(all_handshakes_together_keep_a_mebibyte_and_their_latest_payloads) {
    const unsigned char payload[1000] = {PAYLOAD_KNOWN};
    struct selkie_inet silent = *address_of(C);
    for (unsigned i = 0; i < 100 * 16; i++) {
        silent.port[1] = (uint8_t)(100 + i / 16);
        envelope_send(node_of(A), &silent, payload, sizeof payload);
    }
    assert_in_range(node_of(A)->pairwise.started.waiting_bytes, 1 << 20, (1 << 20) + 100 * sizeof payload);
    send_ping(A, B);
    assert_int_equal(run_and_count(A, SELKIE_S(1)), 1);
    network_run(&network, SELKIE_S(5));
    assert_int_equal(node_of(A)->pairwise.started.waiting_bytes, 0);
}

/* Rules: P40.6 */
WITH_MEMBERS(an_invalid_reply_ends_no_handshake) {
    dropped_kind = GATED_REPLY;
    assert_int_equal(ping(A, B), 0);
    struct seen changed = seen[B][GATED_REPLY];
    changed.message[changed.size - 1] ^= 1;
    forge(address_of(B), A, changed.message, changed.size);
    forge(address_of(B), A, changed.message, GATED_PAIR_SIZE);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 0);
    replay(&changed.last);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
}

/* Rules: P40.7 */
WITH_MEMBERS(a_larger_reply_needs_a_cookie_of_the_source_address) {
    char name[CERTIFIED_NAME_MAX + 1] = {0};
    start_as(B, authority_credential(0, memset(name, 'b', CERTIFIED_NAME_MAX), long_rights(), 1));
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[B][GATED_RETRY].count, 1);
    const struct datagram hello = seen[A][GATED_HELLO].last;
    assert_true(hello.size >= seen[B][GATED_REPLY].last.size); /* so a replay of it amplifies nothing */
    const struct seen padded = seen[A][GATED_HELLO];
    forge(address_of(C), B, padded.message, padded.size / 2);
    network_run(&network, SELKIE_S(240));
    forge(address_of(A), B, padded.message, padded.size / 2);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(seen[B][GATED_RETRY].count, 3);
    assert_int_equal(seen[B][GATED_REPLY].count, 1);
    assert_int_equal(ping(B, C), 1);
    assert_in_range(seen[B][GATED_HELLO].last.size, 1, CREDENTIALS_DATAGRAM_MIN);
}

/* Rules: P40.8 */
WITH_MEMBERS(retries_draw_one_hello_for_seven) {
    dropped_kind = GATED_HELLO;
    assert_int_equal(ping(A, B), 0);
    for (unsigned i = 0; i < 700; i++) {
        forge_pair(address_of(B), A, GATED_RETRY, hello_id(A), i);
        network_run(&network, SELKIE_MS(1));
    }
    assert_in_range(seen[A][GATED_HELLO].count, 100, 102);
}

/* Rules: P40.8 */
WITH_MEMBERS(a_replayed_retry_draws_nothing) {
    start_as(B, authority_credential(0, "b", long_rights(), 1));
    dropped_kind = GATED_REPLY;
    assert_int_equal(ping(A, B), 0);
    network_run(&network, SELKIE_MS(200));
    const uint64_t sent = network.members[A].sent;
    replay(&seen[B][GATED_RETRY].last);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(network.members[A].sent, sent);
}

/* Rules: P40.8 */
WITH_MEMBERS(forged_retries_do_not_displace_the_cookie) {
    start_as(B, authority_credential(0, "b", long_rights(), 1));
    send_ping(A, B);
    selkie_node_wake(node_of(A));
    for (unsigned i = 0; i < 1000; i++) {
        forge_pair(address_of(B), A, GATED_RETRY, hello_id(A), i);
        network_run(&network, 50);
    }
    assert_int_equal(network.members[A].answers, 1);
}

/* Rules: P40.9 */
WITH_MEMBERS(forged_revocations_do_not_delay_replies) {
    unsigned char revoked[1 + 8 + 2 + SIGNATURE_SIZE] = {GATED_REVOKED, 9, [9] = 'a'};
    struct selkie_inet from = network_address("10.1.0.0:1");
    for (uint16_t i = 0; i < 2 * FAIR_QUEUE_MAX; i++) {
        memcpy(from.ip + 14, &i, sizeof i);
        forge(&from, A, revoked, sizeof revoked);
    }
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(ping(A, B), 1);
    assert_false(trust_is_revoked(node_of(A)));
}

static bool count_replies(struct network *where, struct datagram *datagram) {
    unsigned char message[DATAGRAM_MAX];
    struct gated gated;
    if (is_forging || datagram->to.ip[15] != 99) {
        return observe(where, datagram);
    }
    assert_true(gate_open(node_of(B), datagram->bytes, datagram->size, message, &gated));
    if (message[0] == GATED_RETRY) { /* the flooder receives at its address, and returns the cookie */
        struct seen hello = seen[C][GATED_HELLO];
        memcpy(hello.message + 1, message + GATED_HEAD, 8);
        forge(&datagram->to, B, hello.message, hello.size);
    }
    seen[C][message[0]].count++;
    return false;
}

/* Rules: P40.9 */
WITH_MEMBERS(a_flood_of_hellos_is_bounded_and_takes_turns) {
    struct selkie_inet flooder = network_address("10.0.0.99:1");
    dropped_kind = GATED_HELLO;
    assert_int_equal(ping(C, B), 0);
    dropped_kind = 0;
    network.on_datagram = count_replies;
    for (uint16_t port = 1; port <= 2000; port++) {
        selkie_inet_set_port(&flooder, port);
        forge(&flooder, B, seen[C][GATED_HELLO].message, seen[C][GATED_HELLO].size);
    }
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(seen[C][GATED_REPLY].count, 40);
    assert_in_range(fair_queue_length(&node_of(B)->pairwise.hellos), FAIR_QUEUE_MAX - 40, FAIR_QUEUE_MAX);
    assert_int_equal(ping(B, C), 1);
    send_ping(A, B);
    assert_int_equal(run_and_count(A, SELKIE_MS(120)), 1);
    assert_in_range(seen[C][GATED_REPLY].count, 41, 3 * 40);
}

/* Rules: P40.5 */
WITH_MEMBERS(a_new_peer_gets_a_reply_in_a_table_full_of_unconfirmed_handshakes) {
    enum { CAPACITY = 1024 };
    unsigned char message[DATAGRAM_MAX];
    struct gated hello = {.size = 0};
    dropped_kind = GATED_HELLO;
    assert_int_equal(ping(C, B), 0);
    dropped_kind = GATED_REPLY; /* the senders have crashed */
    const struct datagram *sent = &seen[C][GATED_HELLO].last;
    assert_true(gate_open(node_of(B), sent->bytes, sent->size, message, &hello));
    selkie_node_wake(node_of(B));
    hello.from = *address_of(C);
    for (uint16_t port = 1; port <= CAPACITY; port++) {
        selkie_inet_set_port(&hello.from, port);
        pairwise_responder_handle_hello(node_of(B), &hello);
    }
    assert_int_equal(node_of(B)->pairwise.answered.by_hello.count, CAPACITY);
    dropped_kind = 0;
    assert_int_equal(ping(A, B), 1);
}

/* Rules: P40.10 */
WITH_MEMBERS(members_discover_each_other_under_the_gate_key) {
    for (unsigned member = 0; member < MEMBERS; member++) {
        assert_int_equal(selkie_node_join(node_of(member), "lan"), 0);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    assert_true(seen[A][GATED_DISCOVER].count > 0 && seen[A][WITH_KEY].count == 0);
    assert_int_equal(network.members[A].answers, 0);
}

/* ---- Sizes. A revoked member still has the gate key, and can send all of these messages ---- */

static bool gated_yields_payload(uint8_t kind, size_t size) {
    unsigned char message[GATED_MAX + 1] = {kind}, datagram[DATAGRAM_MAX];
    gate_seal(node_of(A), trust_own(node_of(A))->authority, datagram, message, size);
    return yields_payload(datagram, size + SEALED_OVERHEAD);
}

WITH_MEMBERS(a_gated_message_that_is_too_short_or_too_long_is_invalid) {
    const struct selkie_node_stats *stats = &node_of(B)->stats;
    for (uint8_t kind = GATED_HELLO; kind <= GATED_REVOKED; kind++) {
        const uint64_t before = stats->ignored_invalid;
        assert_false(gated_yields_payload(kind, GATED_PAIR_SIZE - 1));
        assert_false(gated_yields_payload(kind, GATED_MAX + 1));
        assert_int_equal(stats->ignored_invalid, before + 2);
    }
}

/* Rules: P40.10 */
WITH_MEMBERS(a_discover_needs_its_padding) {
    assert_false(gated_yields_payload(GATED_DISCOVER, GATED_MAX - 1));
    assert_true(gated_yields_payload(GATED_DISCOVER, GATED_MAX));
}

/* The gate decrypts into a larger buffer, which would hide a read past the end. So this calls the responder itself.
 * Rules: P40.7 */
WITH_MEMBERS(a_hello_that_is_cut_anywhere_is_invalid_or_needs_a_cookie) {
    unsigned char introduction[INTRODUCTION_MAX];
    start_as(B, authority_credential(0, "b", long_rights(), 1)); /* its Reply is larger than the Hello */
    dropped_kind = GATED_HELLO;
    assert_int_equal(ping(A, B), 0);
    const struct seen hello = seen[A][GATED_HELLO];
    const size_t unpadded_size = GATED_HEAD + NOISE_FIRST_OVERHEAD + introduction_write(node_of(A), 0, introduction);
    struct gated cut = {.from = *address_of(A), .authority = trust_own(node_of(A))->authority};
    for (cut.size = GATED_PAIR_SIZE; cut.size <= hello.size; cut.size++) {
        const uint64_t invalid_before = node_of(B)->stats.ignored_invalid;
        cut.bytes = guarded_copy(hello.message, cut.size);
        pairwise_responder_receive_hello(node_of(B), &cut);
        assert_int_equal(node_of(B)->stats.ignored_invalid - invalid_before, cut.size < unpadded_size);
    }
    assert_int_equal(seen[B][GATED_RETRY].count, hello.size - unpadded_size + 1);
}

WITH_MEMBERS(a_revocation_that_is_cut_anywhere_is_refused) {
    const unsigned char whole[8 + sizeof "a" + SIGNATURE_SIZE] = {[8] = 'a'};
    struct revocation revocation;
    for (size_t size = 0; size <= sizeof whole; size++) {
        struct selkie_reader reader = {guarded_copy(whole, size), size, false};
        assert_int_equal(revocation_read(&reader, &revocation), size == sizeof whole);
    }
}

static bool is_certificate_readable(size_t name_length, size_t rights_length) {
    char name[CERTIFIED_NAME_MAX + 2] = {0}, rights[RIGHTS_MAX + 2] = {0};
    unsigned char bytes[CERTIFICATE_MAX + 1] = {0};
    struct certificate certificate = *trust_own(node_of(A));
    certificate.name = memset(name, 'n', name_length);
    certificate.rights = memset(rights, 'r', rights_length);
    certificate_put_fields(&(struct selkie_writer){bytes, sizeof bytes, false}, &certificate);
    return certificate_read(&(struct selkie_reader){bytes, sizeof bytes, false}, &certificate);
}

/* A session keeps its peer's certificate, and a Hello our own, in buffers that are sized by CERTIFICATE_MAX. */
WITH_MEMBERS(a_certificate_with_too_long_a_name_or_rights_is_refused) {
    assert_true(is_certificate_readable(CERTIFIED_NAME_MAX, RIGHTS_MAX));
    assert_false(is_certificate_readable(CERTIFIED_NAME_MAX + 1, RIGHTS_MAX));
    assert_false(is_certificate_readable(CERTIFIED_NAME_MAX, RIGHTS_MAX + 1));
}
