/* The certified name of messages and requests. */
#include "node/signers.h"

#include "node/core/state.h"
#include "node/transport/data_push.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static const struct selkie_node_message *kept[4]; /* hosts confirm their messages, so the structs stay valid */
static unsigned kept_count, lost_count;
static bool revokes_sender;
static char requester[65];

static void keep(struct member *member, const struct selkie_node_message *message) {
    kept[kept_count++] = message;
    if (revokes_sender) {
        signers_revoke((unsigned)(member - network.members), member_number(&message->sender));
    }
}

static void count_lost(struct member *member, const struct selkie_inet *receiver, int why,
                       const struct selkie_node_message *message) {
    (void)member, (void)receiver, (void)why, (void)message;
    lost_count++;
}

static void note_request(void *ctx, const struct selkie_node_message *request) {
    (void)ctx;
    snprintf(requester, sizeof requester, "%s", request->certified_name);
}

static void ignore_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx, (void)response;
}

static void accept_requests(struct member *member, struct selkie_host *host) {
    (void)member;
    host->request = note_request;
    host->response = ignore_response;
}

static void init(bool has_key) {
    signers_init(3, 1, has_key);
    kept_count = lost_count = 0;
    revokes_sender = false;
    requester[0] = '\0';
    network.on_message = keep;
    network.on_lost = count_lost;
    network.on_host = accept_requests;
    network.confirms_messages = true;
}

static const struct selkie_node_message hello = {.struct_size = sizeof hello, .name = "hello"};

static void send_and_wait(unsigned from, unsigned to, const struct selkie_node_message *message) {
    const unsigned count = kept_count;
    assert_int_equal(selkie_node_send(node_of(from), &network.members[to].address, message), 0);
    RUN_UNTIL(kept_count > count, SELKIE_S(1));
}

/* Rules: P42.16 */
NETWORK_TEST(messages_and_requests_have_the_name_of_their_sender) {
    init(false);
    snprintf(network.members[1].credential, sizeof network.members[1].credential, "%s",
             authority_credential(0, "*.web", "none", 1));
    network.options.name = "a.web";
    network_start(&network, 1, "10.0.0.1");
    signers_start();
    send_and_wait(1, 0, &hello);
    send_and_wait(0, 2, kept[0]);
    send_and_wait(1, 1, &hello);
    assert_string_equal(kept[0]->certified_name, "a.web");
    assert_string_equal(kept[1]->certified_name, "m0");
    assert_string_equal(kept[2]->certified_name, "a.web");
    uint64_t id;
    assert_int_equal(selkie_node_request(node_of(1), &network.members[2].address, &hello, SELKIE_S(1), &id), 0);
    RUN_UNTIL(strcmp(requester, "a.web") == 0, SELKIE_S(1));
}

NETWORK_TEST(a_channel_survives_a_migration_and_a_reissue) {
    init(true);
    signers_issue(1, NO_CERTIFICATE, NULL);
    signers_start();
    send_and_wait(1, 0, &hello);
    for (unsigned serial = 1; serial <= 2; serial++) {
        assert_int_equal(selkie_node_set_credential(node_of(1), authority_credential(0, "m1", "none", serial)), 0);
        network_run(&network, SELKIE_S(2));
        if (serial == 2) {
            signers_revoke(0, 1);
        }
        send_and_wait(1, 0, &hello);
        assert_string_equal(kept[serial]->certified_name, "m1");
    }
    assert_null(kept[0]->certified_name);
    assert_int_equal(lost_count, 0);
}

static void send_segment(unsigned from, unsigned named, unsigned count) {
    unsigned char payload[200], frame[FRAME_HEAD + 1] = {0};
    struct selkie_writer writer = {payload, sizeof payload, false};
    wire_put_segment(&writer, &(struct segment_header){.sender = *node_self(node_of(named)),
                                                       .channel = 7,
                                                       .number = 1,
                                                       .before = wire_hash_init(node_self(node_of(0))),
                                                       .is_at_start = true});
    wire_put_frame(frame, &(struct frame_header){.size = 1});
    for (unsigned i = 0; i < count; i++) {
        selkie_put(&writer, frame, sizeof frame);
    }
    envelope_send(node_of(from), &network.members[0].address, payload, sizeof payload - writer.left);
    network_run(&network, SELKIE_MS(100));
}

/* Rules: P42.16, P42.11 */
NETWORK_TEST(nothing_arrives_in_the_name_of_another_or_of_a_revoked_member) {
    init(false);
    signers_start();
    send_segment(2, 1, 1);
    assert_int_equal(kept_count, 0);
    revokes_sender = true;
    send_segment(1, 1, 3);
    assert_int_equal(kept_count, 1);
    assert_string_equal(kept[0]->certified_name, "m1");
    signers_revoke(1, 1);
    assert_int_equal(selkie_node_send(node_of(1), &network.members[2].address, &hello), SELKIE_NODE_E_REVOKED);
}

/* Rules: P41.5 */
NETWORK_TEST(a_message_to_all_is_not_reported_as_lost_for_a_member_that_was_never_listed) {
    const struct selkie_inet unlisted = network_address("10.0.0.99:7946");
    const struct selkie_member update = {.struct_size = sizeof update, .identity = &unlisted, .state = SELKIE_ALIVE};
    init(false);
    network.confirms_messages = false;
    signers_start();
    network_crash(&network, 2);
    assert_int_equal(selkie_apply_many(node_of(0)->engine, &update, 1, false), 0);
    assert_int_equal(selkie_node_send_to_all(node_of(0), &hello), 0);
    RUN_UNTIL(node_of(0)->stats.messages_lost == 2, SELKIE_S(60));
    assert_int_equal(lost_count, 1);
}

/* Rules: P41.5 */
NETWORK_TEST(a_direct_message_to_a_suspect_member_that_was_withdrawn_is_refused) {
    init(false);
    signers_issue(2, 1, "all");
    signers_trust(2, 0);
    signers_trust(1, 1);
    signers_trust(0, 1);
    signers_start();
    network_crash(&network, 2);
    RUN_UNTIL(network_status(&network, 0, 2) == SELKIE_MEMBER_SUSPECT, SELKIE_S(10));
    assert_int_equal(selkie_node_send(node_of(0), &network.members[2].address, &hello), 0);
    assert_int_equal(selkie_node_set_credential(node_of(0), authority_credential(0, "m0", "all", 1)), 0);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 1);
    assert_int_equal(selkie_node_send(node_of(0), &network.members[2].address, &hello), SELKIE_NODE_E_UNKNOWN_MEMBER);
}

/* A process with the credential of member 2 briefly has the address of member 1, and sends a message from there. */
static void occupy_the_address_of_member_1(void) {
    struct member *victim = &network.members[1];
    selkie_node *node = victim->node;
    network_crash(&network, 2);
    victim->node = NULL;
    memcpy(victim->credential, network.members[2].credential, sizeof victim->credential);
    network.options.name = "m2";
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(1));
    send_and_wait(1, 0, &hello);
    network_crash(&network, 1);
    victim->node = node;
    victim->wake_at = network.now;
    selkie_node_wake(node);
    network_run(&network, SELKIE_S(20));
}

/* Rules: P34.6 */
NETWORK_TEST(an_excluded_member_leaves_no_closed_channel_behind) {
    for (unsigned issuer = 0; issuer < 2; issuer++) {
        init(false);
        network.confirms_messages = false;
        signers_issue(2, issuer, "none");
        for (unsigned i = 0; i < 3; i++) {
            signers_trust(i, i == 2 ? 1 - issuer : 1);
        }
        signers_start();
        send_and_wait(1, 0, &hello);
        network_run(&network, SELKIE_S(1));
        occupy_the_address_of_member_1();
        if (issuer == 0) {
            signers_revoke(0, 2);
        } else {
            assert_int_equal(selkie_node_set_credential(node_of(0), authority_credential(0, "m0", "all", 1)), 0);
            assert_int_equal(selkie_node_set_credential(node_of(1), authority_credential(0, "m1", "all", 1)), 0);
        }
        network_run(&network, SELKIE_S(5));
        assert_int_equal(selkie_node_send(node_of(1), &network.members[0].address, &hello), 0);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(lost_count, 0);
        assert_int_equal(kept_count, 3);
        network_free(&network);
    }
}

enum { NEWCOMER = 7 };

/* Handshakes get through, but the newcomer's data does not. */
static bool is_small_or_from_others(struct network *net, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->from, &net->members[NEWCOMER].address) || datagram->size < 400;
}

/* The receivers have asked in vain for so long that they ask only every 10 s. The fault ends `stall_s` after the send. */
static void send_at_the_end_of_a_fault(unsigned fault_s, unsigned stall_s, unsigned timeout_s) {
    char padding[201];
    snprintf(padding, sizeof padding, "%0200d", 0);
    signers_init(NEWCOMER + 1, fault_s, false);
    network.on_lost = count_lost;
    network.on_message = keep;
    network.options.message_timeout_us = SELKIE_S(timeout_s);
    kept_count = lost_count = 0;
    network.on_datagram = is_small_or_from_others;
    for (unsigned member = 0; member <= NEWCOMER; member++) {
        network_start(&network, member, "10.0.0.1");
    }
    assert_int_equal(selkie_node_set_tag(node_of(NEWCOMER), "padding", padding), 0);
    network_run(&network, SELKIE_S(fault_s));
    for (unsigned member = 0; member < 4; member++) {
        assert_int_equal(selkie_node_send(node_of(NEWCOMER), &network.members[member].address, &hello), 0);
    }
    network_run(&network, SELKIE_S(stall_s));
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(timeout_s - stall_s + 1));
    assert_int_equal(lost_count, 0);
    assert_int_equal(kept_count, 4);
    network_free(&network);
}

/* Rules: P34.19, P40.18 */
NETWORK_TEST(a_receiver_that_lacks_the_data_of_the_sender_gets_it_when_the_channel_stalls) {
    for (unsigned fault_s = 20; fault_s < 30; fault_s += 2) {
        send_at_the_end_of_a_fault(fault_s, 0, 5);
        send_at_the_end_of_a_fault(fault_s, 11, 14);
    }
}

/* Rules: P34.19. A packet of the engine would tell its receiver that we are alive. */
NETWORK_TEST(a_member_that_has_announced_its_leave_sends_no_data) {
    init(false);
    network_start(&network, 0, "10.0.0.1");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(2));
    assert_int_equal(selkie_node_leave(node_of(1), SELKIE_S(5)), 0);
    const uint64_t sent = network.members[1].sent;
    struct selkie_member other;
    assert_true(selkie_find(node_of(1)->engine, &network.members[0].address, &other));
    data_push_own(node_of(1), &network.members[0].address);
    data_push_held(node_of(1), &other, 1);
    assert_int_equal(network.members[1].sent, sent);
}
