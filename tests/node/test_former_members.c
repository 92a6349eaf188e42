/* An old cluster behaves like a new one: members that have failed or left take no part in draws, and what they leave
 * behind gives way to live members. */
#include "node/signers.h"

#include "node/core/state.h"
#include "node/queries/answers.h"
#include "selkie/private/census.h"
#include "selkie/services.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#define HOUR SELKIE_S(3600)

static void start(unsigned member, const char *seeds) {
    char name[16];
    snprintf(name, sizeof name, "m%u", member);
    network.options.name = name;
    network_date(&network, member);
    network_start(&network, member, seeds);
    network.options.name = NULL;
}

static void join(unsigned member) {
    start(member, "10.0.0.1");
    RUN_UNTIL(selkie_node_get_state(node_of(member)) == SELKIE_NODE_STATE_JOINED, SELKIE_S(5));
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    RUN_UNTIL(network.members[member].left, SELKIE_S(2));
    network_crash(&network, member);
}

static void restart(unsigned member) {
    network_crash(&network, member);
    start(member, "");
}

/* A member is down at once only with the final incarnation. Otherwise the engine would first suspect it. */
static void apply(unsigned observer, const struct selkie_inet *identity, enum selkie_state state) {
    const struct selkie_member update = {.struct_size = sizeof update,
                                         .identity = identity,
                                         .state = (uint8_t)state,
                                         .incarnation = state == SELKIE_DOWN ? UINT16_MAX : 0,
                                         .slot = SELKIE_NO_SLOT};
    selkie_node_wake(node_of(observer)); /* sets the node's time */
    assert_int_equal(selkie_apply_many(node_of(observer)->engine, &update, 1, false), 0);
    selkie_node_wake(node_of(observer)); /* sets its timer */
}

/* The first member learns of the crash at once, which saves the time of failure detection. */
static void crash(unsigned member) {
    network_crash(&network, member);
    apply(0, &network.members[member].address, SELKIE_DOWN);
}

/* Gives a member's table failed members in 10.9.0.0/16, without running them. */
static void add_failed_members(unsigned observer, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        char text[SELKIE_INET_TEXT_SIZE];
        snprintf(text, sizeof text, "10.9.%u.%u:7946", i / 200, 1 + i % 200);
        struct selkie_inet identity = network_address(text);
        selkie_inet_set_generation(&identity, 1);
        apply(observer, &identity, SELKIE_ALIVE);
        apply(observer, &identity, SELKIE_DOWN);
    }
}

static bool is_added(const struct selkie_inet *address) {
    return address->ip[13] == 9;
}

/* ---- Draws ---- */

enum { PERMANENT = 7 };

/* The first member's table has half of the others before 300 failed members, and half after them. */
static void form_around_failed_members(void) {
    network_init(&network, PERMANENT, 1);
    start(0, "");
    for (unsigned i = 1; i < PERMANENT; i++) {
        join(i);
        if (i == PERMANENT / 2) {
            add_failed_members(0, 300);
        }
    }
    network_run(&network, SELKIE_S(15));
}

static void expect_even_draws(void) {
    enum { EACH = 500 };
    unsigned counts[PERMANENT] = {0};
    struct selkie_inet chosen;
    for (unsigned i = 0; i < EACH * (PERMANENT - 1); i++) {
        assert_true(node_pick_active(node_of(0), &chosen));
        assert_false(is_added(&chosen));
        counts[member_number(&chosen)]++;
    }
    for (unsigned i = 1; i < PERMANENT; i++) {
        assert_in_range(counts[i], EACH * 8 / 10, EACH * 12 / 10);
    }
}

NETWORK_TEST(each_active_member_is_drawn_equally_often) {
    form_around_failed_members();
    expect_even_draws();

    /* After a day the engine forgets the failed members, which leaves free slots between the others. */
    struct selkie_member member;
    for (struct selkie_cursor cursor = {0}; selkie_next(node_of(0)->engine, &cursor, &member);) {
        const struct selkie_inet identity = node_identity_of(&member);
        if (member.state == SELKIE_DOWN) {
            assert_int_equal(selkie_forget(node_of(0)->engine, &identity), 0);
        }
    }
    assert_int_equal(selkie_member_count(node_of(0)->engine), PERMANENT - 1);
    expect_even_draws();
}

static unsigned who_counts[PERMANENT];

static bool count_whos_of_first(struct network *where, struct datagram *datagram) {
    (void)where;
    const bool is_who = datagram->bytes[SELKIE_CLUSTER_PREFIX] == PAYLOAD_WHO;
    if (is_who && member_number(&datagram->from) == 0 && !is_added(&datagram->to)) {
        who_counts[member_number(&datagram->to)]++;
    }
    return true;
}

/* Rules: P33.9 */
NETWORK_TEST(questions_about_absent_members_go_evenly_to_active_members) {
    enum { ABSENT = 200 };
    network_init(&network, PERMANENT, 1);
    start(0, "");
    add_failed_members(0, ABSENT);
    network_run(&network, SELKIE_S(15));
    restart(0);
    network.members[0].paused_until = network.now + SELKIE_S(1); /* it begins to ask when its table is complete */
    for (unsigned i = 1; i < PERMANENT; i++) {
        start(i, "10.0.0.2");
    }
    network_run(&network, SELKIE_S(1));
    for (unsigned i = 1; i < PERMANENT; i++) {
        struct selkie_inet failed = network_address("10.8.0.1:1");
        for (uint16_t port = 1; i == PERMANENT / 2 && port <= 300; port++) {
            selkie_inet_set_port(&failed, port);
            apply(0, &failed, SELKIE_DOWN);
        }
        apply(0, &network.members[i].address, SELKIE_ALIVE);
    }
    memset(who_counts, 0, sizeof who_counts);
    network.on_datagram = count_whos_of_first;
    selkie_node_wake(node_of(0));
    network_run(&network, SELKIE_MS(500));
    const unsigned each = 3 * ABSENT / (PERMANENT - 1);
    for (unsigned i = 1; i < PERMANENT; i++) {
        assert_in_range(who_counts[i], each * 7 / 10, each * 13 / 10);
    }
}

/* Rules: P33.5 */
NETWORK_TEST(a_restarted_member_first_asks_those_that_were_alive) {
    enum { MEMBERS = 9, SURVIVOR = MEMBERS - 1 };
    network_init(&network, MEMBERS, 1);
    start(0, "");
    for (unsigned i = 1; i < MEMBERS; i++) {
        join(i);
    }
    add_failed_members(0, 1000);
    network_run(&network, SELKIE_S(15));

    /* The only other machine that returns from a power cut has lost its snapshot, and waits to be found. */
    for (unsigned i = 0; i < MEMBERS; i++) {
        network_crash(&network, i);
    }
    network.members[SURVIVOR].snapshot_size = 0;
    start(SURVIVOR, "");
    start(0, "");
    RUN_UNTIL(network_status(&network, 0, SURVIVOR) == SELKIE_MEMBER_ALIVE, SELKIE_S(10));
}

/* ---- The snapshot ---- */

enum { SERVERS = 4, WORKERS = 280 }; /* the workers' tags exceed the snapshot's 256 KiB */

static void join_with_tags(unsigned member) {
    char value[951] = {0};
    struct selkie_node_member found;
    start(member, "10.0.0.1");
    assert_int_equal(selkie_node_set_tag(node_of(member), "labels", memset(value, 'x', sizeof value - 1)), 0);
    RUN_UNTIL(selkie_node_find(node_of(0), &network.members[member].address, &found) && found.tags[0] != '\0',
              SELKIE_S(5));
}

/* Rules: P33.8 */
NETWORK_TEST(old_failures_displace_neither_live_members_nor_recent_failures_from_the_snapshot) {
    network_init(&network, SERVERS + WORKERS, 1);
    network.options.runs_jobs = true; /* or the machines would not be missed */
    start(0, "");
    for (unsigned i = SERVERS; i < SERVERS + WORKERS; i++) {
        join_with_tags(i);
        crash(i);
    }
    network_run(&network, HOUR / 3);
    for (unsigned i = 1; i < SERVERS; i++) {
        join_with_tags(i);
    }
    crash(1);
    network_run(&network, SELKIE_S(15));
    assert_true(network.members[0].snapshot_size > 250 << 10);
    network.partition = 1;
    restart(0);
    assert_int_equal(selkie_node_census(node_of(0), NULL).vanished, SERVERS - 2);
    assert_int_equal(selkie_node_census(node_of(0), NULL).absent, SERVERS - 1);
}

/* Rules: P33.8 */
NETWORK_TEST(members_that_left_displace_no_live_member_from_the_snapshot) {
    enum { LEFT = 7500 }; /* 256 KiB do not hold them, even without names */
    struct selkie_inet identity = network_address("10.9.0.1:1");
    network_init(&network, 2, 1);
    network.options.runs_jobs = true;
    start(0, "");
    for (uint16_t port = 1; port <= LEFT; port++) {
        selkie_inet_set_port(&identity, port);
        const struct selkie_member alive = {.struct_size = sizeof alive, .identity = &identity, .state = SELKIE_ALIVE};
        assert_int_equal(selkie_apply_many(node_of(0)->engine, &alive, 1, false), 0); /* else it is not stored */
        assert_int_equal(leave_declare(node_of(0), &identity, false), 0);
    }
    join(1);
    network_run(&network, SELKIE_S(15));
    network.partition = 1;
    restart(0);
    assert_in_range(node_of(0)->rows.remembered_count, LEFT / 2, LEFT - 1);
    assert_int_equal(selkie_node_census(node_of(0), NULL).vanished, 1);
}

/* Rules: P33.5 */
NETWORK_TEST(the_last_member_does_not_wait_for_one_that_has_left) {
    for (unsigned is_forced = 0; is_forced <= 1; is_forced++) {
        network_init(&network, 2, 1);
        network.options.kv_size = 1 << 20;
        start(0, "");
        join(1);
        network_run(&network, SELKIE_S(15));
        restart(0); /* so the second member is a seed from the snapshot */
        network_run(&network, SELKIE_S(60));
        if (is_forced) {
            network_crash(&network, 1);
            network_run(&network, SELKIE_S(60));
            assert_int_equal(selkie_node_force_leave(node_of(0), &network.members[1].address), 0);
        } else {
            leave(1);
        }
        network_run(&network, SELKIE_S(15));
        restart(0);
        const uint64_t sent = network.members[0].sent;
        network_run(&network, SELKIE_S(60));
        assert_true(selkie_node_kv_is_synced(node_of(0)));
        assert_int_equal(network.members[0].sent, sent);
        network_free(&network);
    }
}

/* ---- Costs ---- */

/* Rules: P33.8 */
NETWORK_TEST(the_snapshot_keeps_only_the_name_of_a_member_that_has_left) {
    network_init(&network, 2, 1);
    start(0, "");
    join_with_tags(1);
    leave(1);
    network_run(&network, SELKIE_S(15));
    assert_in_range(network.members[0].snapshot_size, 1, 200);
    for (unsigned i = 0; i < 2; i++) {
        restart(0);
        const struct remembered member = *rows_find(node_of(0), &network.members[1].address)->remembered;
        assert_string_equal(tags_read(member.data, member.data_size).name, "m1");
    }
}

/* The first member sends an event per second, for five minutes. */
static unsigned count_stores_under_events(void) {
    const unsigned stored = network.members[0].stored;
    for (unsigned second = 0; second < 300; second++) {
        assert_int_equal(selkie_node_send_event(node_of(0), "tick", "", 0), 0);
        network_run(&network, SELKIE_S(1));
    }
    return network.members[0].stored - stored;
}

/* Rules: P33.6 */
NETWORK_TEST(events_store_the_snapshot_of_a_lone_member_every_ten_seconds) {
    network_init(&network, 1, 1);
    start(0, "");
    assert_in_range(count_stores_under_events(), 29, 31);
}

/* Rules: P33.6 */
NETWORK_TEST(events_store_a_snapshot_with_many_former_members_rarely_unless_they_are_replayed) {
    for (unsigned replays = 0; replays <= 1; replays++) {
        network_init(&network, 2, 1);
        network.options.replay_events = replays;
        start(0, "");
        join(1);
        add_failed_members(0, 2500); /* 60 KB */
        network_run(&network, SELKIE_S(15));
        const unsigned expected = replays ? 30 : 10;
        assert_in_range(count_stores_under_events(), expected - 1, expected + 1);
        network_free(&network);
    }
}

/* Rules: P33.9 */
NETWORK_TEST(a_restart_asks_about_few_of_the_old_failures) {
    enum { FAILED = 1000, ASKED_MAX = 256 };
    network_init(&network, 3, 1);
    start(0, "");
    join(1);
    add_failed_members(0, FAILED);
    network_run(&network, HOUR / 3);
    join(2);
    network_crash(&network, 2);
    network_run(&network, SELKIE_S(60));
    network_crash(&network, 0);
    assert_int_equal(selkie_node_force_leave(node_of(1), &network.members[2].address), 0);
    network_run(&network, SELKIE_S(60));

    memset(who_counts, 0, sizeof who_counts);
    network.on_datagram = count_whos_of_first;
    start(0, "10.0.0.2");
    network_run(&network, SELKIE_S(60));
    assert_in_range(who_counts[1], 3 * ASKED_MAX, 3 * ASKED_MAX + 20);
    assert_int_equal(network_status(&network, 0, 2), SELKIE_MEMBER_LEFT); /* it has asked about the recent failure */
    assert_int_equal(selkie_member_count(node_of(0)->engine), FAILED + 2);
}

/* ---- Queries ---- */

static uint64_t latest_query;
static unsigned answer_count;

static void note_query(struct member *member, const struct selkie_node_incoming_query *query) {
    if (member == &network.members[0]) {
        latest_query = query->query;
    }
}

static void count_answer(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    if (reply->kind == SELKIE_REPLY_ANSWER && member_number(&reply->member) == 0) {
        answer_count++;
    }
}

static void ask(unsigned member, const char *name) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = name, .timeout_us = HOUR};
    uint64_t number;
    assert_int_equal(selkie_node_send_query(node_of(member), &query, &number), 0);
    network_run(&network, SELKIE_MS(500));
}

/* Rules: P32.29 */
NETWORK_TEST(queries_of_askers_that_are_gone_give_way) {
    enum { ASKER = 1, WORKER = 2 };
    for (unsigned is_answered = 0; is_answered <= 1; is_answered++) {
        network_init(&network, 3, 1);
        network.on_question = note_query;
        network.on_reply = count_answer;
        start(0, "");
        join(ASKER);
        ask(ASKER, "slow");
        const uint64_t of_live_asker = latest_query;
        join(WORKER);
        for (unsigned i = 1; i < INCOMING_QUERIES_MAX; i++) {
            ask(WORKER, "slow");
        }
        leave(WORKER);
        LIST_EACH (query, &node_of(0)->queries.incoming, struct incoming_query, link) {
            if (is_answered && query->id != of_live_asker) {
                assert_int_equal(selkie_node_answer(node_of(0), query->id, "late", 4), 0);
            }
        }
        assert_int_equal(node_of(0)->queries.incoming_count, INCOMING_QUERIES_MAX);

        answer_count = 0;
        ask(ASKER, "selkie:version");
        assert_int_equal(answer_count, 1);
        assert_int_equal(selkie_node_answer(node_of(0), of_live_asker, "late", 4), 0); /* the oldest has stayed */
        network_free(&network);
    }
}

/* Rules: P32.29 */
NETWORK_TEST(queries_of_an_asker_that_has_restarted_give_way) {
    enum { ASKER = 1, WORKER = 2, ELSEWHERE = 3 };
    for (unsigned address = WORKER; address <= ELSEWHERE; address++) {
        network_init(&network, 4, 1);
        network.on_question = note_query;
        network.on_reply = count_answer;
        start(0, "");
        join(ASKER);
        ask(0, "slow");
        const uint64_t own = latest_query; /* the engine does not list this asker either */
        join(WORKER);
        while (node_of(0)->queries.incoming_count < INCOMING_QUERIES_MAX) {
            ask(WORKER, "slow");
        }
        crash(WORKER);
        network.options.name = "m2";
        network_date(&network, address);
        network_start(&network, address, "10.0.0.1");
        network_run(&network, HOUR / 3); /* the engine drops an address that is replaced */

        answer_count = 0;
        ask(ASKER, "selkie:version");
        assert_int_equal(answer_count, 1);
        assert_int_equal(selkie_node_answer(node_of(0), own, "late", 4), 0);
        network_free(&network);
    }
}

/* Rules: P32.29 */
NETWORK_TEST(new_queries_of_an_unknown_asker_keep_their_place) {
    const struct selkie_inet asker = network_address("10.9.0.1:7946");
    network_init(&network, 1, 1);
    start(0, "");
    network_run(&network, HOUR);
    for (uint64_t id = 0; id < INCOMING_QUERIES_MAX; id++) {
        assert_non_null(answers_add_query(node_of(0), id, &asker, network.now + HOUR));
    }
    assert_null(answers_add_query(node_of(0), INCOMING_QUERIES_MAX, &asker, network.now + HOUR));
}

static bool drop_from_first(struct network *where, struct datagram *datagram) {
    (void)where;
    return member_number(&datagram->from) != 0 || member_number(&datagram->to) != 2;
}

/* Rules: P42.12 */
NETWORK_TEST(restricted_queries_of_askers_that_are_gone_give_way) {
    enum { ASKER = 1, WORKER = 2 };
    signers_init(3, 1, false);
    signers_issue(ASKER, 0, "none");
    signers_issue(WORKER, 0, "none");
    network.on_reply = count_answer;
    signers_start();
    network.on_datagram = drop_from_first; /* so the worker acknowledges no answer */
    for (unsigned i = 0; i < INCOMING_QUERIES_MAX / 2; i++) {
        ask(WORKER, "selkie:version");
    }
    leave(WORKER);
    assert_int_equal(node_of(0)->queries.incoming_count, INCOMING_QUERIES_MAX / 2);
    answer_count = 0;
    ask(ASKER, "selkie:version");
    assert_int_equal(answer_count, 1);
}

/* ---- Revocations ---- */

static unsigned sent_to_added;
static uint64_t first_sent_at[3];

static bool note_sends_of_first(struct network *where, struct datagram *datagram) {
    if (member_number(&datagram->from) != 0) {
        return true;
    }
    if (is_added(&datagram->to)) {
        sent_to_added++;
    } else if (first_sent_at[member_number(&datagram->to)] == 0) {
        first_sent_at[member_number(&datagram->to)] = where->now;
    }
    return true;
}

/* Rules: P42.2 */
NETWORK_TEST(a_revocation_goes_to_old_addresses_last_and_slowly) {
    enum { FAILED = 500, RECENT = 2, RECONNECTS_MAX = 10 };
    signers_init(3, 1, false);
    network_start(&network, 0, "");
    add_failed_members(0, FAILED);
    network_run(&network, HOUR / 3);
    signers_start();
    crash(RECENT);
    network_run(&network, SELKIE_S(5));

    network.on_datagram = note_sends_of_first;
    assert_int_equal(selkie_node_revoke(node_of(0), authority_revocation(0, "old", 5)), 0);
    network_run(&network, SELKIE_MS(10));
    assert_int_not_equal(first_sent_at[RECENT], 0);

    /* A datagram for a machine that is gone stays in the socket's send buffer for up to 3 s. */
    network_run(&network, SELKIE_S(3));
    assert_in_range(sent_to_added, 60, 70 + RECONNECTS_MAX);
    network_run(&network, SELKIE_S(25));
    assert_true(sent_to_added >= FAILED);
    assert_int_equal(node_of(0)->revocations.announcement.size, 0);
}

/* ---- Flapping ---- */

static bool has_metric(const char *line) {
    static char text[1 << 16];
    assert_true(selkie_node_metrics(node_of(0), text, sizeof text) < sizeof text);
    return strstr(text, line) != NULL;
}

static void fail_and_start_as(const char *name) {
    network_crash(&network, 1);
    RUN_UNTIL(network_status(&network, 0, 1) == SELKIE_MEMBER_FAILED, SELKIE_S(60));
    network.options.name = name;
    network_date(&network, 1);
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
}

NETWORK_TEST(another_machine_at_the_address_of_a_failed_member_is_no_flap) {
    network_init(&network, 2, 1);
    start(0, "");
    join_with_tags(1); /* the first member needs the name, which arrives with the tags */
    fail_and_start_as("other");
    assert_true(has_metric("selkie_members_flapped_total 0\n"));
    fail_and_start_as("other");
    assert_true(has_metric("selkie_members_flapped_total 1\n"));

    /* The same process comes back after a network partition. */
    network.partition = 1;
    RUN_UNTIL(network_status(&network, 0, 1) == SELKIE_MEMBER_FAILED, SELKIE_S(60));
    network.partition = 0;
    RUN_UNTIL(has_metric("selkie_members_flapped_total 2\n"), SELKIE_S(60));
}

NETWORK_TEST(with_credentials_only_the_same_name_flaps_too) {
    signers_init(2, 1, false);
    signers_start();
    snprintf(network.members[1].credential, sizeof network.members[1].credential, "%s",
             authority_credential(0, "other", "all", 1));
    fail_and_start_as("other");
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
    assert_int_equal(selkie_node_flap_count(node_of(0)), 0);
    fail_and_start_as("other");
    assert_int_equal(selkie_node_flap_count(node_of(0)), 1);
}

NETWORK_TEST(the_return_of_a_member_that_was_forced_to_leave_is_no_flap) {
    for (unsigned forcer = 0; forcer <= 2; forcer += 2) {
        network_init(&network, 3, 1);
        start(0, "");
        join(1);
        join(2);
        network_run(&network, SELKIE_S(5));
        fail_and_start_as("m1");
        network_crash(&network, 1);
        network_run(&network, SELKIE_S(60));
        assert_int_equal(selkie_node_force_leave(node_of(forcer), &network.members[1].address), 0);
        RUN_UNTIL(network_status(&network, 0, 1) == SELKIE_MEMBER_LEFT, SELKIE_S(5));
        join(1);
        network_run(&network, SELKIE_S(5));
        assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
        assert_int_equal(selkie_node_flap_count(node_of(0)), 1);
        network_free(&network);
    }
}

/* ---- Reachability ---- */

static unsigned silent_count;

static void count_silent(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    for (size_t i = 0; reply->kind == SELKIE_REPLY_ANSWER && i < reply->answer_size; i++) {
        if (((const char *)reply->answer)[i] == ' ') { /* one precedes each address */
            silent_count++;
        }
    }
}

NETWORK_TEST(a_reachability_test_pings_few_of_the_old_failures_and_lists_all) {
    enum { FAILED = 500, PINGED = 16, PINGS = 5 };
    network_init(&network, 1, 1);
    network.on_reply = count_silent;
    start(0, "");
    add_failed_members(0, FAILED);
    network_run(&network, HOUR / 3);
    const uint64_t sent = network.members[0].sent;
    ask(0, "selkie:reach");
    network_run(&network, SELKIE_S(10));
    assert_in_range(network.members[0].sent - sent, PINGED * PINGS, PINGED * PINGS + 10);
    assert_int_equal(silent_count, FAILED);
}

static bool pass_only_pings(struct network *where, struct datagram *datagram) {
    (void)where;
    const unsigned char kind = datagram->bytes[SELKIE_CLUSTER_PREFIX];
    return kind == PAYLOAD_WHO || kind == PAYLOAD_ME;
}

NETWORK_TEST(a_reachability_test_pings_the_latest_of_the_old_failures) {
    enum { FAILED = 100 };
    network_init(&network, 2, 1);
    network.on_reply = count_silent;
    start(0, "");
    add_failed_members(0, FAILED);
    join(1);
    network.partition = 1;
    network_run(&network, HOUR / 3);
    network.partition = 0;
    network.on_datagram = pass_only_pings;
    silent_count = 0;
    ask(0, "selkie:reach");
    network_run(&network, SELKIE_S(10));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
    assert_int_equal(silent_count, FAILED);
}
