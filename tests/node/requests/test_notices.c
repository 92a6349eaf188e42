/* How a member learns that others have considered it failed, and have served its keys. */
#include "node/keeper.h"

#include "common/test.h"
#include "node/call.h"
#include "node/core/state.h"
#include "node/messages/messages.h"
#include "node/requests/frames.h"
#include "node/transport/payloads.h"

enum { RETURNER = 2 };

static uint32_t key; /* of the returner */

static bool drop_segments(struct network *network, struct datagram *datagram) {
    (void)network;
    return !ledger_is_payload(datagram, PAYLOAD_SEGMENT);
}

/* The returner has the option "", and the two others have this option. */
static void form(const char *among_of_others) {
    ledger.network.options.owns_among = "";
    network_start(&ledger.network, RETURNER, "10.0.0.1");
    ledger.network.options.owns_among = among_of_others;
    ledger_start();
    key = ledger_key("2");
}

/* The returner is cut off until the others consider it failed. It then returns, but gets no segments. */
static void cut_off_and_return(uint64_t duration_us) {
    ledger.network.partition = RETURNER;
    ledger_run(duration_us);
    assert_int_not_equal(network_status(&ledger.network, 0, RETURNER), SELKIE_MEMBER_ALIVE);
    ledger.network.on_datagram = drop_segments;
    ledger.network.partition = 0;
    assert_true(network_until_agreed(&ledger.network, SELKIE_S(150)) <= SELKIE_S(150));
    ledger_run(SELKIE_S(3));
}

/* Lets segments pass, and returns true if the returner then has a break. */
static bool gets_notice(void) {
    const uint64_t tenure = keeper_tenure(RETURNER, key);
    const unsigned changes = keeper_owner_changes[RETURNER];
    ledger.network.on_datagram = NULL;
    ledger_run(SELKIE_S(10));
    const bool has_changed = keeper_tenure(RETURNER, key) != tenure;
    assert_int_equal(keeper_owner_changes[RETURNER] > changes, has_changed);
    return has_changed;
}

/* Rules: P38.15, P38.16 */
LEDGER_TEST(a_failed_member_that_returns_gets_notices_once) {
    keeper_init(3, NULL);
    form("");
    cut_off_and_return(SELKIE_S(20));
    assert_true(gets_notice());
    keeper_set_tag(RETURNER, "version", "2");
    assert_false(gets_notice());
}

/* Rules: P38.11, P38.16 */
LEDGER_TEST(members_without_the_option_and_those_that_never_were_candidates_send_no_notice) {
    static const char *const filters[] = {NULL, "role=other"};
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++) {
        keeper_init(3, NULL);
        form(filters[i]);
        cut_off_and_return(SELKIE_S(20));
        assert_false(gets_notice());
        ledger_free();
    }
}

/* Rules: P38.16 */
LEDGER_TEST(a_notice_is_sent_again_when_its_channel_gives_up) {
    keeper_init(3, NULL);
    ledger.network.options.message_timeout_us = SELKIE_S(5);
    form("");
    cut_off_and_return(SELKIE_S(20));
    ledger_run(SELKIE_S(30));
    assert_true(gets_notice());
}

/* Rules: P38.16 */
LEDGER_TEST(a_member_that_was_forgotten_gets_a_notice) {
    struct selkie_config config;
    selkie_config_lan(&config, 1);
    config.remove_down_after_us = SELKIE_S(30);
    keeper_init(3, NULL);
    ledger.network.options.config = &config;
    form("");
    ledger.network.partition = RETURNER;
    ledger_run(SELKIE_S(100));
    assert_int_equal(network_status(&ledger.network, 0, RETURNER), -1);
    cut_off_and_return(0);
    assert_true(gets_notice());
}

/* Injects the gossip that the returner's current identity is down. */
static void hear_of_failure(unsigned member) {
    const struct selkie_inet identity = *node_self(ledger_node(RETURNER));
    const struct selkie_member down = {.struct_size = sizeof down, .identity = &identity, .state = SELKIE_DOWN};
    selkie_node *node = call_begin(ledger_node(member));
    assert_int_equal(call_end(node, selkie_apply_many(node->engine, &down, 1, false)), 0);
}

/* Rules: P38.16 */
LEDGER_TEST(a_member_that_was_first_heard_of_as_down_gets_a_notice) {
    struct selkie_member unused;
    keeper_init(3, NULL);
    form(NULL); /* only the newcomer will send notices */
    ledger.network.partition = RETURNER;
    ledger_run(SELKIE_S(30));
    network_crash(&ledger.network, 1);
    ledger.network.members[1].snapshot_size = 0;
    ledger.network.options.owns_among = "";
    network_start(&ledger.network, 1, "10.0.0.1");
    ledger_run(SELKIE_S(5));
    assert_false(selkie_find(ledger_node(1)->engine, &ledger.network.members[RETURNER].address, &unused));
    hear_of_failure(1);
    cut_off_and_return(0);
    assert_true(gets_notice());
}

/* Rules: P38.16 */
LEDGER_TEST(a_new_identity_that_is_down_like_the_former_gets_a_notice) {
    keeper_init(3, NULL);
    form("");
    ledger.network.partition = RETURNER;
    ledger_run(SELKIE_S(20));
    assert_int_equal(network_status(&ledger.network, 0, RETURNER), SELKIE_MEMBER_FAILED);
    exchange_restart(RETURNER);
    hear_of_failure(0); /* the engine reports only a rename */
    cut_off_and_return(0);
    assert_true(gets_notice());
}

/* Rules: P38.16 */
LEDGER_TEST(a_member_that_has_restarted_in_a_partition_gets_a_notice) {
    keeper_init(3, NULL);
    form("");
    ledger.network.partition = RETURNER;
    ledger_run(SELKIE_S(20));
    exchange_restart(RETURNER);
    cut_off_and_return(SELKIE_S(20));
    assert_true(gets_notice());
}

/* Rules: P38.16 */
LEDGER_TEST(a_notice_that_has_not_arrived_goes_to_the_next_process) {
    keeper_init(3, NULL);
    form("");
    cut_off_and_return(SELKIE_S(20));
    exchange_restart(RETURNER);
    ledger_run(SELKIE_S(3));
    assert_true(gets_notice());
}

/* Member 0 sends a cancellation with this number and ID to the returner. */
static void send_cancellation(uint32_t number, uint64_t id) {
    selkie_node *node = call_begin(ledger_node(0));
    struct message *message = frames_new_cancel(node, id);
    struct frame_header head = wire_get_frame(message->frame);
    head.number = number;
    wire_put_frame(message->frame, &head);
    const int error = messages_send_frame(node, &ledger.network.members[RETURNER].address, message);
    message_release(node, message);
    assert_int_equal(call_end(node, error), 0);
}

/* Sends the returner a notice, and returns true if that causes a break. */
static bool heeds_notice(void) {
    const uint64_t tenure = keeper_tenure(RETURNER, key);
    send_cancellation(CONTROL_NOTICE, 0);
    const bool has_refused = keeper_time_request(key) >= SELKIE_MS(500);
    assert_int_equal(keeper_tenure(RETURNER, key) != tenure, has_refused);
    return has_refused;
}

/* Rules: P38.16 */
LEDGER_TEST(a_process_that_is_too_young_to_have_failed_ignores_a_notice) {
    keeper_init(3, NULL);
    form("");
    exchange_restart(RETURNER);
    ledger_run(SELKIE_S(2)); /* the limit is 2.5 s */
    assert_false(heeds_notice());
    ledger_run(SELKIE_S(1));
    assert_true(heeds_notice());
}

/* Rules: P38.16 */
LEDGER_TEST(the_time_before_a_process_meets_a_member_does_not_make_it_old_enough_to_have_failed) {
    keeper_init(3, NULL);
    form("");
    ledger.network.partition = RETURNER;
    exchange_restart(RETURNER);
    ledger_run(SELKIE_S(3));
    ledger.network.partition = 0;
    assert_int_equal(selkie_node_join(ledger_node(RETURNER), "10.0.0.1"), 0);
    ledger_run(SELKIE_S(2));
    assert_false(heeds_notice());
}

/* Members hand their entries over as soon as they hear of the returner, which has to keep them. */
/* Rules: P38.16 */
LEDGER_TEST(the_late_notices_of_a_graceful_restart_keep_the_first_tenure) {
    keeper_init(3, NULL);
    form("");
    assert_int_equal(selkie_node_leave(ledger_node(RETURNER), SELKIE_S(1)), 0);
    ledger_run(SELKIE_S(5));
    ledger.network.on_datagram = drop_segments;
    exchange_restart(RETURNER);
    ledger_run(SELKIE_MS(500));
    assert_int_equal(selkie_node_get_state(ledger_node(RETURNER)), SELKIE_NODE_STATE_JOINED);
    assert_false(gets_notice());
}

/* Rules: P37.4 */
LEDGER_TEST(a_notice_releases_no_message_that_waits_for_the_join) {
    struct selkie_member unused;
    keeper_form(3);
    network_crash(&ledger.network, 0);
    ledger.network.members[0].snapshot_size = 0;
    network_start(&ledger.network, 0, "10.0.0.3");
    assert_int_equal(ledger_send_to_all(0), 0);
    while (!selkie_find(ledger_node(0)->engine, &ledger.network.members[RETURNER].address, &unused)) {
        ledger_run(10);
    }
    assert_int_equal(selkie_node_get_state(ledger_node(0)), SELKIE_NODE_STATE_JOINING);
    send_cancellation(CONTROL_NOTICE, 0);
    assert_int_equal(ledger_node(0)->messages.early.count, 1); /* or members that it has yet to meet would miss it */
}

/* Rules: P38.17 */
LEDGER_TEST(only_the_control_frame_of_type_2_is_a_notice) {
    keeper_form(3);
    for (uint32_t type = 0; type < 5; type++) {
        send_cancellation(type, 0);
        assert_int_equal(gets_notice(), type == 2);
    }
    send_cancellation(2, 1);
    assert_false(gets_notice());
}

/* Rules: P38.15 */
LEDGER_TEST(a_member_that_was_declared_failed_is_told_also_without_the_option) {
    static const char *const options[] = {NULL, ""};
    for (size_t i = 0; i < sizeof options / sizeof *options; i++) {
        keeper_init(3, NULL);
        ledger.network.options.failed_after_us = SELKIE_S(3600); /* it fails nobody, and its pause is no break */
        ledger.network.options.owns_among = options[i];
        network_start(&ledger.network, RETURNER, "10.0.0.1");
        ledger.network.options.failed_after_us = 0;
        ledger.network.options.owns_among = NULL;
        ledger_start();
        const uint64_t tenure = keeper_tenure(RETURNER, 0);
        const unsigned changes = keeper_owner_changes[RETURNER];
        ledger_pause(RETURNER, SELKIE_S(20));
        ledger_run(SELKIE_S(30));
        assert_true(keeper_owner_changes[RETURNER] > changes);
        assert_int_not_equal(keeper_tenure(RETURNER, 0), tenure);
        ledger_free();
    }
}
