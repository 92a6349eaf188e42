/* The list of peers, and the changes that keep a set by name right. */
#include "node/members/signers.h"

#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "common/node_calls.h"
#include "common/test.h"
#include "node/call.h"

enum { OBSERVER, OLD, NEW, NEWEST, MEMBERS };

static char changes[2000]; /* of the observer, without those about suspicions */
static struct memory memory;

/* Appends "NAME@NUMBER(ROLE) ". */
static void append_member(char *text, size_t size, const struct selkie_node_member *member) {
    const char *role = selkie_node_tag(member, "role");
    const size_t length = strlen(text);
    snprintf(text + length, size - length, "%s@%u(%s) ", member->name, member_number(&member->address),
             role != NULL ? role : "");
}

static const char *list_peers(void) {
    static char text[200];
    struct selkie_node_member peer;
    text[0] = '\0';
    for (struct selkie_cursor cursor = {0}; selkie_node_next_peer(node_of(OBSERVER), &cursor, &peer);) {
        append_member(text, sizeof text, &peer);
    }
    return text;
}

static struct selkie_node_member first_peer(void) {
    struct selkie_node_member peer;
    assert_true(selkie_node_next_peer(node_of(OBSERVER), &(struct selkie_cursor){0}, &peer));
    return peer;
}

static void record_change(struct member *member, enum selkie_node_change change) {
    if (member == &network.members[OBSERVER] && change != SELKIE_NODE_SUSPECTED && change != SELKIE_NODE_RECOVERED) {
        const size_t length = strlen(changes);
        snprintf(changes + length, sizeof changes - length, "%s ", selkie_node_change_name(change));
        append_member(changes, sizeof changes, &member->last);
    }
}

static void expect_changes(const char *expected) {
    assert_string_equal(changes, expected);
    changes[0] = '\0';
}

/* Replaces the member's process, if it has one. */
static void start_member(unsigned member, const char *name, const char *role) {
    if (node_of(member) != NULL) {
        network_crash(&network, member);
    }
    network.options.name = name;
    network_date(&network, member);
    network_start(&network, member, "10.0.0.1");
    assert_int_equal(selkie_node_set_tag(node_of(member), "role", role), 0);
    network_run(&network, SELKIE_S(3));
}

/* Starts the observer, whose allocations can fail, and "db" with the role "a". */
static void start_pair(void) {
    memory = (struct memory){0};
    const struct selkie_allocator allocator = memory_allocator(&memory);
    network.on_change = record_change;
    network.options.allocator = &allocator;
    network_start(&network, OBSERVER, "");
    network.options.allocator = NULL;
    start_member(OLD, "db", "a");
    changes[0] = '\0';
}

static void form_pair(void) {
    network_init(&network, MEMBERS, 1);
    start_pair();
}

static void leave_cluster(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    network_run(&network, SELKIE_S(2));
}

static void fail_member(unsigned member) {
    network_crash(&network, member);
    network_run(&network, SELKIE_S(40));
}

static void inject_gossip(struct selkie_inet identity, enum selkie_state said) {
    const struct selkie_member member = {.struct_size = sizeof member, .identity = &identity, .state = (uint8_t)said};
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_apply_many(node->engine, &member, 1, false)), 0);
}

/* Returns the identity that the observer's engine has for a member. */
static struct selkie_inet latest_run(unsigned member) {
    struct selkie_member known;
    assert_true(selkie_find(node_of(OBSERVER)->engine, &network.members[member].address, &known));
    return node_identity_of(&known);
}

/* The observer learns of a new run, which has crashed before it could send its data. */
static void restart_without_data(unsigned member) {
    struct selkie_inet identity = latest_run(member);
    if (node_of(member) != NULL) {
        network_crash(&network, member);
    }
    selkie_inet_set_generation(&identity, selkie_inet_generation(&identity) + 1);
    inject_gossip(identity, SELKIE_ALIVE);
}

static void restart_repeatedly(unsigned member, unsigned runs, uint64_t interval_us) {
    for (unsigned run = 0; run < runs; run++) {
        restart_without_data(member);
        network_run(&network, interval_us);
    }
}

/* A suspicion in this pair outlasts the wait for data. */
static void form_pair_with_long_timeout(void) {
    network_init(&network, MEMBERS, 1);
    network.options.failed_after_us = SELKIE_S(30);
    start_pair();
}

/* ---- The list ---- */

/* Rules: P31.68 */
NETWORK_TEST(a_peer_is_another_member_that_is_alive_or_suspect) {
    form_pair();
    start_member(NEW, "web", "b");
    assert_string_equal(list_peers(), "db@1(a) web@2(b) ");
    leave_cluster(NEW);
    inject_gossip(*node_self(node_of(OLD)), SELKIE_SUSPECT);
    assert_string_equal(list_peers(), "db@1(a) ");
    assert_int_equal(first_peer().status, SELKIE_MEMBER_SUSPECT);
    fail_member(OLD);
    assert_string_equal(list_peers(), "");
}

NETWORK_TEST(the_list_of_all_members_also_has_those_that_are_no_peers) {
    form_pair();
    fail_member(OLD);
    network.on_datagram = drop_member_data;
    start_member(NEW, "web", "b");
    char text[100] = "";
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(node_of(OBSERVER), &cursor, &member);) {
        append_member(text, sizeof text, &member);
    }
    assert_string_equal(text, "@0() db@1(a) @2() ");
    assert_string_equal(list_peers(), "");
}

/* Rules: P31.68 */
NETWORK_TEST(a_member_that_restarts_stays_listed_as_its_previous_run_until_restarted) {
    form_pair();
    assert_int_equal(offer_service(node_of(OLD), "sql", 5432, true), 0);
    network_run(&network, SELKIE_S(3));
    expect_changes("services db@1(a) ");
    const struct selkie_inet previous_run = first_peer().address;
    restart_without_data(OLD);
    struct selkie_node_member peer = first_peer();
    struct selkie_node_instance instance;
    assert_string_equal(list_peers(), "db@1(a) ");
    assert_memory_equal(&peer.address, &previous_run, sizeof previous_run);
    assert_true(selkie_node_next_instance(&peer, &(struct selkie_cursor){0}, &instance));
    assert_string_equal(instance.service, "sql");

    start_member(OLD, "db", "b");
    expect_changes("restarted db@1(b) ");
    peer = first_peer();
    assert_string_equal(list_peers(), "db@1(b) ");
    assert_memory_equal(&peer.address, node_self(node_of(OLD)), sizeof peer.address);
}

static void record_list(struct member *member, enum selkie_node_change change) {
    if (member == &network.members[OBSERVER]) {
        snprintf(changes, sizeof changes, "%s: %s", selkie_node_change_name(change), list_peers());
    }
}

/* Rules: P31.68 */
NETWORK_TEST(the_list_has_every_change_that_the_program_has_received) {
    form_pair();
    network.on_change = record_list;
    start_member(NEW, "web", "b");
    expect_changes("joined: db@1(a) web@2(b) ");
    leave_cluster(OLD);
    expect_changes("left: web@2(b) ");
}

/* Rules: P31.68, P31.47 */
NETWORK_TEST(a_member_that_is_reported_without_its_data_is_listed_once_that_has_arrived) {
    form_pair();
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", NULL);
    start_member(NEW, "web", "b");
    network_run(&network, SELKIE_S(10));
    expect_changes("failed db@1(a) joined @1() joined @2() ");
    assert_string_equal(list_peers(), "");
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(90));
    assert_non_null(strstr(changes, "updated db@1() "));
    assert_non_null(strstr(changes, "updated web@2(b) "));
    assert_string_equal(list_peers(), "db@1() web@2(b) ");
}

/* Rules: P31.68, P31.46 */
NETWORK_TEST(a_new_run_is_not_listed_with_the_data_of_the_member_that_failed_at_its_address) {
    form_pair();
    fail_member(OLD);
    network.on_datagram = drop_member_data;
    start_member(OLD, "web", "b");
    network_run(&network, SELKIE_S(10));
    expect_changes("failed db@1(a) joined db@1(a) ");
    assert_string_equal(list_peers(), "");
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(90));
    assert_string_equal(list_peers(), "web@1(b) ");
}

/* A program that reads the list at each change must not miss it.
 * Rules: P31.68 */
NETWORK_TEST(late_data_that_has_nothing_new_is_reported_when_the_peer_enters_the_list) {
    form_pair();
    fail_member(OLD);
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", "a");
    network_run(&network, SELKIE_S(10));
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(90));
    expect_changes("failed db@1(a) joined db@1(a) updated db@1(a) ");
}

/* Rules: P31.68 */
NETWORK_TEST(the_node_keeps_the_list_also_for_a_host_without_changed) {
    network_init(&network, MEMBERS, 1);
    network.is_deaf = true;
    start_pair();
    start_member(NEW, "db", "b");
    fail_member(OLD);
    assert_string_equal(list_peers(), "db@2(b) ");
}

/* ---- Restarts without data ---- */

/* Rules: P31.69 */
NETWORK_TEST(a_peer_without_new_data_is_suspected_and_fails_as_its_previous_run) {
    form_pair_with_long_timeout();
    const struct member *observer = &network.members[OBSERVER];
    const struct selkie_inet previous_run = first_peer().address;
    restart_without_data(OLD);
    network_run(&network, SELKIE_S(5));
    inject_gossip(latest_run(OLD), SELKIE_SUSPECT);
    network_run(&network, SELKIE_S(25) + SELKIE_MS(100)); /* it is only suspect, so it keeps its 30 s from then */
    expect_changes("");
    assert_int_equal(observer->changes[SELKIE_NODE_SUSPECTED], 1);
    assert_memory_equal(&observer->last.address, &previous_run, sizeof previous_run);
    assert_int_equal(first_peer().status, SELKIE_MEMBER_SUSPECT);
    network_run(&network, SELKIE_S(60));
    expect_changes("failed db@1(a) ");
    assert_memory_equal(&observer->last.address, &previous_run, sizeof previous_run);
}

/* Rules: P31.69 */
NETWORK_TEST(a_new_run_that_is_first_heard_of_as_left_ends_the_previous_run) {
    form_pair();
    struct selkie_inet identity = *node_self(node_of(OLD));
    network_crash(&network, OLD);
    selkie_inet_set_generation(&identity, selkie_inet_generation(&identity) + 1);
    const struct selkie_member left = {.struct_size = sizeof left,
                                       .identity = &identity,
                                       .incarnation = UINT16_MAX,
                                       .state = SELKIE_DOWN,
                                       .flags = SELKIE_LEFT};
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_apply_many(node->engine, &left, 1, false)), 0);
    expect_changes("left db@1(a) ");
}

/* Rules: P31.69 */
NETWORK_TEST(a_peer_in_a_crash_loop_fails_once_after_ten_seconds_and_joins_when_it_runs_again) {
    form_pair_with_long_timeout();
    restart_repeatedly(OLD, 99, SELKIE_MS(100)); /* too fast for any probe */
    expect_changes("");
    assert_string_equal(list_peers(), "db@1(a) ");
    restart_repeatedly(OLD, 2, SELKIE_MS(100));
    expect_changes("failed db@1(a) ");
    assert_int_equal(network.members[OBSERVER].changes[SELKIE_NODE_SUSPECTED], 1);
    assert_string_equal(list_peers(), "");
    restart_repeatedly(OLD, 10, SELKIE_S(4));
    expect_changes("");
    start_member(OLD, "db", "b");
    expect_changes("joined db@1(b) ");
}

/* Rules: P31.69 */
NETWORK_TEST(a_crash_loop_whose_runs_are_suspected_fails_soon_after_the_first_restart_after_ten_seconds) {
    form_pair_with_long_timeout();
    for (unsigned run = 0; run < 3; run++) {
        restart_without_data(OLD);
        inject_gossip(latest_run(OLD), SELKIE_SUSPECT);
        network_run(&network, run < 2 ? SELKIE_S(7) : SELKIE_MS(1900));
    }
    expect_changes("");
    network_run(&network, SELKIE_MS(200));
    expect_changes("failed db@1(a) ");
}

/* A host that forces failed members to leave would expel the healthy run.
 * Rules: P31.69 */
NETWORK_TEST(a_healthy_run_within_the_failure_timeout_of_a_dead_one_is_no_failure) {
    form_pair_with_long_timeout();
    restart_without_data(OLD);
    network_run(&network, SELKIE_S(20));
    start_member(OLD, "db", "b");
    expect_changes("restarted db@1(b) ");
}

/* Rules: P31.69 */
NETWORK_TEST(after_one_restart_the_data_may_be_late_for_the_failure_timeout) {
    form_pair_with_long_timeout();
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", "b");
    network_run(&network, SELKIE_S(26));
    expect_changes("");
    network_run(&network, SELKIE_S(2));
    expect_changes("failed db@1(a) joined @1() ");
}

/* Rules: P31.69 */
NETWORK_TEST(a_crash_loop_that_ends_for_good_has_no_second_failure) {
    form_pair_with_long_timeout();
    restart_repeatedly(OLD, 12, SELKIE_S(1));
    inject_gossip(latest_run(OLD), SELKIE_SUSPECT);
    network_run(&network, SELKIE_S(300));
    struct selkie_node_member member;
    assert_true(selkie_node_find(node_of(OBSERVER), &network.members[OLD].address, &member));
    assert_int_equal(member.status, SELKIE_MEMBER_FAILED);
    expect_changes("failed db@1(a) ");
}

/* Rules: P31.69 */
NETWORK_TEST(a_run_that_outlasts_a_crash_loop_joins_after_ten_seconds_even_without_data) {
    form_pair();
    restart_repeatedly(OLD, 12, SELKIE_S(1));
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", "b");
    network_run(&network, SELKIE_S(6));
    expect_changes("failed db@1(a) ");
    network_run(&network, SELKIE_S(2));
    expect_changes("joined @1() ");
}

/* Rules: P31.69 */
NETWORK_TEST(the_wait_for_a_new_run_that_was_paused_begins_again) {
    form_pair_with_long_timeout();
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", "b");
    network.members[OLD].paused_until = network.now + SELKIE_S(15);
    network_run(&network, SELKIE_S(44));
    expect_changes("");
    assert_int_equal(first_peer().status, SELKIE_MEMBER_SUSPECT); /* the previous run does not recover */
    network_run(&network, SELKIE_S(4));
    expect_changes("failed db@1(a) joined @1() ");
}

/* Rules: P31.69, P31.70, P31.51 */
NETWORK_TEST(the_changes_of_a_previous_run_come_when_there_is_memory_again) {
    form_pair_with_long_timeout();
    start_member(NEW, "db", "b");
    leave_cluster(OLD);
    changes[0] = '\0';
    restart_without_data(NEW);
    const struct selkie_inet old = latest_run(OLD);
    selkie_node *node = call_begin(node_of(OBSERVER));
    change_queue_note_gap(node);
    assert_int_equal(call_end(node, selkie_forget(node->engine, &old)), 0);
    inject_gossip(latest_run(NEW), SELKIE_SUSPECT);
    expect_changes("forgotten db@1(a) ");
    assert_int_equal(first_peer().status, SELKIE_MEMBER_ALIVE);
    network_run(&network, SELKIE_MS(1100));
    expect_changes("updated db@2(b) ");
    assert_int_equal(first_peer().status, SELKIE_MEMBER_SUSPECT);
}

/* ---- Names ---- */

/* Rules: P31.69 */
NETWORK_TEST(another_name_at_the_address_of_a_peer_is_a_restart_and_no_failure) {
    form_pair();
    start_member(OLD, "web", "b");
    network_run(&network, SELKIE_S(30));
    expect_changes("restarted web@1(b) ");
    assert_string_equal(list_peers(), "web@1(b) ");
}

/* Rules: P31.70 */
NETWORK_TEST(updated_follows_an_end_for_the_peer_with_that_name_and_the_highest_generation) {
    form_pair();
    start_member(NEW, "db", "b");
    start_member(NEWEST, "db", "c");
    network_run(&network, SELKIE_S(40)); /* so that they do not replace each other */
    changes[0] = '\0';
    const struct selkie_inet old = *node_self(node_of(OLD));
    leave_cluster(OLD);
    expect_changes("left db@1(a) updated db@3(c) ");
    start_member(NEW, "db", "d");
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_int_equal(call_end(node, selkie_forget(node->engine, &old)), 0);
    expect_changes("restarted db@2(d) forgotten db@1(a) updated db@2(d) ");
    fail_member(NEW);
    expect_changes("failed db@2(d) updated db@3(c) ");
}

/* Rules: P31.70 */
NETWORK_TEST(updated_follows_another_name_at_an_address_for_the_peer_that_has_the_former_name) {
    form_pair();
    start_member(NEW, "db", "b");
    start_member(OLD, "web", "c");
    expect_changes("joined db@2(b) restarted web@1(c) updated db@2(b) ");
    start_member(OLD, "web", "d");
    expect_changes("restarted web@1(d) ");
}

/* Rules: P31.70, P31.46 */
NETWORK_TEST(a_peer_gets_its_name_back_from_a_new_run_that_joined_with_the_data_of_its_predecessor) {
    form_pair();
    start_member(NEW, "db", "b");
    fail_member(OLD);
    changes[0] = '\0';
    network.on_datagram = drop_member_data;
    start_member(OLD, "web", "c");
    network_run(&network, SELKIE_S(10));
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(90));
    expect_changes("joined db@1(a) updated web@1(c) updated db@2(b) ");
}

/* Starts two peers that have the same certificate. */
static void form_certified_twins(void) {
    network_init(&network, MEMBERS, 1);
    signer_issue(OBSERVER, "all");
    signer_issue(OLD, "all");
    memcpy(network.members[NEW].credential, network.members[OLD].credential, sizeof network.members[NEW].credential);
    network.on_change = record_change;
    start_member(OBSERVER, "m0", NULL);
    start_member(OLD, "m1", "a");
    start_member(NEW, "m1", "b");
    changes[0] = '\0';
}

/* Rules: P31.70, P41.5 */
NETWORK_TEST(updated_does_not_repeat_data_that_has_just_become_invalid) {
    form_certified_twins();
    assert_int_equal(selkie_node_revoke(node_of(OBSERVER), authority_revocation(AUTHORITY, "m1", SERIAL + 1)), 0);
    network_run(&network, SELKIE_S(1));
    expect_changes("left m1@1(a) left m1@2(b) ");
    network_free(&network);

    form_certified_twins();
    const char *credential = authority_credential(AUTHORITY + 1, "m0", "all", SERIAL);
    assert_int_equal(selkie_node_set_credential(node_of(OBSERVER), credential), 0);
    network_run(&network, SELKIE_S(1));
    expect_changes("failed m1@1(a) forgotten m1@1(a) failed m1@2(b) forgotten m1@2(b) ");
}

/* With credentials, the node forgets all data of an address when a new run appears there. */
/* Rules: P31.70 */
NETWORK_TEST(updated_also_follows_for_a_certified_peer_that_is_restarting) {
    form_certified_twins();
    restart_without_data(NEW);
    leave_cluster(OLD);
    expect_changes("left m1@1(a) updated m1@2(b) ");
}

/* Rules: P31.69, P41.5 */
NETWORK_TEST(a_certified_peer_without_new_data_is_suspected_and_withdrawn_as_its_previous_run) {
    form_certified_twins();
    leave_cluster(OLD);
    changes[0] = '\0';
    restart_without_data(NEW);
    network_run(&network, SELKIE_S(4));
    assert_int_equal(first_peer().status, SELKIE_MEMBER_SUSPECT);
    restart_repeatedly(NEW, 7, SELKIE_S(1));
    expect_changes("failed m1@2(b) forgotten @2() ");
}

/* Rules: P31.69, P31.70 */
NETWORK_TEST(the_rules_for_names_do_not_apply_to_a_host_that_wants_moves) {
    network_init(&network, MEMBERS, 1);
    network.wants_moves = true;
    start_pair();
    start_member(NEW, "db", "b");
    leave_cluster(OLD);
    start_member(NEWEST, "db", "c");
    fail_member(NEW);
    expect_changes("joined db@2(b) left db@1(a) joined db@3(c) moved db@3(c) ");
    assert_string_equal(list_peers(), "db@3(c) ");
    restart_without_data(NEWEST);
    network_run(&network, SELKIE_S(40));
    expect_changes("restarted @3() failed @3() ");
}

/* Rules: P31.68 */
NETWORK_TEST(a_host_that_wants_moves_gets_no_change_for_late_data_that_has_nothing_new) {
    network_init(&network, MEMBERS, 1);
    network.wants_moves = true;
    start_pair();
    fail_member(OLD);
    network.on_datagram = drop_member_data;
    start_member(OLD, "db", "a");
    network_run(&network, SELKIE_S(10));
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(90));
    expect_changes("failed db@1(a) joined db@1(a) ");
    assert_string_equal(list_peers(), "db@1(a) ");
}

/* Rules: P31.46 */
NETWORK_TEST(an_accusation_does_not_show_a_run_that_waits_for_its_data) {
    form_pair();
    struct selkie_notification accusation = {.kind = SELKIE_NOTIFY_MEMBER_ACCUSED};
    restart_without_data(OLD);
    selkie_node *node = call_begin(node_of(OBSERVER));
    assert_true(selkie_find(node->engine, &network.members[OLD].address, &accusation.member));
    changes_notify(node, &accusation);
    assert_int_equal(call_end(node, 0), 0);
    expect_changes("");
}

/* ---- Without memory ---- */

/* Fails one allocation during a replacement, or all from that one on. Returns false if there were fewer. */
static bool replace_without_memory(unsigned allocation, bool from_there, void (*end_member)(unsigned)) {
    form_pair();
    memory.fail_at = memory.asked + allocation;
    memory.from_there = from_there;
    start_member(NEW, "db", "b");
    end_member(OLD);
    memory.fail_at = 0;
    memory.from_there = false;
    network_run(&network, SELKIE_S(90));

    assert_string_equal(list_peers(), "db@2(b) ");
    const unsigned *counts = network.members[OBSERVER].changes;
    assert_int_equal(counts[SELKIE_NODE_JOINED] - counts[SELKIE_NODE_LEFT] - counts[SELKIE_NODE_FAILED], 1);
    assert_string_equal(strrchr(changes, '@'), "@2(b) "); /* so a set by name ends with the successor */
    network_free(&network);
    assert_int_equal(memory.blocks, 0);
    return memory.denied > 0;
}

/* Rules: P31.51, P31.68, P31.70 */
NETWORK_TEST(without_memory_the_end_and_updated_come_when_the_node_catches_up) {
    for (unsigned variant = 0; variant < 4; variant++) {
        unsigned allocation = 1;
        while (replace_without_memory(allocation, variant % 2 == 0, variant < 2 ? fail_member : leave_cluster)) {
            allocation++;
        }
        assert_true(allocation > 4); /* the labels of the new peer, and at least three changes */
    }
}
