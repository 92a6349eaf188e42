/* The states of a node, what waits while it joins, and what it finishes when it leaves. */
#include "node/ledger.h"

#include <stdio.h>
#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"
#include "node/call.h"
#include "node/core/state.h"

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

/* Rules: P37.8 */
LEDGER_TEST(a_node_that_was_out_reports_joined_again) {
    static const struct {
        uint64_t pause_us;
        const char *states;
    } rows[] = {
        {SELKIE_S(2), ""},           /* it is at most suspected */
        {SELKIE_S(30), "joined"},    /* it is declared failed */
        {SELKIE_S(90000), "joined"}, /* the others have removed it, so nobody tells it */
    };
    form_others(3);
    start("10.0.0.2");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        ledger_run(SELKIE_S(10));
        states[0] = '\0';
        ledger_pause(0, rows[i].pause_us);
        ledger_run(rows[i].pause_us + SELKIE_S(20));
        assert_string_equal(states, rows[i].states);
    }
}

/* A program drops its cache at JOINED. A sender that skipped it after that would leave the cache stale. */
/* Rules: P37.8 */
LEDGER_TEST(all_members_list_a_node_again_before_it_reports_joined_again) {
    form_others(LEDGER_MEMBERS);
    start("10.0.0.2");
    ledger_run(SELKIE_S(10));
    states[0] = '\0';
    ledger_pause(0, SELKIE_S(30));
    ledger_run(SELKIE_S(30));
    for (unsigned ms = 0; states[0] == '\0'; ms++) {
        assert_true(ms < 20000);
        ledger_run(SELKIE_MS(1));
    }
    for (unsigned i = 1; i < LEDGER_MEMBERS; i++) {
        assert_int_equal(network_status(&ledger.network, i, 0), SELKIE_MEMBER_ALIVE);
    }
}

/* Rules: P37.8 */
LEDGER_TEST(a_node_that_keeps_being_declared_failed_reports_joined_meanwhile_and_afterwards) {
    form_others(3);
    start("10.0.0.2");
    ledger_run(SELKIE_S(10));
    states[0] = '\0';
    for (unsigned i = 0; i < 4; i++) {
        const struct selkie_member down = {.struct_size = sizeof down,
                                           .identity = node_self(ledger_node(0)),
                                           .incarnation = (uint16_t)(10 * (i + 1)),
                                           .state = SELKIE_DOWN};
        ledger_run(SELKIE_MS(1500));
        selkie_node *node = call_begin(ledger_node(0));
        assert_int_equal(call_end(node, selkie_apply_many(node->engine, &down, 1, false)), 0);
    }
    assert_non_null(strstr(states, "joined"));
    ledger_run(SELKIE_MS(1900));
    states[0] = '\0';
    ledger_run(SELKIE_S(10));
    assert_string_equal(states, "joined");
}

/* Rules: P37.8 */
LEDGER_TEST(a_lone_node_reports_no_state_after_a_long_pause) {
    form_others(1);
    start(NULL);
    ledger_pause(0, SELKIE_S(100));
    ledger_run(SELKIE_S(110));
    assert_string_equal(states, "");
}

/* Rules: P37.9 */
LEDGER_TEST(what_is_sent_to_all_is_undelivered_if_no_expected_member_was_ever_there) {
    enum sent { NOTHING, MESSAGE, EVENT };
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    static const struct {
        const char *seeds;
        enum sent sent;
        uint64_t undelivered;
    } rows[] = {
        {"10.0.0.9", MESSAGE, 1},          /* that seed is silent */
        {"10.0.0.9", EVENT, 1},            /* the same for an event */
        {"10.0.0.9", NOTHING, 0},          /* nothing is lost */
        {"10.0.0.9,10.0.0.2", MESSAGE, 0}, /* one seed answers */
        {"10.0.0.1", EVENT, 0},            /* it is its own seed */
        {"lan", EVENT, 0},                 /* that seed expects nobody */
        {NULL, MESSAGE, 0},                /* it has no seed */
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        form_others(2);
        if (rows[i].seeds != NULL && strcmp(rows[i].seeds, "lan") == 0) {
            ledger.network.options.keys = key; /* `lan` needs one, and the other member has none */
            ledger.network.options.key_count = 1;
        }
        start(rows[i].seeds);
        if (rows[i].sent == MESSAGE) {
            assert_int_equal(ledger_send_to_all(0), 0);
        } else if (rows[i].sent == EVENT) {
            assert_int_equal(selkie_node_send_event(ledger_node(0), "deploy", NULL, 0), 0);
        }
        ledger_run(SELKIE_S(5)); /* the join has timed out, so nothing is queued any more */
        leave();
        assert_int_equal(undelivered_when_left, rows[i].undelivered);
        ledger_free();
    }
}

/* Rules: P37.9 */
LEDGER_TEST(the_last_member_of_a_cluster_delivers_its_events) {
    form_others(2);
    start("10.0.0.2");
    ledger_run(SELKIE_S(1));
    network_crash(&ledger.network, 1);
    ledger_run(SELKIE_S(30));
    assert_int_equal(selkie_node_send_event(ledger_node(0), "deploy", NULL, 0), 0);
    leave();
    assert_int_equal(undelivered_when_left, 0);
}

/* Rules: P37.9 */
LEDGER_TEST(an_event_is_undelivered_if_its_sender_leaves_behind_a_cut) {
    for (int has_event = 0; has_event <= 1; has_event++) {
        form_others(2);
        start("10.0.0.2");
        ledger_run(SELKIE_S(5));
        ledger.network.partition = 1;
        if (has_event) {
            assert_int_equal(selkie_node_send_event(ledger_node(0), "deploy", NULL, 0), 0);
        }
        leave();
        assert_int_equal(undelivered_when_left, has_event);
        ledger_free();
    }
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
