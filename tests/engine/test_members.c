/* Tests of the member table against a plain array: find, apply, forget, slots; and that rounds are complete and picks
 * uniform. */
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

#include "common/memory.h"
#include "engine/members.h"
#include "seed.h"

static struct memory memory;
static struct seed seed;

enum { ADDRESSES = 60, ID = 3 };

struct world {
    struct selkie_allocator allocator;
    struct selkie_identity_type type;
    struct random random;
    struct members members;
    struct selkie_member model[ADDRESSES]; /* slot SELKIE_NO_SLOT: unknown */
    unsigned char ids[ADDRESSES][ID];
    uint32_t count, active;
};

static void begin(struct world *world, uint32_t limit) {
    static struct hash_key key;
    key = (struct hash_key){{seed_next(&seed), seed_next(&seed)}};
    memset(world, 0, sizeof *world);
    memset(&world->members, 0xa5, sizeof world->members);
    world->allocator = memory_allocator(&memory);
    world->type = (struct selkie_identity_type){.struct_size = sizeof world->type, .size = ID, .addr_size = 2};
    random_init(&world->random, &key);
    members_init(&world->members, &world->type, &world->allocator, &world->random, &key, limit);
    for (uint32_t i = 0; i < ADDRESSES; i++) {
        world->model[i].slot = SELKIE_NO_SLOT;
        world->model[i].state = SELKIE_DOWN;
        world->ids[i][0] = (unsigned char)(i * 7);
        world->ids[i][1] = (unsigned char)i;
    }
}

/* What the table holds already changes nothing, and of the very identity that is known nothing else does. */
static struct members_change take_in(struct members *members, const struct selkie_member *update,
                                     struct identity *replaced) {
    struct members_location place = members_locate(members, update->identity);
    uint32_t slot = place.slot;
    assert_int_equal(slot, members_find(members, update->identity));
    struct selkie_member known = {.slot = SELKIE_NO_SLOT};
    if (slot != SELKIE_NO_SLOT) {
        members_describe(members, slot, &known);
    }
    bool same = slot != SELKIE_NO_SLOT && memcmp(known.identity, update->identity, members->type->size) == 0;
    enum members_precedence standing = members_compare(members, slot, update);
    assert_int_equal(standing == MEMBERS_UNKNOWN, slot == SELKIE_NO_SLOT);
    struct members_change change = members_no_change(slot);
    if (slot == SELKIE_NO_SLOT) {
        change.slot = members_insert(members, update, place.hash);
        change.changed = change.slot != SELKIE_NO_SLOT;
        change.is_active = change.changed && update->state != SELKIE_DOWN;
        return change;
    }
    members_apply(members, slot, standing, update, &change, replaced);
    assert_int_equal(standing == MEMBERS_NOT_NEWER || standing == MEMBERS_NEWER, same);
    if (standing == MEMBERS_NOT_NEWER) {
        assert_false(change.changed);
    } else if (same) {
        assert_true(change.changed);
    }
    return change;
}

static struct members_change apply(struct world *world, uint32_t address, uint8_t generation, uint16_t incarnation,
                                   uint8_t state) {
    struct selkie_member update;
    struct identity replaced;
    unsigned char id[ID] = {world->ids[address][0], world->ids[address][1], generation};
    SELKIE_INIT(&update);
    update.identity = id;
    update.incarnation = incarnation;
    update.state = state;
    assert_true(members_reserve(&world->members, 1));
    return take_in(&world->members, &update, &replaced);
}

static void end(struct world *world) {
    members_free(&world->members);
}

/* ---- against the array ---- */

static bool model_changes(const struct world *world, uint32_t address, uint8_t generation, uint16_t incarnation,
                          uint8_t state) {
    const struct selkie_member *known = &world->model[address];
    if (known->slot == SELKIE_NO_SLOT || generation > world->ids[address][2]) {
        return true;
    }
    if (generation < world->ids[address][2] || known->state == SELKIE_DOWN) {
        return false;
    }
    static const int least[2][3] = {{1, 0, -70000}, {1, 1, -70000}}; /* how much more the incarnation must be */
    return (int)incarnation - (int)known->incarnation >= least[known->state][state];
}

static void hear(struct world *world) {
    uint32_t address = seed_below(&seed, ADDRESSES);
    uint8_t generation = (uint8_t)seed_below(&seed, 4), state = (uint8_t)seed_below(&seed, 3);
    uint16_t incarnation = (uint16_t)seed_below(&seed, 4);
    struct selkie_member *model = &world->model[address];
    bool known = model->slot != SELKIE_NO_SLOT, was_active = known && model->state != SELKIE_DOWN;
    bool changes = model_changes(world, address, generation, incarnation, state);
    bool renamed = known && changes && generation != world->ids[address][2];
    struct members_change change = apply(world, address, generation, incarnation, state);
    assert_int_equal(change.changed, changes);
    assert_true(!known || change.slot == model->slot);
    if (!changes) {
        return;
    }
    assert_int_equal(change.was_active, was_active);
    assert_int_equal(change.is_active, state != SELKIE_DOWN);
    assert_int_equal(change.identity_replaced, renamed);
    world->count += !known;
    world->active += (uint32_t)(state != SELKIE_DOWN) - (uint32_t)was_active;
    model->slot = change.slot;
    model->state = state;
    model->incarnation = incarnation;
    world->ids[address][2] = generation;
}

static void forget_some(struct world *world) {
    uint32_t address = seed_below(&seed, ADDRESSES);
    struct selkie_member *model = &world->model[address];
    if (model->slot != SELKIE_NO_SLOT && model->state == SELKIE_DOWN) {
        members_remove(&world->members, model->slot);
        model->slot = SELKIE_NO_SLOT;
        world->ids[address][2] = 0;
        world->count--;
    }
}

static void expect_same(const struct world *world) {
    bool taken[ADDRESSES] = {false};
    assert_int_equal(world->members.count, world->count);
    assert_int_equal(world->members.active_count, world->active);
    assert_true(world->members.probed_end <= world->active);
    for (uint32_t i = 0; i < ADDRESSES; i++) {
        const struct selkie_member *model = &world->model[i];
        uint32_t slot = members_find(&world->members, world->ids[i]);
        assert_int_equal(slot, model->slot);
        if (slot == SELKIE_NO_SLOT) {
            continue;
        }
        struct selkie_member member;
        members_describe(&world->members, slot, &member);
        assert_memory_equal(member.identity, world->ids[i], ID);
        assert_int_equal(member.state, model->state);
        assert_int_equal(member.incarnation, model->incarnation);
        assert_int_equal(members_is_active(&world->members, slot), model->state != SELKIE_DOWN);
        assert_true(slot < ADDRESSES && !taken[slot] && members_slot_in_use(&world->members, slot));
        taken[slot] = true;
    }
}

/* Rules: P1.4, P2.8, P2.4, P2.5, P2.6, P25.5 */
TEST(the_table_is_what_an_array_would_be) {
    struct world world;
    begin(&world, MEMBERS_NO_LIMIT);
    for (int step = 0; step < 20000; step++) {
        hear(&world);
        forget_some(&world);
        if (step % 3 == 0) {
            members_next_probe(&world.members);
        }
        if (step % 20 == 0) {
            expect_same(&world);
        }
    }
    end(&world);
}

/* ---- rounds ---- */

/* Random changes happen in the middle of a round. Each member that is active during the whole round is probed once in
 * it. */
/* Rules: P6.7, P6.9, P6.10 */
TEST(each_member_that_is_active_throughout_a_round_is_probed_once_in_it) {
    struct world world;
    begin(&world, MEMBERS_NO_LIMIT);
    for (int i = 0; i < 200; i++) {
        hear(&world);
    }
    for (int round = 0; round < 300; round++) {
        uint32_t probes[ADDRESSES] = {0};
        bool throughout[ADDRESSES] = {false};
        for (uint32_t i = 0; i < ADDRESSES; i++) {
            throughout[i] = world.model[i].slot != SELKIE_NO_SLOT && world.model[i].state != SELKIE_DOWN;
        }
        world.members.probed_end = 0; /* a round starts here */
        do {
            uint32_t slot = members_next_probe(&world.members);
            assert_true(slot == SELKIE_NO_SLOT || members_is_active(&world.members, slot));
            for (uint32_t i = 0; i < ADDRESSES; i++) {
                probes[i] += world.model[i].slot == slot && slot != SELKIE_NO_SLOT;
            }
            if (seed_below(&seed, 2) == 0) {
                hear(&world);
                forget_some(&world);
            }
            for (uint32_t i = 0; i < ADDRESSES; i++) {
                throughout[i] &= world.model[i].slot != SELKIE_NO_SLOT && world.model[i].state != SELKIE_DOWN;
            }
        } while (world.members.probed_end < world.members.active_count);
        for (uint32_t i = 0; i < ADDRESSES; i++) {
            assert_true(!throughout[i] || probes[i] == 1);
        }
    }
    end(&world);
}

static void be_all_active(struct world *world, uint32_t count) {
    begin(world, MEMBERS_NO_LIMIT);
    for (uint32_t i = 0; i < count; i++) {
        apply(world, i, 0, 0, SELKIE_ALIVE);
    }
}

/* Each of six members is at each of six places of the order in a sixth of the rounds: 1,000 of 6,000, deviation 29. */
/* Rules: P6.8 */
TEST(every_order_of_a_round_is_as_likely_as_any_other) {
    enum { COUNT = 6, ROUNDS = 6000 };
    struct world world;
    uint32_t at[COUNT][COUNT] = {{0}};
    be_all_active(&world, COUNT);
    for (int round = 0; round < ROUNDS; round++) {
        for (uint32_t place = 0; place < COUNT; place++) {
            at[members_next_probe(&world.members)][place]++;
        }
    }
    for (uint32_t slot = 0; slot < COUNT; slot++) {
        for (uint32_t place = 0; place < COUNT; place++) {
            assert_in_range(at[slot][place], ROUNDS / COUNT - 150, ROUNDS / COUNT + 150);
        }
    }
    end(&world);
}

/* A newcomer in the middle of a round of nine, of which four were probed, is at each of the six places to come as
 * often: 1,000 of 6,000. */
/* Rules: P6.9 */
TEST(a_newcomer_gets_a_random_place_among_those_to_come) {
    uint32_t at[6] = {0};
    for (int round = 0; round < 6000; round++) {
        struct world world;
        be_all_active(&world, 9);
        for (int i = 0; i < 4; i++) {
            members_next_probe(&world.members);
        }
        uint32_t slot = apply(&world, 20, 0, 0, SELKIE_ALIVE).slot;
        uint32_t place = 0;
        while (members_next_probe(&world.members) != slot) {
            place++;
        }
        assert_true(place < 6);
        at[place]++;
        end(&world);
    }
    for (int place = 0; place < 6; place++) {
        assert_in_range(at[place], 850, 1150);
    }
}

/* A record keeps its place in the round, whatever identity is in it and even if it was Down for a while: of nine, four
 * were probed; then all restart, some after having been Down, and the rest of the round is the five that were to
 * come. */
/* Rules: P6.7, P6.9 */
TEST(a_member_that_restarts_keeps_its_place_in_the_round) {
    enum { COUNT = 9, PROBED = 4 };
    for (int round = 0; round < 500; round++) {
        struct world world;
        bool probed[COUNT] = {false};
        be_all_active(&world, COUNT);
        for (int i = 0; i < PROBED; i++) {
            probed[members_next_probe(&world.members)] = true;
        }
        for (uint32_t slot = 0; slot < COUNT; slot++) { /* slots are in the order of the addresses */
            uint8_t down = seed_below(&seed, 2) == 0 ? SELKIE_DOWN : SELKIE_SUSPECT;
            apply(&world, slot, 0, 1, down);
            apply(&world, slot, 1, 0, SELKIE_ALIVE);
        }
        for (int i = PROBED; i < COUNT; i++) {
            uint32_t slot = members_next_probe(&world.members);
            assert_false(probed[slot]);
            probed[slot] = true;
        }
        end(&world);
    }
}

/* It was probed in the last round, was Down when this one began, and comes back before its end. */
/* Rules: P6.9 */
TEST(a_member_that_restarts_in_a_later_round_is_still_to_come_in_it) {
    enum { COUNT = 4 };
    for (int round = 0; round < 100; round++) {
        struct world world;
        be_all_active(&world, COUNT);
        for (int i = 0; i < COUNT; i++) {
            members_next_probe(&world.members);
        }
        uint32_t slot = apply(&world, 0, 0, 1, SELKIE_DOWN).slot;
        members_next_probe(&world.members);
        apply(&world, 0, 1, 0, SELKIE_ALIVE);
        bool seen = false;
        for (int i = 1; i < COUNT; i++) {
            seen |= members_next_probe(&world.members) == slot;
        }
        assert_true(seen);
        end(&world);
    }
}

/* ---- samples ---- */

static void expect_sample(struct world *world, bool active) {
    struct members_sample sample =
        active ? members_sample_active(&world->members) : members_sample_down(&world->members);
    bool seen[ADDRESSES] = {false};
    uint32_t slot, count = 0, expected = active ? world->active : world->count - world->active;
    for (; (slot = members_sample_next(&sample)) != SELKIE_NO_SLOT; count++) {
        assert_int_equal(members_is_active(&world->members, slot), active);
        assert_false(seen[slot]);
        seen[slot] = true;
    }
    assert_int_equal(count, expected);
}

/* Rules: P13.13 */
TEST(a_sample_that_is_drawn_to_its_end_has_each_member_once) {
    struct world world;
    begin(&world, MEMBERS_NO_LIMIT);
    for (int step = 0; step < 3000; step++) {
        hear(&world);
        forget_some(&world);
        members_next_probe(&world.members);
        uint32_t probed = world.members.probed_end;
        expect_sample(&world, true);
        expect_sample(&world, false);
        assert_int_equal(world.members.probed_end, probed); /* a sample does not disturb the round */
    }
    expect_same(&world);
    end(&world);
}

/* Pairs from seven, in the middle of a round: each ordered pair 1 in 42, 500 of 21,000, deviation 22. */
/* Rules: P13.13 */
TEST(samples_are_uniform_in_the_middle_of_a_round_too) {
    enum { COUNT = 7, DRAWS = 21000 };
    struct world world;
    uint32_t pairs[COUNT][COUNT] = {{0}};
    be_all_active(&world, COUNT);
    for (int i = 0; i < 3; i++) {
        members_next_probe(&world.members);
    }
    for (int i = 0; i < DRAWS; i++) {
        struct members_sample sample = members_sample_active(&world.members);
        uint32_t first = members_sample_next(&sample), second = members_sample_next(&sample);
        pairs[first][second]++;
    }
    for (uint32_t a = 0; a < COUNT; a++) {
        for (uint32_t b = 0; b < COUNT; b++) {
            assert_in_range(pairs[a][b], a == b ? 0 : 385, a == b ? 0 : 615);
        }
    }
    end(&world);
}

TEST(a_random_down_member_is_down_and_any) {
    struct world world;
    uint32_t counts[8] = {0};
    be_all_active(&world, 4);
    assert_int_equal(members_random_down(&world.members), SELKIE_NO_SLOT);
    for (uint32_t i = 4; i < 8; i++) {
        apply(&world, i, 0, 0, SELKIE_DOWN);
    }
    for (int i = 0; i < 4000; i++) {
        counts[members_random_down(&world.members)]++;
    }
    for (uint32_t slot = 0; slot < 8; slot++) {
        assert_in_range(counts[slot], slot < 4 ? 0 : 850, slot < 4 ? 0 : 1150);
    }
    end(&world);
}

/* ---- as bytes ---- */

TEST(only_the_bytes_of_an_alive_member_are_recognised) {
    struct world world;
    be_all_active(&world, 3);
    apply(&world, 1, 0, 9, SELKIE_SUSPECT);
    apply(&world, 2, 0, 0, SELKIE_DOWN);
    for (uint32_t slot = 0; slot < 3; slot++) {
        unsigned char bytes[ID + 3];
        struct selkie_writer writer = {bytes, sizeof bytes, false};
        assert_true(members_write(&world.members, slot, &writer));
        assert_int_equal(members_matches_packed(&world.members, slot, bytes), slot == 0);
        assert_false(members_matches_packed(&world.members, SELKIE_NO_SLOT, bytes));
        for (size_t i = 0; i < sizeof bytes; i++) { /* every byte counts */
            bytes[i] ^= 1;
            assert_false(members_matches_packed(&world.members, slot, bytes));
            bytes[i] ^= 1;
        }
    }
    end(&world);
}

/* ---- bounds, timers ---- */

TEST(the_timer_mark_stays_with_the_slot) {
    struct world world;
    be_all_active(&world, 2);
    assert_false(members_has_timer(&world.members, 0, MEMBERS_REMOVE_TIMER));
    assert_false(members_has_timer(&world.members, 7, MEMBERS_REMOVE_TIMER)); /* never used */
    members_set_timer(&world.members, 0, MEMBERS_REMOVE_TIMER, true);
    apply(&world, 0, 1, 0, SELKIE_DOWN);
    assert_true(members_has_timer(&world.members, 0, MEMBERS_REMOVE_TIMER));
    members_remove(&world.members, 0);
    assert_true(members_has_timer(&world.members, 0, MEMBERS_REMOVE_TIMER));
    assert_false(members_slot_in_use(&world.members, 0));
    assert_int_equal(apply(&world, 9, 0, 0, SELKIE_ALIVE).slot, 0);
    assert_true(members_has_timer(&world.members, 0, MEMBERS_REMOVE_TIMER));
    assert_false(members_has_timer(&world.members, 1, MEMBERS_REMOVE_TIMER));
    members_set_timer(&world.members, 0, MEMBERS_REMOVE_TIMER, false);
    assert_false(members_has_timer(&world.members, 0, MEMBERS_REMOVE_TIMER));
    end(&world);
}

int main(int argc, char **argv) {
    seed = seed_take(argc, argv);
    return tests_run(NULL, NULL);
}
