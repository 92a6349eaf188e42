/* Owners of keys: members with the same member list compute the same owner. */
#include "node/fixture.h"

#include <stdio.h>
#include <string.h>

#include "common/node_calls.h"
#include "common/test.h"
#include <sodium.h>

#include "selkie/codec.h"

static void form(unsigned members, uint64_t seed) {
    network_init(&network, members, seed);
    network.on_message = ignore_message;
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    network_run(&network, SELKIE_S(2));
}

static void set_tag(unsigned member, const char *key, const char *value) {
    assert_int_equal(selkie_node_set_tag(network.members[member].node, key, value), 0);
    network_run(&network, SELKIE_S(2));
}

/* Checks what one member finds: `expected` has the last digits of the addresses. */
static void check_at(unsigned member, const char *key, const char *among, const char *expected) {
    struct selkie_inet owners[SELKIE_NODE_OWNERS_MAX];
    char found[SELKIE_NODE_OWNERS_MAX + 1] = "";
    size_t count = selkie_node_owners(network.members[member].node, key, strlen(key), among, owners, 5);
    for (size_t i = 0; i < count; i++) {
        found[i] = (char)('0' + owners[i].ip[15]);
    }
    assert_string_equal(found, expected);
}

static void check(const char *key, const char *among, const char *expected) {
    for (unsigned i = 0; i < network.count; i++) {
        if (network.members[i].node != NULL) {
            check_at(i, key, among, expected);
        }
    }
}

/* These never change: docs/protocol/messages.md has them, too. */
/* Rules: P35.1, P35.2, P35.3 */
NETWORK_TEST(keys_have_the_owners_of_the_protocol) {
    form(5, 1);
    check("", NULL, "43521");
    check("user:42", NULL, "24135");
    check("gr\xc3\xbcn", NULL, "12354");
    set_tag(1, "weight", "3");
    check("", NULL, "43521");
    check("gr\xc3\xbcn", NULL, "21354");
    set_tag(1, "weight", "0");
    check("gr\xc3\xbcn", NULL, "1354");
    set_tag(1, "weight", "heavy"); /* as without one */
    check("gr\xc3\xbcn", NULL, "12354");
}

/* Rules: P35.6 */
NETWORK_TEST(owners_are_among_those_with_a_tag_or_service) {
    form(5, 2);
    set_tag(2, "role", "cache");
    set_tag(4, "role", "web");
    assert_int_equal(offer_service(network.members[0].node, "web", 80, true), 0);
    assert_int_equal(offer_service(network.members[1].node, "web", 8080, true), 0);
    assert_int_equal(offer_service(network.members[3].node, "web", 8080, true), 0);
    network_run(&network, SELKIE_S(2));
    check("user:42", "role=cache", "3");
    check("user:42", "role", "35");
    check("user:42", "role=", "");
    check("user:42", "", "24135");
    check("user:42", "service=WEB", "241");
    check("user:42", "service=db", "");
    assert_int_equal(offer_service(network.members[1].node, "web", 8080, false), 0);
    assert_int_equal(selkie_node_drain_instance(network.members[3].node, "web", NULL, true), 0);
    network_run(&network, SELKIE_S(2));
    check("user:42", "service=web", "1");
}

static void offer_role(unsigned member, uint16_t port, const char *tags, enum selkie_health health) {
    struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = "db", .tags = tags, .health = health};
    selkie_inet_set_port(&instance.address, port);
    assert_int_equal(selkie_node_set_instance(network.members[member].node, &instance), 0);
}

/* Rules: P35.6 */
NETWORK_TEST(a_filter_selects_the_instances_of_a_service_by_their_tag) {
    form(5, 3);
    offer_role(0, 5432, "primary", SELKIE_HEALTH_PASSING);
    offer_role(0, 5433, "replica", SELKIE_HEALTH_FAILING); /* one instance must both pass and have the tag */
    offer_role(1, 5433, "eu,replica", SELKIE_HEALTH_PASSING);
    network_run(&network, SELKIE_S(2));
    check("user:42", "service=db", "21");
    check("user:42", "service=Replica.db", "2");
    check("user:42", "service=primary.db", "1");
    check("user:42", "service=replica.web", "");
    check("user:42", "service=eu.replica.db", "");
    check("user:42", "service=.db", "");
}

/* Rules: P35.5 */
NETWORK_TEST(members_that_accept_no_messages_rank_last) {
    form(5, 3);
    network_crash(&network, 1);
    network.on_message = NULL;
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    check("user:42", NULL, "41352");
}

/* Checks the result on all running members; `expected` is as in check_at. */
static void check_job(const char *among, const char *expected, size_t expected_alive) {
    struct selkie_inet owners[SELKIE_NODE_OWNERS_MAX];
    for (unsigned i = 0; i < network.count; i++) {
        char found[SELKIE_NODE_OWNERS_MAX + 1] = "";
        size_t alive = 0;
        size_t count = selkie_node_job_owners(network.members[i].node, "user:42", 7, among, owners, 5, &alive);
        for (size_t at = 0; at < count; at++) {
            found[at] = (char)('0' + owners[at].ip[15]);
        }
        assert_string_equal(found, expected);
        assert_int_equal(alive, expected_alive);
    }
}

static void restart_without_messages(bool runs_jobs) {
    network.on_message = NULL;
    network.options.runs_jobs = runs_jobs;
    for (unsigned i = 1; i < 4; i++) {
        network_crash(&network, i);
        network_start(&network, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_S(3));
}

/* Rules: P35.7 */
NETWORK_TEST(only_members_that_run_jobs_own_them) {
    form(5, 5);
    check_job(NULL, "", 0);
    restart_without_messages(false);
    check_job(NULL, "", 0);
    network.options.runs_jobs = true;
    network.on_message = ignore_message;
    network_crash(&network, 1);
    assert_int_equal(network_try(&network, 1, NULL), SELKIE_NODE_E_INVALID);
    restart_without_messages(true);
    check_job(NULL, "243", 3);
    set_tag(1, "weight", "0");
    set_tag(2, "role", "db");
    check_job(NULL, "43", 2);
    check_job("role=db", "3", 1);
}

/* Rules: P35.8 */
NETWORK_TEST(a_program_that_returns_owns_no_job_while_its_data_is_missing) {
    form(3, 6);
    network.partition = 1;
    network_run(&network, SELKIE_S(30));
    network.on_datagram = drop_member_data;
    network.partition = 0;
    assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
    check_job(NULL, "", 0);
}

/* Rules: P35.4 */
NETWORK_TEST(a_suspect_member_keeps_its_keys_until_it_fails) {
    bool was_suspect = false;
    form(5, 4);
    network_crash(&network, 1);
    while (network_status(&network, 0, 1) != SELKIE_MEMBER_FAILED) {
        was_suspect = was_suspect || network_status(&network, 0, 1) == SELKIE_MEMBER_SUSPECT;
        check_at(0, "user:42", NULL, "24135");
        network_run(&network, SELKIE_MS(100));
    }
    assert_true(was_suspect);
    check_at(0, "user:42", NULL, "4135");
}

/* The score as the protocol defines it, with libsodium's SipHash. */
static uint64_t reference_score(const char *key, const char *id, unsigned weight) {
    unsigned char key_hash[crypto_shorthash_KEYBYTES], input[SELKIE_DATA_MAX], hash[crypto_shorthash_BYTES];
    size_t size = strlen(id);
    uint64_t highest = 0;
    crypto_generichash(key_hash, sizeof key_hash, (const unsigned char *)key, strlen(key), NULL, 0);
    memcpy(input, id, size + 1);
    for (unsigned unit = 0; unit < weight; unit++) {
        uint64_t score = 0;
        input[size] = (unsigned char)unit;
        crypto_shorthash(hash, input, size + 1, key_hash);
        for (unsigned i = 0; i < sizeof hash; i++) {
            score |= (uint64_t)hash[i] << 8 * i;
        }
        highest = score > highest ? score : highest;
    }
    return highest;
}

/* Rules: P35.2, P35.9 */
NETWORK_TEST(ids_of_any_length_have_the_scores_of_the_protocol) {
    char id[901], key[16];
    form(2, 7);
    set_tag(0, "weight", "3");
    set_tag(1, "weight", "3");
    set_tag(1, "owner-id", "other");
    for (size_t size = 1; size < sizeof id; size += size < 40 ? 1 : 43) {
        for (size_t i = 0; i < size; i++) {
            id[i] = (char)('a' + i % 26);
        }
        id[size] = '\0';
        assert_int_equal(selkie_node_set_tag(network.members[0].node, "owner-id", id), 0);
        for (unsigned i = 0; i < 20; i++) {
            snprintf(key, sizeof key, "key-%u", i);
            check_at(0, key, NULL, reference_score(key, id, 3) > reference_score(key, "other", 3) ? "12" : "21");
        }
    }
}

/* Rules: P35.8 */
NETWORK_TEST(lookups_with_many_filters_follow_each_change) {
    char tag[16];
    form(2, 8);
    for (unsigned changed = 0; changed < 12; changed++) {
        snprintf(tag, sizeof tag, "t%u", changed);
        check("user:42", tag, "");
        set_tag(changed % 2, tag, "");
        check("user:42", tag, changed % 2 == 0 ? "1" : "2");
        for (unsigned i = 0; i < 24; i++) { /* more filters than a node caches */
            snprintf(tag, sizeof tag, "t%u", i % 12);
            check("user:42", tag, i % 12 > changed ? "" : i % 2 == 0 ? "1" : "2");
        }
    }
}

/* A suspicion does not change the digest of the view. */
NETWORK_TEST(a_suspect_agent_stops_counting_as_alive_at_once) {
    struct selkie_inet owner;
    size_t alive = 0;
    form(4, 9);
    restart_without_messages(true);
    network_crash(&network, 1);
    do {
        assert_int_equal(selkie_node_job_owners(network.members[0].node, "job", 3, NULL, &owner, 1, &alive), 1);
        assert_int_equal(alive, 3);
        network_run(&network, SELKIE_MS(100));
    } while (network_status(&network, 0, 1) == SELKIE_MEMBER_ALIVE);
    assert_int_equal(selkie_node_job_owners(network.members[0].node, "job", 3, NULL, &owner, 1, &alive), 1);
    assert_int_equal(alive, 2);
}

/* Rules: P35.5 */
NETWORK_TEST(programs_that_have_declined_messages_share_the_keys_without_the_agents) {
    struct selkie_inet first, second;
    form(3, 10);
    network.on_message = NULL;
    network.options.runs_jobs = true;
    network_crash(&network, 2);
    network_start(&network, 2, "10.0.0.1");
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(selkie_node_set_accepts_messages(network.members[i].node, false), 0);
    }
    network_run(&network, SELKIE_S(5));
    assert_int_equal(selkie_node_job_owners(network.members[0].node, "job", 3, NULL, &first, 1, &(size_t){0}), 1);
    for (unsigned key = 0; key < 40; key++) {
        assert_int_equal(selkie_node_owners(network.members[0].node, &key, sizeof key, NULL, &first, 1), 1);
        assert_int_equal(selkie_node_owners(network.members[1].node, &key, sizeof key, NULL, &second, 1), 1);
        assert_int_equal(first.ip[15], second.ip[15]);
        assert_int_not_equal(first.ip[15], 3); /* the agent */
    }
}
