/* The links of the key-value store: the tree, repairs, being synced, waiting and leaving. */
#include "node/kv/stores.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "node/kv/link_receiver.h"

#define LIMIT SELKIE_KV_SIZE_DEFAULT
#define YEAR_S (INT64_C(365) * 86400)

/* ---- The tree and its links ---- */

/* Rules: P39.12 */
static void members_form_a_tree_that_survives_its_root(void **state) {
    (void)state;
    stores_init(20, LIMIT);
    for (unsigned i = 0; i < 20; i++) {
        stores_start(i, 0);
        stores_run(SELKIE_S(1));
        assert_int_equal(stores_parent(i), i > 0 ? ((int)i - 1) / 8 : -1);
    }
    stores_set(19, "a", "1");
    assert_true(stores_until_equal(SELKIE_S(1)) <= SELKIE_MS(10));
    stores_crash(0);
    stores_set(2, "a", "2");
    stores_until_equal(SELKIE_S(8));
    assert_int_equal(stores_parent(2), 1);
    assert_int_equal(stores_parent(19), 2); /* whose rank is now 1, where 2 would be ideal */
}

/* Rules: P39.13 */
static void a_member_whose_parent_is_silent_or_full_takes_another(void **state) {
    (void)state;
    stores_init(4, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_start(2, 0);
    while (stores_parent(2) != 0) {
        stores_run(SELKIE_MS(1));
    }
    stores_cut(0, 2);
    stores_run(SELKIE_MS(2300));
    assert_int_equal(stores_parent(2), 1);
    stores_cut(0, 0);
    stores_run(SELKIE_S(3));
    struct selkie_inet stranger = network_address("10.9.9.9:1");
    for (uint64_t i = 0; i < 50; i++) {
        selkie_inet_set_generation(&stranger, i + 1);
        kv_links_receive(stores_node(0), &stranger, 1, "\0\x01\x01\0", 4);
    }
    assert_int_equal(stores_status(0).links, 36);
    stores_start(3, 0);
    stores_run(SELKIE_MS(1000));
    assert_true(stores_parent(3) > 0 && stores_status(3).is_synced);
    stores_run(SELKIE_S(2));
    assert_int_equal(stores_status(0).links, 1);
}

/* Rules: P39.14 */
static void a_write_is_sent_at_once_and_later_writes_share_frames(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    stores_set(1, "a", "1");
    stores_run(SELKIE_MS(2));
    assert_string_equal(stores_get(0, "a"), "1");
    const uint64_t sent = stores_link(1, 0)->session.sent_count, echoed = stores_link(0, 1)->session.sent_count;
    for (unsigned i = 0; i < 100; i++) {
        stores_fill(1, i, 1, 10);
        stores_run(SELKIE_MS(1));
    }
    assert_int_equal(stores_link(1, 0)->session.sent_count - sent, 5);
    stores_fill(1, 0, 2, 10000);
    stores_run(1);
    assert_int_equal(stores_link(1, 0)->session.sent_count - sent, 6);
    assert_int_equal(stores_link(0, 1)->session.sent_count, echoed);
}

/* Rules: P39.14 */
static void a_member_that_catches_up_gets_the_senders_own_writes_first(void **state) {
    (void)state;
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_fill(1, 0, 100, 10000);
    stores_until_equal(SELKIE_S(5));
    stores_set(0, stores_key(0), "new");
    stores_start(2, 0);
    while (stores_status(2).entries == 0) {
        stores_run(100);
    }
    assert_true(stores_status(2).entries < 100);
    assert_string_equal(stores_get(2, stores_key(0)), "new");
}

/* Rules: P39.14 */
static void a_slow_neighbour_costs_no_memory(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    const size_t bytes = stores.hosts[0].memory.bytes;
    stores.network.members[1].paused_until = stores.network.now + SELKIE_S(2);
    for (unsigned i = 0; i < 200; i++) {
        stores_fill(0, 0, 1, 16000);
        stores_run(SELKIE_MS(10));
        assert_true(stores.hosts[0].memory.bytes < bytes + (400 << 10));
    }
    stores_until_equal(SELKIE_S(5));
}

/* Rules: P39.1, P39.14 */
static void a_link_starts_again_after_a_lost_frame_or_an_invalid_record(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    stores_link(0, 1)->session.sent_count++;
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(50));
    assert_string_equal(stores_list(1), "");
    stores_until_equal(SELKIE_MS(200));
    stores_run(SELKIE_MS(100));
    stores_inject(1, 0, "\x06\x02\0\0\0\0\0\0\0\0\x01\x01\0b\x01\x01\0\n\0\0", 20);
    stores_set(0, "c", "3");
    stores_until_equal(SELKIE_S(11));
    stores_expect_everywhere("a=1 c=3");
    assert_int_equal(stores_stats(1).ignored_invalid, 1);
}

static void hold_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
}

/* Rules: P39.14 */
static void links_do_not_wait_for_a_program_that_handles_no_messages(void **state) {
    (void)state;
    static const char payload[60000];
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = payload, .payload_size = sizeof payload};
    stores_init(2, LIMIT);
    stores.network.on_message = hold_message;
    stores.network.confirms_messages = true;
    stores.network.options.max_incoming_bytes = stores.network.options.max_outgoing_bytes = 1;
    stores_start(0, 0);
    stores_start(1, 0);
    stores_run(SELKIE_S(1));
    while (selkie_node_send(stores_node(0), node_self(stores_node(1)), &message) == 0) {
        stores_run(SELKIE_MS(100));
    }
    stores_fill(0, 0, 50, 10000);
    stores_until_equal(SELKIE_S(2));
}

/* Rules: P39.15 */
static void a_delta_after_a_gap_is_ignored_and_the_sender_is_corrected_once(void **state) {
    (void)state;
    struct selkie_kv_entry entry;
    stores_form(2, LIMIT);
    stores_set(0, "a", "1");
    assert_true(selkie_node_kv_get(stores_node(0), "a", &entry));
    stores_link(0, 1)->backlog.cells[kv_writer_find(stores_node(0), entry.writer)->index].time = entry.time;
    const uint64_t sent = stores_link(1, 0)->session.sent_count;
    stores_inject_delta(1, 0, (struct kv_range){2, 5, 6}, "x", "1");
    stores_run(SELKIE_MS(100));
    stores_inject_delta(1, 0, (struct kv_range){2, 6, 7}, "y", "1");
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores_link(1, 0)->session.sent_count, sent + 1);
    assert_string_equal(stores_list(1), "");
    stores_set(0, "b", "2");
    stores_run(SELKIE_MS(100));
    stores_expect_everywhere("a=1 b=2");
}

/* Rules: P39.15 */
static void a_delta_that_passes_over_our_time_is_ignored(void **state) {
    (void)state;
    stores_form(2, LIMIT);
    stores_inject_delta(1, 0, (struct kv_range){2, 0, 5}, "a", "1");
    stores_inject_delta(1, 0, (struct kv_range){2, 3, 9}, "b", "2");
    assert_string_equal(stores_list(1), "a=1");
    assert_int_equal(stores_link(1, 0)->backlog.corrections.count, 1);
    stores_inject(1, 0, "\x0c\x02\0\0\0\0\0\0\0\0\0\x09", 12); /* an empty list */
    assert_string_equal(stores_list(1), "a=1");
}

/* Rules: P39.17 */
static void digests_repair_a_path_that_fails_while_both_members_are_alive(void **state) {
    (void)state;
    stores_form(4, LIMIT);
    stores_run(SELKIE_S(20));
    assert_int_equal(stores_stats(0).kv_repairs + stores_stats(3).kv_repairs, 0);
    stores_cut(0, 3);
    stores_set(1, "a", "1");
    stores_until_equal(SELKIE_S(30));
    stores_run(SELKIE_S(3));
    assert_true(stores_parent(3) > 0);
    assert_int_equal(stores_status(3).links, 1);
    stores_set(1, "a", "2");
    stores_until_equal(SELKIE_MS(50));
}

/* Rules: P39.18 */
static void an_empty_store_does_not_pass_for_the_truth(void **state) {
    (void)state;
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, 100, 10000);
    stores_run(SELKIE_MS(14900));
    assert_false(stores_status(0).is_synced);
    stores_run(SELKIE_MS(200));
    assert_int_equal(stores.hosts[0].synced_calls, 1);
    stores.network.delay_us = SELKIE_MS(300);
    stores_start(1, -YEAR_S); /* so it is the oldest */
    stores_start(2, 0);
    for (unsigned step = 0; step < 600; step++) {
        stores_run(SELKIE_MS(100));
        for (unsigned i = 1; i <= 2; i++) {
            assert_true(!stores_status(i).is_synced || stores_status(i).entries == 100);
        }
    }
    assert_int_equal(stores.hosts[1].synced_calls + stores.hosts[2].synced_calls, 2);
}

/* Rules: P39.18 */
static void the_oldest_of_a_new_cluster_is_synced_after_a_short_wait(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    assert_in_range(stores_until_equal(SELKIE_S(5)), SELKIE_MS(1500), SELKIE_MS(2200));
}

static void start_with_seeds(unsigned member, const char *seeds) {
    stores_start(member, 0);
    assert_int_equal(selkie_node_join(stores_node(member), seeds), 0);
}

/* Rules: P39.18 */
static void an_empty_store_waits_for_its_seeds(void **state) {
    (void)state;
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(1));
    stores_crash(0);
    stores_start(1, 0);
    const struct selkie_kv_entry reserved = {
        .struct_size = sizeof reserved, .key = "selkie/a", .value = "", .may_be_reserved = true};
    assert_int_equal(selkie_node_kv_set(stores_node(1), &reserved), 0);
    stores_run(SELKIE_S(30));
    assert_true(!stores_status(1).is_synced && stores_status(1).are_seeds_silent);
    start_with_seeds(2, "10.0.0.2");
    stores_run(SELKIE_S(30));
    assert_false(stores_status(1).is_synced || stores_status(2).is_synced);
    stores.network.delay_us = SELKIE_MS(50);
    stores_start(0, 0); /* the youngest, so the oldest has to wait for its link */
    for (unsigned step = 0; !stores_status(1).is_synced; step++) {
        assert_true(step < 2000);
        stores_run(SELKIE_MS(10));
    }
    assert_string_equal(stores_get(1, "a"), "1");
    stores_crash(0);
    stores_run(SELKIE_S(30));
    assert_false(stores_status(1).are_seeds_silent);
}

/* Rules: P39.18 */
static void silent_seeds_hold_up_only_an_empty_store(void **state) {
    (void)state;
    stores_init(4, LIMIT);
    for (unsigned i = 1; i <= 3; i++) {
        stores_start(i, 0);
    }
    stores_set(1, "a", "1"); /* before and after the reserved keys */
    stores_set(2, "z", "1");
    assert_int_equal(stores_try(3, "here", "1", 0, true), 0); /* which says nothing about the shared entries */
    stores_run(SELKIE_S(16));
    assert_true(stores_status(1).is_synced && stores_status(2).is_synced && !stores_status(3).is_synced);
    assert_int_equal(selkie_node_join(stores_node(3), "10.0.0.4"), 0);
    stores_run(SELKIE_S(2));
    assert_true(stores_status(3).is_synced);
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(network_logged(&stores.network, i, "may be outdated"), i < 3);
    }
}

/* Rules: P39.18 */
static void the_oldest_is_not_synced_if_an_older_member_has_just_appeared(void **state) {
    (void)state;
    stores_init(3, LIMIT);
    start_with_seeds(1, "10.0.0.3");
    start_with_seeds(2, "10.0.0.2");
    stores_run(SELKIE_S(1));
    const struct kv *kv = stores_node(1)->kv;
    assert_true(kv->topology.is_oldest && !kv->topology.is_alone && kv->has_reached_seed);
    const uint64_t due = kv_max(kv->topology.since, kv->seed_reached_at) + SELKIE_MS(1500);
    stores_run(due - SELKIE_MS(50) - stores.network.now);
    stores_start(0, -YEAR_S);
    stores_set(0, "a", "1");
    assert_int_equal(selkie_node_join(stores_node(0), "10.0.0.2"), 0);
    for (unsigned step = 0; !stores_status(1).is_synced; step++) {
        assert_true(step < 500);
        stores_run(SELKIE_MS(10));
    }
    assert_string_equal(stores_get(1, "a"), "1");
}

static bool refuse_store_traffic(struct network *network, struct datagram *datagram) {
    const unsigned char *payload = datagram->bytes + SELKIE_CLUSTER_PREFIX;
    if (selkie_inet_same_address(&datagram->to, &network->members[0].address)) {
        assert_true(payload[0] != PAYLOAD_KV_DIGEST && payload[0] != PAYLOAD_KV_TIMES && payload[0] != PAYLOAD_SEGMENT);
    }
    return true;
}

/* Rules: P39.19 */
static void a_member_without_the_store_gets_nothing(void **state) {
    (void)state;
    stores_init(3, 0);
    stores.network.on_datagram = refuse_store_traffic;
    stores_start(0, 0);
    stores.network.options.kv_size = LIMIT;
    stores_start(1, 0);
    stores_start(2, 0);
    stores_set(2, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(2), 0, NULL), 0);
    stores_run(SELKIE_S(60));
    assert_string_equal(stores_list(1), "a=1");
    assert_true(stores.hosts[2].waits == 1 && stores.hosts[2].waited.error == 0);
}

/* ---- Waiting and leaving ---- */

static int wait_for_writes(unsigned member) {
    const struct stores_host *host = &stores.hosts[member];
    const unsigned waits = host->waits;
    uint64_t id = 0;
    assert_int_equal(selkie_node_kv_wait(stores_node(member), SELKIE_S(2), &id), 0);
    assert_int_equal(host->waits, waits);
    for (unsigned ms = 0; host->waits == waits; ms++) {
        assert_true(ms <= 2000);
        stores_run(SELKIE_MS(1));
    }
    assert_int_equal(host->waited.wait, id);
    return host->waited.error;
}

/* Rules: P39.25 */
static void a_wait_ends_when_the_file_and_all_members_have_the_writes(void **state) {
    (void)state;
    stores_form(12, LIMIT);
    assert_int_equal(wait_for_writes(11), 0);
    stores.network.loss_percent = 5;
    for (unsigned round = 0; round < 12; round++) {
        stores_set(11, "a", "1");
        assert_int_equal(stores_try(11, "e", "2", 0, true), 0);
        if (round % 2 == 1) {
            stores_delete(11, "a");
        }
        assert_int_equal(wait_for_writes(11), 0);
        stores_expect_everywhere(round % 2 == 1 ? "e@11=2" : "a=1 e@11=2");
        assert_true(stores_status(11).is_flushed && stores.hosts[11].synced_size == stores.hosts[11].file.size);
    }
}

/* Rules: P39.25 */
static void a_wait_names_what_is_missing(void **state) {
    (void)state;
    struct stores_host *host = &stores.hosts[1];
    stores_form(3, LIMIT);
    host->disk_error = "no space left";
    stores_set(1, "a", "1");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_KV_NOT_STORED);
    host->disk_error = NULL;
    assert_int_equal(wait_for_writes(1), 0);
    stores.network.members[2].paused_until = stores.network.now + SELKIE_MS(2500);
    stores_set(1, "a", "2");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(host->waited.missing_total, 1);
    assert_memory_equal(&host->missing, node_self(stores_node(2)), sizeof host->missing);
    host->is_disk_slow = true;
    stores_set(1, "a", "3");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_KV_NOT_STORED);
    for (unsigned i = 0; i <= SELKIE_KV_WAITS_MAX; i++) {
        assert_int_equal(selkie_node_kv_wait(stores_node(1), 0, NULL),
                         i < SELKIE_KV_WAITS_MAX ? 0 : SELKIE_NODE_E_BUSY);
    }
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(1)), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(host->waits, 4 + SELKIE_KV_WAITS_MAX);
    assert_int_equal(host->waited.error, SELKIE_NODE_E_LEAVING);
}

/* Rules: P39.25 */
static void a_wait_does_not_succeed_before_the_node_has_joined(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(1, 0);
    stores_set(1, "a", "1");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_KV_UNCONFIRMED);
}

/* The node stops using the writer, and then cannot tell who has the writes that it keeps. */
/* Rules: P39.25 */
static void the_next_wait_fails_after_a_restore_that_has_dropped_nothing(void **state) {
    (void)state;
    struct selkie_kv_entry entry;
    stores_form(2, LIMIT);
    stores_set(1, "a", "1");
    assert_true(selkie_node_kv_get(stores_node(1), "a", &entry));
    stores_run(SELKIE_MS(200));
    stores_inject_delta(1, 0, (struct kv_range){entry.writer, 0, entry.time}, NULL, NULL); /* it has the write */
    stores_inject_delta(1, 0, (struct kv_range){entry.writer, entry.time, entry.time + 1}, NULL, NULL);
    assert_string_equal(stores_get(1, "a"), "1");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_RESET);
}

/* Rules: P39.25 */
static void the_next_wait_reports_writes_that_a_restore_has_dropped(void **state) {
    (void)state;
    struct selkie_kv_entry entry;
    stores_form(2, LIMIT);
    stores_cut(0, 1);
    stores_set(1, "a", "1");
    assert_true(selkie_node_kv_get(stores_node(1), "a", &entry));
    stores_inject_delta(1, 0, (struct kv_range){entry.writer, 0, entry.time - 1}, NULL, NULL); /* another history */
    stores_run(SELKIE_MS(200));
    assert_string_equal(stores_get(1, "a"), "-");
    stores_cut(0, 0);
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_RESET);
    stores_set(1, "a", "2");
    assert_int_equal(wait_for_writes(1), 0);
    stores_expect_everywhere("a=2");
}

/* Rules: P39.27 */
static void a_stalled_member_does_not_confirm_a_write_whose_replacement_it_lacks(void **state) {
    (void)state;
    stores_init(3, 20000);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_fill(0, 0, 9, 1000);
    stores_set(1, "a", "1");
    stores_until_equal(SELKIE_S(5));
    stores_set(0, "a", "2");
    stores.network.options.kv_size = 4000;
    stores_start(2, 0);
    stores_run(SELKIE_S(2));
    assert_string_equal(stores_get(2, "a"), "-");
    assert_int_equal(wait_for_writes(1), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_memory_equal(&stores.hosts[1].missing, node_self(stores_node(2)), sizeof(struct selkie_inet));
    stores_delete(0, stores_key(0));
    stores_delete(0, stores_key(1));
    stores_run(SELKIE_S(25));
    assert_int_equal(wait_for_writes(1), 0);
    assert_string_equal(stores_get(2, "a"), "2");
}

/* Rules: P39.27 */
static void a_wait_for_a_delete_without_a_tombstone_includes_anti_entropy(void **state) {
    (void)state;
    stores_form(12, SELKIE_KV_SIZE_MIN);
    for (unsigned round = 0; round < 3; round++) { /* digests come at most once a second */
        stores_set(11, "a", "1");
        assert_int_equal(wait_for_writes(11), 0);
        stores_delete(11, "a");
        stores_delete(11, "x");
        stores_delete(11, "y");
        assert_int_equal(wait_for_writes(11), 0);
        stores_expect_everywhere("");
    }
}

/* Rules: P39.27 */
static void a_wait_for_a_delete_includes_a_member_where_the_value_expires_late(void **state) {
    (void)state;
    stores_form(3, SELKIE_KV_SIZE_MIN);
    stores.network.members[2].paused_until = stores.network.now + SELKIE_MS(900); /* the TTL counts from the arrival */
    assert_int_equal(stores_try(1, "a", "1", SELKIE_S(2), false), 0);
    stores_run(SELKIE_MS(2100));
    assert_string_equal(stores_get(0, "a"), "-");
    assert_string_equal(stores_get(2, "a"), "1");
    stores_delete(1, "a");
    stores_delete(1, "x");
    stores_delete(1, "y");
    assert_int_equal(wait_for_writes(1), 0);
    stores_expect_everywhere("");
}

/* Rules: P39.26 */
static void a_member_that_leaves_at_once_stores_and_passes_on_its_writes(void **state) {
    (void)state;
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_fill(1, 0, 50, 10000);
    assert_int_equal(selkie_node_leave(stores_node(1), SELKIE_S(60)), 0);
    assert_int_equal(stores_try(1, "a", "1", 0, false), SELKIE_NODE_E_LEAVING);
    for (unsigned ms = 0; !stores.network.members[1].left; ms++) {
        assert_true(ms < 2000);
        stores_run(SELKIE_MS(1));
    }
    assert_int_equal(stores_status(0).entries, 50);
    assert_true(stores.hosts[1].synced_size > 500000);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(members_form_a_tree_that_survives_its_root, stores_free),
        cmocka_unit_test_teardown(a_member_whose_parent_is_silent_or_full_takes_another, stores_free),
        cmocka_unit_test_teardown(a_write_is_sent_at_once_and_later_writes_share_frames, stores_free),
        cmocka_unit_test_teardown(a_member_that_catches_up_gets_the_senders_own_writes_first, stores_free),
        cmocka_unit_test_teardown(a_slow_neighbour_costs_no_memory, stores_free),
        cmocka_unit_test_teardown(a_link_starts_again_after_a_lost_frame_or_an_invalid_record, stores_free),
        cmocka_unit_test_teardown(links_do_not_wait_for_a_program_that_handles_no_messages, stores_free),
        cmocka_unit_test_teardown(a_delta_after_a_gap_is_ignored_and_the_sender_is_corrected_once, stores_free),
        cmocka_unit_test_teardown(a_delta_that_passes_over_our_time_is_ignored, stores_free),
        cmocka_unit_test_teardown(digests_repair_a_path_that_fails_while_both_members_are_alive, stores_free),
        cmocka_unit_test_teardown(an_empty_store_does_not_pass_for_the_truth, stores_free),
        cmocka_unit_test_teardown(the_oldest_of_a_new_cluster_is_synced_after_a_short_wait, stores_free),
        cmocka_unit_test_teardown(an_empty_store_waits_for_its_seeds, stores_free),
        cmocka_unit_test_teardown(silent_seeds_hold_up_only_an_empty_store, stores_free),
        cmocka_unit_test_teardown(the_oldest_is_not_synced_if_an_older_member_has_just_appeared, stores_free),
        cmocka_unit_test_teardown(a_member_without_the_store_gets_nothing, stores_free),
        cmocka_unit_test_teardown(a_wait_ends_when_the_file_and_all_members_have_the_writes, stores_free),
        cmocka_unit_test_teardown(a_wait_names_what_is_missing, stores_free),
        cmocka_unit_test_teardown(a_wait_does_not_succeed_before_the_node_has_joined, stores_free),
        cmocka_unit_test_teardown(the_next_wait_fails_after_a_restore_that_has_dropped_nothing, stores_free),
        cmocka_unit_test_teardown(the_next_wait_reports_writes_that_a_restore_has_dropped, stores_free),
        cmocka_unit_test_teardown(a_stalled_member_does_not_confirm_a_write_whose_replacement_it_lacks, stores_free),
        cmocka_unit_test_teardown(a_wait_for_a_delete_without_a_tombstone_includes_anti_entropy, stores_free),
        cmocka_unit_test_teardown(a_wait_for_a_delete_includes_a_member_where_the_value_expires_late, stores_free),
        cmocka_unit_test_teardown(a_member_that_leaves_at_once_stores_and_passes_on_its_writes, stores_free),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
