/* A program that waits for one write after the other needs no pauses. sim_node/long_write_costs.c has other loads. */
#include "node/kv/stores.h"

/* Several round trips, but less than the shortest pause of a wait. */
#define QUICK_US SELKIE_MS(1)
#define STEP_US 20

enum { WRITER = 1, WARM_UP_WRITES = 15 };

static unsigned key_count;

static void begin_write(unsigned member) {
    stores_set(member, stores_key(++key_count), "value");
    assert_int_equal(selkie_node_kv_wait(stores_node(member), 0, NULL), 0);
}

/* Runs until all waits of the member have succeeded. Returns how long that took. */
static uint64_t finish_writes(unsigned member) {
    const uint64_t began_at = stores.network.now;
    while (stores_node(member)->kv->waits.count > 0) {
        stores_run(STEP_US);
    }
    assert_int_equal(stores.hosts[member].waited.error, 0);
    for (unsigned i = 0; i < stores.network.count; i++) {
        assert_string_equal(stores_get(i, stores_key(key_count)), "value");
    }
    return stores.network.now - began_at;
}

static uint64_t time_write(unsigned member) {
    begin_write(member);
    return finish_writes(member);
}

static void write_until_quick(void) {
    for (unsigned i = 0; i < WARM_UP_WRITES; i++) {
        time_write(WRITER);
    }
    assert_in_range(time_write(WRITER), 0, QUICK_US);
}

static void form_with_lone_writer(unsigned count) {
    stores_form(count, LIMIT);
    stores.network.delay_us = STEP_US;
    stores_run(SELKIE_S(10)); /* the tree gets its final shape */
    write_until_quick();
}

static unsigned count_flushes(void) {
    unsigned flushes = 0;
    for (unsigned i = 0; i < stores.network.count; i++) {
        flushes += stores.hosts[i].flushes;
    }
    return flushes;
}

/* Rules: P39.25 */
STORES_TEST(a_lone_writer_waits_for_no_timer_and_only_two_members_flush) {
    for (unsigned count = 2; count <= 12; count += 5) {
        form_with_lone_writer(count);
        for (unsigned i = 0; i < 50; i++) {
            const unsigned flushes = count_flushes();
            assert_in_range(time_write(WRITER), 0, QUICK_US);
            assert_int_equal(count_flushes(), flushes + 2);
        }
    }
}

/* Rules: P39.25 */
STORES_TEST(a_second_writer_overlapping_waits_and_a_rest_each_bring_the_pauses_back_for_a_while) {
    form_with_lone_writer(3);
    time_write(2);
    assert_true(time_write(WRITER) >= SELKIE_MS(10));
    write_until_quick();

    begin_write(WRITER);
    time_write(WRITER);
    assert_true(time_write(WRITER) >= SELKIE_MS(10));
    write_until_quick();

    stores_run(SELKIE_MS(900)); /* a slow script is still a lone writer */
    assert_in_range(time_write(WRITER), 0, QUICK_US);
    stores_run(SELKIE_MS(1100));
    assert_true(time_write(WRITER) >= SELKIE_MS(10));
    write_until_quick();
}

/* The writer asks 32 members in one burst, so each wait ends before its round of requests does. */
/* Rules: P39.25 */
STORES_TEST(a_lone_writer_is_quick_if_the_other_members_fill_exactly_one_burst) {
    form_with_lone_writer(33);
    for (unsigned i = 0; i < 4; i++) {
        assert_in_range(time_write(WRITER), 0, QUICK_US);
    }
}

/* Rules: P39.14 */
STORES_TEST(writes_without_a_wait_are_still_batched) {
    form_with_lone_writer(2);
    stores_set(WRITER, "a", "1");
    stores_run(SELKIE_MS(10));
    assert_string_equal(stores_get(0, "a"), "-");
}

/* Leaves the writer waiting only for the disk of member 0. */
static void write_to_slow_disk(void) {
    form_with_lone_writer(2);
    stores.hosts[0].is_disk_slow = true;
    begin_write(WRITER);
    stores_run(SELKIE_MS(5));
    assert_int_equal(stores_node(WRITER)->kv->waits.count, 1);
    stores.hosts[0].is_disk_slow = false;
}

/* Rules: P39.25 */
STORES_TEST(the_second_answer_follows_the_flush_and_is_sent_once) {
    enum { RUNS = 50 };
    write_to_slow_disk();
    selkie_node_kv_written(stores_node(0), NULL);
    assert_in_range(finish_writes(WRITER), 0, QUICK_US);
    assert_int_equal(stores.hosts[WRITER].waited.disks, 2);

    const uint64_t sent = stores.network.members[0].sent;
    for (unsigned i = 0; i < RUNS; i++) {
        stores_set(0, "a", "1"); /* which runs the store's timers */
        stores_run(STEP_US);
    }
    assert_in_range(stores.network.members[0].sent - sent, 0, RUNS / 5);
}

/* Rules: P39.25 */
STORES_TEST(a_lost_second_answer_costs_one_round) {
    write_to_slow_disk();
    stores_cut(0, WRITER);
    selkie_node_kv_written(stores_node(0), NULL);
    stores_run(QUICK_US);
    stores_cut(0, 0);
    assert_in_range(finish_writes(WRITER), QUICK_US, SELKIE_MS(20));
    assert_int_equal(stores.hosts[WRITER].waited.disks, 2);
}

/* Rules: P39.25 */
STORES_TEST(a_failed_flush_counts_as_no_disk) {
    write_to_slow_disk();
    selkie_node_kv_written(stores_node(0), "the disk is full");
    finish_writes(WRITER);
    assert_int_equal(stores.hosts[WRITER].waited.disks, 1);
}
