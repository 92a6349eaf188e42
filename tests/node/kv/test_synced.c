/* When a member counts its key-value store as synced, also while files of another cluster are aside. */
#include "node/kv/scripted.h"
#include "selkie/private/kv.h"

static const unsigned char keys[2][SELKIE_KEY_SIZE] = {{1}, {2}};

static void start_with_seeds(unsigned member, const char *seeds) {
    stores_start(member, 0);
    assert_int_equal(selkie_node_join(stores_node(member), seeds), 0);
}

/* ---- From another member ---- */

/* Rules: P39.18, P39.19 */
STORES_TEST(an_empty_store_does_not_pass_for_the_truth) {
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
STORES_TEST(synced_counts_only_after_checked) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    scripted_start(1, 0, 0);
    scripted_open((struct kv_opening){.is_synced = true, .sum = 1});
    scripted_send(KV_SYNCED);
    assert_false(stores_status(0).is_synced || stores_status(0).has_met_member);
    scripted_send(KV_CHECKED);
    assert_true(stores_status(0).is_synced && stores_status(0).has_met_member);
}

/* Rules: P39.18 */
STORES_TEST(an_opening_says_whether_the_member_was_synced_in_the_run_of_its_file) {
    for (unsigned was_synced = 0; was_synced <= 1; was_synced++) {
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_set(0, "a", "1");
        stores_run(SELKIE_S(was_synced ? 16 : 1));
        stores_restart(0, 0);
        scripted_start(1, 0, 0);
        scripted_open((struct kv_opening){0});
        assert_true(!scripted.opening.is_synced && scripted.opening.was_synced == was_synced);
    }
}

/* Rules: P39.17, P39.18 */
STORES_TEST(a_child_becomes_synced_although_its_parent_has_lost_their_idle_link) {
    stores_start_all(2, LIMIT);
    stores_run(SELKIE_S(1));
    assert_true(stores_status(1).has_met_member && !stores_status(1).is_synced);
    kv_link_free(stores_node(0), stores_link(0, 1)); /* as in a restore from a VM snapshot */
    stores_until_equal(SELKIE_S(15));
}

/* ---- By itself ---- */

/* Rules: P39.19 */
STORES_TEST(the_oldest_of_a_new_cluster_is_synced_after_a_short_wait) {
    stores_init(2, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    assert_in_range(stores_until_equal(SELKIE_S(5)), SELKIE_MS(1500), SELKIE_MS(2200));
}

/* Rules: P39.19 */
STORES_TEST(the_oldest_gives_each_new_member_time_for_its_link_but_waits_at_most_15_s) {
    stores_init(20, LIMIT);
    stores_start(0, 0);
    for (unsigned i = 1; i <= 15; i++) {
        stores_start(i, 0);
        stores_run(SELKIE_S(1));
        assert_false(stores_status(0).is_synced);
    }
    stores_start(16, 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_MS(500));
}

/* Rules: P39.19 */
STORES_TEST(the_oldest_waits_until_each_neighbour_has_sent_checked) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_start(1, 0);
    scripted_start(2, 0, 0);
    scripted_open((struct kv_opening){0});
    stores_run(SELKIE_S(4));
    assert_false(stores_status(0).is_synced || stores_status(1).is_synced);
    scripted_send(KV_CHECKED);
    assert_true(stores_status(0).is_synced && stores_status(1).is_synced);
}

/* Rules: P39.19 */
STORES_TEST(an_empty_store_waits_for_its_seeds) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_set(0, "a", "1");
    stores_run(SELKIE_S(1));
    stores_crash(0);
    stores_start(1, 0);
    const struct selkie_kv_entry reserved = {.struct_size = sizeof reserved, .key = "selkie/a", .value = ""};
    assert_int_equal(selkie_node_kv_set_reserved(stores_node(1), &reserved), 0);
    stores_run(SELKIE_S(30));
    assert_true(!stores_status(1).is_synced && stores_status(1).are_seeds_silent);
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

/* Rules: P39.19 */
STORES_TEST(the_oldest_is_not_synced_if_an_older_member_has_just_appeared) {
    stores_init(3, LIMIT);
    start_with_seeds(1, "10.0.0.3");
    start_with_seeds(2, "10.0.0.2");
    stores_run(SELKIE_S(1));
    const struct kv *kv = stores_node(1)->kv;
    assert_true(kv->topology.is_oldest && !kv->topology.is_alone && kv->seed_wait.has_reached_seed);
    const uint64_t due = max_u64(kv->topology.grown_at, kv->seed_wait.seed_reached_at) + SELKIE_MS(1500);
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

/* Rules: P39.19 */
STORES_TEST(a_node_that_expects_no_cluster_is_synced_at_once_unless_it_remembers_one) {
    stores_init(2, LIMIT);
    for (unsigned remembers = 0; remembers <= 1; remembers++) {
        stores_start(0, 0);
        selkie_node_kv_expect_no_cluster(stores_node(0));
        selkie_node_wake(stores_node(0));
        assert_int_equal(stores_status(0).is_synced, !remembers);
        stores_start(1, 0);
        stores_run(SELKIE_S(11)); /* for the snapshot */
        stores_crash(0);
        stores_crash(1);
    }
}

/* Rules: P39.19 */
STORES_TEST(the_members_of_the_snapshot_are_seeds_unless_the_file_matched) {
    for (unsigned has_file = 0; has_file <= 1; has_file++) {
        stores_form(2, LIMIT);
        stores_run(SELKIE_S(11)); /* for the snapshot */
        stores_crash(1);
        stores.hosts[0].file.size *= has_file;
        stores_restart(0, 0); /* its only seed is itself */
        stores_run(SELKIE_S(200));
        assert_int_equal(stores_status(0).is_synced, has_file);
        stores_start(1, 0);
        stores_until_equal(SELKIE_S(30));
    }
}

/* ---- Files of another cluster ---- */

static void use_keys(unsigned first, uint32_t count) {
    stores.network.options.keys = keys[first];
    stores.network.options.key_count = count;
}

/* The members have "a=1" in their files, with key 0, and are off. */
static void form_and_stop(unsigned count) {
    stores_init(count, LIMIT);
    use_keys(0, 1);
    for (unsigned i = 0; i < count; i++) {
        stores_start(i, 0);
    }
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_S(20));
    stores_run(SELKIE_MS(200));
    for (unsigned i = 0; i < count; i++) {
        stores_crash(i);
    }
}

/* `keeps_file` false: the host was written for version 0.3, and never calls selkie_node_kv_set_aside. */
static void start_with_mismatch(unsigned member, bool keeps_file) {
    stores_start(member, 0);
    assert_int_equal(stores.hosts[member].loaded, SELKIE_KV_FILE_OTHER_CLUSTER);
    assert_true(stores_status(member).is_file_aside && stores_status(member).entries == 0);
    stores.hosts[member].writes = 0;
    if (keeps_file) {
        selkie_node_kv_set_aside(stores_node(member), true);
    }
}

static enum selkie_kv_file load_again(void) {
    const struct stores_file file = stores_copy_file(0);
    stores_start(0, 0);
    stores_crash(0);
    stores_put_file(0, file.bytes, file.size);
    free(file.bytes);
    return stores.hosts[0].loaded;
}

/* Rules: P39.23 */
STORES_TEST(a_file_matches_if_its_member_could_have_talked_to_us) {
    form_and_stop(1);
    use_keys(0, 2);
    assert_int_equal(load_again(), SELKIE_KV_FILE_INTACT);
    stores.network.options.cluster = "staging";
    assert_int_equal(load_again(), SELKIE_KV_FILE_OTHER_CLUSTER);
    stores.network.options.cluster = NULL;
    use_keys(1, 1);
    assert_int_equal(load_again(), SELKIE_KV_FILE_OTHER_CLUSTER);
    use_keys(0, 0);
    assert_int_equal(load_again(), SELKIE_KV_FILE_OTHER_CLUSTER);

    stores_start_all(1, LIMIT);
    stores_set(0, "a", "1");
    stores_run(SELKIE_MS(100));
    stores_crash(0);
    use_keys(0, 1);
    assert_int_equal(load_again(), SELKIE_KV_FILE_OTHER_CLUSTER);
    stores.network.options.plaintext = SELKIE_PLAINTEXT_ACCEPT;
    assert_int_equal(load_again(), SELKIE_KV_FILE_INTACT);
}

/* Rules: P39.20, P39.23 */
STORES_TEST(the_file_follows_a_key_rotation_with_or_without_a_restart) {
    for (unsigned is_live = 0; is_live <= 1; is_live++) {
        form_and_stop(1);
        use_keys(0, is_live ? 1 : 2);
        stores_start(0, 0);
        stores_run(SELKIE_S(1));
        if (is_live) {
            assert_int_equal(selkie_node_add_key(stores_node(0), keys[1]), 0);
            stores_run(SELKIE_MS(100));
        }
        use_keys(1, 1);
        stores_restart(0, 0);
        assert_string_equal(stores_list(0), "a=1");
    }
}

/* Rules: P39.23 */
STORES_TEST(the_empty_file_of_another_cluster_is_replaced) {
    stores_form(1, LIMIT);
    use_keys(0, 1);
    stores_restart(0, 0);
    assert_true(stores.hosts[0].loaded == SELKIE_KV_FILE_INTACT && !stores_status(0).is_file_aside);
    stores_until_equal(SELKIE_S(16));
}

/* Rules: P39.23 */
STORES_TEST(a_staging_machine_cannot_overwrite_production) {
    for (unsigned keeps_file = 0; keeps_file <= 1; keeps_file++) {
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_set(0, "a", "production");
        stores.network.options.cluster = "staging";
        stores_start(1, 1);
        stores_set(1, "a", "staging");
        stores_set(1, "b", "staging");
        stores_run(SELKIE_S(20));
        stores_crash(1);
        stores.network.options.cluster = NULL;
        start_with_mismatch(1, keeps_file);
        stores_until_equal(SELKIE_S(5));
        stores_run(SELKIE_S(2));
        stores_expect_everywhere("a=production");
        assert_int_equal(stores.hosts[1].writes > 0, keeps_file);
    }
}

/* Rules: P39.19, P39.23 */
STORES_TEST(a_machine_that_missed_a_key_rotation_catches_up_even_if_it_is_the_oldest) {
    for (unsigned keeps_file = 0; keeps_file <= 1; keeps_file++) {
        form_and_stop(2);
        use_keys(0, 2);
        stores_start(1, 0);
        stores_run(SELKIE_S(1));
        stores_crash(1);
        use_keys(1, 1);
        start_with_mismatch(0, keeps_file);
        stores_run(SELKIE_S(30));
        stores_start(1, 0);
        stores_run(SELKIE_S(9));
        assert_false(stores_status(0).is_synced);
        assert_int_equal(stores_status(1).file_aside_members, 1);
        stores_until_equal(SELKIE_S(3));
        stores_run(SELKIE_S(2));
        stores_expect_everywhere("a=1");
        assert_false(stores_status(0).is_file_aside || stores_status(1).file_aside_members > 0);
        assert_int_equal(stores_status(0).is_file_failing, !keeps_file);
        stores_restart(0, 0);
        assert_int_equal(stores.hosts[0].loaded, keeps_file ? SELKIE_KV_FILE_INTACT : SELKIE_KV_FILE_OTHER_CLUSTER);
    }
}

/* Member 0 is new and the oldest. The others have their files aside. */
static void replace_key_offline(bool keeps_file) {
    stores_put_file(0, NULL, 0);
    use_keys(1, 1);
    stores_start(0, 0);
    for (unsigned i = 1; i < 3; i++) {
        start_with_mismatch(i, keeps_file);
    }
    const struct selkie_kv_entry job = {.struct_size = sizeof job, .key = "selkie/job"};
    assert_int_equal(selkie_node_kv_set_reserved(stores_node(0), &job), 0);
    for (unsigned run = 0; run < 2; run++) {
        stores_run(SELKIE_S(40));
        stores_expect_everywhere("selkie/job=");
        for (unsigned i = 0; i < 3; i++) {
            assert_int_equal(stores_status(i).is_synced, i == 0);
            stores_restart(i, 0);
        }
    }
}

/* Rules: P39.19, P39.23 */
STORES_TEST(after_an_offline_change_of_the_key_only_members_with_files_wait_for_a_merge) {
    for (unsigned keeps_file = 0; keeps_file <= 1; keeps_file++) {
        enum selkie_kv_file loaded;
        form_and_stop(3);
        const struct stores_file aside = stores_copy_file(2);
        replace_key_offline(keeps_file);
        assert_int_equal(selkie_node_kv_merge(stores_node(2), aside.bytes, aside.size, false, &loaded), 0);
        assert_true(loaded == SELKIE_KV_FILE_OTHER_CLUSTER && stores_status(2).is_file_aside);
        assert_string_equal(stores_get(2, "a"), "-");
        assert_int_equal(selkie_node_kv_merge(stores_node(2), aside.bytes, aside.size, true, &loaded), 0);
        assert_true(loaded == SELKIE_KV_FILE_INTACT && !stores_status(2).is_file_aside);
        stores_until_equal(SELKIE_S(20));
        stores_expect_everywhere("a=1 selkie/job=");
        free(aside.bytes);
    }
}

/* Rules: P39.18, P39.23 */
STORES_TEST(a_file_aside_outlasts_a_new_cluster_and_a_merge_of_its_successor) {
    enum selkie_kv_file loaded;
    form_and_stop(3);
    stores_put_file(0, NULL, 0);
    stores.network.members[0].snapshot_size = 0;
    use_keys(1, 1);
    stores_start(0, 0);
    STORES_UNTIL(stores_status(0).is_synced, SELKIE_S(16));
    start_with_mismatch(1, true);
    stores_run(SELKIE_S(40));
    const struct stores_file *own = &stores.hosts[1].file;
    assert_int_equal(selkie_node_kv_merge(stores_node(1), own->bytes, own->size, true, &loaded), 0);
    stores_run(SELKIE_S(20));
    assert_true(stores_status(1).is_file_aside && !stores_status(1).is_synced);
    stores_set(0, "b", "2");
    stores_until_equal(SELKIE_S(1));
}

/* Rules: P39.19, P39.23 */
STORES_TEST(a_file_stays_aside_until_the_only_synced_member_is_no_longer_stalled) {
    stores_init(2, 20000);
    stores_start(0, 0);
    stores.network.options.kv_size = 2000;
    stores_start(1, 0);
    stores_until_equal(SELKIE_S(5));
    stores_fill(0, 0, 8, 1000);
    STORES_UNTIL(stores_status(1).is_stalled, SELKIE_S(2));
    stores_crash(0);
    stores.network.options.kv_size = 20000;
    stores.network.options.cluster = "staging";
    stores_put_file(0, NULL, 0);
    stores_start(0, 0);
    stores_set(0, "a", "staging");
    stores_run(SELKIE_MS(200));
    stores_crash(0);
    stores.network.options.cluster = NULL;
    start_with_mismatch(0, true);
    STORES_UNTIL(stores_status(0).entries > 0, SELKIE_S(5));
    assert_true(stores_status(1).is_stalled && !stores_status(0).is_synced);
    stores_until_equal(SELKIE_S(30));
    assert_false(stores_status(1).is_stalled || stores_status(0).is_file_aside);
}

/* Rules: P39.23 */
STORES_TEST(the_host_can_end_the_state_of_a_file_that_it_has_discarded) {
    form_and_stop(3);
    replace_key_offline(true);
    selkie_node_kv_set_aside(stores_node(1), false);
    stores_run(SELKIE_S(20));
    assert_true(stores_status(1).is_synced && !stores_status(2).is_synced);
    selkie_node_kv_set_aside(stores_node(2), false);
    stores_until_equal(SELKIE_S(5));
}

/* Rules: P39.23 */
STORES_TEST(a_file_that_the_host_has_not_kept_is_never_overwritten) {
    form_and_stop(1);
    use_keys(1, 1);
    start_with_mismatch(0, false);
    stores_set(0, "b", "2");
    assert_int_equal(stores_wait(0, 0), SELKIE_NODE_E_KV_NOT_STORED);
    stores_skip(DAYS(2));
    assert_true(stores_status(0).is_file_failing && !stores_status(0).is_synced);
    assert_int_equal(stores_logged(0, "another cluster name or key"), 1);
    assert_int_equal(selkie_node_leave(stores_node(0), SELKIE_S(5)), 0);
    STORES_UNTIL(stores.network.members[0].left, SELKIE_S(1));
    selkie_node_kv_drain(stores_node(0), stores_write, &stores.network.members[0]);
    assert_int_equal(stores.hosts[0].writes, 0);
    use_keys(0, 2);
    stores_restart(0, 0);
    assert_string_equal(stores_list(0), "a=1");
}

/* Rules: P39.19, P39.23 */
STORES_TEST(a_file_has_matched_only_if_it_is_whole_and_its_member_was_synced) {
    enum { MATCHED, NEVER_SYNCED, DAMAGED, KINDS };
    for (unsigned kind = 0; kind < KINDS; kind++) {
        stores_init(2, LIMIT);
        stores_start(0, 0);
        stores_run(SELKIE_S(kind == NEVER_SYNCED ? 1 : 16));
        stores_set(0, "a", "1");
        stores_run(SELKIE_MS(100));
        stores.hosts[0].file.bytes[stores.hosts[0].file.size - 1] ^= kind == DAMAGED;
        stores_restart(0, 0);
        stores_start(1, -DAY_S);
        selkie_node_kv_set_aside(stores_node(1), true);
        stores_run(SELKIE_S(12));
        assert_int_equal(stores_status(0).is_synced, kind == MATCHED);
    }
}
