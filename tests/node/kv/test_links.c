/* The links of the key-value store: the tree, flooding, reconciliation and repairs. */
#include "node/kv/scripted.h"

#include "node/kv/kv.h"
#include "node/kv/session.h"

/* Member 0 has so many entries and is synced, and member 1 is scripted. */
static void start_with_entries(unsigned count, uint64_t limit) {
    stores_init(2, limit);
    stores_start(0, 0);
    stores_fill(0, 0, count, 1);
    stores_until_equal(SELKIE_S(20));
    scripted_start(1, 0, 0);
}

/* ---- The tree ---- */

/* A link opens only once the parent has heard of its child. After each frame, it batches updates for 20 ms. */
static bool are_links_idle(void) {
    for (unsigned member = 0; member < stores.network.count; member++) {
        const struct kv_links *links = &stores_node(member)->kv->links;
        for (unsigned i = 0; i < links->count; i++) {
            const struct kv_link *link = links->all[i];
            if (!kv_link_is_complete(link) || stores.network.now - link->session.sent_at < SELKIE_MS(20)) {
                return false;
            }
        }
    }
    return true;
}

/* Rules: P39.12 */
STORES_TEST(members_form_a_tree_that_survives_its_root) {
    stores_init(20, LIMIT);
    for (unsigned i = 0; i < 20; i++) {
        stores_start(i, 0);
        stores_run(SELKIE_S(1));
        assert_int_equal(stores_parent(i), i > 0 ? ((int)i - 1) / 8 : -1);
    }
    STORES_UNTIL(are_links_idle(), SELKIE_S(10));
    stores_set(19, "a", "1");
    assert_true(stores_until_equal(SELKIE_S(1)) <= SELKIE_MS(10));
    stores_crash(0);
    stores_set(2, "a", "2");
    const uint64_t took_us = stores_until_equal(SELKIE_S(8)); /* a bypass or a repair link may precede the new tree */
    STORES_UNTIL(stores_parent(2) == 1, SELKIE_S(8) - took_us);
    assert_int_equal(stores_parent(19), 2); /* whose rank is now 1, where 2 would be ideal */
}

static bool refuse_store_traffic(struct network *network, struct datagram *datagram) {
    const unsigned char *payload = datagram->bytes + SELKIE_CLUSTER_PREFIX;
    if (selkie_inet_same_address(&datagram->to, &network->members[0].address)) {
        assert_true(payload[0] != PAYLOAD_KV_CONFIRMATION && payload[0] != PAYLOAD_SEGMENT);
        /* It has no data, so members that are not synced yet ask whether it is a source. */
        assert_true(payload[0] != PAYLOAD_KV_DIGEST || !stores_status(1).is_synced || !stores_status(2).is_synced);
    }
    return true;
}

/* Rules: P39.12 */
STORES_TEST(a_member_without_the_store_gets_nothing) {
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

/* Rules: P39.13 */
STORES_TEST(a_member_whose_parent_is_silent_or_full_bypasses_it) {
    stores_init(4, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_start(2, 0);
    while (stores_parent(2) != 0) {
        stores_run(stores.network.delay_us / 2); /* so that the cut comes before the answer */
    }
    stores_cut(0, 2);
    stores_run(SELKIE_MS(2300));
    assert_non_null(stores_link(2, 1));
    stores_cut(0, 0);
    stores_run(SELKIE_S(3));
    static const unsigned char open_frame[15] = {0, KV_OPEN, 1};
    struct selkie_inet stranger = network_address("10.9.9.9:1");
    for (uint64_t i = 0; i < 50; i++) {
        selkie_inet_set_generation(&stranger, i + 1);
        kv_links_receive(stores_node(0), &stranger, 1, open_frame, sizeof open_frame);
    }
    assert_int_equal(stores_status(0).links, 36);
    stores_start(3, 0);
    stores_run(SELKIE_MS(1000));
    assert_true(stores_status(3).is_synced);
    stores_run(SELKIE_S(3));
    assert_int_equal(stores_status(0).links, 3);
}

/* Rules: P39.13 */
STORES_TEST(a_member_bypasses_a_parent_that_accepts_and_then_is_silent) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    scripted_start(2, 1, -YEAR_S);
    STORES_UNTIL(scripted.records[KV_OPEN] > 0, SELKIE_S(1));
    assert_true(scripted.opening.is_child);
    scripted_send_record((struct kv_record){.type = KV_ACCEPT}, NULL, 0);
    stores_run(SELKIE_MS(4900));
    assert_false(kv_topology_has_failed(stores_node(1), node_self(stores_node(2))));
    stores_run(SELKIE_MS(300));
    assert_true(kv_topology_has_failed(stores_node(1), node_self(stores_node(2))));
    assert_non_null(stores_link(1, 0));
}

static bool is_no_segment_of_member_1(struct network *network, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->from, &network->members[1].address) ||
           datagram->bytes[SELKIE_CLUSTER_PREFIX] != PAYLOAD_SEGMENT;
}

/* Rules: P39.13 */
STORES_TEST(a_link_opens_anew_if_the_parent_keeps_sending_but_handles_nothing) {
    for (unsigned waits = 0; waits <= 1; waits++) {
        stores_form(2, LIMIT);
        stores_run(SELKIE_S(1));
        stores.network.on_datagram = is_no_segment_of_member_1;
        const uint32_t session = stores_link(1, 0)->session.id;
        stores_set(1, "a", "1");
        assert_true(!waits || selkie_node_kv_wait(stores_node(1), 0, NULL) == 0);
        for (unsigned i = 0; i < (waits ? 5 : 11); i++) {
            stores_set(0, "b", stores_key(i));
            stores_run(SELKIE_MS(500));
        }
        assert_string_not_equal(stores_get(1, "b"), "-");
        assert_int_not_equal(stores_link(1, 0)->session.id, session);
    }
}

/* ---- Flooding ---- */

/* Rules: P39.14 */
STORES_TEST(a_write_is_sent_at_once_and_later_writes_share_frames) {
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
STORES_TEST(news_goes_to_the_other_links_and_an_outdated_update_is_answered) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    scripted_start(2, 0, 0);
    scripted_connect(true, 0);
    scripted_send_value("a", "1", 5, 1);
    scripted_send_value("a", "1", 5, 1);
    stores_run(SELKIE_MS(50));
    stores_expect_everywhere("a=1");
    assert_int_equal(scripted.records[KV_UPDATE], 0);
    scripted_send_value("a", "0", 4, 1);
    assert_true(scripted.records[KV_UPDATE] == 1 && scripted.update.time == 5);
    assert_int_equal(stores_stats(1).kv_writes_received, 1);
}

/* Rules: P39.14 */
STORES_TEST(a_tombstone_that_is_about_to_end_is_not_relayed) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    scripted_start(2, 0, 0);
    scripted_connect(true, 0);
    scripted_send_update((struct kv_update){"a", "", 1, 0, 5, 1, .ttl_us = SELKIE_MS(900), .is_tombstone = true});
    scripted_send_update((struct kv_update){"b", "", 1, 0, 5, 1, .ttl_us = SELKIE_MS(1100), .is_tombstone = true});
    stores_run(SELKIE_MS(50));
    assert_true(stores_status(0).tombstones == 2 && stores_status(1).tombstones == 1);
}

/* Rules: P39.14, P39.20. Members drop a tombstone at slightly different times, so reconciliation can bring it back. */
STORES_TEST(a_tombstone_that_ends_before_the_next_append_causes_no_rewrite) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    scripted_start(1, 0, 0);
    scripted_connect(true, 0);
    stores_run(SELKIE_S(1));
    const unsigned rewrites = stores.hosts[0].begun_rewrites;
    scripted_send_update((struct kv_update){"a", "", 1, 0, 5, 1, .ttl_us = SELKIE_MS(10), .is_tombstone = true});
    stores_run(SELKIE_S(1));
    assert_int_equal(stores.hosts[0].begun_rewrites, rewrites);
}

/* Rules: P39.14 */
STORES_TEST(a_slow_neighbour_costs_no_memory) {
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

static void hold_message(struct member *member, const struct selkie_node_message *message) {
    (void)member, (void)message;
}

/* Rules: P39.14 */
STORES_TEST(links_do_not_wait_for_a_program_that_handles_no_messages) {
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

static unsigned full_segments;

/* The delay is constant, because jitter causes retransmits of its own. */
static bool lose_one_segment(struct network *network, struct datagram *datagram) {
    enum { FULL_SEGMENT = 1000, LOST_SEGMENT = 250 }; /* by then, the congestion window has grown */
    datagram->at = network->now + SELKIE_MS(40);
    if (datagram->size < FULL_SEGMENT) {
        return true;
    }
    return ++full_segments != LOST_SEGMENT;
}

/* Rules: P34.22. A whole window of segments overtakes the retransmit of the lost segment. */
STORES_TEST(a_member_with_a_small_receive_buffer_gets_the_store_only_once) {
    stores_init(2, LIMIT);
    stores.network.options.max_incoming_bytes = 128 << 10;
    stores.network.on_datagram = lose_one_segment;
    stores_start(0, 0);
    stores_fill(0, 0, 500, 1000); /* about as many segments */
    stores_until_equal(SELKIE_S(20));
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(20));
    assert_in_range(stores_stats(0).message_parts_repeated, 1, 5);
}

/* Rules: P39.14 */
STORES_TEST(a_link_opens_anew_after_a_lost_frame) {
    stores_form(2, LIMIT);
    stores_node(0)->kv->repair.send_at = stores_node(1)->kv->repair.send_at = NEVER; /* a digest would repair it too */
    stores_link(0, 1)->session.sent_count++;
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(50));
    assert_string_equal(stores_list(1), "");
    stores_until_equal(SELKIE_MS(200));
}

/* Rules: P39.1 */
STORES_TEST(a_link_opens_anew_10_s_after_an_invalid_record) {
    start_with_entries(0, LIMIT);
    scripted_connect(true, 0);
    SCRIPTED_SEND("\x14\0\x01tag.....\0\x01\x01k1"
                  "\x14\0\x01tag.....\0\x01\x01\n2"
                  "\x14\0\x01tag.....\0\x01\x01m3");
    scripted_send_value("n", "4", 1, 1);
    assert_string_equal(stores_list(0), "k=1");
    assert_int_equal(stores_stats(0).ignored_invalid, 1);
    stores_run(SELKIE_MS(9900));
    assert_int_equal(scripted.records[KV_OPEN], 0);
    stores_run(SELKIE_MS(200));
    assert_int_equal(scripted.records[KV_OPEN], 1);
}

/* Rules: P39.14 */
STORES_TEST(if_both_ends_open_at_once_the_session_of_the_younger_counts) {
    stores_form(2, LIMIT);
    for (unsigned i = 0; i < 2; i++) {
        stores_set(i, stores_key(i), "1");
        kv_link_open(stores_node(i), node_self(stores_node(1 - i)));
    }
    const uint32_t session = stores_link(1, 0)->session.id;
    for (unsigned i = 0; i < 2; i++) {
        selkie_node_wake(stores_node(i));
    }
    stores_until_equal(SELKIE_MS(50));
    assert_int_equal(stores_link(0, 1)->session.id, session);
}

/* Rules: P39.14. As if member 0 had accepted, and had opened anew before its Accept arrived. */
STORES_TEST(the_younger_opens_again_if_the_older_has_dropped_its_session) {
    stores_form(2, LIMIT);
    struct kv_link *link = kv_link_open(stores_node(1), node_self(stores_node(0)));
    link->session.sent_count = 1;
    link->session.is_urgent = false;
    kv_link_open(stores_node(0), node_self(stores_node(1)));
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_MS(200));
}

/* ---- Reconciliation ---- */

/* Rules: P39.15, P39.18 */
STORES_TEST(each_step_of_a_session_waits_for_the_neighbour) {
    start_with_entries(2, LIMIT);
    const struct kv_update known = stores_update(0, stores_key(0));
    const uint64_t hash = kv_mix(known.tag ^ kv_mix(known.time));
    scripted_open((struct kv_opening){.count = 1, .sum = hash});
    assert_string_equal(scripted.order, "AS");
    scripted_send_record((struct kv_record){.type = KV_SUMS}, &hash, 1);
    assert_string_equal(scripted.order, "ASLE");
    assert_int_equal(scripted.hashes[KV_LIST], 2);
    scripted_send_record((struct kv_record){.type = KV_LIST, .range = {0, UINT64_MAX}}, &hash, 1);
    assert_string_equal(scripted.order, "ASLEU");
    scripted_send(KV_LISTS_END);
    assert_string_equal(scripted.order, "ASLEUCY");
    assert_int_equal(scripted.records[KV_UPDATE], 1);
    assert_int_not_equal(scripted.update.tag, known.tag);
    scripted_send_record((struct kv_record){.type = KV_SUMS}, &hash, 1); /* one more than there are buckets */
    assert_int_equal(stores_stats(0).ignored_invalid, 1);
}

/* Rules: P39.15 */
STORES_TEST(equal_stores_skip_reconciliation_and_an_empty_store_gets_no_list) {
    start_with_entries(3, LIMIT);
    scripted_connect(false, 0);
    assert_string_equal(scripted.order, "ASEUCY");
    const struct kv_opening same = scripted.opening;
    scripted_forget();
    scripted_open(same);
    assert_string_equal(scripted.order, "ACY");
}

/* Rules: P39.15 */
STORES_TEST(the_number_of_buckets_follows_the_smaller_store) {
    static const struct {
        uint8_t bucket_bits;
        unsigned count, sums;
    } cases[] = {{13, 32, 1}, {13, 33, 2}, {13, 65, 2}, {13, 66, 4}, {13, 1000000, 32}, {4, 600, 16}, {255, 600, 32}};
    start_with_entries(600, LIMIT);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        scripted_forget();
        scripted_open((struct kv_opening){.bucket_bits = cases[i].bucket_bits, .count = cases[i].count, .sum = 1});
        assert_int_equal(scripted.hashes[KV_SUMS], cases[i].sums);
    }
    static const uint64_t limits[][2] = {
        {SELKIE_KV_SIZE_MIN, 4}, {LIMIT, 13}, {2 * LIMIT, 14}, {SELKIE_KV_SIZE_MAX, 16}};
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        stores_start_all(1, limits[i][0]);
        assert_int_equal(stores_node(0)->kv->entries.bucket_bits, limits[i][1]);
    }
}

/* Rules: P39.15 */
STORES_TEST(a_member_that_returns_gets_only_what_it_has_missed) {
    stores_form(2, LIMIT);
    stores_fill(0, 0, 2000, 100);
    stores_run(SELKIE_S(1));
    stores_crash(1);
    stores_fill(0, 1998, 5, 1);
    stores_delete_range(0, 0, 5);
    const uint64_t sent_bytes = stores.network.members[0].sent_bytes;
    stores_start(1, 0);
    stores_set(1, "new", "1");
    stores_until_equal(SELKIE_S(5));
    assert_int_equal(stores_status(1).entries, 1999);
    assert_int_equal(stores_stats(1).kv_writes_received, 10);
    assert_in_range(stores.network.members[0].sent_bytes - sent_bytes, 1, 10000);
}

/* Rules: P39.15 */
STORES_TEST(lists_of_large_buckets_are_split_without_a_gap) {
    enum { COUNT = 1500 };
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_fill(0, 0, COUNT, 1);
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.bucket_bits = 1, .count = 100000, .sum = 1});
    scripted_send_record((struct kv_record){.type = KV_SUMS}, (const uint64_t[]){1, 1}, 2);
    STORES_UNTIL(scripted.records[KV_LISTS_END] > 0, SELKIE_S(1));
    assert_int_equal(scripted.hashes[KV_LIST], COUNT);
    scripted_forget();
    scripted_open((struct kv_opening){.count = 1, .sum = 1});
    scripted_send_record((struct kv_record){.type = KV_SUMS}, (const uint64_t[]){1}, 1);
    STORES_UNTIL(scripted.records[KV_LISTS_END] > 0, SELKIE_S(1));
    assert_int_equal(scripted.hashes[KV_LIST], COUNT);
}

/* Rules: P39.15 */
STORES_TEST(a_replaced_value_is_never_missing_while_a_member_catches_up) {
    stores_form(3, LIMIT);
    stores_fill(0, 0, 300, 1);
    stores_run(SELKIE_S(1));
    stores_crash(2);
    stores_fill(1, 0, 300, 2000);
    stores.network.loss_percent = 5;
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(20));
    assert_int_equal(stores.hosts[2].removals, 0);
}

/* ---- Repairs ---- */

/* Rules: P39.17 */
STORES_TEST(digests_repair_what_the_tree_has_not_brought) {
    stores_form(4, LIMIT);
    stores_run(SELKIE_S(20));
    assert_int_equal(stores_stats(0).kv_repairs + stores_stats(3).kv_repairs, 0);
    const struct kv_update update = {"a", "1", 1, 1, .time = 5, .tag = 1};
    assert_non_null(kv_entries_put(stores_node(3), NULL, &update, 0)); /* it is due on no link */
    stores_until_equal(SELKIE_S(7));
    stores_run(SELKIE_S(3));
    assert_int_equal(stores_status(3).links, 1);
}

static void run_repair_timer(unsigned member) {
    stores_node(member)->kv->repair.send_at = 0;
    kv_wake(stores_node(member));
    selkie_node_wake(stores_node(member));
}

/* Rules: P39.17. The parent is about to send the whole store, and a repair link would bring a second copy. */
STORES_TEST(a_new_member_opens_no_repair_link_before_its_parent_has_answered) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_S(20));
    stores_start(2, 0);
    while (stores_parent(2) != 0) {
        stores_run(stores.network.delay_us / 2); /* so that the cut comes before the answer */
        run_repair_timer(2);
    }
    stores_cut(0, 2);
    for (unsigned i = 0; i < 150; i++) { /* longer than the pause between repairs, but the Open does not time out */
        run_repair_timer(1);
        run_repair_timer(2);
        stores_run(SELKIE_MS(10));
    }
    assert_int_equal(stores_stats(2).kv_links_opened, 1);
    stores_until_equal(SELKIE_S(2)); /* through the bypass */
}

static bool drops_large_datagrams_to_member_2(struct network *network, struct datagram *datagram) {
    return datagram->size < 500 || !selkie_inet_same_address(&datagram->to, &network->members[2].address);
}

/* Starts member 2, and runs until it has the data of member 1. That of the root is too large to arrive. */
static void start_without_data_of_root(void) {
    char tag[240] = {0};
    memset(tag, 't', sizeof tag - 1);
    assert_int_equal(selkie_node_set_tag(stores_node(0), "a", tag), 0);
    assert_int_equal(selkie_node_set_tag(stores_node(0), "b", tag), 0);
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_S(10));
    stores.network.on_datagram = drops_large_datagrams_to_member_2;
    stores_start(2, 0);
    assert_int_equal(selkie_node_set_tag(stores_node(1), "a", "1"), 0); /* so that its data travels alone */
    STORES_UNTIL(stores_node(2)->kv->topology.store_count == 1, SELKIE_MS(500));
    assert_true(stores_node(2)->kv->topology.has_unknown_older);
}

static void start_two_of_three(void) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
}

/* Rules: P39.12, P39.17. Member 1 would send the whole store, and then the root would send it again. */
STORES_TEST(a_new_member_opens_no_link_while_the_data_of_an_older_one_is_late) {
    start_two_of_three();
    start_without_data_of_root();
    stores.network.on_datagram = NULL;
    while (stores_node(2)->kv->topology.has_unknown_older) {
        run_repair_timer(2);
        stores_run(SELKIE_MS(10));
    }
    STORES_UNTIL(stores_status(2).is_synced, SELKIE_MS(100));
    assert_int_equal(stores_parent(2), 0);
    assert_int_equal(stores_stats(2).kv_links_opened, 1);
}

/* Rules: P39.12 */
STORES_TEST(a_new_member_waits_only_a_second_for_the_data_of_an_older_one) {
    start_two_of_three();
    start_without_data_of_root();
    STORES_UNTIL(stores_status(2).is_synced, SELKIE_MS(1200));
    assert_int_equal(stores_parent(2), 1);
}

/* Rules: P39.12 */
STORES_TEST(a_member_with_a_file_does_not_wait_for_the_data_of_an_older_one) {
    stores_form(3, LIMIT);
    stores_run(SELKIE_S(1));
    stores_crash(2);
    start_without_data_of_root();
    assert_int_equal(stores_parent(2), 1);
}

/* Rules: P39.12, P39.27 */
STORES_TEST(a_leaving_member_does_not_wait_for_the_data_of_an_older_one) {
    start_two_of_three();
    start_without_data_of_root();
    stores_set(2, "b", "2");
    assert_int_equal(selkie_node_leave(stores_node(2), SELKIE_MS(500)), 0);
    stores_run(SELKIE_MS(300));
    assert_string_equal(stores_get(1, "b"), "2");
}

/* Rules: P39.17 */
STORES_TEST(members_that_differ_only_in_tombstones_do_not_repair) {
    stores_form(2, LIMIT);
    kv_set_tombstone_lifetimes(stores_node(1), SELKIE_S(1), SELKIE_S(1));
    stores_set_ttl(0, "a", "1", SELKIE_MS(100));
    stores_run(SELKIE_S(60));
    assert_true(stores_status(0).tombstones == 1 && stores_status(1).tombstones == 0);
    assert_int_equal(stores_stats(0).kv_repairs + stores_stats(1).kv_repairs, 0);
}
