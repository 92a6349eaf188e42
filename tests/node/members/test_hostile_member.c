/* Membership updates are unsigned, so a member can forge generations and occupy the identities of others. */
#include "node/members/signers.h"

#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"
#include "node/call.h"
#include "node/core/codec.h"
#include "node/false_leave.h"
#include "node/messages/outbox.h"
#include "node/requests/frames.h"
#include "node/transport/envelope.h"
#include "selkie/data_hooks.h"

#define MARGIN (UINT64_C(1) << 47)

enum { VICTIM = 1, HOSTILE = 2 };

static struct selkie_inet with_generation(unsigned member, uint64_t generation) {
    struct selkie_inet identity = network.members[member].address;
    selkie_inet_set_generation(&identity, generation);
    return identity;
}

static uint64_t generation_held(unsigned member, unsigned other) {
    struct selkie_member held;
    assert_true(selkie_find(node_of(member)->engine, &network.members[other].address, &held));
    return selkie_inet_generation(held.identity);
}

static uint64_t highest_generation(unsigned member) {
    return MARGIN + node_date(node_of(member), network.now);
}

static void take_identity(unsigned member, struct selkie_inet identity) {
    assert_int_equal(selkie_change_identity(call_begin(node_of(member))->engine, &identity), 0);
    call_end(node_of(member), 0);
}

/* Rules: P41.4 */
NETWORK_TEST(an_identity_keeps_its_first_certified_name) {
    signers_form(3, "all", 0);
    const struct forged_data data = data_forge(node_of(HOSTILE), *node_self(node_of(VICTIM)), 99, "m2", NULL);
    data_relay(HOSTILE, 0, NULL, &data);
    network_run(&network, SELKIE_MS(10));
    assert_string_equal(signer_seen(0, VICTIM).name, "m1");
    assert_int_equal(network_logged(&network, 0, "is signed under another name"), 1);
}

static bool is_not_for_victim(struct network *where, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->to, &where->members[VICTIM].address);
}

/* Rules: P41.4, P41.6 */
NETWORK_TEST(a_member_whose_identity_is_occupied_renews_it) {
    signers_form(3, "all", 0);
    network_crash(&network, VICTIM);
    network_start(&network, VICTIM, "");
    for (unsigned i = 0; i < 3; i++) { /* its own version is the higher one */
        assert_int_equal(selkie_node_set_tag(node_of(VICTIM), "a", signer_name(i)), 0);
    }
    const struct forged_data data = data_forge(node_of(HOSTILE), *node_self(node_of(VICTIM)), 1, "m2", NULL);
    network.on_datagram = is_not_for_victim; /* so that gossip does not bring it the data */
    update_relay(HOSTILE, 0, data.identity);
    network_run(&network, SELKIE_MS(10));
    data_relay(HOSTILE, 0, NULL, &data);
    network_run(&network, SELKIE_MS(10));
    assert_string_equal(signer_seen(0, VICTIM).name, "m2");
    network_run(&network, SELKIE_S(3));
    network.on_datagram = NULL;
    network_crash(&network, HOSTILE);
    assert_int_equal(selkie_node_join(node_of(VICTIM), "10.0.0.1"), 0);
    network_run(&network, SELKIE_S(3));
    assert_string_equal(signer_seen(0, VICTIM).name, "m1");
    assert_int_equal(generation_held(0, VICTIM), selkie_inet_generation(&data.identity) + 1);
    assert_true(network_logged(&network, 0, "m1 sent a packet with the identity of m2") > 0);
}

/* Rules: P41.6 */
NETWORK_TEST(a_packet_with_the_identity_of_another_name_is_dropped) {
    signers_form(3, "all", 0);
    const struct selkie_inet victim = *node_self(node_of(VICTIM));
    network_crash(&network, VICTIM);
    network_crash(&network, HOSTILE);
    strcpy(network.members[VICTIM].credential, network.members[HOSTILE].credential);
    network.members[VICTIM].snapshot_size = 0;
    network_start(&network, VICTIM, "");
    assert_int_equal(selkie_set_data_hooks(node_of(VICTIM)->engine, NULL), 0); /* so it does not give way */
    take_identity(VICTIM, victim);
    assert_int_equal(selkie_node_join(node_of(VICTIM), "10.0.0.1"), 0);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, VICTIM), SELKIE_MEMBER_FAILED);
}

/* Rules: P41.7 */
NETWORK_TEST(a_generation_that_cannot_be_outbid_is_ignored) {
    signers_form(3, "all", 0);
    const uint64_t generation = generation_held(0, VICTIM);
    for (unsigned to = 0; to < HOSTILE; to++) {
        update_relay(HOSTILE, to, with_generation(VICTIM, CODEC_GENERATION_MAX));
        update_relay(HOSTILE, to, with_generation(VICTIM, highest_generation(to) + 1000));
    }
    network_run(&network, SELKIE_MS(100));
    assert_int_equal(generation_held(0, VICTIM), generation);
    take_identity(HOSTILE, with_generation(VICTIM, CODEC_GENERATION_MAX)); /* it still sends from its own address */
    assert_int_equal(selkie_node_set_credential(node_of(HOSTILE), authority_credential(AUTHORITY, "m2", "all", 101)),
                     0);
    assert_int_equal(selkie_announce(call_begin(node_of(HOSTILE))->engine, &network.members[0].address), 0);
    call_end(node_of(HOSTILE), 0);
    network_run(&network, SELKIE_S(10));
    assert_true(generation_held(0, VICTIM) < MARGIN);
}

/* Rules: P41.7 */
NETWORK_TEST(a_victim_outbids_the_highest_generation_and_keeps_its_clock) {
    signers_form(3, "all", 0);
    const uint64_t forged = highest_generation(0);
    update_relay(HOSTILE, 0, with_generation(VICTIM, forged));
    network_run(&network, SELKIE_MS(10));
    assert_true(generation_held(0, VICTIM) >= forged);
    signers_agree(SELKIE_S(10));
    network_crash(&network, VICTIM);
    network_start(&network, VICTIM, "10.0.0.1");
    signers_agree(SELKIE_S(10));
    assert_true(generation_held(0, VICTIM) > forged + 1);
    assert_true(node_date(node_of(VICTIM), network.now) < MARGIN);
}

/* Rules: P41.7 */
NETWORK_TEST(the_last_generation_does_not_block_an_address_for_its_next_member) {
    signers_form(3, "all", 0);
    take_identity(HOSTILE, with_generation(HOSTILE, CODEC_GENERATION_MAX));
    assert_int_equal(selkie_node_join(node_of(HOSTILE), "10.0.0.1 10.0.0.2"), 0);
    signers_agree(SELKIE_S(30));
    network_crash(&network, HOSTILE);
    network_run(&network, SELKIE_S(30));
    network.members[HOSTILE].snapshot_size = 0;
    network_start(&network, HOSTILE, "10.0.0.1");
    signers_agree(SELKIE_S(30));
}

/* Rules: P41.7 */
NETWORK_TEST(clocks_at_1970_and_2100_lock_nobody_out) {
    static const uint64_t clocks_ms[] = {1, UINT64_C(1800000000000), UINT64_C(4102444800000)};
    network_init(&network, 3, 1);
    for (unsigned i = 0; i < 3; i++) {
        signer_issue(i, "all");
        selkie_inet_set_generation(&network.members[i].address, clocks_ms[i]);
    }
    network_start_all(&network, "10.0.0.1");
    signers_agree(SELKIE_S(10));
}

NETWORK_TEST(a_forced_leave_needs_the_right_to_operate) {
    for (int has_right = 0; has_right <= 1; has_right++) {
        signers_form(3, has_right ? "operate" : "none", 0);
        network_crash(&network, VICTIM);
        network_run(&network, SELKIE_S(60));
        assert_int_equal(selkie_node_force_leave(node_of(HOSTILE), &network.members[VICTIM].address),
                         has_right ? 0 : SELKIE_NODE_E_NOT_ALLOWED);
        network_run(&network, SELKIE_S(1));
        assert_int_equal(signer_seen(0, VICTIM).status, has_right ? SELKIE_MEMBER_LEFT : SELKIE_MEMBER_FAILED);
        network_free(&network);
    }
}

/* Rules: P41.11 */
NETWORK_TEST(a_forged_status_names_the_peer_that_reported_it) {
    signers_form(3, "none", 0);
    network.members[VICTIM].paused_until = network.now + SELKIE_S(1);
    assert_int_equal(announce_false_leave(node_of(HOSTILE), &network.members[VICTIM].address), 0);
    network_run(&network, SELKIE_MS(100));
    assert_int_equal(signer_seen(0, VICTIM).status, SELKIE_MEMBER_LEFT);
    assert_string_equal(signer_seen(0, VICTIM).reported_by, "m2");
    assert_null(signer_seen(HOSTILE, VICTIM).reported_by);
}

/* Gives each other member the highest generation, with data of the attacker, and invents a member. */
static void attack_all(unsigned round) {
    for (unsigned to = 0; to < network.count; to++) {
        for (unsigned victim = 0; to != HOSTILE && victim < network.count; victim++) {
            struct selkie_inet identity = with_generation(victim, highest_generation(0) - (to + round) % 2);
            if (victim == HOSTILE) {
                selkie_inet_set_port(&identity, (uint16_t)(1000 + round));
            }
            const struct forged_data data = data_forge(node_of(HOSTILE), identity, UINT32_MAX, "m2", NULL);
            update_relay(HOSTILE, to, with_generation(victim, CODEC_GENERATION_MAX - (victim == HOSTILE)));
            update_relay(HOSTILE, to, identity);
            data_relay(HOSTILE, to, NULL, &data);
        }
    }
}

NETWORK_TEST(members_recover_within_a_minute_of_the_revocation) {
    for (unsigned loss = 0; loss <= 10; loss += 10) {
        signers_form(6, "none", loss);
        for (unsigned round = 0; round < 5; round++) {
            attack_all(round);
            network_run(&network, SELKIE_MS(round < 4 ? 700 : 10));
        }
        assert_true(generation_held(0, VICTIM) > MARGIN);
        assert_int_equal(selkie_node_revoke(node_of(0), authority_revocation(AUTHORITY, "m2", SERIAL + 1)), 0);
        for (unsigned round = 5; round < 8; round++) {
            attack_all(round);
            network_run(&network, SELKIE_S(1));
        }
        network_crash(&network, HOSTILE);
        signers_agree(SELKIE_S(57));
        network_free(&network);
    }
}

/* ---- Answers in the place of another member ---- */

static unsigned answers;

static void count_answer(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER;
}

static void ignore_query(struct member *member, const struct selkie_node_incoming_query *query) {
    (void)member, (void)query;
}

static void ignore_request(void *ctx, const struct selkie_node_message *request) {
    (void)ctx, (void)request;
}

static void count_response(void *ctx, const struct selkie_node_response *response) {
    (void)ctx;
    answers += response->error == 0;
}

static void take_requests(struct member *member, struct selkie_host *host) {
    (void)member;
    host->request = ignore_request;
    host->response = count_response;
}

/* Only the victim can own keys. */
static void form_without_answers(void) {
    answers = 0;
    network_init(&network, 3, 1);
    network.on_message = ignore_message;
    network.on_host = take_requests;
    network.on_reply = count_answer;
    network.on_question = ignore_query;
    for (unsigned i = 0; i < 3; i++) {
        signer_issue(i, i == VICTIM ? "owner" : i == HOSTILE ? "none" : "event:*");
    }
    network_start_all(&network, "10.0.0.1");
    signers_agree(SELKIE_S(10));
    network_run(&network, SELKIE_S(3));
}

static void respond(unsigned member, uint64_t request) {
    selkie_node *node = call_begin(node_of(member));
    struct selkie_member requester;
    assert_true(selkie_find(node->engine, &network.members[0].address, &requester));
    struct message *response = frames_new_response(node, request, 0, "yes", 3);
    assert_int_equal(outbox_add(node, outbox_for(node, &requester, CHANNEL_ANSWERS), response), 0);
    message_release(node, response);
    call_end(node, 0);
    network_run(&network, SELKIE_MS(200));
}

/* Rules: P42.21 */
NETWORK_TEST(only_a_member_that_was_asked_can_respond) {
    const struct selkie_node_message hello = {.struct_size = sizeof hello, .name = "hello"};
    uint64_t ids[2];
    form_without_answers();
    assert_int_equal(selkie_node_request(node_of(0), &network.members[VICTIM].address, &hello, 0, &ids[0]), 0);
    assert_int_equal(selkie_node_request_owner(node_of(0), "k", 1, NULL, &hello, 0, &ids[1]), 0);
    for (unsigned i = 0; i < 2; i++) {
        respond(HOSTILE, ids[i]);
        assert_int_equal(answers, i);
        respond(VICTIM, ids[i]);
        assert_int_equal(answers, i + 1);
    }
}

/* Rules: P42.21 */
NETWORK_TEST(a_member_that_occupies_the_address_of_a_target_cannot_answer_for_it) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "q", .names = "m1\0"};
    unsigned char answer[64] = {PAYLOAD_ANSWER};
    struct selkie_writer writer = {answer + 2, sizeof answer - 2, false};
    uint64_t id;
    form_without_answers();
    assert_int_equal(selkie_node_send_query(node_of(0), &query, &id), 0);
    network_run(&network, SELKIE_MS(100));
    const struct selkie_inet occupied = with_generation(VICTIM, generation_held(0, VICTIM) + 1);
    const struct forged_data data = data_forge(node_of(HOSTILE), occupied, 1, "m2", NULL);
    selkie_put_u64(&writer, id);
    codec_put_identity(&writer, node_self(node_of(VICTIM)));
    network.members[VICTIM].paused_until = network.now + SELKIE_MS(300);
    selkie_node *hostile = call_begin(node_of(HOSTILE));
    assert_int_equal(selkie_change_identity(hostile->engine, &occupied), 0);
    (void)selkie_announce(hostile->engine, &network.members[0].address);
    call_end(hostile, 0);
    network_run(&network, SELKIE_MS(30));
    data_relay(HOSTILE, 0, NULL, &data);
    network_run(&network, SELKIE_MS(30));
    assert_string_equal(signer_seen(0, VICTIM).certified_name, "m2");
    envelope_send(hostile, &network.members[0].address, answer, sizeof answer - writer.left);
    selkie_node_wake(hostile);
    network_run(&network, SELKIE_MS(30));
    assert_int_equal(answers, 0);
}

/* Rules: P41.7 */
NETWORK_TEST(a_forged_generation_does_not_use_up_the_terms_of_elections) {
    signers_form(3, "all", 0);
    update_relay(HOSTILE, 0, with_generation(VICTIM, SELKIE_NODE_RAISED_TERM_MAX / 1000 - 10));
    network_run(&network, SELKIE_S(10));
    network_crash(&network, VICTIM);
    network_start(&network, VICTIM, "10.0.0.1");
    selkie_node *victim = node_of(VICTIM);
    assert_int_equal(vote_in(victim, ELECTION, 2), 0);
    assert_true(selkie_inet_generation(node_self(victim)) > SELKIE_NODE_RAISED_TERM_MAX / 2000);
    assert_true(terms_floor(victim, table_find(victim, ELECTION)) <= node_date(victim, network.now) * 1000);
}
