/* The key-value store with many members, many deletes and many runs. SELKIE_KV_MEMBERS sets the number of members.
 * These tests name no rules, so that the mutants meet the quick tests first. */
#include "node/kv/stores.h"

#include <inttypes.h>
#include <time.h>

static void form_without_mirrors(unsigned count, uint64_t limit) {
    stores_init(count, limit);
    for (unsigned i = 0; i < count; i++) {
        stores.hosts[i].has_no_mirror = true;
        stores_start(i, 0);
        stores_run(SELKIE_MS(10));
    }
    assert_true(network_until_agreed(&stores.network, SELKIE_S(120)) != UINT64_MAX);
    stores_until_equal(SELKIE_S(60));
}

static uint64_t count_sent_bytes(void) {
    uint64_t bytes = 0;
    for (unsigned i = 0; i < stores.network.count; i++) {
        bytes += stores.network.members[i].sent_bytes;
    }
    return bytes;
}

/* Returns the bytes that a member sends per second. */
static uint64_t measure_traffic_at_rest(void) {
    stores_run(SELKIE_S(60));
    const uint64_t before = count_sent_bytes();
    stores_run(SELKIE_S(600));
    return (count_sent_bytes() - before) / 600 / stores.network.count;
}

/* ---- Many deletes ---- */

/* The second part is the documented limit. */
STORES_TEST(deleting_a_full_store_in_a_partition_holds_until_tombstones_outgrow_their_space) {
    enum { FULL = 38000 };
    form_without_mirrors(3, 4 << 20);
    stores_set(0, "gone", "1");
    stores_set(0, "keep", "2");
    stores_fill(0, 0, FULL, 1);
    stores_until_equal(SELKIE_S(10));
    stores_partition(2, 0);
    stores_delete_range(0, 0, FULL);
    stores_run(SELKIE_S(120));
    stores_heal();
    assert_int_equal(stores_status(0).entries, 2);
    assert_int_equal(stores_stats(0).kv_deletes_forgotten, 0);

    stores_partition(2, 0);
    stores_delete(0, "gone");
    stores_run(SELKIE_S(1));
    stores_delete_range(0, FULL, 50000);
    stores_run(SELKIE_S(120));
    stores_heal();
    assert_true(stores_stats(0).kv_deletes_forgotten > 0);
    assert_string_equal(stores_get(0, "gone"), "1");
    assert_string_equal(stores_get(0, "keep"), "2");
    assert_in_range(measure_traffic_at_rest(), 1, 200);
}

STORES_TEST(members_that_keep_different_tombstones_cause_no_traffic) {
    form_without_mirrors(3, LIMIT);
    stores.network.options.kv_size = 64 << 10;
    stores_restart(0, 0);
    stores_set(1, "keep", "1");
    stores_delete_range(1, 0, 50000);
    assert_in_range(measure_traffic_at_rest(), 1, 200);
    assert_true(stores_status(0).tombstones < 11000 && stores_status(1).tombstones == 50000);
    assert_string_equal(stores_get(0, "keep"), "1");
}

static double time_listing(unsigned records) {
    struct selkie_kv_record record = {0};
    unsigned count = 0;
    const clock_t start = clock();
    while (selkie_node_kv_next_record(stores_node(0), record.key, &record)) {
        count++;
    }
    assert_int_equal(count, records);
    return (double)(clock() - start) / CLOCKS_PER_SEC;
}

/* Only CPU time shows this. A search through the ephemeral entries for each record takes 1,000 times as long. */
STORES_TEST(listing_records_takes_no_longer_beside_ephemeral_entries) {
    enum { DELETES = 20000, EPHEMERAL = 2000 };
    form_without_mirrors(1, LIMIT);
    stores_delete_range(0, 0, DELETES);
    const double alone_s = time_listing(DELETES);
    for (unsigned i = 0; i < EPHEMERAL; i++) {
        stores_set_ephemeral(0, stores_key(DELETES + i), "1");
    }
    assert_true(time_listing(DELETES) < 20 * alone_s + 0.1);
}

/* ---- Many runs ---- */

STORES_TEST(a_delete_holds_however_many_processes_have_written) {
    stores_init(3, LIMIT);
    stores_start(0, 0);
    stores_set(0, "old", "1");
    for (unsigned run = 0; run < 16500; run++) {
        stores_run(SELKIE_MS(100));
        stores_restart(0, 0);
        stores_set(0, "last run", "2");
    }
    stores_start(1, 0);
    stores_start(2, 0);
    stores_until_equal(SELKIE_S(10));
    stores_expect_everywhere("last run=2 old=1");
    stores_partition(2, 0);
    stores_delete(0, "old");
    stores_run(SELKIE_S(70));
    assert_string_equal(stores_get(2, "old"), "1");
    stores_heal();
    stores_expect_everywhere("last run=2");
}

/* ---- Many members ---- */

static unsigned ended_waits;

static void expect_write_everywhere(unsigned member) {
    assert_int_equal(stores.hosts[member].waited.error, 0);
    assert_true(stores.hosts[member].waited.disks >= 2);
    for (unsigned i = 0; i < stores.network.count; i++) {
        assert_string_equal(stores_get(i, stores_key(member)), "1");
    }
    ended_waits++;
}

STORES_TEST(all_members_wait_at_once) {
    const char *given = getenv("SELKIE_KV_MEMBERS");
    const unsigned count = given != NULL ? (unsigned)strtoul(given, NULL, 10) : 150;
    form_without_mirrors(count, LIMIT);
    stores_run(SELKIE_S(5));
    const uint64_t start = stores.network.now, sent_bytes = count_sent_bytes();
    for (unsigned i = 0; i < count; i++) {
        stores.hosts[i].on_waited = expect_write_everywhere;
        stores_set(i, stores_key(i), "1");
        assert_int_equal(selkie_node_kv_wait(stores_node(i), 0, NULL), 0);
    }
    STORES_UNTIL(ended_waits == count, SELKIE_S(6));
    printf("%u waits took %" PRIu64 " ms, and %" PRIu64 " bytes per member\n", count,
           (stores.network.now - start) / 1000, (count_sent_bytes() - sent_bytes) / count);
}
