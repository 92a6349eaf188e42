/* The totals are those that a count of all pairs gives. */
#include "lab/run/member_views.h"

#include "lab/run/bitset.h"

#include <string.h>

#include "common/seed.h"
#include "common/test.h"

#define MEMBERS 9u

/* All pairs, counted again each time. */
struct table {
    bool live[MEMBERS], active[MEMBERS][MEMBERS], suspect[MEMBERS][MEMBERS], down[MEMBERS][MEMBERS];
};

static void expect_same(const struct member_views *views, const struct table *table) {
    uint64_t wrong = 0, suspects = 0;
    uint32_t live = 0;
    for (uint32_t about = 0; about < MEMBERS; about++) {
        uint32_t active_at = 0, suspecting = 0, downs = 0, size = 0;
        live += table->live[about];
        for (uint32_t by = 0; by < MEMBERS; by++) {
            suspects += table->suspect[by][about];
            size += table->active[about][by];
            if (table->live[by]) {
                active_at += table->active[by][about];
                suspecting += table->suspect[by][about];
                downs += table->down[by][about];
                wrong += by != about && table->active[by][about] != table->live[about];
            }
        }
        assert_int_equal(views->of[about].active_at, active_at);
        assert_int_equal(views->of[about].suspects_at, suspecting);
        assert_int_equal(views->of[about].down_at, downs);
        assert_int_equal(views->of[about].size, size);
    }
    assert_int_equal(views->live, live);
    assert_int_equal(views->wrong, wrong);
    assert_int_equal(views->suspects, suspects);
}

static uint32_t draw(uint64_t *random, uint32_t bound) {
    *random = *random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(*random >> 33) % bound;
}

/* The first live member that raises an alarm, if no other live one has raised it. */
static void expect_first(bool is_first, const struct table *table, bool raised[MEMBERS][MEMBERS], uint32_t by,
                         uint32_t about) {
    bool expected = true;
    for (uint32_t other = 0; other < MEMBERS; other++) {
        expected = expected && !(raised[other][about] && (table->live[other] || other == by));
    }
    if (table->live[by]) {
        assert_int_equal(is_first, expected);
    }
}

static void speak(struct member_views *views, struct table *table, uint32_t by, uint32_t about, uint32_t what) {
    switch (what) {
    case 0:
        assert_int_equal(member_views_up(views, by, about), table->down[by][about]);
        table->active[by][about] = true;
        table->down[by][about] = false;
        break;
    case 1:
        expect_first(member_views_down(views, by, about), table, table->down, by, about);
        table->active[by][about] = table->suspect[by][about] = false;
        table->down[by][about] = true;
        break;
    case 2:
        expect_first(member_views_suspect(views, by, about), table, table->suspect, by, about);
        table->suspect[by][about] = true;
        break;
    default:
        member_views_unsuspect(views, by, about);
        table->suspect[by][about] = false;
        break;
    }
}

static void change(struct member_views *views, struct table *table, uint32_t member, uint32_t what) {
    if (what == 0 && !table->live[member]) {
        member_views_clear(views, member);
        memset(table->active[member], 0, sizeof table->active[member]);
        memset(table->suspect[member], 0, sizeof table->suspect[member]);
        memset(table->down[member], 0, sizeof table->down[member]);
    } else if (what == 1) {
        member_views_renew(views, member);
        for (uint32_t by = 0; by < MEMBERS; by++) {
            table->down[by][member] = false;
        }
    } else {
        table->live[member] = !table->live[member];
        member_views_set_live(views, member, table->live[member]);
    }
}

TEST(the_numbers_are_those_of_a_count) {
    struct member_views views;
    struct table table = {.live = {false}};
    uint64_t random = shifted_seed(17);
    member_views_init(&views, MEMBERS);
    for (unsigned i = 0; i < 20000; i++) {
        uint32_t by = draw(&random, MEMBERS), about = draw(&random, MEMBERS);
        if (draw(&random, 5) == 0) {
            change(&views, &table, by, draw(&random, 3));
        } else if (by != about) {
            speak(&views, &table, by, about, draw(&random, 4));
        }
        expect_same(&views, &table);
    }
    member_views_free(&views);
}

/* All but `absent`, which does not run yet. */
static void acquaint_all_but(uint32_t absent) {
    struct member_views views;
    struct table table = {.live = {false}};
    uint8_t live[(MEMBERS + 7) / 8] = {0};
    member_views_init(&views, MEMBERS);
    for (uint32_t by = 0; by < MEMBERS; by++) {
        table.live[by] = by != absent;
        bitset_put(live, by, by != absent);
        for (uint32_t about = 0; about < MEMBERS; about++) {
            table.active[by][about] = by != about && by != absent && about != absent;
        }
    }
    member_views_acquaint(&views, live);
    expect_same(&views, &table);
    assert_int_equal(views.wrong, 0);
    member_views_set_live(&views, 3, false);
    assert_int_equal(views.wrong, views.live);
    member_views_free(&views);
}

TEST(acquainted_members_see_all_others_as_active) {
    acquaint_all_but(MEMBERS);
    acquaint_all_but(5);
}
