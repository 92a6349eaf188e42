/* Tests of the table of suspicions alone: which suspicion is found, which one a timer belongs to, and what is stale. */
#include <string.h>

#include "common/test.h"

#include "common/memory.h"
#include "engine/suspicion_table.h"

enum { ACCUSERS = 4 };

static const struct selkie_identity_type type = {.struct_size = sizeof type, .size = 2, .addr_size = 1};
static struct memory memory;
static struct selkie_allocator allocator;

/* With room for the hashes of so many accusers. */
static void table_of(struct suspicion_table *table, uint32_t limit, uint32_t accusers) {
    static const struct hash_key key = {{1, 2}};
    allocator = memory_allocator(&memory);
    suspicion_table_init(table, &type, &allocator, &key, limit, accusers);
}

TEST(a_new_suspicion_runs_and_knows_nothing_yet) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    uint32_t number = suspicion_table_add(&table, "B1", 7);
    const struct suspicion *suspicion = suspicion_table_at(&table, number);
    assert_memory_equal(suspicion_table_identity(&table, number), "B1", 2);
    assert_int_equal(suspicion->incarnation, 7);
    assert_int_equal(suspicion->latest_accuser_slot, SELKIE_NO_SLOT);
    assert_int_equal(suspicion->extension_ms | suspicion->confirmations | suspicion->checkpoints_reached |
                         suspicion->confirmations,
                     0);
    assert_true(suspicion->is_running);
    for (int i = 0; i < ACCUSERS; i++) {
        assert_int_equal(suspicion_table_accusers(&table, number)[i], 0);
    }
    suspicion_table_free(&table);
}

TEST(a_suspicion_is_found_by_its_exact_identity_and_incarnation) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    uint32_t number = suspicion_table_add(&table, "B1", 7), other = suspicion_table_add(&table, "C1", 7);
    assert_int_not_equal(number, other);
    assert_int_equal(suspicion_table_find(&table, "B1", 7), number);
    assert_int_equal(suspicion_table_find(&table, "C1", 7), other);
    assert_int_equal(suspicion_table_find(&table, "B1", 8), SUSPICION_NONE);
    assert_int_equal(suspicion_table_find(&table, "B2", 7), SUSPICION_NONE);
    assert_int_equal(suspicion_table_find(&table, "D1", 7), SUSPICION_NONE);
    suspicion_table_remove(&table, number);
    assert_int_equal(suspicion_table_find(&table, "B1", 7), SUSPICION_NONE);
    suspicion_table_free(&table);
}

TEST(the_latest_suspicion_of_an_address_is_found_and_older_ones_still_run) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    uint32_t former = suspicion_table_add(&table, "B1", 7), latest = suspicion_table_add(&table, "B1", 8);
    assert_int_equal(suspicion_table_find(&table, "B1", 7), SUSPICION_NONE);
    assert_int_equal(suspicion_table_find(&table, "B1", 8), latest);
    uint32_t serial = suspicion_table_at(&table, former)->serial;
    assert_int_equal(suspicion_table_of_timer(&table, former, serial), former);
    suspicion_table_remove(&table, former);
    assert_int_equal(suspicion_table_find(&table, "B1", 8), latest);
    suspicion_table_remove(&table, latest);
    assert_int_equal(suspicion_table_find(&table, "B1", 8), SUSPICION_NONE);
    suspicion_table_free(&table);
}

TEST(a_timer_does_not_name_a_later_suspicion_in_the_same_place) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    uint32_t number = suspicion_table_add(&table, "B1", 7), serial = suspicion_table_at(&table, number)->serial;
    assert_int_equal(suspicion_table_of_timer(&table, number, serial + 1), SUSPICION_NONE);
    assert_int_equal(suspicion_table_of_timer(&table, number + 1, serial), SUSPICION_NONE);
    assert_int_equal(suspicion_table_of_timer(&table, UINT32_MAX, serial), SUSPICION_NONE);
    suspicion_table_remove(&table, number);
    assert_int_equal(suspicion_table_of_timer(&table, number, serial), SUSPICION_NONE);
    assert_int_equal(suspicion_table_add(&table, "C1", 7), number); /* the place is used again */
    assert_int_equal(suspicion_table_of_timer(&table, number, serial), SUSPICION_NONE);
    suspicion_table_free(&table);
}

/* Rules: P7.21 */
TEST(a_table_at_its_limit_adds_none_and_hides_the_former_one_of_the_address) {
    enum { LIMIT = 300 }; /* more than a page */
    struct suspicion_table table;
    table_of(&table, LIMIT, ACCUSERS);
    for (uint16_t i = 0; i < LIMIT; i++) {
        assert_int_equal(suspicion_table_add(&table, "B1", i), i);
    }
    assert_int_equal(suspicion_table_find(&table, "B1", LIMIT - 1), LIMIT - 1);
    assert_int_equal(suspicion_table_add(&table, "B1", LIMIT), SUSPICION_NONE);
    assert_int_equal(suspicion_table_find(&table, "B1", LIMIT - 1), SUSPICION_NONE);
    suspicion_table_remove(&table, 17);
    assert_int_equal(suspicion_table_add(&table, "C1", 0), 17);
    suspicion_table_free(&table);
}

TEST(a_stale_suspicion_keeps_its_place_until_its_timer_is_back) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    uint32_t stale = suspicion_table_add(&table, "B1", 7), serial = suspicion_table_at(&table, stale)->serial;
    suspicion_table_make_stale(&table);
    assert_int_equal(suspicion_table_find(&table, "B1", 7), SUSPICION_NONE);
    assert_int_equal(suspicion_table_next(&table, 0), SUSPICION_NONE);
    uint32_t fresh = suspicion_table_add(&table, "C1", 7);
    assert_int_not_equal(fresh, stale);
    assert_int_equal(suspicion_table_find(&table, "C1", 7), fresh);
    assert_int_equal(suspicion_table_next(&table, 0), fresh);
    assert_int_equal(suspicion_table_of_timer(&table, stale, serial), stale); /* until its timer is back */
    suspicion_table_free(&table);
}

TEST(serials_may_wrap) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, ACCUSERS);
    table.next_serial = table.oldest_serial = UINT32_MAX - 1;
    uint32_t before = suspicion_table_add(&table, "B1", 0);
    suspicion_table_make_stale(&table); /* UINT32_MAX is the oldest that counts */
    uint32_t last = suspicion_table_add(&table, "C1", 0), first = suspicion_table_add(&table, "D1", 0);
    assert_int_equal(suspicion_table_at(&table, first)->serial, 0);
    assert_int_equal(suspicion_table_find(&table, "B1", 0), SUSPICION_NONE);
    assert_int_equal(suspicion_table_find(&table, "C1", 0), last);
    assert_int_equal(suspicion_table_find(&table, "D1", 0), first);
    assert_int_equal(suspicion_table_next(&table, before), last);
    assert_int_equal(suspicion_table_next(&table, last + 1), first);
    assert_int_equal(suspicion_table_next(&table, first + 1), SUSPICION_NONE);
    suspicion_table_free(&table);
}

TEST(clearing_gives_all_places_back) {
    struct suspicion_table table;
    table_of(&table, 3, ACCUSERS);
    for (int round = 0; round < 3; round++) {
        assert_int_not_equal(suspicion_table_add(&table, "B1", 0), SUSPICION_NONE);
        assert_int_not_equal(suspicion_table_add(&table, "C1", 0), SUSPICION_NONE);
        assert_int_not_equal(suspicion_table_add(&table, "B1", 1), SUSPICION_NONE);
        assert_int_equal(suspicion_table_add(&table, "D1", 0), SUSPICION_NONE);
        suspicion_table_clear(&table);
        assert_int_equal(suspicion_table_find(&table, "C1", 0), SUSPICION_NONE);
        assert_int_equal(suspicion_table_next(&table, 0), SUSPICION_NONE);
    }
    suspicion_table_free(&table);
}

TEST(a_table_without_accusers_finds_suspicions_only_by_their_timers) {
    struct suspicion_table table;
    table_of(&table, UINT32_MAX, 0);
    uint32_t first = suspicion_table_add(&table, "B1", 7), second = suspicion_table_add(&table, "B1", 7);
    assert_int_equal(suspicion_table_find(&table, "B1", 7), SUSPICION_NONE);
    assert_int_equal(suspicion_table_of_timer(&table, first, suspicion_table_at(&table, first)->serial), first);
    assert_int_equal(suspicion_table_of_timer(&table, second, suspicion_table_at(&table, second)->serial), second);
    suspicion_table_free(&table);
}

TEST(each_suspicion_has_room_for_the_hashes_of_all_accusers) {
    struct suspicion_table table;
    table_of(&table, 600, 16);
    for (uint16_t i = 0; i < 600; i++) {
        uint32_t number = suspicion_table_add(&table, "B1", i);
        for (uint32_t accuser = 0; accuser < 16; accuser++) {
            suspicion_table_accusers(&table, number)[accuser] = i * 16u + accuser;
        }
    }
    for (uint32_t number = 0; number < 600; number++) {
        assert_int_equal(suspicion_table_at(&table, number)->incarnation, number);
        for (uint32_t accuser = 0; accuser < 16; accuser++) {
            assert_int_equal(suspicion_table_accusers(&table, number)[accuser], number * 16 + accuser);
        }
    }
    suspicion_table_free(&table);
}

TEST(an_identity_of_any_size_keeps_its_bytes) {
    static const struct hash_key key = {{1, 2}};
    unsigned char identity[SELKIE_IDENTITY_MAX];
    memset(identity, 0xa5, sizeof identity);
    allocator = memory_allocator(&memory);
    for (uint16_t size = 1; size <= SELKIE_IDENTITY_MAX; size++) {
        struct selkie_identity_type sized = {.struct_size = sizeof sized, .size = size, .addr_size = size};
        struct suspicion_table table;
        suspicion_table_init(&table, &sized, &allocator, &key, UINT32_MAX, ACCUSERS);
        uint32_t number = suspicion_table_add(&table, identity, 7);
        assert_memory_equal(suspicion_table_identity(&table, number), identity, size);
        assert_int_equal(suspicion_table_at(&table, number)->incarnation, 7);
        suspicion_table_free(&table);
    }
}
