/* What a restricted member can do with the fields that are not signed, with old records, and with its own records. */
#include "node/kv/certified.h"

#include "node/call.h"
#include "node/kv/kv.h"
#include "node/kv/session.h"
#include "node/kv/signing.h"

static void start_newcomer(unsigned member) {
    certified_start(member, 0);
    STORES_UNTIL(selkie_node_kv_is_synced(stores_node(member)), SELKIE_S(60));
}

static void reopen_link(unsigned member, unsigned neighbour, uint64_t delay_us) {
    selkie_node *node = call_begin(stores_node(member));
    kv_link_break(node, stores_link(member, neighbour), delay_us);
    call_end(node, 0);
}

/* ---- Horizons ---- */

/* Captures a value of k, and deletes it. */
static void capture_and_delete(unsigned member) {
    stores_set(member, "k", "1");
    certified_capture(member, "k");
    stores_delete(member, "k");
    stores_run(SELKIE_MS(100));
}

static void evict_earlier_deletes(unsigned member) {
    char key[SELKIE_KV_KEY_MAX + 1];
    for (unsigned i = 0; i < 3100; i++) {
        snprintf(key, sizeof key, "k%0254u", i);
        stores_delete(member, key);
    }
}

/* Member 0 relays, and the writer's clock is a second behind. */
static void expect_write_to_pass_relay(void) {
    stores.hosts[2].clock_error_s = -1;
    stores_set(2, "a", "new");
    assert_int_equal(stores_wait(2, 0), 0);
    assert_string_equal(stores_get(3, "a"), "new");
}

/* Rules: P43.15 */
STORES_TEST(an_abandoned_ephemeral_delete_raises_no_horizon) {
    certified_form(RIGHTS_OF("store-read", "store-read", "all", "store-read"), LIMIT);
    struct kv_update delete = {"members/m1/a",
                               "",
                               .time = stores_wall_clock(1) + DAYS(1),
                               .ttl_us = HOURS(1),
                               .member = network_address("10.0.0.99:7946"),
                               .is_ephemeral = true,
                               .is_tombstone = true,
                               .is_lasting = true,
                               .signature = {.author = "m1", .is_delete = true}};
    certified_forge(1, delete);
    assert_int_equal(stores_status(3).tombstones, 1);
    STORES_UNTIL(stores_status(3).tombstones == 0, SELKIE_S(61));
    expect_write_to_pass_relay();
}

/* Rules: P43.5 */
STORES_TEST(a_writer_cannot_shorten_its_own_delete) {
    certified_form(RIGHTS_OF("store-read", "store:x"), LIMIT);
    certified_forge(1, (struct kv_update){"x", "", .time = stores_wall_clock(1) - 1, .ttl_us = SELKIE_MS(50),
                                          .is_tombstone = true, .is_lasting = true,
                                          .signature = {.author = "m1", .is_delete = true}});
    assert_true(stores_update(0, "x").ttl_us > DAYS(29));
}

/* Rules: P43.15 */
STORES_TEST(evicted_deletes_of_a_restricted_signer_concern_only_its_keys) {
    certified_form(RIGHTS_OF("store:k*", "store-read", "all"), SELKIE_KV_SIZE_MIN);
    stores_cut(0, 2);
    stores_set(2, "a", "1");
    capture_and_delete(0);
    stores.network.partition = 1;
    evict_earlier_deletes(0);
    stores_run(SELKIE_MS(10));
    assert_null(kv_entries_find_for(stores_node(0), &captured.update));
    assert_int_equal(certified_merge(0, 1), 0);
    certified_capture(2, "a");
    assert_int_equal(certified_merge(0, 1), 0);
    assert_string_equal(stores_get(0, "k"), "-");
    assert_string_equal(stores_get(0, "a"), "1");
}

/* Rules: P43.7, P43.15. The flood fits into the space for tombstones, until its endorser deletes more. */
STORES_TEST(evicted_copies_of_deletes_concern_only_their_keys) {
    char key[SELKIE_KV_KEY_MAX + 1];
    certified_form(RIGHTS_OF("store:k*", "store-read", "all"), SELKIE_KV_SIZE_MIN);
    stores_cut(0, 2);
    stores_set(2, "a", "1");
    stores.network.partition = 1;
    capture_and_delete(0);
    for (unsigned i = 0; i < 2900; i++) {
        snprintf(key, sizeof key, "k%0254u", i);
        stores_delete(0, key);
    }
    certified_issue(0, 0, "all", 2);
    certified_revoke(0, 0);
    stores_node(0)->kv->tombstones.lasting_us -= DAYS(1); /* as if this delete were a day old */
    stores_delete(0, "own");
    stores_node(0)->kv->tombstones.lasting_us += DAYS(1);
    stores_run(SELKIE_MS(10));
    assert_int_equal(certified_endorse(0), 2901);
    for (unsigned i = 0; i < 200; i++) {
        snprintf(key, sizeof key, "z%0254u", i);
        stores_delete(0, key);
    }
    stores_run(SELKIE_MS(10));
    assert_null(kv_entries_find_for(stores_node(0), &captured.update));
    assert_true(stores_update(0, "own").is_tombstone);
    certified_capture(2, "a");
    assert_int_equal(certified_merge(0, 1), 0);
    assert_string_equal(stores_get(0, "a"), "1");
}

static uint64_t prefix_horizon_of(const char *key) {
    const struct kv_prefix_horizons *horizons = &stores_node(0)->kv->prefix_horizons;
    uint64_t time = 0;
    for (unsigned i = 0; i < horizons->count; i++) {
        time = max_u64(time, kv_horizon_has_key(&horizons->all[i], key, strlen(key)) ? horizons->all[i].time : 0);
    }
    return time;
}

/* Rules: P43.15 */
STORES_TEST(merged_horizons_cover_their_keys_and_no_other_prefix) {
    static struct kv_horizon_record raised[2000];
    certified_form(RIGHTS_OF("all"), LIMIT);
    for (unsigned i = 0; i < 2000; i++) {
        raised[i].time = 1 + kv_mix(i) % 1000;
        raised[i].size = (uint8_t)snprintf(raised[i].prefix, sizeof raised[i].prefix, "app/%s/%c%u", i % 2 ? "a" : "c",
                                           (char)('!' + i % 89), i);
        kv_prefix_horizons_raise(stores_node(0), &raised[i]);
    }
    for (unsigned i = 0; i < 2000; i++) {
        assert_true(prefix_horizon_of(raised[i].prefix) >= raised[i].time);
    }
    assert_int_equal(prefix_horizon_of("app/b/1"), 0);
    kv_prefix_horizons_prune(stores_node(0), 1000);
    assert_int_equal(stores_node(0)->kv->prefix_horizons.count, 0);
}

/* Rules: P43.15. Member 0 restarts from a rewritten file before member 1 joins. */
STORES_TEST(the_horizon_of_a_prefix_reaches_files_and_newcomers) {
    certified_init(RIGHTS_OF("store:k*", "all", "store-read"), SELKIE_KV_SIZE_MIN);
    start_newcomer(0);
    capture_and_delete(0);
    evict_earlier_deletes(0);
    stores_run(SELKIE_S(1));
    selkie_node *node = call_begin(stores_node(0));
    kv_file_rewrite(node);
    call_end(node, 0);
    stores_run(SELKIE_S(1));
    stores_crash(0);
    certified_restart(0);
    start_newcomer(1);
    stores_crash(0);
    stores.seeds = "10.0.0.2";
    start_newcomer(2);
    assert_int_equal(certified_merge(1, 2), 0);
    assert_string_equal(stores_get(1, "k"), "-");
}

/* Rules: P43.15. Member 0 is the parent of the newcomer, and invents horizons. */
STORES_TEST(a_neighbour_gives_horizons_only_for_its_own_keys) {
    certified_init(RIGHTS_OF("store:a,store:k*", "all"), LIMIT);
    start_newcomer(0);
    const uint64_t time = stores_wall_clock(0);
    kv_prefix_horizons_raise(stores_node(0), &(struct kv_horizon_record){time, 0, ""});
    kv_prefix_horizons_raise(stores_node(0), &(struct kv_horizon_record){time, 1, "a"});
    kv_prefix_horizons_raise(stores_node(0), &(struct kv_horizon_record){time, 1, "k"});
    start_newcomer(1);
    const struct kv_prefix_horizons *horizons = &stores_node(1)->kv->prefix_horizons;
    assert_int_equal(horizons->count, 1);
    assert_true(kv_horizon_has_key(&horizons->all[0], "k", 1));
}

/* Rules: P43.17, P43.18. Member 0 is the parent of all, and tells the newcomer of no horizon. */
STORES_TEST(a_writer_does_not_vouch_for_what_a_relay_gave_it) {
    certified_init(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    start_newcomer(0);
    start_newcomer(1);
    capture_and_delete(1);
    stores_skip(DAYS(31));
    stores_run(SELKIE_S(1));
    stores_node(0)->kv->tombstones.horizon = stores_node(0)->kv->tombstones.claimed_horizon = 0;
    certified_replay(0);
    start_newcomer(2);
    assert_string_equal(stores_get(2, "k"), "1");
    stores_run(SELKIE_S(30));
    assert_string_equal(stores_get(1, "k"), "-");

    stores_crash(0);
    stores_crash(2);
    stores.seeds = "10.0.0.2";
    certified_restart(2);
    stores_run(SELKIE_S(60));
    assert_string_equal(stores_get(1, "k"), "-");
    const uint64_t refused = stores_stats(1).kv_replays_refused;
    stores_run(SELKIE_S(10));
    assert_true(stores_stats(1).kv_replays_refused > refused); /* so the alert keeps firing */
    assert_int_not_equal(stores_logged(1, "as a possible replay, from 10.0.0.3:7946: k"), 0);
    stores_delete(1, "k");
    assert_int_equal(stores_wait(1, 0), 0);
    stores_until_equal(SELKIE_S(10));
}

/* Rules: P39.17, P43.18. Member 0 is the parent of all, and member 1 takes whatever it relays for a replay. */
STORES_TEST(a_stalled_author_vouches_for_its_record) {
    char value[3000] = {0};
    certified_form(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    stores_node(2)->kv->limit = 1000;
    stores_set(1, "large", memset(value, 'v', sizeof value - 1));
    STORES_UNTIL(stores_status(2).is_stalled, SELKIE_S(5));
    stores_node(1)->kv->tombstones.horizon = stores_wall_clock(1) + SELKIE_S(10);
    stores_set(2, "k", "1");
    stores_run(SELKIE_S(60));
    assert_int_not_equal(stores_stats(1).kv_replays_refused, 0);
    assert_string_equal(stores_get(1, "k"), "1");
}

/* Rules: P43.15 */
STORES_TEST(a_horizon_from_a_wrong_clock_holds_up_no_write) {
    certified_form(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    stores.hosts[2].clock_error_s = 365 * 86400;
    stores_node(0)->kv->tombstones.claimed_horizon = UINT64_C(1) << 60;
    reopen_link(2, 0, 0);
    stores_run(SELKIE_S(2));
    stores.hosts[2].clock_error_s = 0;
    stores_set(1, "a", "1");
    stores_run(SELKIE_MS(200));
    assert_string_equal(stores_get(2, "a"), "1");
    assert_int_equal(stores_stats(2).kv_replays_refused, 0);
}

/* Rules: P43.4 */
STORES_TEST(a_claimed_horizon_outlasts_its_source_and_restarts) {
    certified_init(RIGHTS_OF("store:a", "all", "all", "store-read"), LIMIT);
    start_newcomer(0);
    stores_set(0, "a", "1");
    certified_capture(0, "a");
    stores_delete(0, "a");
    stores_run(SELKIE_S(1));
    stores_skip(DAYS(31));
    start_newcomer(1);
    stores_run(SELKIE_S(1));
    stores_crash(0);
    stores.seeds = "10.0.0.2";
    certified_restart(1);
    stores_run(SELKIE_S(30));
    start_newcomer(2);
    stores_crash(1);
    stores.seeds = "10.0.0.3";
    start_newcomer(3);
    certified_replay(3);
    stores_run(SELKIE_S(12));
    assert_string_equal(stores_get(2, "a"), "-");
}

/* Rules: P43.16 */
STORES_TEST(a_wait_does_not_confirm_a_refused_write) {
    for (unsigned is_reconciling = 0; is_reconciling < 2; is_reconciling++) {
        certified_form(RIGHTS_OF("store-read", "all", "store-read"), LIMIT);
        stores.hosts[1].clock_error_s = -7200;
        for (unsigned member = 0; member < 3; member++) {
            /* The relayed record has to come first: member 2 accepts it on a repair link to its author. */
            stores_node(member)->kv->repair.send_at = stores.network.now + SELKIE_S(1);
        }
        if (is_reconciling) {
            reopen_link(2, 0, SELKIE_MS(300));
        }
        stores_set_ttl(1, "a", "1", SELKIE_S(600));
        stores_run(SELKIE_S(1));
        const bool is_confirmed = stores_wait(1, 0) == 0;
        assert_true(!is_confirmed || strcmp(stores_get(2, "a"), "1") == 0);
        assert_int_not_equal(stores_stats(2).kv_replays_refused, 0);
        stores_until_equal(SELKIE_S(60));
    }
}

/* Member 2 has a clock that is two hours ahead, and reaches the others only through the relay, member 0. */
static void form_with_fast_clock_behind_relay(void) {
    certified_form(RIGHTS_OF("store-read", "all", "store-read", "all"), LIMIT);
    stores.hosts[2].clock_error_s = 7200;
    for (unsigned member = 0; member < 4; member++) {
        stores_node(member)->kv->repair.send_at = NEVER;
    }
}

/* Rules: P43.16 */
STORES_TEST(waits_fail_for_as_long_as_a_record_is_refused_and_no_longer) {
    form_with_fast_clock_behind_relay();
    stores_set_ttl(1, "a", "1", SELKIE_S(600));
    for (unsigned round = 0; round < 2; round++) {
        assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
        for (unsigned second = 0; second < 100; second++) {
            stores_link(2, 0)->flapping_since = NEVER; /* or a bypass would bring the record */
            stores_run(SELKIE_S(1));
        }
    }
    stores_set_ttl(1, "a", "2", SELKIE_S(600));
    stores_run(SELKIE_MS(100));
    stores_set(1, "a", "3");
    assert_int_equal(stores_wait(1, 0), 0);
    assert_string_equal(stores_get(2, "a"), "3");
}

/* Rules: P43.16 */
STORES_TEST(a_wait_does_not_confirm_a_write_whose_successor_is_refused) {
    form_with_fast_clock_behind_relay();
    reopen_link(2, 0, SELKIE_MS(300));
    stores_set(1, "a", "1");
    stores_run(SELKIE_MS(100));
    stores_set_ttl(3, "a", "2", SELKIE_S(600));
    stores_run(SELKIE_S(1));
    assert_string_equal(stores_get(2, "a"), "-");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
}

/* Rules: P43.16 */
STORES_TEST(a_replay_fails_no_wait_for_other_keys_or_later_writes) {
    certified_form(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    capture_and_delete(1);
    stores_skip(DAYS(31));
    stores_run(SELKIE_S(1));
    certified_replay(0);
    assert_int_not_equal(stores_stats(1).kv_replays_refused, 0);
    const uint32_t session = stores_link(1, 0)->session.id;
    stores_set(2, "k2", "1");
    assert_int_equal(stores_wait(2, 0), 0);
    stores_set(2, "k", "2");
    assert_int_equal(stores_wait(2, 0), 0);
    stores_run(SELKIE_S(3));
    assert_int_equal(stores_link(1, 0)->session.id, session);
}

/* Rules: P43.16. The refused write is one of more keys than a mark can list. */
STORES_TEST(a_mark_stands_for_all_keys_of_its_member) {
    form_with_fast_clock_behind_relay();
    stores_set_ttl(1, "k00020 is longer than the prefixes in a mark", "1", SELKIE_S(600));
    stores_fill(1, 0, 100, 1);
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    stores_set(3, "a", "1");
    assert_int_equal(stores_wait(3, 0), 0);
}

/* ---- The time that is left ---- */

/* Rules: P43.5, P43.6 */
STORES_TEST(a_relay_cannot_end_a_value_with_its_renewal) {
    for (unsigned has_expired = 0; has_expired < 2; has_expired++) {
        certified_form(RIGHTS_OF("all", "store-read", "all"), LIMIT);
        stores_set_ttl(2, "ban", "1", DAYS(7));
        assert_int_equal(stores_wait(2, 0), 0);
        stores_set_ttl(2, "ban", "1", DAYS(7));
        certified_capture(2, "ban");
        stores_crash(2);
        captured.update.ttl_us = SELKIE_MS(1);
        if (has_expired) {
            kv_update_make_tombstone(stores_node(1), &captured.update);
        }
        assert_int_equal(certified_merge(0, 1), 0);
        assert_true(stores_entry(0, "ban").ttl_us > DAYS(6));
    }
}

/* Rules: P43.6 */
STORES_TEST(a_relay_cannot_end_a_value_through_a_newcomer) {
    certified_init(RIGHTS_OF("store-read", "all", "all", "all"), LIMIT);
    for (unsigned member = 0; member < 3; member++) {
        start_newcomer(member);
    }
    stores_set_ttl(2, "ban", "1", DAYS(7));
    assert_int_equal(stores_wait(2, 0), 0);
    stores_set_ttl(2, "ban", "1", DAYS(7));
    certified_capture(2, "ban");
    stores_crash(2);
    kv_update_make_tombstone(stores_node(0), &captured.update);
    certified_replay(0);
    start_newcomer(3);
    stores_run(SELKIE_S(60));
    assert_string_equal(stores_get(1, "ban"), "1");
    assert_string_equal(stores_get(3, "ban"), "1");
}

/* Rules: P43.6 */
STORES_TEST(an_expired_value_is_remembered_until_its_replay_is_refused) {
    certified_form(RIGHTS_OF("all", "store-read", "all"), LIMIT);
    stores.hosts[2].clock_error_s = 20;
    stores_set_ttl(2, "grant", "1", SELKIE_S(1));
    certified_capture(2, "grant");
    stores_run(SELKIE_S(2));
    stores_crash(2);
    stores_skip(HOURS(1) + SELKIE_S(1));
    stores_run(SELKIE_S(5));
    certified_replay(1);
    assert_string_equal(stores_get(0, "grant"), "-");
}

/* Rules: P43.5 */
STORES_TEST(a_withheld_value_does_not_get_its_whole_ttl) {
    certified_form(RIGHTS_OF("all", "store-read", "all"), LIMIT);
    stores_cut(0, 2);
    stores_set_ttl(2, "grant", "1", HOURS(24));
    certified_capture(2, "grant");
    stores_crash(2);
    stores_skip(HOURS(24));
    stores_run(SELKIE_S(5));
    certified_replay(1);
    assert_true(stores_entry(0, "grant").ttl_us <= HOURS(1));
}

/* Rules: P43.5, P43.6. The clock of member 0 is behind, and it first learns that the value has expired. */
STORES_TEST(a_relay_returns_an_expired_value_only_once) {
    static const int64_t errors_s[] = {20, DAY_S};
    for (unsigned i = 0; i < 2; i++) {
        certified_form(RIGHTS_OF("all", "store-read", "all"), LIMIT);
        stores.hosts[2].clock_error_s = errors_s[i];
        stores_cut(0, 2);
        stores_set_ttl(2, "ban", "1", SELKIE_S(10));
        certified_capture(2, "ban");
        stores_crash(2);
        const struct kv_update value = captured.update;
        selkie_node *node = call_begin(stores_node(0));
        captured.update.signature.signer = kv_signers_add(node, &captured.certificate);
        kv_update_make_tombstone(node, &captured.update);
        assert_int_equal(call_end(node, kv_merge(node, captured.update, NULL)), 0);
        stores_run(SELKIE_S(23));
        unsigned returns = 0;
        for (unsigned round = 0; round < 10; round++) {
            const bool had_value = strcmp(stores_get(0, "ban"), "1") == 0;
            captured.update = value;
            captured.update.ttl_us = SELKIE_S(2);
            captured.update.is_estimated = true;
            assert_int_equal(certified_merge(0, 1), 0);
            returns += !had_value && strcmp(stores_get(0, "ban"), "1") == 0;
            stores_run(SELKIE_MS(2100));
        }
        assert_int_equal(returns, 1);
        assert_string_equal(stores_get(0, "ban"), "-");
    }
}

/* Rules: P43.5 */
STORES_TEST(a_signed_ttl_beyond_the_limit_breaks_no_link_or_file) {
    certified_form(RIGHTS_OF("store-read", "store:x", "all"), LIMIT);
    certified_forge(1, (struct kv_update){"x", "1", .time = stores_wall_clock(1), .ttl_us = HOURS(1),
                                          .signature = {.author = "m1", .ttl_us = 2 * SELKIE_KV_TTL_MAX}});
    assert_true(stores_update(2, "x").ttl_us <= SELKIE_KV_TTL_MAX);
}

/* Rules: P43.15 */
STORES_TEST(a_deleted_ephemeral_entry_does_not_return) {
    certified_form(RIGHTS_OF("all", "store-read", "all"), LIMIT);
    stores_set_ephemeral(2, "kept", "1");
    stores_set_ephemeral(2, "e", "1");
    certified_capture(2, "e");
    assert_int_equal(selkie_node_kv_delete(stores_node(2), "e", true), 0);
    stores_run(SELKIE_S(1));
    stores_skip(HOURS(1));
    stores_run(SELKIE_S(10));
    assert_int_equal(stores_status(0).tombstones, 0);
    const unsigned changes = stores.hosts[0].changes;
    assert_int_equal(certified_merge(0, 1), 0);
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores.hosts[0].changes, changes);

    /* Once we have dropped its older entries, a relay may return them. */
    certified_capture(2, "kept");
    stores_partition(2, SELKIE_S(100));
    assert_int_equal(stores_status(0).size, 0);
    stores_cut(0, 2);
    stores.network.partition = 0;
    STORES_UNTIL(stores_status(0).entries == 1, SELKIE_S(120));
}

/* ---- Floods ---- */

/* Rules: P43.7 */
STORES_TEST(a_restricted_flood_stalls_nobody) {
    certified_init(RIGHTS_OF("all", "store:k*", "all"), 8000);
    start_newcomer(0);
    start_newcomer(1);
    stores_fill(0, 100, 6, 900);
    stores_node(1)->kv->limit = LIMIT;
    stores_fill(1, 0, 20, 900);
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_false(stores_status(0).is_stalled);
    start_newcomer(2);
    stores_delete(2, stores_key(100));
    assert_int_equal(stores_wait(2, 0), 0);
}

/* Rules: P43.16 */
STORES_TEST(a_restricted_flood_fails_no_wait_for_other_keys) {
    certified_form(RIGHTS_OF("store:k*", "all", "all"), 8000);
    stores_set(2, "early", "1");
    stores_node(0)->kv->limit = LIMIT;
    stores_fill(0, 0, 200, 900);
    assert_int_equal(stores_wait(0, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    stores_set(2, "ban", "1");
    assert_int_equal(stores_wait(2, 0), 0);
}

/* Gives member 0 a frame of member 1 that has this record as often as it fits. */
static void repeat_in_frame(const struct kv_record *record, void (*vary)(void)) {
    static unsigned char frame[KV_FRAME_FULL];
    const struct kv_link *link = stores_link(0, 1);
    struct selkie_writer out = {frame, sizeof frame, false};
    kv_put_number(&out, kv_link_position(link, link->session.received_count, link->session.received_hash));
    while (out.left > CERTIFICATE_MAX) {
        vary();
        kv_record_write(&out, record, 0);
    }
    selkie_node *node = call_begin(stores_node(0));
    kv_links_receive(node, &link->peer, link->session.id, frame, sizeof frame - out.left);
    call_end(node, 0);
}

static void vary_certificate(void) {
    static uint32_t number;
    number++;
    memcpy(captured.certificate_bytes + captured.certificate.size - sizeof number, &number, sizeof number);
}

static void vary_nothing(void) {
}

/* Rules: P43.2 */
STORES_TEST(invented_certificates_take_bounded_memory) {
    certified_form(RIGHTS_OF("all"), LIMIT);
    stores_set(0, "a", "1");
    certified_capture(0, "a");
    stores_form(2, 8000);
    for (unsigned i = 0; i < 20; i++) {
        repeat_in_frame(&(struct kv_record){.type = KV_CERTIFICATE, .certificate = captured.certificate},
                        vary_certificate);
    }
    assert_int_equal(stores_node(0)->kv->signers.count, 256);
}

/* Rules: P43.2 */
STORES_TEST(a_member_without_space_for_a_certificate_confirms_nothing) {
    certified_form(RIGHTS_OF("all"), LIMIT);
    stores_set(0, "a", "1");
    certified_capture(0, "a");
    certified_init(RIGHTS_OF("", "all"), 8000);
    certified_set_key(true);
    start_newcomer(0);
    start_newcomer(1);
    const uint64_t other_link = UINT64_C(1) << 30;
    for (unsigned i = 0; i < 256; i++) {
        vary_certificate();
        assert_true(kv_signers_receive(stores_node(0), &captured.certificate, other_link));
    }
    stores_set(1, "b", "1");
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_not_equal(stores_logged(0, "has too many certificates"), 0);
    kv_signers_forget(stores_node(0), 0, other_link);
    stores_until_equal(SELKIE_S(30));
}

/* Rules: P43.12 */
STORES_TEST(a_new_authority_has_unknown_signers_verified_in_steps) {
    certified_form(RIGHTS_OF("all"), LIMIT);
    selkie_node *node = stores_node(0);
    struct kv_signer *last = NULL;
    for (unsigned i = 0; i < 100; i++) {
        certified_issue(0, 0, "all", 2 + i);
        stores_set(0, stores_key(i), "1");
        last = stores_update(0, stores_key(i)).signature.signer;
    }
    LIST_EACH (signer, &node->kv->signers.all, struct kv_signer, link) {
        signer->validity = CERTIFICATE_UNTRUSTED;
    }
    node->kv->review.state.authorities = 0;
    kv_review(call_begin(node));
    assert_int_equal(last->validity, CERTIFICATE_UNTRUSTED);
    call_end(node, 0);
    STORES_UNTIL(last->validity == CERTIFICATE_VALID, SELKIE_MS(100));
}

/* Rules: P43.14 */
STORES_TEST(a_list_cannot_precede_our_sums) {
    certified_form(RIGHTS_OF("all", "store-read"), LIMIT);
    unsigned char frame[128];
    struct selkie_writer out = {frame, sizeof frame, false};
    kv_put_number(&out, 0);
    kv_record_write(&out, &(struct kv_record){.type = KV_OPEN, .opening = stores_link(1, 0)->session.own}, 0);
    kv_record_write(&out, &(struct kv_record){.type = KV_LIST, .range = {0, UINT64_MAX}}, 0);
    selkie_node *node = call_begin(stores_node(0));
    kv_links_receive(node, node_self(stores_node(1)), 77, frame, sizeof frame - out.left);
    assert_int_equal(stores_link(0, 1)->session.state, KV_LINK_BROKEN);
    call_end(node, 0);
}

/* Rules: P43.14 */
STORES_TEST(a_session_lists_each_hash_once) {
    for (unsigned has_ended = 0; has_ended < 2; has_ended++) {
        certified_form(RIGHTS_OF("all", "store-read"), LIMIT);
        struct kv_session *session = &stores_link(0, 1)->session;
        session->received_types &= has_ended ? UINT32_MAX : ~kv_type_bit(KV_LISTS_END);
        repeat_in_frame(&(struct kv_record){.type = KV_LIST, .range = {0, UINT64_MAX}}, vary_nothing);
        assert_int_equal(session->state, KV_LINK_BROKEN);
    }
}
