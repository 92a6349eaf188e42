/* What new credentials, revocations and the passes of a migration do to our member data, and to the data that we hold. */
#include "node/members/signers.h"

#include <stdio.h>
#include <string.h>

#include "common/memory.h"
#include "common/node_calls.h"
#include "common/test.h"
#include "selkie/private/census.h"

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

static int install(unsigned member, const char *name, const char *rights, uint64_t serial) {
    return selkie_node_set_credential(node_of(member), authority_credential(AUTHORITY, name, rights, serial));
}

static void revoke(unsigned at, const char *name, uint64_t before) {
    assert_int_equal(selkie_node_revoke(node_of(at), authority_revocation(AUTHORITY, name, before)), 0);
}

static struct selkie_credential_info credential_seen(unsigned member, unsigned other) {
    struct selkie_credential_info info;
    assert_true(selkie_node_find_credential(node_of(member), &network.members[other].address, &info));
    return info;
}

static void expect_nobody_lost(void) {
    for (unsigned i = 0; i < network.count; i++) {
        const unsigned *changes = network.members[i].changes;
        assert_int_equal(changes[SELKIE_NODE_FAILED] + changes[SELKIE_NODE_LEFT] + changes[SELKIE_NODE_RESTARTED], 0);
    }
}

static void form_with_key(unsigned count, unsigned loss_percent) {
    network_init(&network, count, 1);
    network.loss_percent = loss_percent;
    network.options.keys = key;
    network.options.key_count = 1;
    for (unsigned i = 0; i < count; i++) {
        network.options.name = signer_name(i);
        network_start(&network, i, "10.0.0.1");
    }
    network.options.name = NULL;
    signers_agree(SELKIE_S(30));
}

/* ---- Our own credential ---- */

NETWORK_TEST(a_credential_that_the_data_exceeds_is_refused_without_an_effect) {
    char value[700] = "", rights[300] = "tag:*,event:";
    signers_form(2, "all", 0);
    memset(value, 'x', sizeof value - 1);
    memset(rights + strlen(rights), 'x', 200);
    assert_int_equal(selkie_node_set_tag(node_of(0), "a", value), 0);
    const struct forged_data before = data_record(0);
    assert_int_equal(install(0, "other", "owner", SERIAL + 1), SELKIE_NODE_E_NOT_ALLOWED);
    assert_memory_equal(selkie_node_missing_right(node_of(0)), "tag:a=xx", 8);
    assert_int_equal(install(0, "other", rights, SERIAL + 1), SELKIE_NODE_E_TOO_LARGE);
    assert_string_equal(credential_seen(0, 0).rights, "all");
    assert_memory_equal(data_record(0).bytes, before.bytes, before.size);
}

NETWORK_TEST(a_node_takes_the_certified_name) {
    network_init(&network, 2, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    network_start(&network, 1, "");
    assert_int_equal(install(1, "*.web", "none", SERIAL), SELKIE_NODE_E_INVALID);
    network.options.name = "Host-7.example.com";
    network_start(&network, 0, "");
    const struct selkie_inet identity = signer_seen(0, 0).address;
    assert_int_equal(install(0, "*.web", "none", SERIAL), 0);
    assert_string_equal(signer_seen(0, 0).name, "host-7.web");
    assert_true(node_same_identity(node_self(node_of(0)), &identity));
    assert_int_equal(install(0, "db", "none", SERIAL), 0);
    assert_string_equal(signer_seen(0, 0).name, "db");
}

/* Rules: P41.3 */
NETWORK_TEST(a_running_store_does_not_block_a_credential_without_its_right) {
    network_init(&network, 2, 1);
    network.options.kv_size = 1 << 20;
    signer_issue(0, "all");
    signer_issue(1, "all");
    network_start_all(&network, "10.0.0.1");
    signers_agree(SELKIE_S(10));
    assert_int_equal(install(1, "m1", "none", SERIAL + 1), 0);
    signers_agree(SELKIE_S(10));
    assert_string_equal(credential_seen(0, 1).rights, "none");
}

/* Rules: P41.4, P41.10 */
NETWORK_TEST(reissuing_and_revoking_the_old_certificate_keeps_the_member) {
    for (unsigned loss = 0; loss <= 10; loss += 10) {
        signers_form(4, "all", loss);
        assert_int_equal(install(1, "m1", "owner", SERIAL + 1), 0);
        signers_agree(SELKIE_S(10));
        revoke(0, "m1", SERIAL + 1);
        network_run(&network, SELKIE_S(5));
        assert_int_equal(selkie_node_set_tag(node_of(1), "weight", "2"), 0);
        signers_agree(SELKIE_S(10));
        assert_string_equal(credential_seen(2, 1).rights, "owner");
        assert_int_equal(node_of(2)->stats.revoked_names_returned, 0);
        expect_nobody_lost();
        network_free(&network);
    }
}

static bool is_not_for_member_3(struct network *where, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->to, &where->members[3].address);
}

static bool reaches_member_3_only_from_member_1(struct network *where, struct datagram *datagram) {
    return is_not_for_member_3(where, datagram) ||
           selkie_inet_same_address(&datagram->from, &where->members[1].address);
}

/* Rules: P41.9 */
NETWORK_TEST(a_member_that_gets_the_revocation_before_the_new_data_expels_nobody) {
    for (unsigned lag_ms = 500; lag_ms <= 900; lag_ms += 100) {
        signers_form(5, "all", 0);
        network.on_datagram = is_not_for_member_3;
        assert_int_equal(install(1, "m1", "all", SELKIE_SERIAL_STEP), 0);
        network_run(&network, SELKIE_MS(lag_ms));
        assert_int_equal(credential_seen(3, 1).serial, SERIAL);
        network.on_datagram = reaches_member_3_only_from_member_1;
        revoke(3, "m1", SELKIE_SERIAL_STEP);
        network_run(&network, SELKIE_MS(100));
        assert_int_equal(credential_seen(3, 1).serial, SELKIE_SERIAL_STEP);
        network.on_datagram = NULL;
        network_run(&network, SELKIE_S(10));
        expect_nobody_lost();
        network_free(&network);
    }
}

/* Rules: P41.9 */
NETWORK_TEST(a_member_without_the_kept_certificate_has_left_after_two_seconds) {
    signers_form(3, "all", 0);
    revoke(0, "m1", SELKIE_SERIAL_STEP);
    network_run(&network, SELKIE_S(1));
    revoke(0, "m1", 2 * SELKIE_SERIAL_STEP);
    network_run(&network, SELKIE_MS(1100));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    assert_int_equal(network.members[2].changes[SELKIE_NODE_LEFT], 1);
}

/* Rules: P41.4 */
NETWORK_TEST(another_certified_name_renews_the_identity) {
    signers_form(3, "all", 0);
    const struct selkie_inet former = signer_seen(0, 1).address;
    assert_int_equal(install(1, "db", "all", SERIAL), 0);
    assert_int_equal(selkie_inet_generation(node_self(node_of(1))), selkie_inet_generation(&former) + 1);
    signers_agree(SELKIE_S(5));
    assert_string_equal(signer_seen(0, 1).name, "db");
    assert_int_equal(network.members[0].changes[SELKIE_NODE_RESTARTED], 1);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
}

/* Rules: P41.1 */
NETWORK_TEST(a_member_that_moves_signs_for_its_new_identity) {
    signers_form(3, "all", 0);
    network.members[1].address = network_address("10.0.5.5:7946");
    assert_int_equal(selkie_node_move(node_of(1), &network.members[1].address), 0);
    signers_agree(SELKIE_S(20));
    assert_string_equal(signer_seen(0, 1).certified_name, "m1");
}

/* ---- Revocations ---- */

/* Rules: P41.9, P41.10 */
NETWORK_TEST(a_revoked_member_has_left_until_it_gets_a_newer_certificate) {
    signers_form(4, "all", 0);
    const struct forged_data recorded = data_record(1);
    revoke(0, "m1", SERIAL + 1);
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_LEFT);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    network_run(&network, SELKIE_S(30));

    struct selkie_inet next = recorded.identity; /* an accomplice brings it back */
    selkie_inet_set_generation(&next, selkie_inet_generation(&next) + 10);
    const struct forged_data renewed = data_forge(node_of(1), next, 1, "m1", NULL);
    update_relay(2, 0, next);
    network_run(&network, SELKIE_MS(10));
    data_relay(2, 0, NULL, &renewed);
    for (unsigned step = 0; step < 60; step++) {
        network_run(&network, SELKIE_MS(500));
        assert_true(network_status(&network, 0, 1) == -1 || network_status(&network, 0, 1) == SELKIE_MEMBER_LEFT);
    }
    assert_true(credential_seen(0, 1).is_revoked);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_JOINED], 3);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);

    assert_int_equal(install(1, "m1", "all", SERIAL + 2), 0);
    signers_agree(SELKIE_S(90));
    assert_int_equal(selkie_node_set_tag(node_of(1), "zone", "a"), 0);
    signers_agree(SELKIE_S(5));
    assert_false(credential_seen(0, 1).is_revoked);
    assert_int_equal(node_of(0)->stats.revoked_names_returned, 1);
    assert_int_equal(network_logged(&network, 0, "a revoked name is back"), 1);
}

/* Rules: P41.9 */
NETWORK_TEST(a_revoked_member_that_is_gossiped_as_alive_is_no_voter) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "db", .quorum = 2};
    struct selkie_node_election election;
    signers_form(3, "all", 0);
    assert_int_equal(selkie_node_join_election(node_of(0), &options), 0);
    assert_int_equal(selkie_node_join_election(node_of(1), &options), 0);
    signers_agree(SELKIE_S(10));
    struct selkie_inet next = *node_self(node_of(1));
    selkie_inet_set_generation(&next, selkie_inet_generation(&next) + 1);
    revoke(0, "m1", SERIAL + 1);
    network_run(&network, SELKIE_S(5));
    update_relay(2, 0, next);
    network_run(&network, SELKIE_MS(10));
    assert_int_equal(network_status(&network, 0, 1), -1);
    assert_true(selkie_node_election(node_of(0), "db", &election));
    assert_int_equal(election.voters, 1);
    assert_int_equal(election.candidates, 1);
}

/* Rules: P41.8, P41.9 */
NETWORK_TEST(a_failed_member_that_is_revoked_has_left) {
    signers_form(3, "all", 0);
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
    assert_string_equal(signer_seen(0, 1).certified_name, "m1");
    revoke(0, "m1", SERIAL + 1);
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_LEFT);
}

/* Rules: P41.8 */
NETWORK_TEST(data_from_the_snapshot_is_checked) {
    form_with_key(4, 0); /* 1 stays valid, 2 is revoked, and 3 does not sign */
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(install(i, signer_name(i), "all", SERIAL), 0);
    }
    network_run(&network, SELKIE_S(15));
    for (unsigned i = 0; i < 4; i++) {
        network_crash(&network, i);
    }
    network.options.key_count = 0;
    network.options.revocations = authority_revocation(AUTHORITY, "m2", SERIAL + 1);
    signer_issue(0, "all");
    network_start(&network, 0, "");
    network_run(&network, SELKIE_S(130));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_FAILED);
    assert_string_equal(signer_seen(0, 1).certified_name, "m1");
    assert_int_equal(network_status(&network, 0, 2), SELKIE_MEMBER_LEFT);
    assert_int_equal(network_status(&network, 0, 3), -1);
}

/* Member 2 misses that member 0 revokes member 1. Then member 0 stores its snapshot, and crashes. */
static void revoke_behind_member_2(void) {
    signers_form(3, "all", 0);
    assert_int_equal(offer_service(node_of(1), "web", 80, true), 0); /* or their machines would not be missed */
    assert_int_equal(offer_service(node_of(2), "web", 80, true), 0);
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 2);
    revoke(0, "m1", SERIAL + 1);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_LEFT);
    network_crash(&network, 0);
    network.options.revocations = authority_revocation(AUTHORITY, "m1", SERIAL + 1);
}

/* Rules: P33.8, P41.9 */
NETWORK_TEST(a_revoked_member_is_not_missed_after_a_restart) {
    revoke_behind_member_2();
    network_crash(&network, 1);
    network_start(&network, 0, "");
    const struct selkie_census_filter filter = {.recent_us = SELKIE_S(3600)};
    assert_int_equal(selkie_node_census(node_of(0), &filter).absent, 1); /* member 2 */
    network.options.revocations = NULL;
    network_start(&network, 2, "10.0.0.1");
    network_run(&network, SELKIE_S(130));
    assert_int_equal(network_status(&network, 0, 1), -1);
    assert_int_equal(network_status(&network, 2, 1), SELKIE_MEMBER_LEFT);
    assert_int_equal(network.members[2].changes[SELKIE_NODE_FAILED], 0);
}

/* Rules: P31.8, P33.8, P41.9 */
NETWORK_TEST(a_revocation_does_not_become_a_leave_by_a_restart) {
    revoke_behind_member_2();
    assert_int_equal(install(1, "m1", "all", SERIAL + 2), 0);
    network_start(&network, 2, "10.0.0.2");
    signers_agree(SELKIE_S(90));
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 1);
    network_crash(&network, 2);

    network_start(&network, 0, "");
    network_start(&network, 2, "10.0.0.1");
    network_run(&network, SELKIE_S(130));
    assert_int_equal(network_status(&network, 2, 1), SELKIE_MEMBER_FAILED);
}

/* ---- Migration ---- */

/* Rules: P41.2, P41.8 */
NETWORK_TEST(migration_and_rollback_lose_no_member) {
    for (unsigned loss = 0; loss <= 10; loss += 10) {
        form_with_key(3, loss);
        for (unsigned step = 0; step < 5 * 3; step++) {
            const unsigned pass = step / 3, member = step % 3;
            selkie_node *node = node_of(member);
            const int error = pass == 0   ? selkie_node_set_credential(node, authority_line(AUTHORITY))
                              : pass == 1 ? install(member, signer_name(member + 10), "all", SERIAL)
                              : pass == 2 ? selkie_node_remove_key(node, key)
                              : pass == 3 ? selkie_node_add_key(node, key)
                                          : selkie_node_set_credential(node, NULL);
            assert_int_equal(error, 0);
            signers_agree(SELKIE_S(20));
            if (member == 2 && pass >= 1 && pass <= 3) {
                assert_string_equal(signer_seen(0, 1).certified_name, "m11");
                assert_int_equal(credential_seen(0, 1).trusts_key, pass != 2);
            }
        }
        assert_null(signer_seen(0, 1).certified_name);
        expect_nobody_lost();
        network_free(&network);
    }
}

/* Rules: P41.8 */
NETWORK_TEST(data_that_arrived_before_its_authority_was_trusted_is_verified) {
    struct selkie_inet owners[4];
    form_with_key(4, 0); /* 1 is valid, 2 exceeds its rights, and 3 is down */
    for (unsigned i = 1; i < 4; i++) {
        assert_int_equal(install(i, signer_name(i), "none", SERIAL), 0);
    }
    signer_turn_checks_off(2);
    assert_int_equal(selkie_node_set_tag(node_of(2), "role", "db"), 0);
    network_run(&network, SELKIE_S(3));
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(30));
    assert_null(signer_seen(0, 1).certified_name);
    assert_string_equal(signer_seen(0, 2).tags, "role=db");
    assert_int_equal(selkie_node_owners(node_of(0), "k", 1, NULL, owners, 4), 3);
    assert_int_equal(selkie_node_set_credential(node_of(0), authority_line(AUTHORITY)), 0);
    assert_string_equal(signer_seen(0, 1).certified_name, "m1");
    assert_string_equal(signer_seen(0, 2).tags, "");
    assert_string_equal(signer_seen(0, 3).certified_name, "m3");
    assert_int_equal(selkie_node_owners(node_of(0), "k", 1, NULL, owners, 4), 2);
}

/* Rules: P41.5, P41.8 */
NETWORK_TEST(removing_the_key_drops_unsigned_data) {
    form_with_key(4, 0); /* 2 and 3 do not sign, and 3 is down */
    assert_int_equal(install(0, "m0", "all", SERIAL), 0);
    assert_int_equal(install(1, "m1", "all", SERIAL), 0);
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(selkie_node_remove_key(node_of(0), key), 0);
    assert_int_equal(network_status(&network, 0, 1), SELKIE_MEMBER_ALIVE);
    assert_int_equal(network_status(&network, 0, 2), -1);
    assert_int_equal(network_status(&network, 0, 3), -1);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 2);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FORGOTTEN], 2);
    assert_int_equal(selkie_node_add_key(node_of(0), key), 0);
    signers_agree(SELKIE_S(30));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_JOINED], 4);
}

/* Rules: P41.8 */
NETWORK_TEST(data_of_an_authority_that_is_no_longer_trusted_is_dropped) {
    signers_form(2, "all", 0);
    assert_int_equal(selkie_node_set_credential(node_of(0), authority_credential(AUTHORITY + 1, "m0", "all", 1)), 0);
    assert_int_equal(network_status(&network, 0, 1), -1);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 1);
}

/* ---- Memory ---- */

/* Member 0 takes another name, and revokes member 2, while allocations fail from this one on. Returns false if there
 * were not so many. */
static bool change_trust_without_memory(uint32_t first_denied) {
    static struct memory memory;
    const struct selkie_allocator allocator = memory_allocator(&memory);
    int error;
    memory = (struct memory){0};
    network_init(&network, 3, 1);
    for (unsigned i = 3; i-- > 0;) {
        signer_issue(i, "all");
        network.options.allocator = i == 0 ? &allocator : NULL;
        network_start(&network, i, "10.0.0.3");
    }
    signers_agree(SELKIE_S(10));
    memory.fail_at = memory.asked + first_denied;
    memory.from_there = true;
    assert_int_equal(install(0, "db", "all", SERIAL), 0);
    error = selkie_node_revoke(node_of(0), authority_revocation(AUTHORITY, "m2", SERIAL + 1));
    assert_true(error == SELKIE_NODE_E_NO_MEMORY || network_status(&network, 0, 2) != SELKIE_MEMBER_ALIVE);
    memory.fail_at = 0;
    if (error != 0) {
        revoke(0, "m2", SERIAL + 1);
    }
    network_crash(&network, 2);
    signers_agree(SELKIE_S(5));
    network_run(&network, SELKIE_S(2));
    assert_string_equal(signer_seen(1, 0).certified_name, "db");
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    network_free(&network);
    assert_int_equal(memory.blocks, 0);
    return memory.denied > 0;
}

NETWORK_TEST(a_change_of_trust_is_completed_after_a_lack_of_memory) {
    uint32_t first_denied = 1;
    while (change_trust_without_memory(first_denied)) {
        first_denied++;
    }
    assert_true(first_denied > 3);
}

/* Rules: P41.5 */
NETWORK_TEST(a_message_to_all_skips_a_member_that_was_withdrawn) {
    const struct selkie_node_message message = {.struct_size = sizeof message};
    struct selkie_node_stats stats;
    form_with_key(3, 0);
    network_run(&network, SELKIE_S(10));
    assert_int_equal(install(0, "m0", "all", SERIAL), 0);
    assert_int_equal(selkie_node_remove_key(node_of(0), key), 0);
    assert_int_equal(network_status(&network, 0, 1), -1);
    assert_int_equal(selkie_node_send_to_all(node_of(0), &message), 0);
    network_run(&network, SELKIE_S(60));
    selkie_node_get_stats(node_of(0), &stats);
    assert_int_equal(stats.messages_lost, 0);
}

/* Rules: P41.5 */
NETWORK_TEST(a_member_that_returns_and_fails_without_data_is_not_reported) {
    struct selkie_member member;
    signers_form(2, "all", 0);
    const struct selkie_inet identity = *node_self(node_of(1));
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(30));
    assert_true(selkie_find(node_of(0)->engine, &identity, &member));
    history_drop_data(node_of(0), rows_at(node_of(0), member.slot)); /* as if there had been no memory to keep it */
    for (unsigned i = 0; i < 2; i++) {
        const struct selkie_member update = {.struct_size = sizeof update,
                                             .identity = &identity,
                                             .incarnation = 5,
                                             .state = i == 0 ? SELKIE_ALIVE : SELKIE_DOWN};
        assert_int_equal(selkie_apply_many(node_of(0)->engine, &update, 1, false), 0);
        selkie_node_wake(node_of(0));
    }
    assert_int_equal(network.members[0].changes[SELKIE_NODE_JOINED], 1);
}
