/* The records of a revoked author, endorsements, and the migration of a store. */
#include "node/kv/certified.h"

#include "node/call.h"

static void expect_records(unsigned member, uint64_t orphans, uint64_t unsigned_records, uint64_t unendorsed) {
    assert_int_equal(stores_status(member).orphans, orphans);
    assert_int_equal(stores_status(member).unsigned_records, unsigned_records);
    assert_int_equal(stores_status(member).unendorsed_records, unendorsed);
}

static void start_newcomer(unsigned member) {
    stores_crash(member);
    stores_put_file(member, NULL, 0);
    certified_start(member, 0);
    STORES_UNTIL(stores_status(member).is_synced || stores_status(member).waits_for_orphans, SELKIE_S(60));
}

/* Rules: P43.8, P43.9 */
STORES_TEST(after_revoking_the_author_of_all_entries_old_and_new_members_agree) {
    for (unsigned loss = 0; loss <= 10; loss += 10) {
        certified_form(RIGHTS_OF("store-read", "all", "store-read", "store:*"), LIMIT);
        stores.network.loss_percent = loss;
        stores_set(3, "a", "1");
        stores_set_ttl(3, "b", "2", HOURS(1));
        stores_set_ttl(3, "c", "3", SELKIE_MS(1));
        stores_delete(3, "d");
        stores_set_ephemeral(3, "e", "5");
        STORES_UNTIL(stores_status(1).tombstones == 2 && stores_status(1).entries == 3, SELKIE_S(10));
        const struct selkie_kv_entry before = stores_entry(1, "b");
        certified_revoke(1, 3);
        STORES_UNTIL(stores_status(0).orphans == 4, SELKIE_S(10));
        stores_crash(3);
        stores_run(SELKIE_S(1));
        assert_string_equal(stores_list(0), "a=1 b=2");
        assert_int_equal(stores_entry(0, "a").is_orphan, 1);

        start_newcomer(2);
        assert_string_equal(stores_list(2), "");
        const uint64_t repairs = stores_stats(2).kv_repairs;
        stores_run(SELKIE_S(20));
        assert_int_equal(stores_stats(2).kv_repairs, repairs); /* orphans cause no traffic */

        assert_int_equal(selkie_node_kv_endorse(stores_node(0), "a"), SELKIE_NODE_E_NOT_ALLOWED);
        assert_int_equal(certified_endorse(1), 4);
        STORES_UNTIL(stores_status(2).tombstones == 2 && stores_status(2).entries == 2, SELKIE_S(20));
        stores_until_equal(SELKIE_S(1));
        stores_expect_everywhere("a=1 b=2");
        for (unsigned i = 0; i < 3; i++) {
            const struct selkie_kv_entry entry = stores_entry(i, "b");
            expect_records(i, 0, 0, 0);
            assert_string_equal(entry.author, "m3");
            assert_string_equal(entry.endorser, "m1");
            assert_int_equal(entry.time, before.time);
            assert_true(entry.ttl_us < before.ttl_us - SELKIE_S(15));
        }
    }
}

static void expect_author(unsigned member, const char *key, const char *author, const char *endorser) {
    struct selkie_kv_record record = {0};
    do {
        assert_true(selkie_node_kv_next_record(stores_node(member), record.key, &record));
    } while (strcmp(record.key, key) != 0);
    assert_non_null(record.author);
    assert_string_equal(record.author, author);
    assert_string_equal(stores_entry(member, key).author, author);
    assert_string_equal(stores_entry(member, key).endorser, endorser);
}

/* Rules: P43.9. The second copy claims that its original was unsigned. */
STORES_TEST(a_restricted_endorser_is_the_author_of_its_copies_also_after_a_later_endorsement) {
    const char *const claims[] = {"m0", ""};
    for (unsigned i = 0; i < 2; i++) {
        certified_form(RIGHTS_OF("all", "store-read", "store:a"), LIMIT);
        const struct kv_signature claim = {.author = claims[i], .endorsements = 1};
        certified_forge(2, (struct kv_update){"a", "1", .time = stores_wall_clock(2), .signature = claim});
        stores_run(SELKIE_S(1));
        expect_author(0, "a", "m2", "m2");
        certified_restart(1);
        expect_author(1, "a", "m2", "m2");

        certified_revoke(0, 2);
        assert_int_equal(certified_endorse(0), 1);
        stores_run(SELKIE_S(5));
        expect_author(0, "a", "m2", "m0");
        expect_author(1, "a", "m2", "m0");
    }
}

/* Rules: P43.8 */
STORES_TEST(an_accomplice_cannot_add_records_of_a_revoked_member) {
    certified_form(RIGHTS_OF("all", "store:*", "store:*"), LIMIT);
    stores_set(0, "a", "1");
    stores_until_equal(SELKIE_S(1));
    stores.network.partition = 2;
    stores_delete(2, "a");
    certified_capture(2, "a");
    certified_revoke(0, 2);
    stores_run(SELKIE_S(1));
    certified_replay(1);
    assert_string_equal(stores_get(0, "a"), "1");
    assert_int_equal(stores_logged(0, "by m2 is revoked"), 1);
    certified_revoke(2, 2);
    assert_int_equal(stores_try(2, "a", "2", 0, false), SELKIE_NODE_E_REVOKED);
}

/* Rules: P43.10 */
STORES_TEST(an_endorser_that_is_behind_takes_back_no_write) {
    certified_form(RIGHTS_OF("store-read", "all", "store:*"), LIMIT);
    stores_set(2, "a", "1");
    stores_set(2, "b", "1");
    assert_int_equal(stores_wait(2, 3), 0);
    stores_crash(1);
    stores_run(SELKIE_S(30));
    stores_set(2, "a", "2");
    stores_delete(2, "b");
    assert_int_equal(stores_wait(2, 0), 0);
    certified_issue(2, 0, "store:*", 2);
    stores_run(SELKIE_S(2));
    certified_revoke(0, 2);
    certified_start(1, 0);
    STORES_UNTIL(selkie_node_kv_is_synced(stores_node(1)) && stores_status(1).orphans == 2, SELKIE_S(20));
    assert_int_equal(certified_endorse(1), 2);
    stores_run(SELKIE_S(6));
    assert_string_equal(stores_list(0), "a=2");
    expect_records(0, 2, 0, 2);
    assert_int_equal(certified_endorse(2), 2);
    stores_until_equal(SELKIE_S(1));
    stores_expect_everywhere("a=2");
}

/* Rules: P43.10 */
STORES_TEST(a_copy_replaces_no_later_write_and_an_old_write_no_orphan) {
    certified_form(RIGHTS_OF("all", "all", "store:*"), LIMIT);
    stores_set(1, "b", "old");
    certified_capture(1, "b");
    stores_until_equal(SELKIE_S(1));
    stores_set(2, "a", "1");
    stores_set(2, "b", "2");
    stores_until_equal(SELKIE_S(1));
    certified_revoke(0, 2);
    stores_crash(2);
    stores_run(SELKIE_S(1));
    certified_replay(1);
    assert_string_equal(stores_get(0, "b"), "2");

    stores.network.partition = 1;
    stores_set(1, "a", "new");
    stores_run(SELKIE_S(1));
    assert_int_equal(certified_endorse(0), 2);
    stores_heal();
    stores_expect_everywhere("a=new b=2");
}

/* Rules: P43.11 */
STORES_TEST(an_orphan_from_the_future_pins_no_key) {
    certified_form(RIGHTS_OF("all", "all", "store-read", "store:*"), LIMIT);
    stores.network.partition = 2;
    stores.hosts[3].clock_error_s = YEAR_S;
    stores_set(3, "a", "2");
    certified_capture(3, "a");
    stores_crash(3);
    certified_replay(2);
    stores_set(0, "a", "3");
    stores_run(SELKIE_MS(200));
    const struct stores_file file = stores_copy_file(2);
    certified_revoke(0, 3);
    certified_revoke(2, 3);
    stores.network.partition = 0;
    stores_run(SELKIE_S(10));
    stores_expect_everywhere("a=3");
    enum selkie_kv_file loaded;
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, false, &loaded), 0);
    free(file.bytes);
    stores_expect_everywhere("a=3");
}

/* Rules: P43.10 */
STORES_TEST(a_valid_copy_replaces_the_copy_of_a_revoked_endorser) {
    certified_form(RIGHTS_OF("store-read", "all", "all", "store:*"), LIMIT);
    stores_set(3, "a", "1");
    stores_until_equal(SELKIE_S(1));
    certified_revoke(0, 3);
    stores_run(SELKIE_S(1));
    stores_crash(3);
    stores.network.partition = 2;
    assert_int_equal(certified_endorse(1), 1);
    assert_int_equal(certified_endorse(2), 1);
    stores_run(SELKIE_MS(100));
    stores_crash(1);
    certified_revoke(0, 1);
    expect_records(0, 1, 0, 1);
    stores.network.partition = 0;
    STORES_UNTIL(stores_status(0).orphans == 0, SELKIE_S(10));
    assert_string_equal(stores_entry(0, "a").endorser, "m2");
}

/* Rules: P43.10 */
STORES_TEST(a_copy_neither_revives_nor_ends_a_value) {
    for (unsigned has_expired = 0; has_expired < 2; has_expired++) {
        certified_form(RIGHTS_OF("store-read", "all", "store:*"), LIMIT);
        stores_set_ttl(2, "a", "1", SELKIE_S(3));
        stores_until_equal(SELKIE_S(1));
        certified_revoke(1, 2);
        stores_run(SELKIE_S(1));
        stores_crash(2);
        struct kv_entry *entry = kv_entries_find(stores_node(1), &(struct kv_name){"a", 1, NULL});
        kv_entries_set_end(stores_node(1), entry, stores.network.now + (has_expired ? 0 : HOURS(1)), NEVER);
        stores_run(has_expired ? 0 : SELKIE_S(3));
        assert_int_equal(certified_endorse(1), 1);
        stores_run(SELKIE_MS(100));
        expect_records(0, 0, 0, 0);
        assert_string_equal(stores_get(0, "a"), has_expired ? "1" : "-");
    }
}

/* Rules: P43.12 */
STORES_TEST(a_reissued_member_keeps_its_ephemeral_entries) {
    certified_form(RIGHTS_OF("all", "store:*"), LIMIT);
    stores_set_ephemeral(1, "kept", "1");
    stores_set_ephemeral(1, "lost", "1");
    certified_issue(1, 0, "store:kept", 2);
    stores_run(SELKIE_S(2));
    stores_expect_everywhere("kept@1=1 lost@1=1");
    certified_revoke(0, 1);
    stores_run(SELKIE_S(2));
    stores_expect_everywhere("kept@1=1");
    assert_int_equal(stores.hosts[0].removals, 1);
}

/* Rules: P43.12. The older value has a certificate that is still valid. */
STORES_TEST(an_ephemeral_orphan_keeps_older_values_out) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    certified_issue(1, 0, "all", 2);
    stores_set_ephemeral(1, "e", "old");
    certified_capture(1, "e");
    certified_issue(1, 0, "all", 1);
    stores_set_ephemeral(1, "e", "new");
    stores_run(SELKIE_S(2));
    certified_issue(1, 0, "all", 3);
    stores_node(1)->kv->review.is_running = false; /* as if its new signature were late */
    stores_run(SELKIE_S(2));
    stores.network.partition = 1;
    certified_revoke(0, 1);
    stores_run(SELKIE_MS(10));
    assert_int_equal(certified_merge(0, 1), 0);
    assert_string_equal(stores_list(0), "");
    stores.network.partition = 0;
    STORES_UNTIL(strcmp(stores_list(0), "e@1=new") == 0, SELKIE_S(10));
}

/* Rules: P43.5, P43.9. By the endorser's clock the write is a day old, which must not count as time that is left. */
STORES_TEST(a_relay_cannot_extend_the_copy_of_an_endorser_whose_clock_is_ahead) {
    certified_init(RIGHTS_OF("", "store-read", "all"), LIMIT);
    certified_set_key(true);
    certified_start(0, 0);
    certified_start(2, DAY_S);
    stores_set_ttl(0, "a", "1", HOURS(1));
    stores_until_equal(SELKIE_S(30));
    assert_int_equal(certified_endorse(2), 1);
    certified_capture(2, "a");
    stores_crash(2);
    stores_crash(0);

    stores_put_file(0, NULL, 0);
    certified_issue(0, 0, "store-read", 1);
    certified_set_key(false);
    certified_start(0, 0);
    certified_start(1, 0);
    stores_until_equal(SELKIE_S(60));
    captured.update.ttl_us = HOURS(20);
    assert_int_equal(certified_merge(0, 1), 0);
    assert_in_range(stores_entry(0, "a").ttl_us, HOURS(1) / 2, HOURS(1));
}

static bool is_readable(struct kv_update update) {
    static unsigned char bytes[KV_RECORD_MAX];
    struct kv_record record = {.type = KV_UPDATE, .update = update};
    struct selkie_writer out = {bytes, sizeof bytes, false};
    kv_record_write(&out, &record, 0);
    assert_false(out.failed);
    return kv_record_read(&(struct selkie_reader){bytes, sizeof bytes - out.left, false}, &record);
}

/* Rules: P43.9 */
STORES_TEST(a_signed_age_is_bounded_and_only_in_a_copy_with_a_ttl) {
    certified_form(RIGHTS_OF("all"), LIMIT);
    stores_set_ttl(0, "a", "1", HOURS(1));
    struct kv_update update = stores_update(0, "a");
    update.signature.age_us = KV_TIME_END - 1;
    assert_false(is_readable(update));
    update.signature.endorsements = 1;
    assert_true(is_readable(update));
    update.signature.age_us = KV_TIME_END;
    assert_false(is_readable(update));

    update.ttl_us = update.signature.ttl_us = update.signature.age_us = 0;
    assert_true(is_readable(update));
    update.signature.age_us = 1;
    assert_false(is_readable(update));
}

/* Rules: P43.9. The endorser reads its file with a clock that is 9 hours ahead, and so has one hour left. */
STORES_TEST(an_endorser_whose_clock_has_aged_a_value_shortens_it_nowhere_else) {
    certified_init(RIGHTS_OF("", "all", "all"), LIMIT);
    certified_set_key(true);
    certified_start(0, 0);
    certified_start(1, 0);
    stores_set_ttl(0, "a", "1", HOURS(10));
    stores_until_equal(SELKIE_S(30));
    stores_run(SELKIE_S(2));
    stores_crash(1);
    certified_start(1, 9 * 3600);
    stores_until_equal(SELKIE_S(30));
    assert_true(stores_entry(1, "a").ttl_us <= HOURS(1));
    assert_int_equal(certified_endorse(1), 1);
    STORES_UNTIL(stores_entry(0, "a").endorser != NULL, SELKIE_S(5));
    stores_crash(1);
    certified_start(2, 0);
    stores_until_equal(SELKIE_S(60));
    assert_true(stores_entry(2, "a").ttl_us > HOURS(9));
}

/* Rules: P43.9. The write seems a day old to an endorser that has read it from its file. */
STORES_TEST(a_copy_never_has_a_longer_ttl_than_its_value) {
    certified_init(RIGHTS_OF("", "all"), LIMIT);
    certified_set_key(true);
    certified_start(0, -DAY_S);
    certified_start(1, 0);
    stores_set_ttl(0, "a", "1", HOURS(1));
    stores_until_equal(SELKIE_S(30));
    stores_run(SELKIE_S(2));
    stores_crash(1);
    certified_start(1, 0);
    stores_until_equal(SELKIE_S(30));
    assert_int_equal(certified_endorse(1), 1);
    assert_in_range(stores_update(1, "a").signature.ttl_us, HOURS(1) / 2, HOURS(1));
}

/* Rules: P43.5. A wrong clock has aged the endorser's value before its last start, so the signed TTL is too short. */
STORES_TEST(a_writer_returns_a_value_that_its_copy_has_ended_early) {
    certified_init(RIGHTS_OF("", "all", "all"), LIMIT);
    certified_set_key(true);
    certified_start(0, 0);
    certified_start(1, 0);
    stores_set_ttl(0, "a", "1", SELKIE_S(1000));
    stores_until_equal(SELKIE_S(30));
    struct kv_entry *entry = kv_entries_find(stores_node(1), &(struct kv_name){"a", 1, NULL});
    kv_entries_set_end(stores_node(1), entry, stores_node(1)->now + SELKIE_S(40), NEVER);
    assert_int_equal(certified_endorse(1), 1);
    STORES_UNTIL(stores_entry(0, "a").endorser != NULL, SELKIE_S(5));
    stores_crash(1);
    certified_start(2, 0);
    stores_run(SELKIE_S(100));
    assert_string_equal(stores_get(2, "a"), "1");
}

/* Rules: P43.10. The endorser's clock is behind, so it signs only the time that it has left. */
STORES_TEST(the_copy_of_an_unsigned_value_does_not_shorten_it) {
    certified_init(RIGHTS_OF("", "all"), LIMIT);
    certified_set_key(true);
    certified_start(0, 0);
    certified_start(1, -DAY_S);
    stores_set_ttl(0, "a", "1", HOURS(1));
    stores_until_equal(SELKIE_S(30));
    struct kv_entry *entry = kv_entries_find(stores_node(1), &(struct kv_name){"a", 1, NULL});
    kv_entries_set_end(stores_node(1), entry, stores_node(1)->now + SELKIE_S(10), NEVER);
    certified_issue(0, 0, "all", 1);
    assert_int_equal(certified_endorse(1), 1);
    STORES_UNTIL(stores_entry(0, "a").endorser != NULL, SELKIE_S(5));
    assert_true(stores_entry(0, "a").ttl_us > HOURS(1) / 2);
}

/* Rules: P39.26 */
STORES_TEST(an_endorsed_early_write_can_still_fail_its_wait) {
    certified_init(RIGHTS_OF("all", "all"), LIMIT);
    certified_start(0, DAY_S);
    stores_set(0, "a", "future");
    stores.network.partition = 1;
    certified_start(1, 0);
    stores_set(1, "a", "early");
    certified_issue(1, 0, "all", 2);
    certified_revoke(1, 1);
    assert_int_equal(certified_endorse(1), 1);
    stores.network.partition = 0;
    stores_until_equal(SELKIE_S(60));
    assert_int_equal(stores_wait(1, 0), SELKIE_NODE_E_KV_SUPERSEDED);
}

/* ---- Migration ---- */

enum { MIGRATING = 3 };

/* Lets each member write, restarts one, and checks that nothing is lost. */
static void check_pass(unsigned pass) {
    char value[8], expected[128];
    snprintf(value, sizeof value, "%u", pass);
    stores_run(SELKIE_S(2));
    stores_set(1, "b", value);
    assert_int_equal(stores_wait(1, 0), 0);
    stores_run(SELKIE_MS(200));
    certified_restart(2);
    assert_int_equal(stores.hosts[2].loaded, SELKIE_KV_FILE_INTACT);
    assert_string_equal(stores_get(2, "b"), value);
    stores_until_equal(SELKIE_S(20));
    snprintf(expected, sizeof expected, "a=1 b=%u e@1=1 t=1", pass);
    stores_expect_everywhere(expected);
    assert_int_equal(stores.hosts[0].removals, 0);
}

static void write_first_entries(void) {
    stores_set(0, "a", "1");
    stores_set_ttl(0, "t", "1", HOURS(1));
    stores_delete(0, "gone");
    stores_set_ephemeral(1, "e", "1");
    check_pass(0);
}

/* Rules: P43.12, P43.13 */
STORES_TEST(a_store_survives_the_migration_and_its_rollback) {
    certified_init(RIGHTS_OF("", "", ""), LIMIT);
    certified_set_key(true);
    for (unsigned i = 0; i < MIGRATING; i++) {
        certified_start(i, 0);
    }
    stores_until_equal(SELKIE_S(20));
    write_first_entries();
    assert_int_equal(selkie_node_kv_endorse(stores_node(0), "a"), SELKIE_NODE_E_BAD_CREDENTIAL);
    for (unsigned i = 0; i < MIGRATING; i++) {
        certified_set_credential(i, authority_line(0));
    }
    check_pass(1);
    for (unsigned i = 0; i < MIGRATING; i++) {
        certified_issue(i, 0, i == 0 ? "all" : "store:b,store:e", 1);
        check_pass(2 + i);
    }
    expect_records(2, 0, 3, 3);
    assert_int_equal(certified_endorse(0), 3);
    check_pass(5);
    expect_records(2, 0, 0, 0);
    certified_set_key(false);
    check_pass(6);
    start_newcomer(2);
    check_pass(7);
    assert_null(stores_entry(2, "t").author);
    assert_in_range(stores_entry(2, "t").ttl_us, HOURS(1) - SELKIE_S(120), HOURS(1) - SELKIE_S(10));

    certified_set_key(true);
    check_pass(8);
    for (unsigned i = 0; i < MIGRATING; i++) {
        certified_set_credential(i, NULL);
        check_pass(9 + i);
    }
    start_newcomer(2);
    check_pass(12);
}

static void trust_both(unsigned member, unsigned issuer) {
    char name[8], credential[2 * SELKIE_CREDENTIAL_SIZE];
    snprintf(name, sizeof name, "m%u", member);
    snprintf(credential, sizeof credential, "%s%s", authority_credential(issuer, name, "all", 1),
             authority_line(1 - issuer));
    certified_set_credential(member, credential);
}

STORES_TEST(a_store_survives_the_replacement_of_its_authority) {
    certified_form(RIGHTS_OF("all", "all", "all"), LIMIT);
    write_first_entries();
    for (unsigned pass = 0; pass < 2; pass++) {
        for (unsigned i = 0; i < MIGRATING; i++) {
            trust_both(i, pass);
        }
        check_pass(1 + pass);
    }
    expect_records(0, 0, 0, 3);
    assert_int_equal(certified_endorse(0), 3);
    check_pass(3);
    for (unsigned i = 0; i < MIGRATING; i++) {
        certified_issue(i, 1, "all", 1);
    }
    check_pass(4);
    start_newcomer(2);
    check_pass(5);
}

/* Rules: P43.12. Member 0 keeps the tombstone for longer than its owner, whose clock is ahead for a while. */
STORES_TEST(an_ephemeral_orphan_from_the_future_keeps_no_key_deleted) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores.hosts[1].clock_error_s = DAY_S;
    stores_set_ephemeral(1, "e", "old");
    assert_int_equal(selkie_node_kv_delete(stores_node(1), "e", true), 0);
    stores_run(SELKIE_S(2));
    stores_skip(HOURS(1));
    STORES_UNTIL(stores_status(1).tombstones == 0, SELKIE_S(20));
    stores.hosts[1].clock_error_s = 0;
    for (unsigned step = 0; step < 4; step++) {
        trust_both(step % 2, step / 2);
        stores_run(SELKIE_S(2));
    }
    certified_issue(0, 1, "all", 1);
    certified_issue(1, 1, "all", 1);
    stores_run(SELKIE_S(2));
    assert_int_equal(stores_status(0).tombstones, 1);
    stores_set_ephemeral(1, "e", "new");
    stores_run(SELKIE_S(1));
    stores_expect_everywhere("e@1=new");
}

/* Rules: P43.3. Member 1 has signed its entry anew, but member 0 has only its former data. */
STORES_TEST(an_ephemeral_entry_is_hidden_with_the_data_of_its_member) {
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    trust_both(0, 1);
    trust_both(1, 0);
    stores_run(SELKIE_S(2));
    stores.network.partition = 1;
    trust_both(1, 1);
    stores_set_ephemeral(1, "e", "1");
    const struct kv_name name = {"e", 1, node_self(stores_node(1))};
    struct kv_update update = kv_entry_to_update(stores_node(1), kv_entries_find(stores_node(1), &name));
    update.signature.signer = kv_signers_add(stores_node(0), &update.signature.signer->certificate);
    assert_int_equal(kv_merge(stores_node(0), update, NULL), 0);
    assert_int_equal(stores_status(0).entries, 1);
    certified_issue(0, 1, "all", 1);
    stores_run(SELKIE_MS(10));
    assert_int_equal(stores_status(0).entries, 0);
    stores.network.partition = 0;
    STORES_UNTIL(stores_status(0).entries == 1, SELKIE_S(30));
}

/* Rules: P43.12. Either member's entries come first in the review. */
STORES_TEST(ephemeral_orphans_are_hidden_while_our_own_entries_wait_for_memory) {
    for (unsigned own = 0; own < 2; own++) {
        const unsigned other = 1 - own;
        certified_form(RIGHTS_OF("all", "all"), LIMIT);
        stores_set_ephemeral(own, "own", "1");
        stores_set_ephemeral(other, "orphan", "1");
        certified_issue(other, 0, "store:other", 2);
        stores_run(SELKIE_S(2));
        assert_int_equal(stores_status(own).entries, 2);
        selkie_node *node = call_begin(stores_node(own));
        certified_issue(own, 0, "all", 2);
        certified_revoke(own, other);
        stores.hosts[own].memory.chance = 100;
        call_end(node, 0);
        stores_run(SELKIE_MS(10));
        assert_int_equal(stores_status(own).entries, 1);
        stores.hosts[own].memory.chance = 0;
        certified_revoke(own, own);
        stores_run(SELKIE_S(5));
        stores_expect_everywhere(own == 0 ? "own@0=1" : "own@1=1");
    }
}

/* Rules: P41.5. The member has refuted that it is down, but its data is still revoked. */
STORES_TEST(a_shared_key_does_not_show_the_entries_of_a_member_that_is_not_listed) {
    struct selkie_node_member listed;
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_set_ephemeral(1, "e", "1");
    STORES_UNTIL(stores_status(0).entries == 1, SELKIE_S(1));
    const struct selkie_inet identity = *node_self(stores_node(1));
    const struct selkie_member alive = {
        .struct_size = sizeof alive, .identity = &identity, .incarnation = 9, .state = SELKIE_ALIVE};
    stores_crash(1);
    certified_revoke(0, 1);
    assert_int_equal(selkie_apply_many(stores_node(0)->engine, &alive, 1, false), 0);
    certified_set_key(true);
    stores_run(SELKIE_MS(10));
    assert_false(selkie_node_find(stores_node(0), &identity, &listed) && listed.status == SELKIE_MEMBER_ALIVE);
    assert_int_equal(stores_status(0).entries, 0);
}

/* Rules: P43.8 */
STORES_TEST(a_member_that_trusts_a_key_has_no_orphans) {
    certified_form(RIGHTS_OF("all", "all", "all"), LIMIT);
    stores_set(2, "a", "1");
    stores_until_equal(SELKIE_S(1));
    stores_crash(2);
    certified_revoke(0, 2);
    start_newcomer(1);
    assert_string_equal(stores_get(1, "a"), "-");
    certified_set_key(true);
    stores_until_equal(SELKIE_S(3));
    expect_records(0, 0, 0, 1);
}

STORES_TEST(the_file_of_a_lost_authority_is_merged_and_endorsed) {
    enum selkie_kv_file loaded;
    certified_form(RIGHTS_OF("all", "all"), LIMIT);
    stores_set(0, "a", "1");
    stores_set(0, "b", "2");
    assert_int_equal(stores_wait(0, 0), 0);
    const struct stores_file file = stores_copy_file(0);
    stores_crash(1);
    stores_crash(0);
    certified_issue(0, 1, "store:a", 1);
    certified_start(0, 0);
    assert_int_equal(stores.hosts[0].loaded, SELKIE_KV_FILE_OTHER_CLUSTER);
    selkie_node_kv_set_aside(stores_node(0), true);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded),
                     SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(stores_list(0), "a=1");
    certified_issue(0, 1, "all", 2);
    assert_int_equal(selkie_node_kv_merge(stores_node(0), file.bytes, file.size, true, &loaded), 0);
    free(file.bytes);
    expect_records(0, 2, 0, 2);
    assert_int_equal(certified_endorse(0), 2);
    certified_issue(1, 1, "all", 1);
    start_newcomer(1);
    stores_expect_everywhere("a=1 b=2");
}
