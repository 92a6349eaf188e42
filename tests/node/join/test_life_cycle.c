/* The states of a node, what waits while it joins, and what it finishes when it leaves. */
#include "node/ledger.h"

#include <stdio.h>
#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"

static char states[200]; /* that member 0 has reported */
static uint64_t undelivered_when_left;
static unsigned events_at_others;

static void record_state(void *ctx, enum selkie_node_state state) {
    const struct member *member = ctx;
    size_t used = strlen(states);
    assert_int_equal(selkie_node_get_state(member->node), state);
    snprintf(states + used, sizeof states - used, "%s%s", used > 0 ? " " : "", selkie_node_state_name(state));
    if (state == SELKIE_NODE_STATE_LEFT) {
        undelivered_when_left = selkie_node_undelivered(member->node);
    }
}

static void watch_first(struct member *member, struct selkie_host *host) {
    if (member == &ledger.network.members[0]) {
        host->state_changed = record_state;
    }
}

static void count_event(struct member *member, const struct selkie_node_event *event) {
    (void)event;
    events_at_others += member != &ledger.network.members[0];
}

/* Starts all members but member 0. */
static void form_others(unsigned members) {
    ledger_init(members);
    ledger.network.on_host = watch_first;
    ledger.network.on_event = count_event;
    states[0] = '\0';
    events_at_others = 0;
    undelivered_when_left = UINT64_MAX;
    for (unsigned i = 1; i < members; i++) {
        network_start(&ledger.network, i, "10.0.0.2");
    }
    ledger_run(SELKIE_S(5));
}

static void start(const char *seeds) {
    network_start(&ledger.network, 0, seeds);
}

static void leave(void) {
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(4)), 0);
    ledger_run(SELKIE_S(5));
    assert_true(ledger.network.members[0].left);
}

/* ---- States ---- */

/* The first request goes out after 20 ms, and the second after 60 ms. */
/* Rules: P17.10 */
LEDGER_TEST(a_node_has_joined_after_its_first_repair_request) {
    form_others(LEDGER_MEMBERS);
    ledger_run(SELKIE_S(10));    /* until gossip is idle, and brings no member data by chance */
    ledger.network.delay_us = 0; /* no datagram overtakes another */
    start("10.0.0.2");
    ledger_run(SELKIE_MS(40));
    assert_string_equal(states, "joining joined");
}

/* Rules: P37.1, P37.2, P37.3 */
LEDGER_TEST(a_node_reports_each_state) {
    form_others(2);
    start("10.0.0.2");
    assert_string_equal(states, "joining");
    ledger_run(SELKIE_MS(500));
    assert_string_equal(states, "joining joined");
    assert_int_equal(selkie_node_join(ledger_node(0), "10.0.0.9"), 0);
    network_crash(&ledger.network, 1);
    ledger_run(SELKIE_S(20));
    network_start(&ledger.network, 1, "10.0.0.1");
    ledger_run(SELKIE_S(1));
    leave();
    assert_string_equal(states, "joining joined alone joined leaving left");
    assert_string_equal(selkie_node_state_name((enum selkie_node_state)5), "unknown");
}

/* Rules: P37.1 */
LEDGER_TEST(a_node_without_other_seeds_does_not_wait) {
    static const char *const seeds[] = {NULL, "", "10.0.0.1"};
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        form_others(1);
        start(seeds[i]);
        assert_int_equal(ledger_send_to_owner(1, 0), 0);
        assert_string_equal(ledger_received(0), "1");
        assert_string_equal(states, "");
        ledger_free();
    }
}

LEDGER_TEST(a_name_that_leads_to_the_node_itself_ends_the_wait) {
    form_others(1);
    ledger.network.names[0] = (struct name){.name = "seed", .addresses = {network_address("10.0.0.1:0")}, .count = 1};
    start("seed");
    ledger_run(SELKIE_MS(100));
    assert_int_equal(selkie_node_get_state(ledger_node(0)), SELKIE_NODE_STATE_ALONE);
}

/* Rules: P37.2 */
LEDGER_TEST(a_node_is_alone_if_no_seed_answers_in_time) {
    form_others(2);
    ledger.network.options.join_timeout_us = SELKIE_S(7);
    start("10.0.0.9");
    assert_int_equal(ledger_send_to_owner(1, 0), 0);
    ledger_run(SELKIE_S(7) - 1);
    assert_string_equal(ledger_received(0), "");
    ledger_run(1);
    assert_string_equal(ledger_received(0), "1");
    assert_int_equal(selkie_node_join(ledger_node(0), "10.0.0.2"), 0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(states, "joining alone joining joined");
}

LEDGER_TEST(the_join_timeout_is_limited) {
    form_others(1);
    ledger.network.options.join_timeout_us = SELKIE_NODE_JOIN_TIMEOUT_MAX + 1;
    assert_int_equal(network_try(&ledger.network, 0, NULL), SELKIE_NODE_E_INVALID);
}

/* Rules: P37.2 */
LEDGER_TEST(a_joined_node_knows_all_members_of_a_large_cluster) {
    enum { MEMBERS = 120 };
    static struct network network;
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    unsigned known = 0;
    network_init(&network, MEMBERS, 1);
    for (unsigned i = 1; i < MEMBERS; i++) {
        network_start(&network, i, "10.0.0.2");
        assert_int_equal(selkie_node_set_tag(network.members[i].node, "role", "cache"), 0);
    }
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
    network_run(&network, SELKIE_S(2));
    network_start(&network, 0, "10.0.0.2");
    while (selkie_node_get_state(network.members[0].node) == SELKIE_NODE_STATE_JOINING) {
        network_run(&network, 100);
    }
    while (selkie_node_next(network.members[0].node, &cursor, &member)) {
        known += selkie_node_tag(&member, "role") != NULL;
    }
    assert_int_equal(known, MEMBERS - 1);
    network_free(&network);
}

/* ---- Messages while joining ---- */

/* Rules: P37.4 */
LEDGER_TEST(messages_wait_for_the_join_and_keep_their_order) {
    form_others(2);
    start("10.0.0.2");
    assert_int_equal(selkie_node_set_tag(ledger_node(0), "weight", "0"), 0);
    assert_int_equal(ledger_send_to_owner(1, 0), 0);
    assert_int_equal(ledger_send_to_all(0), 0);
    assert_int_equal(ledger_send_to_owner(2, 0), 0);
    assert_int_equal(selkie_node_undelivered(ledger_node(0)), 3);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "1 2 3");
    assert_int_equal(selkie_node_undelivered(ledger_node(0)), 0);
}

static void greet(struct member *member, enum selkie_node_change change) {
    if (member == &ledger.network.members[0] && change == SELKIE_NODE_JOINED) {
        assert_int_equal(ledger_send(1, 0), 0);
    }
}

/* Rules: P37.4 */
LEDGER_TEST(a_message_to_a_new_member_does_not_overtake_one_to_all) {
    form_others(2);
    ledger.network.on_change = greet;
    start("10.0.0.2");
    assert_int_equal(ledger_send_to_all(0), 0);
    ledger_run(SELKIE_S(1));
    assert_string_equal(ledger_received(1), "1 2");
}

LEDGER_TEST(waiting_messages_are_limited) {
    form_others(1);
    ledger.network.options.max_outgoing_bytes = 128 << 10;
    start("10.0.0.9");
    assert_int_equal(ledger_send_to_owner(1, 60000), 0);
    assert_int_equal(ledger_send_to_all(60000), 0);
    assert_int_equal(ledger_send_to_owner(1, 60000), SELKIE_NODE_E_BUSY);
}

/* ---- Leaving ---- */

/* Rules: P37.5 */
LEDGER_TEST(a_script_that_starts_sends_and_leaves_delivers_everything) {
    form_others(2);
    start("10.0.0.2");
    for (uint32_t key = 0; key < 20; key++) {
        assert_int_equal(ledger_send_to_owner(key, 0), 0);
    }
    assert_int_equal(ledger_send_to_all(0), 0);
    assert_int_equal(selkie_node_send_event(ledger_node(0), "done", NULL, 0), 0);
    leave();
    assert_int_equal(ledger.processes[1].count, 21);
    assert_int_equal(events_at_others, 1);
    assert_int_equal(undelivered_when_left, 0);
    assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_LEFT);
}

/* Rules: P37.5 */
LEDGER_TEST(a_script_that_only_sends_an_event_delivers_it) {
    form_others(3);
    start("10.0.0.2");
    assert_int_equal(selkie_node_send_event(ledger_node(0), "done", NULL, 0), 0);
    leave();
    assert_int_equal(events_at_others, 2);
}

LEDGER_TEST(a_joining_node_with_nothing_to_send_leaves_at_once) {
    form_others(2);
    start("10.0.0.2");
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(4)), 0);
    assert_string_equal(states, "joining left");
    ledger_run(SELKIE_S(5));
    assert_int_equal(network_status(&ledger.network, 1, 0), -1);
}

/* Rules: P37.5 */
LEDGER_TEST(a_leaving_node_waits_for_its_messages_to_an_address) {
    form_others(2);
    start("10.0.0.2");
    ledger_run(SELKIE_S(1));
    ledger.processes[1].is_slow = true;
    assert_int_equal(ledger_send(1, 0), 0);
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(4)), 0);
    ledger_run(SELKIE_S(1));
    assert_false(ledger.network.members[0].left);
    ledger_confirm(1, 1);
    ledger_run(SELKIE_MS(200));
    assert_int_equal(undelivered_when_left, 0);
}

LEDGER_TEST(the_host_learns_what_was_not_delivered) {
    form_others(3);
    start("10.0.0.2");
    ledger_run(SELKIE_S(1));
    ledger.processes[1].is_slow = ledger.processes[2].is_slow = true;
    assert_int_equal(ledger_send(1, 0), 0); /* stays unconfirmed */
    assert_int_equal(ledger_send(2, 0), 0); /* is lost */
    assert_int_equal(selkie_node_leave(ledger_node(2), SELKIE_S(4)), 0);
    leave();
    assert_string_equal(ledger_lost(SELKIE_NODE_E_MEMBER_DOWN), "2");
    assert_int_equal(undelivered_when_left, 2);
    ledger_free();

    form_others(1);
    start("10.0.0.9");
    assert_int_equal(ledger_send_to_owner(1, 0), 0);
    leave();
    assert_int_equal(undelivered_when_left, 1);
}

/* ---- Leadership ---- */

static bool leads(unsigned member) {
    return election_of(ledger_node(member), ELECTION).is_self;
}

/* Member 0 leads. */
static void elect_first(void) {
    ledger_init(3);
    ledger_start();
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(vote_in(ledger_node(i), ELECTION, 2), 0);
        assert_int_equal(selkie_node_set_available(ledger_node(i), i == 0), 0);
    }
    ledger_run(SELKIE_S(10));
    for (unsigned i = 1; i < 3; i++) {
        assert_int_equal(selkie_node_set_available(ledger_node(i), true), 0);
    }
    ledger_run(SELKIE_S(2));
    assert_true(leads(0));
}

/* Rules: P37.6 */
LEDGER_TEST(a_stalled_leader_steps_down) {
    elect_first();
    assert_int_equal(selkie_node_set_available(ledger_node(0), false), 0);
    assert_false(leads(0));
    ledger_run(SELKIE_S(3));
    assert_true(leads(1) != leads(2));
}

/* Rules: P37.6 */
LEDGER_TEST(a_leader_that_finishes_its_messages_is_replaced_meanwhile) {
    elect_first();
    ledger.processes[1].is_slow = true;
    assert_int_equal(ledger_send(1, 0), 0);
    assert_int_equal(selkie_node_leave(ledger_node(0), SELKIE_S(60)), 0);
    assert_int_equal(selkie_node_set_available(ledger_node(0), true), SELKIE_NODE_E_LEAVING);
    ledger_run(SELKIE_S(3));
    assert_int_equal(network_status(&ledger.network, 1, 0), SELKIE_MEMBER_ALIVE);
    assert_true(leads(1) != leads(2));
}
