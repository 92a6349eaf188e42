/* Pairwise sessions, step by step. The members have not joined, so they send nothing by themselves. A ping shows that a
 * payload has gone there and back. The test has the gate key, and reads and forges gated messages. */
#include "node/fixture.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"
#include "node/transport/pairwise/queue.h"
#include "node/transport/pairwise/session.h"

#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "common/test.h"

enum { A, B, C, MEMBERS };
enum { IN_SESSION = GATED_DISCOVER + 1, WITH_KEY, KINDS };

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

/* What the members have sent, by kind. */
static struct seen {
    unsigned count;
    struct datagram last;
    unsigned char message[DATAGRAM_MAX]; /* of a gated kind */
    size_t size;
} seen[MEMBERS][KINDS];

static unsigned dropped_kind;
static bool is_forging;

static bool observe(struct network *where, struct datagram *datagram) {
    unsigned char message[DATAGRAM_MAX];
    struct gated gated = {.size = 0};
    unsigned kind = datagram->bytes[0] == SEALED_PAIRWISE ? IN_SESSION : WITH_KEY;
    (void)where;
    if (is_forging) {
        return true;
    }
    const unsigned sender = member_number(&datagram->from);
    if (datagram->bytes[0] == SEALED_GATED) {
        assert_true(gate_open(node_of(sender), datagram->bytes, datagram->size, message, &gated));
        kind = message[0];
    }
    seen[sender][kind].count++;
    seen[sender][kind].last = *datagram;
    seen[sender][kind].size = gated.size;
    memcpy(seen[sender][kind].message, message, gated.size);
    return kind != dropped_kind;
}

static const struct selkie_inet *address_of(unsigned member) {
    return &network.members[member].address;
}

static void start_as(unsigned member, const char *credential) {
    network_crash(&network, member);
    snprintf(network.members[member].credential, sizeof network.members[member].credential, "%s", credential);
    network.members[member].snapshot_size = 0;
    network_start(&network, member, "");
}

static void start_member(unsigned member) {
    start_as(member, authority_credential(0, (const char *[]){"a", "b", "c"}[member], "all", 1));
}

static int start_members(void **state) {
    (void)state;
    network_init(&network, MEMBERS, 1);
    network.on_datagram = observe;
    memset(seen, 0, sizeof seen);
    dropped_kind = 0;
    for (unsigned member = 0; member < MEMBERS; member++) {
        start_member(member);
    }
    return 0;
}

static void send_ping(unsigned from, unsigned to) {
    assert_int_equal(selkie_node_ping(node_of(from), address_of(to)), 0);
}

/* Returns how many answers arrive. */
static unsigned run_and_count(unsigned member, uint64_t duration_us) {
    const unsigned before = network.members[member].answers;
    network_run(&network, duration_us);
    return network.members[member].answers - before;
}

static unsigned ping(unsigned from, unsigned to) {
    send_ping(from, to);
    return run_and_count(from, SELKIE_MS(50));
}

static void inject(const struct selkie_inet *from, unsigned to, const void *bytes, size_t size) {
    is_forging = true;
    network_send(&network, from, address_of(to), bytes, size);
    is_forging = false;
}

static void replay(const struct datagram *datagram) {
    inject(&datagram->from, member_number(&datagram->to), datagram->bytes, datagram->size);
}

static void forge(const struct selkie_inet *from, unsigned to, const void *message, size_t size) {
    unsigned char datagram[DATAGRAM_MAX];
    gate_seal(node_of(C), trust_own(node_of(C))->authority, datagram, message, size);
    inject(from, to, datagram, size + SEALED_OVERHEAD);
}

static void forge_pair(const struct selkie_inet *from, unsigned to, uint8_t kind, uint64_t id, uint64_t number) {
    unsigned char message[GATED_PAIR_SIZE];
    struct selkie_writer writer = {message, sizeof message, false};
    selkie_put_u8(&writer, kind);
    selkie_put_u64(&writer, id);
    selkie_put_u64(&writer, number);
    forge(from, to, message, sizeof message);
}

static uint64_t number_at(const unsigned char *bytes) {
    uint64_t number;
    selkie_get_u64(&(struct selkie_reader){bytes, 8, false}, &number);
    return number;
}

static uint64_t hello_id(unsigned member) {
    return number_at(seen[member][GATED_HELLO].message + GATED_HEAD + NOISE_FIRST_OVERHEAD);
}

static struct pairwise_session *session_of(unsigned member, unsigned peer) {
    return pairwise_session_at(node_of(member), address_of(peer), true);
}

static const char *long_rights(void) {
    static char rights[RIGHTS_MAX + 1] = "all,event:";
    memset(rights + 10, 'x', RIGHTS_MAX - 10);
    return rights;
}

/* ---- Handshakes ---- */

/* Rules: P40.2, P40.3 */
static void one_handshake_serves_both_directions(void **state) {
    (void)state;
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
static void other_authorities_and_clusters_get_no_reply(void **state) {
    (void)state;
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
static void a_copied_certificate_is_refused(void **state) {
    (void)state;
    assert_int_equal(ping_with_certificate(authority_credential(0, "victim", "all", 1)), 0);
    assert_int_equal(network_logged(&network, B, "the certificate of victim belongs to another key"), 1);
    assert_int_equal(network_logged(&network, C, "the certificate of victim belongs to another key"), 1);
}

/* Rules: P40.1 */
static void a_copied_certificate_with_its_public_key_opens_no_session(void **state) {
    static struct credential copied;
    uint32_t line;
    (void)state;
    assert_null(credential_parse(&copied, authority_credential(0, "victim", "all", 1), &line));
    node_of(A)->trust->own = credential_certificate(&copied);
    assert_int_equal(ping(A, B) + ping(C, A), 0);
    assert_null(session_of(B, A));
    assert_null(session_of(C, A));
}

/* Rules: P40.4 */
static void a_changed_certificate_is_refused(void **state) {
    (void)state;
    node_of(A)->trust->credential->certificate[1] ^= 2; /* its serial */
    assert_int_equal(ping(A, B) + ping(C, A), 0);
    assert_int_equal(network_logged(&network, B, "the certificate of a is not from a trusted authority"), 1);
    assert_int_equal(network_logged(&network, C, "the certificate of a is not from a trusted authority"), 1);
}

/* Rules: P40.4, P40.19 */
static void a_revoked_peer_gets_only_handshakes_and_its_revocation(void **state) {
    (void)state;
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

static void join_all(void) {
    for (unsigned member = 0; member < MEMBERS; member++) {
        assert_int_equal(selkie_node_join(node_of(member), "10.0.0.1"), 0);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(3));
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
static void a_hello_that_is_passed_to_another_member_opens_no_session(void **state) {
    (void)state;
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
static void a_handshake_that_is_relayed_from_another_address_replaces_no_session(void **state) {
    (void)state;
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
static void a_replayed_hello_replaces_no_session(void **state) {
    (void)state;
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
static void a_repeated_hello_draws_the_stored_reply(void **state) {
    (void)state;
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
static void sixteen_payloads_wait_for_two_seconds(void **state) {
    (void)state;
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

/* Rules: P40.6 */
static void an_invalid_reply_ends_no_handshake(void **state) {
    (void)state;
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
static void a_larger_reply_needs_a_cookie_of_the_source_address(void **state) {
    char name[CERTIFIED_NAME_MAX + 1] = {0};
    (void)state;
    start_as(B, authority_credential(0, memset(name, 'b', CERTIFIED_NAME_MAX), long_rights(), 1));
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[B][GATED_RETRY].count, 1);
    const struct datagram hello = seen[A][GATED_HELLO].last;
    inject(address_of(C), B, hello.bytes, hello.size);
    network_run(&network, SELKIE_S(240));
    replay(&hello);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(seen[B][GATED_RETRY].count, 3);
    assert_int_equal(seen[B][GATED_REPLY].count, 1);
    assert_int_equal(ping(B, C), 1);
    assert_in_range(seen[B][GATED_HELLO].last.size, 1, CREDENTIALS_DATAGRAM_MIN);
}

/* Rules: P40.8 */
static void retries_repeat_a_hello_ten_times_a_second(void **state) {
    (void)state;
    dropped_kind = GATED_HELLO;
    assert_int_equal(ping(A, B), 0);
    for (unsigned i = 0; i < 200; i++) {
        forge_pair(address_of(B), A, GATED_RETRY, hello_id(A), i);
        network_run(&network, SELKIE_MS(5));
    }
    assert_in_range(seen[A][GATED_HELLO].count, 10, 12);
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
static void a_flood_of_hellos_is_bounded_and_takes_turns(void **state) {
    struct selkie_inet flooder = network_address("10.0.0.99:1");
    (void)state;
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

/* Rules: P40.10 */
static void members_discover_each_other_under_the_gate_key(void **state) {
    (void)state;
    for (unsigned member = 0; member < MEMBERS; member++) {
        assert_int_equal(selkie_node_join(node_of(member), "lan"), 0);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    assert_true(seen[A][GATED_DISCOVER].count > 0 && seen[A][WITH_KEY].count == 0);
    assert_int_equal(network.members[A].answers, 0);
}

/* ---- Sessions ---- */

/* Rules: P40.11 */
static void a_datagram_counts_once_and_only_unchanged_at_its_receiver(void **state) {
    (void)state;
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
static void a_restarted_peer_gets_the_payload_in_a_new_session(void **state) {
    (void)state;
    assert_int_equal(ping(A, B), 1);
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(seen[B][GATED_RESET].count, 1);
    assert_int_equal(node_of(A)->pairwise.sessions.by_id.count, 1); /* P40.14 */
}

/* Rules: P40.12 */
static void garbage_draws_no_reply(void **state) {
    unsigned char garbage[100];
    (void)state;
    for (unsigned i = 0; i < 1000; i++) {
        node_random(node_of(C), garbage, sizeof garbage);
        garbage[0] = i % 2 == 0 ? SEALED_PAIRWISE : SEALED_GATED;
        inject(address_of(A), B, garbage, 1 + i % sizeof garbage);
    }
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(network.members[B].sent, 0);
}

/* Rules: P40.11, P40.12 */
static void a_restored_sender_repeats_no_nonce_and_loses_no_payload(void **state) {
    (void)state;
    assert_int_equal(ping(A, B) + ping(A, B), 2);
    const struct datagram before = seen[A][IN_SESSION].last;
    session_of(A, B)->counter--;
    send_ping(A, B);
    assert_memory_equal(seen[A][IN_SESSION].last.bytes, before.bytes, 17);
    assert_memory_not_equal(seen[A][IN_SESSION].last.bytes, before.bytes, PAIRWISE_HEAD);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
}

/* Rules: P40.12 */
static void a_replay_far_behind_draws_a_reset_but_no_second_delivery(void **state) {
    (void)state;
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
static void forged_resets_cost_one_handshake_a_second(void **state) {
    (void)state;
    assert_int_equal(ping(A, B), 1);
    forge_pair(address_of(C), A, GATED_RESET, session_of(A, B)->remote_id, 0);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(seen[A][GATED_HELLO].count, 1);
    for (unsigned i = 0; i < 60; i++) {
        dropped_kind = i < 40 ? 0 : GATED_HELLO;
        forge_pair(address_of(B), A, GATED_RESET, session_of(A, B)->remote_id, 0);
        assert_int_equal(ping(A, B), 1);
        assert_true(i >= 40 || seen[A][GATED_HELLO].count <= 3);
    }
}

/* Rules: P40.14 */
static void sessions_are_renewed_and_their_keys_erased(void **state) {
    (void)state;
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
static void simultaneous_handshakes_lose_nothing(void **state) {
    (void)state;
    send_ping(A, B);
    send_ping(B, A);
    network_run(&network, SELKIE_MS(50));
    assert_int_equal(ping(A, B) + ping(B, A), 2);
    assert_int_equal(network.members[A].answers + network.members[B].answers, 4);
    assert_int_equal(seen[A][GATED_RESET].count + seen[B][GATED_RESET].count, 0);
}

/* Rules: P40.15 */
static void a_new_credential_or_address_gets_new_sessions(void **state) {
    const struct selkie_inet moved = network_address("10.0.0.77:7946");
    (void)state;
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
    assert_int_equal(ping(B, A), 1); /* its socket has not moved */
    assert_int_equal(seen[A][GATED_RESET].count, 1);
    assert_true(selkie_inet_same_address(&pairwise_session_at(node_of(B), address_of(A), false)->peer.address, &moved));
}

/* Rules: P40.16 */
static void silence_renews_a_session(void **state) {
    char both[2 * SELKIE_CREDENTIAL_SIZE];
    (void)state;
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

static void a_seed_can_have_another_address(void **state) {
    (void)state;
    network.alias = network_address("192.0.2.1:7946");
    network.alias_for = *address_of(B);
    assert_int_equal(selkie_node_ping(node_of(A), &network.alias), 0);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
    start_member(B);
    assert_int_equal(selkie_node_ping(node_of(A), &network.alias), 0);
    assert_int_equal(run_and_count(A, SELKIE_MS(50)), 1);
}

/* Rules: P40.17 */
static void a_packet_that_names_another_source_is_dropped(void **state) {
    unsigned char packet[PAYLOAD_MAX];
    struct selkie_codec codec;
    (void)state;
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
static void messages_need_the_certified_name_of_the_member(void **state) {
    (void)state;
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
static void only_a_member_with_the_key_accepts_the_key(void **state) {
    (void)state;
    network.options.keys = key;
    network.options.key_count = 1;
    start_as(A, "");
    start_member(B);
    assert_int_equal(ping(A, B), 1);
    assert_int_equal(ping(B, A), 1);
    assert_int_equal(ping(B, C), 1);
    assert_int_equal(selkie_node_remove_key(node_of(A), key), SELKIE_NODE_E_KEY_IN_USE);
    assert_int_equal(selkie_node_remove_key(node_of(B), key), 0);
    const unsigned before = seen[B][WITH_KEY].count;
    assert_int_equal(ping(A, B) + ping(B, A), 0);
    assert_int_equal(seen[B][WITH_KEY].count, before);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_set_plaintext(node_of(B), SELKIE_PLAINTEXT_ACCEPT), SELKIE_NODE_E_INSECURE);
    assert_int_equal(selkie_node_add_key(node_of(B), key), 0);
    assert_int_equal(selkie_node_set_credential(node_of(B), NULL), 0);
    assert_int_equal(ping(A, B), 1);
}

#define WITH_MEMBERS(function) cmocka_unit_test_setup_teardown(function, start_members, fixture_free)

int main(void) {
    const struct CMUnitTest tests[] = {
        WITH_MEMBERS(one_handshake_serves_both_directions),
        WITH_MEMBERS(other_authorities_and_clusters_get_no_reply),
        WITH_MEMBERS(a_copied_certificate_is_refused),
        WITH_MEMBERS(a_copied_certificate_with_its_public_key_opens_no_session),
        WITH_MEMBERS(a_changed_certificate_is_refused),
        WITH_MEMBERS(a_revoked_peer_gets_only_handshakes_and_its_revocation),
        WITH_MEMBERS(a_hello_that_is_passed_to_another_member_opens_no_session),
        WITH_MEMBERS(a_handshake_that_is_relayed_from_another_address_replaces_no_session),
        WITH_MEMBERS(a_replayed_hello_replaces_no_session),
        WITH_MEMBERS(a_repeated_hello_draws_the_stored_reply),
        WITH_MEMBERS(sixteen_payloads_wait_for_two_seconds),
        WITH_MEMBERS(an_invalid_reply_ends_no_handshake),
        WITH_MEMBERS(a_larger_reply_needs_a_cookie_of_the_source_address),
        WITH_MEMBERS(retries_repeat_a_hello_ten_times_a_second),
        WITH_MEMBERS(a_flood_of_hellos_is_bounded_and_takes_turns),
        WITH_MEMBERS(members_discover_each_other_under_the_gate_key),
        WITH_MEMBERS(a_datagram_counts_once_and_only_unchanged_at_its_receiver),
        WITH_MEMBERS(a_restarted_peer_gets_the_payload_in_a_new_session),
        WITH_MEMBERS(garbage_draws_no_reply),
        WITH_MEMBERS(a_restored_sender_repeats_no_nonce_and_loses_no_payload),
        WITH_MEMBERS(a_replay_far_behind_draws_a_reset_but_no_second_delivery),
        WITH_MEMBERS(forged_resets_cost_one_handshake_a_second),
        WITH_MEMBERS(sessions_are_renewed_and_their_keys_erased),
        WITH_MEMBERS(simultaneous_handshakes_lose_nothing),
        WITH_MEMBERS(a_new_credential_or_address_gets_new_sessions),
        WITH_MEMBERS(silence_renews_a_session),
        WITH_MEMBERS(a_seed_can_have_another_address),
        WITH_MEMBERS(a_packet_that_names_another_source_is_dropped),
        WITH_MEMBERS(messages_need_the_certified_name_of_the_member),
        WITH_MEMBERS(only_a_member_with_the_key_accepts_the_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
