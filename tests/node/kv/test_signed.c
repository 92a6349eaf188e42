/* Signed records: rights, forgeries, replays and limits. In a formed cluster, member 0 is the parent of all others. */
#include "node/kv/certified.h"

#include "node/call.h"
#include "node/kv/signing.h"
#include "selkie/private/kv.h"

static int try_reserved(unsigned member, const char *key, bool is_ephemeral) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = "1", .value_size = 1, .is_ephemeral = is_ephemeral};
    return selkie_node_kv_set_reserved(stores_node(member), &entry);
}

static char deleted_by[65];

static void note_deleter(unsigned member, const struct selkie_kv_entry *entry) {
    (void)member;
    if (entry->value == NULL) {
        snprintf(deleted_by, sizeof deleted_by, "%s", entry->author != NULL ? entry->author : "nobody");
    }
}

/* Rules: P43.1, P43.2 */
STORES_TEST(records_reach_all_members_and_files_with_their_author) {
    certified_form(RIGHTS_OF("store-read", "store:flags/*", "all"), LIMIT);
    stores.hosts[0].on_changed = note_deleter;
    stores_set(1, "flags/a", "1");
    stores_set(1, "flags/b", "2");
    stores_set_ttl(2, "ban", "3", SELKIE_S(2));
    assert_int_equal(stores_wait(1, 0), 0);
    stores_delete(2, "flags/b");
    assert_int_equal(stores_wait(2, 0), 0);
    stores_expect_everywhere("ban=3 flags/a=1");
    assert_string_equal(deleted_by, "m2");
    assert_int_equal(stores_node(0)->kv->signers.count, 2);
    stores_run(SELKIE_S(3));
    assert_string_equal(deleted_by, "nobody");

    /* A newcomer verifies the value, the delete and the expired value from the file of a member that cannot write. */
    stores_crash(1);
    stores_crash(2);
    certified_restart(0);
    stores_put_file(1, NULL, 0);
    certified_start(1, 0);
    stores_until_equal(SELKIE_S(30));
    assert_string_equal(stores_entry(1, "flags/a").author, "m1");
    assert_null(stores_entry(1, "flags/a").endorser);
    assert_int_equal(stores_status(1).tombstones, 2);
    assert_int_equal(stores_stats(1).refused_unauthentic, 0);
}

/* Rules: P43.3 */
static const struct {
    const char *key;
    bool is_ephemeral, is_allowed;
} writes[] = {{"flags/a", false, true},
              {"flags/a", true, true},
              {"flags", false, false},
              {"other", true, false},
              {"members/m1/load", true, true},
              {"members/m1/load", false, false},
              {"members/m10/load", true, false},
              {"members/m0/load", true, false},
              {"selkie/jobs/af63dc4c8601ec8c/last", false, true}, /* the job "a" */
              {"selkie/jobs/af63dc4c8601ec8c/run/1", true, true},
              {"selkie/jobs/af63df4c8601f1a5/last", false, false},
              {"selkie/services/web/1", true, true},
              {"selkie/services/web/1", false, false},
              {"selkie/services/db/1", true, false},
              {"selkie/lost/web", false, true},
              {"selkie/lost/web/10.0.0.9:7946/web:80", false, true},
              {"selkie/lost/web2/10.0.0.9:7946/web2:80", false, false}};

STORES_TEST(the_right_to_all_keys_publishes_no_instance) {
    certified_form(RIGHTS_OF("all", "store:*"), LIMIT);
    assert_int_equal(try_reserved(1, "selkie/services/db/1", true), SELKIE_NODE_E_NOT_ALLOWED);
    certified_disable_own_checks(1);
    assert_int_equal(try_reserved(1, "selkie/services/db/1", true), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_status(0).entries, 0);
}

STORES_TEST(a_member_writes_only_what_its_rights_cover) {
    certified_form(RIGHTS_OF("all", "store:flags/*,job:a,service:web"), LIMIT);
    uint64_t allowed = 0;
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        const int error = try_reserved(1, writes[i].key, writes[i].is_ephemeral);
        assert_int_equal(error, writes[i].is_allowed ? 0 : SELKIE_NODE_E_NOT_ALLOWED);
        allowed += writes[i].is_allowed;
    }
    assert_int_equal(selkie_node_kv_delete(stores_node(1), "other", false), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(stores_node(1)), "store:other");
    stores_until_equal(SELKIE_S(1));
    assert_int_equal(stores_status(0).entries, allowed);

    stores_set(0, "ban", "1");
    stores_run(SELKIE_MS(100));
    certified_disable_own_checks(1);
    for (size_t i = 0; i < sizeof writes / sizeof *writes; i++) {
        assert_int_equal(try_reserved(1, writes[i].key, writes[i].is_ephemeral), 0);
    }
    stores_delete(1, "ban");
    stores_run(SELKIE_S(12)); /* so that the repair tries too */
    assert_int_equal(stores_status(0).entries, allowed + 1);
    assert_string_equal(stores_get(0, "ban"), "1");
    assert_int_not_equal(stores_logged(0, "m1 lacks the right store:"), 0);
}

/* A repair link would bring a refused record again, and it would count twice. */
static void stop_digests(void) {
    for (unsigned member = 0; member < stores.network.count; member++) {
        stores_node(member)->kv->repair.send_at = NEVER;
    }
}

/* Rules: P43.1, P43.4. Member 1 changes each field of a record that member 2 has missed. */
STORES_TEST(a_relay_cannot_change_a_signed_field) {
    certified_form(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    stop_digests();
    assert_int_equal(selkie_node_add_key(stores_node(1), (unsigned char[SELKIE_KEY_SIZE]){1}),
                     0); /* to send unsigned ones */
    stores_run(SELKIE_S(1));
    stores_cut(0, 2);
    stores_set(2, "a", "1");
    for (unsigned field = 0; field < 11; field++) {
        certified_capture(2, "a");
        struct kv_update *update = &captured.update;
        update->key = field == 0 ? "b" : update->key;
        update->value = field == 1 ? "2" : update->value;
        update->time += field == 2;
        update->tag += field == 3;
        update->signature.author = field == 4 ? "m1" : update->signature.author;
        update->signature.endorsements = field == 5;
        update->signature.is_lasting = update->is_lasting = field == 6;
        update->signature.ttl_us = update->ttl_us = field == 7 || field == 8 ? SELKIE_S(5) : 0;
        update->signature.is_delete = field == 9;
        update->signature.bytes = field == 10 ? NULL : update->signature.bytes;
        if (field == 8 || field == 9) {
            kv_update_make_tombstone(stores_node(1), update);
        }
        const uint64_t refused = stores_stats(0).refused_unauthentic;
        certified_replay(1);
        assert_int_equal(stores_stats(0).refused_unauthentic, refused + 1);
        assert_int_equal(stores_status(0).entries + stores_status(0).tombstones, 0);
    }
    certified_capture(2, "a");
    certified_replay(1);
    assert_string_equal(stores_get(0, "a"), "1");
}

/* Rules: P43.1 */
STORES_TEST(a_relay_cannot_give_a_value_an_end) {
    for (unsigned is_tombstone = 0; is_tombstone < 2; is_tombstone++) {
        certified_form(RIGHTS_OF("store-read", "store-read", "all"), LIMIT);
        stores_cut(0, 2);
        stores_set(2, "a", "1");
        certified_capture(2, "a");
        captured.update.ttl_us = SELKIE_S(1);
        if (is_tombstone) {
            kv_update_make_tombstone(stores_node(1), &captured.update);
        }
        certified_replay(1);
        assert_int_equal(stores_status(0).entries + stores_status(0).tombstones, 0);
        assert_int_equal(stores_logged(0, "a record of the key-value store"), 1);
    }
}

/* Rules: P43.3, P43.5 */
STORES_TEST(a_writer_cannot_forge_its_name_its_identity_or_an_unbeatable_time) {
    certified_form(RIGHTS_OF("all", "store:*", "all"), LIMIT);
    stop_digests();
    const uint64_t now = stores_wall_clock(0), latest = (UINT64_C(1) << 61) + now;
    certified_forge(1, (struct kv_update){"a", "1", .time = now, .signature.author = "m2"});
    certified_forge(1, (struct kv_update){"b", "1", .time = KV_TIME_END - 1, .signature.author = "m1"});
    for (unsigned victim = 0; victim <= 2; victim += 2) {
        certified_forge(1, (struct kv_update){"c", "1", .time = now, .signature.author = "m1", .is_ephemeral = true,
                                              .member = *node_self(stores_node(victim))});
    }
    assert_string_equal(stores_list(0), "");
    assert_int_equal(stores_stats(0).refused_unauthentic, 4);

    certified_forge(1, (struct kv_update){"d", "1", .time = latest, .signature.author = "m1"});
    assert_string_equal(stores_get(2, "d"), "1");
    stores_set(2, "d", "2");
    stores_run(SELKIE_MS(100));
    assert_string_equal(stores_get(0, "d"), "2");
}

/* Rules: P43.3 */
STORES_TEST(an_ephemeral_entry_that_was_forged_in_advance_never_appears) {
    certified_form(RIGHTS_OF("all", "store:*", "all"), LIMIT);
    stores_set_ephemeral(2, "real", "1");
    stores_run(SELKIE_MS(100));
    const struct selkie_inet victim = *node_self(stores_node(2));
    stores.network.partition = 2;
    STORES_UNTIL(stores_status(0).entries == 0, SELKIE_S(30));
    certified_forge(1, (struct kv_update){"forged", "1", .time = 1, .signature.author = "m1", .is_ephemeral = true,
                                          .member = victim});
    assert_non_null(kv_entries_find(stores_node(0), &(struct kv_name){"forged", 6, &victim}));
    stores_crash(1); /* the forger may keep its own copy, and then its store differs */
    stores_heal();
    assert_true(node_same_identity(&victim, node_self(stores_node(2))));
    stores_expect_everywhere("real@2=1");
}

/* Rules: P39.25 */
STORES_TEST(waits_fail_once_the_right_to_the_store_is_gone) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_crash(0); /* member 1 still lists it as alive */
    stores_set(1, "a", "1");
    assert_int_equal(selkie_node_kv_wait(stores_node(1), SELKIE_S(60), NULL), 0);
    certified_issue(1, 0, "service:web", 2);
    STORES_UNTIL(stores.hosts[1].waits == 1, SELKIE_S(1));
    assert_int_equal(stores.hosts[1].waited.error, SELKIE_NODE_E_KV_UNCONFIRMED);
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
}

/* Rules: P39.25 */
STORES_TEST(a_revoked_member_does_not_confirm_its_writes_alone) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_set(1, "a", "1");
    certified_revoke(0, 1);
    STORES_UNTIL(selkie_node_get_state(stores_node(1)) == SELKIE_NODE_STATE_ALONE, SELKIE_S(60));
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_UNCONFIRMED);
}

/* Rules: P43.2 */
STORES_TEST(a_member_without_the_right_gets_no_records) {
    certified_form(RIGHTS_OF("all", "store-read"), LIMIT);
    certified_issue(1, 0, "service:web", 2);
    assert_int_equal(stores_try(1, "members/m1/a", "1", 0, true), SELKIE_NODE_E_NOT_ALLOWED);
    STORES_UNTIL(selkie_node_kv_is_off_at(stores_node(0), node_self(stores_node(1))), SELKIE_S(5));
    stores_set(0, "secret", "1");
    assert_int_equal(stores_wait(0, 0), 0);

    certified_disable_own_checks(1);
    selkie_node *node = call_begin(stores_node(1));
    assert_non_null(kv_link_open(node, node_self(stores_node(0))));
    call_end(node, 0);
    stores_run(SELKIE_S(12));
    assert_string_equal(stores_get(1, "secret"), "-");

    certified_issue(1, 0, "store-read", 3);
    stores_until_equal(SELKIE_S(12));
}

/* ---- Replays ---- */

static void forget_tombstones(void) {
    stores_run(SELKIE_S(1));
    stores_skip(DAYS(31));
    stores_run(SELKIE_S(10));
    assert_int_equal(stores_status(0).tombstones, 0);
}

/* Rules: P43.6 */
STORES_TEST(only_a_writer_can_return_a_value_whose_delete_is_forgotten) {
    certified_form(RIGHTS_OF("store-read", "store:other", "all"), LIMIT);
    stores_set(2, "a", "1");
    certified_capture(2, "a");
    stores_delete(2, "a");
    forget_tombstones();
    certified_replay(1);
    stores_run(SELKIE_S(12));
    assert_string_equal(stores_get(0, "a"), "-");
    assert_string_equal(stores_get(2, "a"), "-");

    /* P43.4: a newcomer has the horizon from its restricted parent. */
    stores_crash(2);
    stores_put_file(2, NULL, 0);
    stores_crash(1);
    certified_start(2, 0);
    stores_until_equal(SELKIE_S(20));
    assert_int_equal(stores_node(2)->kv->tombstones.horizon, 0);
    certified_replay(0);
    assert_string_equal(stores_get(2, "a"), "-");

    certified_issue(0, 0, "store:a", 2);
    STORES_UNTIL(strcmp(stores_get(2, "a"), "1") == 0, SELKIE_S(20));
}

/* Rules: P43.6 */
STORES_TEST(a_relay_cannot_revive_an_expired_value) {
    certified_form(RIGHTS_OF("store-read", "store-read", "all"), LIMIT);
    stores_cut(0, 2);
    stores_set_ttl(2, "ban", "1", SELKIE_S(3));
    certified_capture(2, "ban");
    captured.update.is_estimated = true;
    captured.update.ttl_us = DAYS(1);
    certified_replay(1);
    assert_in_range(stores_entry(0, "ban").ttl_us, 1, SELKIE_S(3)); /* P43.5 */
    stores_cut(0, 0);
    stores_run(SELKIE_S(4));
    certified_replay(1);
    assert_string_equal(stores_get(0, "ban"), "-");
    stores_crash(1);
    stores_skip(HOURS(2));
    assert_int_equal(stores_status(0).tombstones, 0);
    certified_start(1, 0);
    STORES_UNTIL(selkie_node_kv_is_synced(stores_node(1)), SELKIE_S(20));
    certified_replay(1);
    assert_string_equal(stores_get(0, "ban"), "-");
    assert_int_not_equal(stores_logged(0, "refuses an old record as a possible replay"), 0);
}

/* Rules: P43.5 */
STORES_TEST(a_relay_cannot_shorten_a_value_or_a_delete_for_good) {
    certified_form(RIGHTS_OF("store-read", "store-read", "all"), LIMIT);
    stores_cut(0, 2);
    stores_set_ttl(2, "ban", "1", HOURS(1));
    stores_delete(2, "gone");
    certified_capture(2, "gone");
    captured.update.ttl_us = SELKIE_MS(50);
    certified_replay(1);
    certified_capture(2, "ban");
    captured.update.ttl_us = SELKIE_MS(50);
    certified_replay(1);
    assert_true(stores_update(0, "gone").ttl_us > DAYS(29));
    assert_true(stores_entry(0, "ban").ttl_us > HOURS(1) - SELKIE_S(2));
}

/* Rules: P43.4. Compare P39.16. */
STORES_TEST(only_the_horizon_of_an_unrestricted_member_drops_entries) {
    for (unsigned is_restricted = 0; is_restricted < 2; is_restricted++) {
        certified_form(RIGHTS_OF(is_restricted ? "store:b" : "store:*", "all"), LIMIT);
        stores_set(1, "a", "1");
        assert_int_equal(stores_wait(1, 0), 0);
        stores_crash(1);
        stores_set(0, "b", "1");
        stores_skip(DAYS(40));
        selkie_node *node = call_begin(stores_node(0));
        kv_entries_remove(node, kv_entries_find(node, &(struct kv_name){"a", 1, NULL}));
        node->kv->tombstones.horizon = stores_wall_clock(0) - DAYS(31);
        call_end(node, 0);
        certified_start(1, 0);
        STORES_UNTIL(selkie_node_kv_is_synced(stores_node(1)), SELKIE_S(20));
        assert_string_equal(stores_get(1, "a"), is_restricted ? "1" : "-");
    }
}

/* Rules: P43.14 */
STORES_TEST(a_writer_cannot_hide_a_record_behind_an_equal_hash) {
    certified_form(RIGHTS_OF("all", "store:x"), LIMIT);
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_S(1));
    const struct kv_update hidden = stores_update(0, "a");
    selkie_node *node = call_begin(stores_node(1));
    kv_entries_remove(node, kv_entries_find_for(node, &hidden)); /* as if it had missed the write */
    struct kv_update twin = {"x", "1", 1, 1, .time = hidden.time, .tag = hidden.tag, .signature.author = "m1"};
    assert_non_null(kv_put_signed(node, NULL, twin));
    assert_int_equal(node->kv->entries.total_sum, stores_node(0)->kv->entries.total_sum);
    kv_link_break(node, node->kv->links.parent, 0);
    call_end(node, 0);
    stores_run(SELKIE_MS(200));
    stores_expect_everywhere("a=1 x=1");
}

/* Rules: P43.14. The restored machine has sent another frame with the same count. */
STORES_TEST(a_link_notices_frames_from_a_lost_past) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_set(1, "a", "1");
    stores_run(SELKIE_MS(100));
    selkie_node *node = call_begin(stores_node(1));
    struct kv_link *link = node->kv->links.parent;
    assert_int_equal(stores_try(1, "lost", "2", 0, false), 0);
    kv_entries_find(node, &(struct kv_name){"lost", 4, NULL})->due = KV_FILE_BIT; /* the channel took it for a repeat */
    link->session.sent_hash = ~link->session.sent_hash;
    call_end(node, 0);
    assert_int_equal(stores_wait(1, 0), 0);
    assert_string_equal(stores_get(0, "lost"), "2");
}

/* Counts a refusal at member 1, and returns the seconds until that member asks a stalled member. */
static unsigned seconds_until_stalled_member_is_asked(void) {
    selkie_node *node = stores_node(1);
    unsigned seconds = 0;
    for (node->stats.kv_replays_refused++; node->kv->repair.refusals != node->stats.kv_replays_refused; seconds++) {
        assert_true(seconds < 200);
        stores_run(SELKIE_S(1));
    }
    return seconds;
}

/* Rules: P39.17 */
STORES_TEST(the_pause_before_asking_a_stalled_member_doubles_while_refusals_go_on) {
    certified_form(RIGHTS_OF("store-read", "all", "all"), LIMIT);
    stores_node(2)->kv->limit = 1000;
    stores_fill(1, 0, 1, 3000);
    STORES_UNTIL(stores_status(2).is_stalled, SELKIE_S(5));
    assert_in_range(seconds_until_stalled_member_is_asked(), 1, 10);
    for (unsigned pause_s = 30; pause_s <= 120; pause_s *= 2) {
        assert_in_range(seconds_until_stalled_member_is_asked(), pause_s, pause_s + 5);
    }
    stores_run(SELKIE_S(2 * 240)); /* a whole pause without a refusal, after the present pause */
    assert_in_range(seconds_until_stalled_member_is_asked(), 1, 5);
    assert_in_range(seconds_until_stalled_member_is_asked(), 30, 35);

    stores_node(1)->kv->repair.pause_us = SELKIE_S(1920); /* as if it had doubled six times */
    seconds_until_stalled_member_is_asked();
    assert_int_equal(stores_node(1)->kv->repair.pause_us, HOURS(1));
}

/* Rules: P39.17, P43.18. Member 0 is the parent of all, and member 1 takes whatever it relays for a replay. */
STORES_TEST(the_only_writer_of_a_record_is_found_among_many_stalled_members) {
    enum { FIRST_STALLED = 2, COUNT = 8 };
    for (unsigned writer = FIRST_STALLED; writer < COUNT; writer++) {
        certified_form(RIGHTS_OF("store-read", "all", "all", "all", "all", "all", "all", "all"), LIMIT);
        for (unsigned i = FIRST_STALLED; i < COUNT; i++) {
            stores_node(i)->kv->limit = 1000;
        }
        stores_fill(1, 0, 1, 3000);
        stores_run(SELKIE_S(2));
        assert_true(stores_status(writer).is_stalled);
        stores_node(1)->kv->tombstones.horizon = stores_wall_clock(1) + SELKIE_S(10);
        stores_set(writer, "k", "1");
        STORES_UNTIL(strcmp(stores_get(1, "k"), "1") == 0, SELKIE_S(5 * (COUNT - FIRST_STALLED) + 1));
        assert_int_not_equal(stores_stats(1).kv_replays_refused, 0);
    }
}

/* ---- Limits ---- */

/* Rules: P43.7 */
STORES_TEST(restricted_writers_leave_a_quarter_of_the_limit) {
    enum { SMALL_LIMIT = 8000, VALUE = 1000 - SELKIE_KV_ENTRY_COST - 6 };
    char text[SELKIE_ERRMSG_SIZE];
    certified_form(RIGHTS_OF("all", "store:k*", "store:k*", "store:k*", "store:k*"), SMALL_LIMIT);
    for (unsigned member = 2; member <= 4; member++) {
        stores_fill(member, 20 * member, 2, VALUE);
    }
    stores_until_equal(SELKIE_S(1));
    assert_int_equal(stores_try(1, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "k"};
    assert_non_null(strstr(selkie_node_kv_validate_reserved(stores_node(1), &entry, text), "without store:*"));

    for (unsigned member = 1; member <= 4; member++) {
        stores_node(member)->kv->limit = LIMIT;
        stores_fill(member, 20 * member, 4, VALUE);
    }
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores_status(0).size, 12000);
    assert_int_equal(stores_logged(0, "more than their share"), 1);
    stores_fill(0, 100, 2, VALUE);
    assert_int_equal(stores_try(0, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
}

/* Rules: P43.7 */
STORES_TEST(one_name_cannot_take_the_share_of_all_restricted_writers) {
    enum { SMALL_LIMIT = 8000, VALUE = 1000 - SELKIE_KV_ENTRY_COST - 6 };
    certified_form(RIGHTS_OF("all", "store:k*", "store:k*"), SMALL_LIMIT);
    stores_fill(1, 0, 2, VALUE);
    assert_int_equal(stores_try(1, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
    certified_issue(1, 0, "store:k*", 2); /* another certificate brings no new quota */
    stores_run(SELKIE_S(5));
    assert_int_equal(stores_try(1, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
    stores_fill(1, 0, 2, VALUE);

    stores_node(1)->kv->limit = LIMIT;
    stores_fill(1, 2, 18, VALUE);
    stores_run(SELKIE_S(20));
    assert_int_equal(stores_status(0).size, 4000);
    stores_fill(2, 100, 2, VALUE);
    stores_run(SELKIE_MS(100));
    assert_int_equal(stores_status(0).size, 6000);
    assert_int_equal(stores_status(0).digest, stores_status(2).digest);

    stores_delete_range(1, 0, 18);
    stores_until_equal(SELKIE_S(120));
    assert_int_equal(stores_status(0).size, 4000);
}

/* Rules: P43.7 */
STORES_TEST(the_hidden_entries_of_former_processes_make_way) {
    enum { SMALL_LIMIT = 8000 };
    char value[1800] = {0};
    memset(value, 'v', sizeof value - 1);
    certified_form(RIGHTS_OF("all", "store:k*"), SMALL_LIMIT);
    for (unsigned restarts = 0; restarts < 5; restarts++) {
        assert_int_equal(stores_try(1, "k", value, 0, true), 0);
        stores_run(SELKIE_S(3));
        assert_int_equal(stores_status(0).entries, 1);
        certified_restart(1);
    }
}

/* Rules: P43.7, P43.15. The collected delete raises the horizon of member 2 beyond the time of its value. */
STORES_TEST(a_relay_can_return_a_hidden_value_that_has_made_way) {
    enum { SMALL_LIMIT = 8000 };
    certified_form(RIGHTS_OF("all", "store-read", "store:k*"), SMALL_LIMIT);
    stores_set_ephemeral(2, "kept", "1");
    stores_run(SELKIE_MS(100));
    assert_int_equal(selkie_node_kv_delete(stores_node(2), "k", true), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_status(0).tombstones, 1);
    stores_skip(HOURS(1));
    stores_run(SELKIE_S(10));
    assert_int_equal(stores_status(0).tombstones, 0);
    stores.network.partition = 2;
    STORES_UNTIL(stores_status(0).entries == 0, SELKIE_S(60));

    stores_node(2)->kv->limit = LIMIT;
    stores_fill(2, 0, 1, SMALL_LIMIT / 2);
    certified_capture(2, stores_key(0));
    assert_int_not_equal(stores_status(0).size, 0);
    (void)certified_merge(0, 1);
    assert_int_equal(stores_status(0).size, 0);

    certified_capture(2, "kept");
    assert_int_equal(certified_merge(0, 1), 0);
    assert_non_null(kv_entries_find_for(stores_node(0), &captured.update));
}

/* Rules: P43.7. Each entry takes nearly the quarter of a name. */
STORES_TEST(a_restart_takes_no_space_from_other_members) {
    enum { SMALL_LIMIT = 8000 };
    char value[1800] = {0}, text[SELKIE_ERRMSG_SIZE];
    memset(value, 'v', sizeof value - 1);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "k2", .value = value, .value_size = 400};
    certified_form(RIGHTS_OF("store:k*", "store:k*", "store:k*", "store:k*", "all"), SMALL_LIMIT);
    stores_set(4, "a", value + 1400);
    assert_int_equal(stores_try(0, "k", value, 0, true), 0);
    assert_int_equal(stores_try(1, "k", value, 0, true), 0);
    stores_run(SELKIE_S(1));
    certified_restart(1);
    assert_int_equal(stores_try(1, "k", value, 0, true), 0);
    stores_run(SELKIE_S(3));
    assert_int_equal(stores_try(2, "k", value, 0, true), 0);
    stores_run(SELKIE_S(1));
    assert_int_equal(stores_status(0).entries, 4);
    assert_non_null(
        strstr(selkie_node_kv_validate_reserved(stores_node(2), &entry, text), "its name gets 2000 bytes, has 1896"));
    stores_set(4, "k2", value + 1400); /* overwriting the value of another name frees none of the quota */
    stores_run(SELKIE_S(1));
    assert_non_null(strstr(selkie_node_kv_validate_reserved(stores_node(2), &entry, text), "its name gets"));
    assert_non_null(
        strstr(selkie_node_kv_validate_reserved(stores_node(3), &entry, text), "they get 6000 bytes, have 5688"));
}

/* Rules: P43.7 */
STORES_TEST(the_quota_is_blamed_for_overwriting_a_value_of_an_unrestricted_certificate) {
    enum { SMALL_LIMIT = 8000, VALUE = 1000 - SELKIE_KV_ENTRY_COST - 6 };
    char text[SELKIE_ERRMSG_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = "k"};
    certified_form(RIGHTS_OF("all"), SMALL_LIMIT);
    stores_set(0, "k", "1");
    certified_issue(0, 0, "store:k*", 2);
    stores_fill(0, 0, 2, VALUE);
    assert_int_equal(stores_try(0, "k", "", 0, false), SELKIE_NODE_E_KV_FULL);
    assert_non_null(
        strstr(selkie_node_kv_validate_reserved(stores_node(0), &entry, text), "gets 2000 bytes, has 2000"));
}

STORES_TEST(a_flood_of_deletes_evicts_only_its_own) {
    char key[SELKIE_KV_KEY_MAX + 1];
    certified_form(RIGHTS_OF("store:k*"), SELKIE_KV_SIZE_MIN);
    stores_delete(0, "kept");
    certified_issue(0, 0, "store:k*", 2);
    stores_run(SELKIE_S(1));
    for (unsigned i = 0; i < 3100; i++) {
        snprintf(key, sizeof key, "k%0254u", i);
        stores_delete(0, key);
    }
    stores_run(SELKIE_S(61)); /* recent tombstones are not evicted */
    assert_int_not_equal(stores_stats(0).kv_deletes_forgotten, 0);
    assert_true(stores_update(0, "kept").is_tombstone);
}

/* Rules: P43.5 */
STORES_TEST(clocks_at_1970_and_2100_lock_nobody_out) {
    certified_init(RIGHTS_OF("all", "all", "store:c"), LIMIT);
    certified_start(0, 0);
    certified_start(1, -1700000000 + 10);
    certified_start(2, 77 * YEAR_S);
    stores_until_equal(SELKIE_S(30));
    stores_set_ttl(0, "a", "0", HOURS(1));
    stores_set_ttl(1, "b", "1", HOURS(1));
    stores_set_ttl(2, "c", "2", HOURS(1));
    stores_until_equal(SELKIE_S(30));
    stores_set(1, "c", "1");
    stores_until_equal(SELKIE_S(30));
    stores_expect_everywhere("a=0 b=1 c=1");
}
