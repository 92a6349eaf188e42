/* The snapshot: the state that survives a restart. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/snapshot/snapshot.h"

#include <sodium.h>
#include <string.h>

#include "common/test.h"
#include "selkie/private/host.h"

static void form(unsigned count, uint64_t seed) {
    form_cluster(count, seed);
    network_run(&network, SELKIE_S(30));
}

static uint64_t generation(unsigned member) {
    return selkie_inet_generation(selkie_identity(selkie_node_engine(network.members[member].node)));
}

/* The clock went backwards by an hour, and there is no seed. */
/* Rules: P33.4, P33.5 */
NETWORK_TEST(a_restart_finds_the_cluster_again) {
    form(10, 1);
    uint64_t before = generation(3);
    network_crash(&network, 3);
    network_run(&network, SELKIE_S(1));
    selkie_inet_set_generation(&network.members[3].address, before - 3600000);
    network_start(&network, 3, "");
    assert_true(generation(3) > before);
    assert_true(network_until_agreed(&network, SELKIE_S(1)) <= SELKIE_S(1));
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_RESTARTED], 1);
}

/* A member crashes, and starts again at another address, where no member contacts it. */
static void move(unsigned from, unsigned to) {
    network_crash(&network, from);
    memcpy(network.members[to].snapshot, network.members[from].snapshot, sizeof network.members[to].snapshot);
    network.members[to].snapshot_size = network.members[from].snapshot_size;
    network_start(&network, to, "");
}

/* The second time it crashes before it receives a packet. */
/* Rules: P33.5 */
NETWORK_TEST(a_crash_soon_after_joining_does_not_lose_the_cluster) {
    network_init(&network, 6, 8);
    for (unsigned i = 0; i < 4; i++) {
        network_start(&network, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_MS(2500));
    move(3, 4);
    move(4, 5);
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
}

/* The node is partitioned until it considers all others failed, and then restarts. */
/* Rules: P33.5 */
NETWORK_TEST(a_partition_does_not_lose_the_cluster) {
    network_init(&network, 5, 9);
    for (unsigned i = 0; i < 4; i++) {
        network_start(&network, i, "10.0.0.1");
    }
    network_run(&network, SELKIE_S(30));
    network.partition = 3;
    network_run(&network, SELKIE_S(120));
    assert_int_equal(network_status(&network, 3, 0), SELKIE_MEMBER_FAILED);
    network.partition = 0;
    move(3, 4);
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
}

/* The others remember a higher generation than the one that it starts with. */
NETWORK_TEST(a_node_whose_clock_was_set_back_rejoins_without_a_snapshot) {
    form(5, 10);
    uint64_t before = generation(3);
    network_crash(&network, 3);
    network.members[3].snapshot_size = 0;
    selkie_inet_set_generation(&network.members[3].address, before / 2);
    network_start(&network, 3, "10.0.0.1");
    assert_true(generation(3) < before);
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    assert_true(generation(3) > before);
}

/* After a power failure no member runs, and no seed is known. Members that restart together can form separate groups,
 * which then do not meet for half a minute. That depends on the order of the first packets, so it takes many runs. */
/* Rules: P33.5 */
TEST(a_cluster_restarts_without_seeds) {
    static const unsigned sizes[] = {3, 4, 5, 5, 6, 6, 8, 8, 12, 20};
    for (unsigned seed = 0; seed < 50; seed++) {
        const unsigned count = sizes[seed % (sizeof sizes / sizeof *sizes)];
        form(count, seed);
        for (unsigned i = 0; i < count; i++) {
            network_crash(&network, i);
        }
        network_run(&network, SELKIE_S(60));
        network_start_all(&network, "");
        assert_in_range(network_until_agreed(&network, SELKIE_S(3)), 0, SELKIE_S(3));
        network_free(&network);
    }
}

NETWORK_TEST(a_restart_long_after_all_others_changed_address_makes_no_member_fail) {
    form(5, 2);
    network_crash(&network, 1);
    network_crash(&network, 2);
    network_run(&network, SELKIE_S(3600));
    network_start(&network, 2, "");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    assert_int_equal(network_status(&network, 2, 1), -1);
}

/* Rules: P33.4 */
NETWORK_TEST(the_generation_is_stored_before_it_is_used_again) {
    network_init(&network, 1, 3);
    uint64_t last = 0;
    for (unsigned i = 0; i < 5; i++) {
        selkie_inet_set_generation(&network.members[0].address, 1000); /* the clock stands still */
        network_start(&network, 0, "");
        assert_true(generation(0) > last);
        last = generation(0);
        network_crash(&network, 0);
    }
}

/* Rules: P33.4. Others would keep their channels to the first process, and lose their next message to the second. */
NETWORK_TEST(two_starts_from_one_snapshot_with_a_slow_clock_get_two_identities) {
    form(2, 3);
    network_crash(&network, 0);
    static unsigned char saved[sizeof network.members[0].snapshot];
    const size_t size = network.members[0].snapshot_size;
    const uint64_t before = selkie_inet_generation(&network.members[0].address);
    uint64_t generations[2];
    memcpy(saved, network.members[0].snapshot, size);
    for (unsigned i = 0; i < 2; i++) {
        memcpy(network.members[0].snapshot, saved, size);
        network.members[0].snapshot_size = size;
        selkie_inet_set_generation(&network.members[0].address, 1000);
        network_start(&network, 0, "");
        generations[i] = generation(0);
        assert_true(generations[i] > before);
        network_crash(&network, 0);
    }
    assert_int_not_equal(generations[0], generations[1]);
}

/* Other members gossip that its previous identity is down, and the engine keeps that entry. */
NETWORK_TEST(a_restarted_node_lists_itself_once) {
    form(2, 11);
    selkie *engine = (selkie *)selkie_node_engine(network.members[0].node);
    struct selkie_inet former = network.members[0].address;
    selkie_inet_set_generation(&former, generation(0) - 1);
    struct selkie_member down = {.struct_size = sizeof down, .identity = &former, .state = SELKIE_DOWN};
    assert_int_equal(selkie_apply_many(engine, &down, 1, false), 0);
    assert_int_equal(selkie_member_count(engine), 2);
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    for (unsigned i = 0; i < 2; i++) {
        assert_true(selkie_node_next(network.members[0].node, &cursor, &member));
        assert_int_equal(member.status, SELKIE_MEMBER_ALIVE);
    }
    assert_false(selkie_node_next(network.members[0].node, &cursor, &member));
}

/* ---- Members of the previous run ---- */

enum { HOUR_MS = 3600 * 1000 };

static void start_named(unsigned member, const char *name, const char *seeds) {
    network_date(&network, member);
    network.options.name = name;
    network_start(&network, member, seeds);
}

/* Returns how the node remembers a member, or NULL. */
static const struct remembered *find_remembered(unsigned member, unsigned other) {
    const struct member_row *row = rows_find(network.members[member].node, &network.members[other].address);
    return row != NULL ? row->remembered : NULL;
}

static void must_be_remembered(unsigned other, enum selkie_member_status status, const char *name, uint64_t age_ms) {
    const struct remembered *found = find_remembered(0, other);
    assert_non_null(found);
    assert_int_equal(found->status, status);
    assert_string_equal(tags_read(found->data, found->data_size).name, name);
    uint64_t date = node_date(network.members[0].node, network.now);
    assert_in_range(date - found->since_ms, age_ms - 60000, age_ms + 60000);
}

static void restart_first(void) {
    network_crash(&network, 0);
    start_named(0, "a", "");
}

static void leave(unsigned member) {
    assert_int_equal(selkie_node_leave(network.members[member].node, SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(6));
    network_crash(&network, member);
}

/* Rules: P33.8 */
NETWORK_TEST(a_restarted_node_remembers_members_with_name_and_status) {
    static const char *const names[] = {"a", "left", "failed", "alive"};
    network_init(&network, 4, 12);
    for (unsigned i = 0; i < 4; i++) {
        start_named(i, names[i], "10.0.0.1");
    }
    network_run(&network, SELKIE_S(30));
    leave(1);
    network_crash(&network, 2);
    network_run(&network, SELKIE_MS(HOUR_MS));
    restart_first();
    must_be_remembered(1, SELKIE_MEMBER_LEFT, "left", HOUR_MS);
    must_be_remembered(2, SELKIE_MEMBER_FAILED, "failed", HOUR_MS);
    assert_non_null(find_remembered(0, 3));
    restart_first(); /* before it heard of any member */
    must_be_remembered(1, SELKIE_MEMBER_LEFT, "left", HOUR_MS);
    network_run(&network, SELKIE_MS(23 * HOUR_MS));
    restart_first();
    assert_null(find_remembered(0, 1));
}

NETWORK_TEST(tags_that_changed_later_are_remembered) {
    network_init(&network, 2, 14);
    start_named(0, "a", "10.0.0.1");
    start_named(1, "b", "10.0.0.1");
    network_run(&network, SELKIE_S(60));
    assert_int_equal(selkie_node_set_tag(network.members[1].node, "role", "db"), 0);
    network_run(&network, SELKIE_S(60));
    restart_first();
    const struct remembered *found = find_remembered(0, 1);
    assert_non_null(found);
    assert_string_equal(tags_read(found->data, found->data_size).tags, "role=db");
}

static void force_to_leave(bool is_deaf) {
    network_init(&network, 3, 13);
    network.is_deaf = is_deaf;
    for (unsigned i = 0; i < 3; i++) {
        start_named(i, "", "10.0.0.1");
    }
    network_run(&network, SELKIE_S(30));
    network_crash(&network, 2);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(selkie_node_force_leave(network.members[1].node, &network.members[2].address), 0);
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, 2), SELKIE_MEMBER_LEFT);
    restart_first();
    assert_null(find_remembered(0, 2));
    assert_non_null(find_remembered(0, 1));
    network_free(&network);
}

/* Rules: P33.6 P33.8 */
NETWORK_TEST(a_member_that_was_forced_to_leave_is_not_remembered) {
    force_to_leave(false);
    force_to_leave(true);
}

/* Rules: P33.6 */
NETWORK_TEST(storing_is_rate_limited) {
    form(10, 4);
    unsigned stored = network.members[0].stored;
    network_run(&network, SELKIE_S(600));
    assert_int_equal(network.members[0].stored, stored);
    for (unsigned i = 0; i < 60; i++) { /* two changes a second for a minute */
        network_crash(&network, 1);
        network_run(&network, SELKIE_MS(500));
        network_start(&network, 1, "10.0.0.1");
        network_run(&network, SELKIE_MS(500));
    }
    assert_in_range(network.members[0].stored - stored, 0, 7);
}

/* Rules: P33.2 */
NETWORK_TEST(a_damaged_snapshot_is_ignored) {
    form(3, 5);
    struct member *member = &network.members[0];
    unsigned char whole[sizeof member->snapshot];
    size_t size = member->snapshot_size;
    memcpy(whole, member->snapshot, size);
    network.options.trusted_network = true;
    for (size_t i = 0; i < 2 * size; i++) { /* corrupt each byte, and truncate at each length */
        network_crash(&network, 0);
        memcpy(member->snapshot, whole, size);
        member->snapshot_size = i < size ? size : i - size;
        member->snapshot[i % size] ^= 1;
        member->log_count = 0;
        memset(member->log, 0, sizeof member->log);
        selkie_inet_set_generation(&member->address, 0);
        network_start(&network, 0, "");
        assert_int_equal(member->node->snapshot.count, 0);
        assert_int_equal(generation(0), 1000);
        assert_int_equal(network_logged(&network, 0, "the snapshot is damaged"), i == size ? 0 : 1);
    }
}

/* Rules: P33.3 */
NETWORK_TEST(a_section_of_an_unknown_kind_is_skipped) {
    static const unsigned char section[] = {200, 3, 0, 0, 0, 1, 2, 3};
    enum { HEAD = 8, CHECKSUM = 16 };
    form(3, 5);
    struct member *member = &network.members[0];
    network_crash(&network, 0);
    memmove(member->snapshot + HEAD + sizeof section, member->snapshot + HEAD, member->snapshot_size - HEAD);
    memcpy(member->snapshot + HEAD, section, sizeof section);
    member->snapshot_size += sizeof section;
    size_t summed = member->snapshot_size - CHECKSUM;
    crypto_generichash(member->snapshot + summed, CHECKSUM, member->snapshot, summed, NULL, 0);
    network_start(&network, 0, "");
    assert_int_equal(member->node->snapshot.count, 2);
}

/* Version 0.1 stored no times and no names. */
static const unsigned char first_version[] = {
    0x73, 0x65, 0x6c, 0x6b, 0x69, 0x65, 0x00, 0x01, 0x01, 0x0d, 0x00, 0x00, 0x00, 0x00, 0x0a, 0x00, 0x00, 0x01,
    0x1f, 0x0a, 0x01, 0x8b, 0xcf, 0xe5, 0x6b, 0xe8, 0x02, 0x19, 0x00, 0x00, 0x00, 0x01, 0x20, 0x01, 0x0d, 0xb8,
    0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x1f, 0x0a, 0x00, 0x00, 0x00, 0x00,
    0x03, 0xe8, 0x00, 0x21, 0xb2, 0xd5, 0xaf, 0x5a, 0xaa, 0x35, 0xfe, 0x84, 0x13, 0x27, 0x2d, 0x17, 0x6c, 0x3c};

/* Rules: P33.1 */
NETWORK_TEST(snapshots_of_version_0_1_are_read) {
    network_init(&network, 2, 6);
    struct member *member = &network.members[0];
    memcpy(member->snapshot, first_version, sizeof first_version);
    member->snapshot_size = sizeof first_version;
    selkie_inet_set_generation(&member->address, 1);
    network_start(&network, 0, "");
    assert_int_equal(member->node->snapshot.count, 1);
    assert_true(generation(0) > UINT64_C(1700000000000));
    assert_int_equal(network_logged(&network, 0, "the snapshot is damaged"), 0);
}

/* The sample contains the millisecond at which the snapshot was taken. */
static bool remove_jitter(struct network *where, struct datagram *datagram) {
    datagram->at = where->now + 3 * where->delay_us / 2;
    return true;
}

/* Rules: P33.1 */
NETWORK_TEST(the_snapshot_format_is_stable) {
    static const unsigned char sample[] = {
        0x73, 0x65, 0x6c, 0x6b, 0x69, 0x65, 0x00, 0x01, 0x01, 0x0d, 0x00, 0x00, 0x00, 0x00, 0x0a, 0x00, 0x00,
        0x01, 0x1f, 0x0a, 0x01, 0x8b, 0xcf, 0xe5, 0x6b, 0xe8, 0x02, 0x19, 0x00, 0x00, 0x00, 0x01, 0x20, 0x01,
        0x0d, 0xb8, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x1f, 0x0a, 0x00,
        0x00, 0x00, 0x00, 0x03, 0xe8, 0x05, 0x28, 0x00, 0x00, 0x00, 0x01, 0x20, 0x01, 0x0d, 0xb8, 0x00, 0x00,
        0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x00, 0x01, 0x1f, 0x0a, 0x00, 0x00, 0x00, 0x00, 0x03,
        0xe8, 0x00, 0xd2, 0x6f, 0xe5, 0xcf, 0x8b, 0x01, 0x00, 0x00, 0x04, 0x00, 0x01, 0x00, 0x00, 0x03, 0x6e,
        0x48, 0x8c, 0xec, 0x26, 0x27, 0xef, 0x2b, 0xf6, 0x70, 0x40, 0x0a, 0xd6, 0xcf, 0x79, 0xd6};
    network_init(&network, 2, 6);
    network.on_datagram = remove_jitter;
    network.members[1].address = network_address("[2001:db8::1]:7946");
    network_start_all(&network, "10.0.0.1");
    static const unsigned char data_of_sample[] = {1, 0, 0, 3}; /* no name, no tags, and the flags of version 0.1 */
    assert_int_equal(selkie_set_data(node_of(1)->engine, data_of_sample, sizeof data_of_sample), SELKIE_OK);
    network_run(&network, SELKIE_S(30));
    struct member *member = &network.members[0];
    /* The sample is from version 0.7. It lacks only section 10, which that version skips. */
    static const unsigned char cluster_section[] = {10, 5, 0, 0, 0, 0xff, 0x55, 0x3e, 0x81, 0x6d};
    enum { BEFORE = 56, CHECKSUM = 16, AFTER = sizeof sample - BEFORE - CHECKSUM };
    assert_int_equal(member->snapshot_size, sizeof sample + sizeof cluster_section);
    assert_memory_equal(member->snapshot, sample, BEFORE);
    assert_memory_equal(member->snapshot + BEFORE, cluster_section, sizeof cluster_section);
    assert_memory_equal(member->snapshot + BEFORE + sizeof cluster_section, sample + BEFORE, AFTER);

    /* Without that section, the members are remembered under any name. */
    network_crash(&network, 0);
    memcpy(member->snapshot, sample, sizeof sample);
    member->snapshot_size = sizeof sample;
    network.options.cluster = "prod";
    network_start(&network, 0, "");
    assert_non_null(find_remembered(0, 1));
}

/* ---- The cluster's name ---- */

static void form_named_cluster(const char *cluster) {
    network_init(&network, 3, 15);
    network.options.cluster = cluster;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(30));
}

/* Rules: P33.16 */
NETWORK_TEST(members_are_remembered_only_under_the_same_cluster_name) {
    static const struct {
        const char *before, *after;
        bool remembers;
    } cases[] = {{"prod", "prod", true}, {"prod", "dev", false}, {NULL, "dev", false}, {"prod", NULL, false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        form_named_cluster(cases[i].before);
        network.options.cluster = cases[i].after;
        for (unsigned restarts = 0; restarts < 2; restarts++) { /* the second one reads a snapshot with the new name */
            restart_first();
            assert_int_equal(find_remembered(0, 1) != NULL, cases[i].remembers);
        }
        network_run(&network, SELKIE_S(180)); /* absent members are listed by then */
        assert_int_equal(network_status(&network, 0, 1), cases[i].remembers ? SELKIE_MEMBER_ALIVE : -1);
        network_free(&network);
    }
}

/* Rules: P33.16 */
NETWORK_TEST(a_cluster_that_is_renamed_as_a_whole_restarts_without_seeds) {
    form_named_cluster("prod");
    for (unsigned i = 0; i < 3; i++) {
        network_crash(&network, i);
    }
    network.options.cluster = "production";
    network_start_all(&network, "");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
}

/* ---- The note of the host ---- */

/* Rules: P33.17 */
NETWORK_TEST(the_note_of_the_host_survives_restarts) {
    static const uint8_t zeros[32], note[32] = {1, [31] = 2}, head[] = {11, 32, 0, 0, 0};
    enum { CHECKSUM = 16 };
    form(2, 16);
    const struct member *member = &network.members[0];
    assert_memory_equal(selkie_node_host_note(node_of(0)), zeros, sizeof zeros);
    memcpy(selkie_node_host_note(node_of(0)), note, sizeof note);
    leave(0);
    const unsigned char *stored = member->snapshot + member->snapshot_size - CHECKSUM - sizeof note;
    assert_memory_equal(stored - sizeof head, head, sizeof head);
    assert_memory_equal(stored, note, sizeof note);
    for (unsigned restarts = 0; restarts < 2; restarts++) { /* also if the host does not write it again */
        network_start(&network, 0, "");
        assert_memory_equal(selkie_node_host_note(node_of(0)), note, sizeof note);
        network_crash(&network, 0);
    }
}

/* ---- Churn ---- */

enum { STAYING = 4, VISITORS = 300 };

/* Members come and crash. */
static void receive_visitors(void) {
    network_init(&network, STAYING + VISITORS, 1);
    for (unsigned i = 0; i < STAYING; i++) {
        network_start(&network, i, "10.0.0.1");
    }
    for (unsigned i = STAYING; i < STAYING + VISITORS; i++) {
        network_start(&network, i, "10.0.0.1");
        network_run(&network, SELKIE_S(2));
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(120));
}

/* Rules: P33.5 */
NETWORK_TEST(hundreds_of_failed_members_do_not_delay_the_rejoin) {
    receive_visitors();
    for (unsigned reboots = 0; reboots < 5; reboots++) {
        assert_int_equal(selkie_node_leave(node_of(1), SELKIE_S(1)), 0);
        network_run(&network, SELKIE_S(2));
        network_crash(&network, 1);
        network_run(&network, SELKIE_S(30));
        network_start(&network, 1, "");
        assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
        network_run(&network, SELKIE_S(60));
    }
}
