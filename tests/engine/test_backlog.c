/* Tests of the backlog against a plain sorted list: which entry comes next, how often, and what is passed over. */
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

#include "base/arena.h"
#include "common/memory.h"
#include "engine/backlog.h"
#include "seed.h"

static struct memory memory;
static struct seed seed;

enum { ITEMS = 300, LARGEST = 40 };

/* What a list would know of each item. */
struct model {
    bool in;
    bool taken; /* by the fill that is running */
    unsigned priority, transmissions;
    size_t size;
    uint32_t entry;
};

struct world {
    struct selkie_allocator allocator;
    struct backlog backlog;
    struct model items[ITEMS];
    uint32_t count;
};

static void begin(struct world *world, uint32_t limit) {
    memset(world, 0, sizeof *world);
    memset(&world->backlog, 0xa5, sizeof world->backlog);
    world->allocator = memory_allocator(&memory);
    backlog_init(&world->backlog, &world->allocator, limit, LARGEST + 1);
}

static void push(struct world *world, uint32_t item, unsigned priority, unsigned transmissions, size_t size) {
    struct model *model = &world->items[item];
    *model = (struct model){true, false, priority, transmissions, size, 0};
    assert_true(backlog_reserve(&world->backlog, 1, 255 * 4));
    model->entry = backlog_push(&world->backlog, item, priority, transmissions, size);
    world->count++;
    assert_int_equal(world->backlog.count, world->count);
}

static void take_out(struct world *world, uint32_t item) {
    backlog_remove(&world->backlog, world->items[item].entry);
    world->items[item].in = false;
    world->count--;
    assert_int_equal(world->backlog.count, world->count);
}

/* Does `a` go before `b`? Equals do not. */
static bool before(const struct model *a, const struct model *b) {
    if (a->priority != b->priority) {
        return a->priority > b->priority;
    }
    if (a->transmissions != b->transmissions) {
        return a->transmissions > b->transmissions;
    }
    return a->size > b->size;
}

/* Of those that fit and were not looked at yet, is none before this one? */
static void expect_first(const struct world *world, const bool seen[ITEMS], uint32_t item, size_t left) {
    const struct model *next = &world->items[item];
    assert_true(next->in && !seen[item] && next->size <= left);
    for (uint32_t i = 0; i < ITEMS; i++) {
        const struct model *other = &world->items[i];
        assert_false(other->in && !seen[i] && other->size <= left && before(other, next));
    }
}

static void expect_none(const struct world *world, const bool seen[ITEMS], size_t left) {
    for (uint32_t i = 0; i < ITEMS; i++) {
        assert_false(world->items[i].in && !seen[i] && world->items[i].size <= left);
    }
}

/* Settle, and count what the list would count. */
static void settle(struct world *world, struct backlog_fill *fill) {
    uint32_t item, gone = 0, expected = 0;
    while ((item = backlog_fill_commit(fill)) != BACKLOG_NONE) {
        assert_true(world->items[item].taken && world->items[item].transmissions == 1);
        gone++;
    }
    for (uint32_t i = 0; i < ITEMS; i++) {
        struct model *model = &world->items[i];
        if (model->taken) {
            model->taken = false;
            model->transmissions--;
            model->in = model->transmissions > 0;
            expected += !model->in;
        }
    }
    assert_int_equal(gone, expected);
    world->count -= gone;
    assert_int_equal(world->backlog.count, world->count);
}

/* Takes entries of up to `left` bytes in all; now and then a candidate that fits is left lying. */
static void take_entries(struct world *world, struct backlog_fill *fill, size_t left, bool refuse_some) {
    bool seen[ITEMS];
    for (uint32_t i = 0; i < ITEMS; i++) {
        seen[i] = world->items[i].taken;
    }
    uint32_t item;
    while ((item = backlog_fill_next(fill, left)) != BACKLOG_NONE) {
        expect_first(world, seen, item, left);
        seen[item] = true;
        if (refuse_some && seed_below(&seed, 4) == 0) {
            backlog_fill_skip(fill);
        } else {
            backlog_fill_take(fill);
            world->items[item].taken = true;
            left -= world->items[item].size;
        }
    }
    expect_none(world, seen, left);
}

static void fill_packet(struct world *world, size_t left, bool refuse_some) {
    struct backlog_fill fill = backlog_fill_begin(&world->backlog);
    take_entries(world, &fill, left, refuse_some);
    settle(world, &fill);
}

/* Rules: P13.4, P13.5, P13.6, P14.9 */
TEST(the_backlog_has_the_order_of_a_sorted_list) {
    for (int round = 0; round < 30; round++) {
        struct world world;
        unsigned transmissions = 1 + seed_below(&seed, 12);
        begin(&world, UINT32_MAX);
        for (int step = 0; step < 400; step++) {
            uint32_t item = seed_below(&seed, ITEMS);
            if (world.items[item].in) {
                take_out(&world, item);
            }
            if (seed_below(&seed, 10) != 0) {
                push(&world, item, seed_below(&seed, 4), transmissions, 1 + seed_below(&seed, LARGEST));
            }
            if (seed_below(&seed, 5) == 0) {
                fill_packet(&world, seed_below(&seed, 20 * LARGEST), false);
            }
        }
        backlog_free(&world.backlog);
    }
}

/* Rules: P13.5 */
TEST(a_candidate_that_is_left_lying_is_neither_dropped_nor_counted) {
    struct world world;
    begin(&world, UINT32_MAX);
    for (int step = 0; step < 2000; step++) {
        uint32_t item = seed_below(&seed, ITEMS);
        if (!world.items[item].in) {
            push(&world, item, 0, 3, 1 + seed_below(&seed, 6));
        }
        if (step % 7 == 0) {
            fill_packet(&world, seed_below(&seed, 200), true);
        }
    }
    backlog_free(&world.backlog);
}

/* With few sizes, the second pass takes more entries from the buckets of the first. */
/* Rules: P14.13 */
TEST(a_rewound_fill_offers_the_rest_and_counts_each_entry_once) {
    struct world world;
    begin(&world, UINT32_MAX);
    for (int step = 0; step < 2000; step++) {
        uint32_t item = seed_below(&seed, ITEMS);
        if (world.items[item].in) {
            take_out(&world, item);
        }
        push(&world, item, seed_below(&seed, 2), 3, 1 + seed_below(&seed, 4));
        if (step % 10 == 0) {
            struct backlog_fill fill = backlog_fill_begin(&world.backlog);
            take_entries(&world, &fill, seed_below(&seed, 60), true);
            backlog_fill_rewind(&fill);
            take_entries(&world, &fill, seed_below(&seed, 60), true);
            settle(&world, &fill);
        }
    }
    backlog_free(&world.backlog);
}

/* Rules: P13.3, P14.8 */
TEST(each_entry_is_sent_as_often_as_it_may_and_then_dropped) {
    struct world world;
    begin(&world, UINT32_MAX);
    push(&world, 0, 0, 255, 5);
    push(&world, 1, 3, 1, 5);
    for (int i = 0; i < 255; i++) {
        assert_int_equal(world.backlog.count, i == 0 ? 2 : 1);
        fill_packet(&world, 100, false);
    }
    assert_int_equal(world.backlog.count, 0);
    backlog_free(&world.backlog);
}

TEST(entries_of_no_bytes_fit_into_nothing) {
    struct world world;
    begin(&world, UINT32_MAX);
    push(&world, 0, 0, 1, 1);
    fill_packet(&world, 0, false);
    assert_int_equal(world.backlog.count, 1);
    push(&world, 1, 0, 1, 0);
    fill_packet(&world, 0, false);
    assert_int_equal(world.backlog.count, 1);
    backlog_free(&world.backlog);
}

TEST(a_fill_returns_no_entry_if_none_fits) {
    struct world world;
    begin(&world, UINT32_MAX);
    for (uint32_t i = 0; i < ITEMS; i++) {
        push(&world, i, 0, 1 + i % 7, 10 + i % 30);
    }
    struct backlog_fill fill = backlog_fill_begin(&world.backlog);
    assert_int_equal(backlog_fill_next(&fill, 9), BACKLOG_NONE);
    assert_int_equal(backlog_fill_commit(&fill), BACKLOG_NONE);
    assert_int_equal(world.backlog.count, ITEMS);
    backlog_free(&world.backlog);
}

TEST(the_limit_holds_and_an_arena_of_the_stated_size_is_enough) {
    static _Alignas(SELKIE_MEMORY_ALIGN) unsigned char room[1 << 16];
    enum { LIMIT = 290 };
    struct world world;
    begin(&world, LIMIT);
    struct arena arena = {room, backlog_bytes(LIMIT, LARGEST + 1)};
    assert_true(arena.left <= sizeof room);
    world.allocator = arena_allocator(&arena);
    assert_false(backlog_reserve(&world.backlog, LIMIT + 1, 1));
    assert_true(backlog_reserve_all(&world.backlog));
    for (uint32_t i = 0; i < LIMIT; i++) {
        push(&world, i, i % 4, 1 + i % 255, 1 + i % LARGEST);
    }
    assert_false(backlog_reserve(&world.backlog, 1, 1));
    for (int i = 0; i < 300; i++) {
        fill_packet(&world, 2000, false);
    }
    assert_true(world.backlog.count < LIMIT);
    assert_true(backlog_reserve(&world.backlog, 1, 1));
}

int main(int argc, char **argv) {
    seed = seed_take(argc, argv);
    return tests_run(NULL, NULL);
}
