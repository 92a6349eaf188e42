/* Encryption: datagrams without the key, key rotation in a running cluster, and replays. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static unsigned char keys[3][SELKIE_KEY_SIZE];

static void use_keys(unsigned first, unsigned count) {
    network.options.keys = keys[first];
    network.options.key_count = count;
}

static void begin(unsigned count, uint64_t seed) {
    for (unsigned i = 0; i < 3; i++) {
        memset(keys[i], (int)(i + 1), SELKIE_KEY_SIZE);
    }
    network_init(&network, count, seed);
    network.options.trusted_network = false;
    use_keys(0, 1);
}

static void must_agree(uint64_t within_us) {
    assert_true(network_until_agreed(&network, within_us) <= within_us);
}

static void must_fail_nobody(void) {
    for (unsigned i = 0; i < network.count; i++) {
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
}

NETWORK_TEST(nodes_with_a_key_join_a_seed) {
    begin(50, 1);
    network_start_all(&network, "10.0.0.1");
    uint64_t took_us = network_until_agreed(&network, SELKIE_S(20));
    print_message("50 nodes with a key join one seed at once: %u ms\n", (unsigned)(took_us / 1000));
    assert_true(took_us <= SELKIE_S(2));
    network_run(&network, SELKIE_S(60));
    must_fail_nobody();
}

NETWORK_TEST(a_bad_network_makes_no_member_fail) {
    begin(20, 2);
    network.loss_percent = 10;
    network_start_all(&network, "10.0.0.1");
    must_agree(SELKIE_S(10));
    network_run(&network, SELKIE_S(300));
    must_fail_nobody();
}

/* Member 2 does not have the key. */
static void must_stay_alone(const char *reason) {
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, 2), -1);
    assert_int_equal(network_status(&network, 2, 0), -1);
    assert_int_not_equal(network_logged(&network, 0, reason), 0);
    network_crash(&network, 2);
}

/* Rules: P31.5, P31.6 */
NETWORK_TEST(packets_without_the_key_are_ignored) {
    begin(3, 3);
    network_start(&network, 0, "10.0.0.3");
    network_start(&network, 1, "10.0.0.1");
    use_keys(1, 1);
    network_start(&network, 2, "10.0.0.1");
    must_stay_alone("none of the keys decrypts, from 10.0.0.3:7946");
    use_keys(0, 1);
    network.options.cluster = "another";
    network_start(&network, 2, "10.0.0.1");
    must_stay_alone("none of the keys decrypts, from 10.0.0.3:7946");
    network.options.cluster = NULL;
    network.options.trusted_network = true;
    use_keys(0, 0);
    network_start(&network, 2, "10.0.0.1");
    must_stay_alone("not encrypted, from 10.0.0.3:7946");
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
}

/* ---- Changing keys ---- */

static void for_all(int (*change)(selkie_node *node, const unsigned char *key), unsigned key) {
    for (unsigned i = 0; i < network.count; i++) {
        assert_int_equal(change(node_of(i), keys[key]), 0);
        network_run(&network, SELKIE_S(1)); /* one after the other */
    }
}

/* Rules: P31.13 */
NETWORK_TEST(a_running_cluster_rotates_its_key) {
    begin(6, 4);
    network_start_all(&network, "10.0.0.1");
    must_agree(SELKIE_S(2));
    for_all(selkie_node_add_key, 1);
    for_all(selkie_node_use_key, 1);
    for_all(selkie_node_remove_key, 0);
    network_run(&network, SELKIE_S(60));
    must_agree(0);
    must_fail_nobody();
}

/* The old key is compromised, so no member accepts it longer than it must: docs/security.md. */
NETWORK_TEST(a_stolen_key_is_replaced_member_by_member) {
    uint64_t longest_us = 0;
    for (uint64_t seed = 0; seed < 4; seed++) {
        begin(20, seed);
        network_start_all(&network, "10.0.0.1,10.0.0.2,10.0.0.3");
        must_agree(SELKIE_S(5));
        for (unsigned i = 0; i < 20; i++) {
            network_run(&network, SELKIE_S(3));
            assert_int_equal(selkie_node_add_key(node_of(i), keys[1]), 0);
            assert_int_equal(selkie_node_use_key(node_of(i), keys[1]), 0);
            assert_int_equal(selkie_node_remove_key(node_of(i), keys[0]), 0);
        }
        uint64_t took_us = network_until_agreed(&network, SELKIE_S(60));
        longest_us = took_us > longest_us ? took_us : longest_us;
        network_free(&network);
    }
    print_message("20 members agree %u ms after the last one got the new key\n", (unsigned)(longest_us / 1000));
    assert_true(longest_us <= SELKIE_S(30));
}

/* The first key encrypts, and the others decrypt. */
/* Rules: P31.10 */
NETWORK_TEST(nodes_start_with_several_keys) {
    begin(2, 12);
    memcpy(keys[2], keys[0], SELKIE_KEY_SIZE);
    use_keys(0, 2);
    network_start(&network, 0, "");
    use_keys(1, 2);
    network_start(&network, 1, "10.0.0.1");
    must_agree(SELKIE_S(1));
}

/* The first half rotates as far as it can alone, and finishes after the partition heals. */
/* Rules: P31.13 */
NETWORK_TEST(a_key_is_rotated_during_a_partition) {
    begin(6, 5);
    network_start_all(&network, "10.0.0.1");
    must_agree(SELKIE_S(2));
    for_all(selkie_node_add_key, 1);
    network.partition = 3;
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(selkie_node_use_key(node_of(i), keys[1]), 0);
    }
    network_run(&network, SELKIE_S(120));
    assert_int_equal(network_status(&network, 0, 5), SELKIE_MEMBER_FAILED);
    network.partition = 0;
    must_agree(SELKIE_S(15));
}

/* Rules: P31.10, P31.11 */
NETWORK_TEST(keys_are_checked) {
    begin(1, 6);
    network_start(&network, 0, "");
    assert_int_equal(selkie_node_use_key(node_of(0), keys[1]), SELKIE_NODE_E_UNKNOWN_KEY);
    assert_int_equal(selkie_node_remove_key(node_of(0), keys[1]), SELKIE_NODE_E_UNKNOWN_KEY);
    assert_int_equal(selkie_node_remove_key(node_of(0), keys[0]), SELKIE_NODE_E_KEY_IN_USE);
    assert_int_equal(selkie_node_add_key(node_of(0), keys[0]), 0);
    assert_int_equal(node_of(0)->keys.count, 1);
    unsigned char more[SELKIE_KEY_SIZE] = {0};
    for (more[0] = 1; more[0] < SELKIE_KEYS_MAX; more[0]++) {
        assert_int_equal(selkie_node_add_key(node_of(0), more), 0);
    }
    assert_int_equal(selkie_node_add_key(node_of(0), more), SELKIE_NODE_E_TOO_MANY);
    more[0]--;
    assert_int_equal(selkie_node_use_key(node_of(0), more), 0); /* the last key moves into the gap */
    assert_int_equal(selkie_node_remove_key(node_of(0), keys[0]), 0);
    assert_int_equal(selkie_node_remove_key(node_of(0), more), SELKIE_NODE_E_KEY_IN_USE);
    assert_int_equal(selkie_node_set_plaintext(node_of(0), SELKIE_PLAINTEXT_SEND), SELKIE_NODE_E_INSECURE);
}

/* Rules: P31.6 */
NETWORK_TEST(a_plaintext_cluster_turns_encryption_on) {
    begin(5, 7);
    use_keys(0, 0);
    network.options.trusted_network = true;
    network_start_all(&network, "10.0.0.1");
    must_agree(SELKIE_S(2));
    static const enum selkie_plaintext steps[] = {SELKIE_PLAINTEXT_SEND, SELKIE_PLAINTEXT_ACCEPT,
                                                  SELKIE_PLAINTEXT_REFUSE};
    for (unsigned step = 0; step < 3; step++) {
        for (unsigned i = 0; i < network.count; i++) {
            assert_int_equal(selkie_node_set_plaintext(node_of(i), steps[step]), 0);
            assert_int_equal(selkie_node_add_key(node_of(i), keys[0]), 0);
            network_run(&network, SELKIE_S(5));
        }
    }
    must_agree(0);
    must_fail_nobody();
}

/* ---- Replays ---- */

enum { RECORDED = 20000 };

static struct datagram *record;
static unsigned recorded;

static bool keep(struct network *where, struct datagram *datagram) {
    (void)where;
    if (recorded < RECORDED) {
        record[recorded++] = *datagram;
    }
    return true;
}

static uint64_t packets_taken(unsigned member) {
    struct selkie_stats stats;
    uint64_t sum = 0;
    selkie_get_stats(selkie_node_engine(node_of(member)), &stats);
#define SELKIE_X(name, text)                                                                                           \
    sum += strstr(#name, "_received") != NULL && strstr(#name, "_bytes") == NULL ? stats.name : 0;
    SELKIE_COUNTERS_OF_MESSAGES(SELKIE_X)
#undef SELKIE_X
    return sum;
}

/* Replays every captured datagram to every member, without advancing the clock. */
static void replay(void) {
    network.on_datagram = NULL;
    for (unsigned i = 0; i < recorded; i++) {
        for (unsigned member = 0; member < network.count; member++) {
            if (node_of(member) != NULL) {
                selkie_node_receive(node_of(member), &record[i].from, record[i].bytes, record[i].size);
            }
        }
    }
}

/* Rules: P31.19, P31.28 */
NETWORK_TEST(replayed_packets_are_ignored) {
    record = calloc(RECORDED, sizeof *record);
    recorded = 0;
    begin(3, 8);
    network.on_datagram = keep;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(60));
    uint64_t taken[3];
    for (unsigned i = 0; i < 3; i++) {
        taken[i] = packets_taken(i);
    }
    replay();
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(packets_taken(i), taken[i]);
    }
    assert_int_not_equal(network_logged(&network, 0, "ignored a replayed or duplicated packet"), 0);

    /* A restarted member has lost its replay windows, and still accepts nothing old. */
    network_crash(&network, 1);
    network_crash(&network, 2);
    network_run(&network, SELKIE_S(60));
    network_crash(&network, 0);
    network_start(&network, 0, "");
    replay();
    network_run(&network, SELKIE_S(10));
    assert_int_equal(packets_taken(0), 0);
    assert_int_equal(selkie_member_count(selkie_node_engine(node_of(0))), 0);
    network_free(&network);
    free(record);
}

static bool double_each(struct network *where, struct datagram *datagram) {
    where->on_datagram = NULL;
    network_send(where, &datagram->from, &datagram->to, datagram->bytes, datagram->size);
    where->on_datagram = double_each;
    return true;
}

/* Rules: P31.26 */
NETWORK_TEST(duplicated_packets_draw_no_replies) {
    uint64_t greetings[2] = {0, 0};
    begin(5, 14);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(60));
    network.on_datagram = double_each;
    for (unsigned round = 0; round < 2; round++, network_run(&network, SELKIE_S(60))) {
        for (unsigned i = 0; i < network.count; i++) {
            greetings[round] += node_of(i)->stats.greetings_sent;
        }
    }
    assert_int_equal(greetings[0], greetings[1]);
    assert_int_not_equal(node_of(0)->stats.ignored_replayed, 0);
}

/* The least recently used sessions are evicted first. */
/* Rules: P31.19 */
NETWORK_TEST(a_replay_does_not_keep_its_session_alive) {
    record = calloc(RECORDED, sizeof *record);
    recorded = 0;
    begin(2, 13);
    network.on_datagram = keep;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(20));
    uint64_t session = node_of(1)->sent.session;
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(20));
    assert_non_null(sessions_add(node_of(0), session + 1, 1));
    replay();
    assert_non_null(sessions_find(&node_of(0)->sessions, session));
    assert_true(sessions_evict(node_of(0), 1));
    assert_null(sessions_find(&node_of(0)->sessions, session));
    network_free(&network);
    free(record);
}

/* Like a restored virtual machine, whose datagrams look like replays. The first member that receives one tells it. */
/* Rules: P31.26, P31.27 */
NETWORK_TEST(a_node_whose_counter_was_rolled_back_does_not_fail) {
    begin(5, 9);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(3600));
    must_agree(0);
    uint64_t session = node_of(2)->sent.session;
    node_of(2)->sent.counter = 1;
    network_run(&network, SELKIE_S(2));
    assert_int_not_equal(node_of(2)->sent.session, session);
    network_run(&network, SELKIE_S(60));
    must_agree(0);
    must_fail_nobody();
}

/* ---- Formats ---- */

static const char payload[] = "a payload";
enum { SEALED_SIZE = sizeof payload + SEALED_OVERHEAD };

/* Bound to the receiver, and unbound. */
static void must_be_sealed_as(const unsigned char sample[SEALED_SIZE], const struct selkie_inet *receiver) {
    const struct nonce nonce = {0x0102030405060708, 0x1112131415161718, 0x2122232425262728};
    unsigned char datagram[SEALED_SIZE], opened[sizeof payload];
    struct nonce read;
    keys_seal(&node_of(0)->keys, datagram, &nonce, receiver, payload, sizeof payload);
    assert_memory_equal(datagram, sample, SEALED_SIZE);
    assert_true(keys_open(&node_of(0)->keys, sample, SEALED_SIZE, &network.members[0].address, &read, opened));
    assert_memory_equal(&read, &nonce, sizeof nonce);
    assert_memory_equal(opened, payload, sizeof payload);
    assert_int_equal(keys_open(&node_of(0)->keys, sample, SEALED_SIZE, &network.members[1].address, &read, opened),
                     receiver == NULL);
    for (unsigned i = 0; i < 8 * SEALED_SIZE; i++) { /* each bit is authenticated */
        datagram[i / 8] ^= (unsigned char)(1u << i % 8);
        assert_false(keys_open(&node_of(0)->keys, datagram, SEALED_SIZE, &network.members[0].address, &read, opened));
        datagram[i / 8] ^= (unsigned char)(1u << i % 8);
    }
}

/* Rules: P31.2, P31.3 */
NETWORK_TEST(the_format_of_encrypted_datagrams_is_stable) {
    static const unsigned char for_all[SEALED_SIZE] = {
        0x01, 0xc2, 0x08, 0x07, 0x06, 0x05, 0x04, 0x03, 0x02, 0x01, 0x18, 0x17, 0x16, 0x15, 0x14, 0x13, 0x12, 0x11,
        0x28, 0x27, 0x26, 0x25, 0x24, 0x23, 0x22, 0x21, 0x48, 0xc3, 0xe7, 0xf2, 0xa6, 0xbf, 0x58, 0xb7, 0x30, 0x56,
        0xa4, 0xf6, 0xa0, 0xbd, 0x26, 0xdc, 0x2d, 0x10, 0x50, 0xce, 0x98, 0xe4, 0x2e, 0x24, 0x59, 0x45};
    static const unsigned char for_one[SEALED_SIZE] = {
        0x02, 0xc2, 0x08, 0x07, 0x06, 0x05, 0x04, 0x03, 0x02, 0x01, 0x18, 0x17, 0x16, 0x15, 0x14, 0x13, 0x12, 0x11,
        0x28, 0x27, 0x26, 0x25, 0x24, 0x23, 0x22, 0x21, 0x48, 0xc3, 0xe7, 0xf2, 0xa6, 0xbf, 0x58, 0xb7, 0x30, 0x56,
        0x2d, 0x72, 0x68, 0xdb, 0xeb, 0x6a, 0xe7, 0x55, 0x87, 0xfd, 0x3c, 0xbd, 0x75, 0x72, 0x82, 0x1e};
    begin(2, 10);
    network.options.cluster = "blue";
    network_start(&network, 0, "");
    must_be_sealed_as(for_all, NULL);
    must_be_sealed_as(for_one, &network.members[0].address);
}

static struct datagram answered;

static bool keep_answer(struct network *where, struct datagram *datagram) {
    (void)where;
    answered = *datagram;
    return false;
}

/* A challenge that names a packet gets an answer with the payload of that packet, once. */
/* Rules: P31.17 */
NETWORK_TEST(the_format_of_the_handshake_is_stable) {
    unsigned char challenge[26] = {34, 1, 1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 0, 0, 0, 0, 0, 0, 1};
    unsigned char datagram[sizeof challenge + SEALED_OVERHEAD], answer[100];
    begin(2, 11);
    network.on_datagram = keep_answer;
    network_start(&network, 0, "10.0.0.2"); /* asks who is there, in its first packet */
    selkie_put_u64(&(struct selkie_writer){challenge + 10, 8, false}, node_of(0)->sent.session);
    for (unsigned i = 0; i < 2; i++) {
        struct nonce nonce = {.session = 5, .counter = i + 1}, read;
        keys_seal(&node_of(0)->keys, datagram, &nonce, NULL, challenge, sizeof challenge);
        selkie_node_receive(node_of(0), &network.members[1].address, datagram, sizeof datagram);
        assert_true(keys_open(&node_of(0)->keys, answered.bytes, answered.size, NULL, &read, answer));
        assert_int_equal(answer[0], 34);
        assert_int_equal(answer[1], 3); /* an answer and a challenge */
        assert_memory_equal(answer + 10, challenge + 2, 8);
        assert_int_equal(answer[18], i == 0 ? 1 : 0);
        assert_int_equal(answered.size - SEALED_OVERHEAD, i == 0 ? 26 + 34 : 26);
        assert_true(i == 1 || answer[26] == 32);
    }
}
