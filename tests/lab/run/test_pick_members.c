/* Who plays which part. */
#include "lab/run/pick_members.h"

#include "lab/flags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

static void expect_all_different(const uint32_t *members, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t j = 0; j < i; j++) {
            assert_int_not_equal(members[i], members[j]);
        }
    }
}

TEST(a_member_is_not_drawn_twice_while_others_are_left) {
    struct scenario *scenario = scenario_from("--members 30 --crash 10@1s --group g=5 --pause 14@2s --crash 20@3s");
    for (scenario->seed = shifted_seed(1); scenario->seed <= shifted_seed(50); scenario->seed++) {
        struct picked_members picked;
        uint32_t drawn[29], count = 0;
        pick_members(&picked, scenario);
        const struct member_list *crowds[] = {&picked.groups[0], &picked.events[0], &picked.events[1]};
        for (unsigned i = 0; i < 3; i++) {
            memcpy(drawn + count, crowds[i]->members, crowds[i]->count * sizeof *drawn);
            count += crowds[i]->count;
        }
        assert_int_equal(count, 29);
        expect_all_different(drawn, count);
        for (uint32_t i = 0; i < count; i++) {
            assert_in_range(drawn[i], 1, 29); /* never member 0 */
        }
        expect_all_different(picked.events[2].members, 20); /* all have been drawn: but in itself */
        picked_members_free(&picked);
    }
    free(scenario);
}

TEST(members_that_were_not_drawn_yet_are_drawn_first) {
    struct scenario *scenario = scenario_from("--members 11 --crash 7@1s --crash 5@2s");
    struct picked_members picked;
    pick_members(&picked, scenario);
    for (uint32_t i = 0; i < 3; i++) {
        for (uint32_t j = 0; j < 7; j++) {
            assert_int_not_equal(picked.events[1].members[i], picked.events[0].members[j]);
        }
    }
    picked_members_free(&picked);
    free(scenario);
}

TEST(all_members_are_drawn_equally_often) {
    struct scenario *scenario = scenario_from("--members 11 --crash 3@1s");
    uint32_t times[11] = {0};
    for (scenario->seed = shifted_seed(1); scenario->seed <= shifted_seed(10000); scenario->seed++) {
        struct picked_members picked;
        pick_members(&picked, scenario);
        for (uint32_t i = 0; i < 3; i++) {
            times[picked.events[0].members[i]]++;
        }
        picked_members_free(&picked);
    }
    assert_int_equal(times[0], 0);
    for (uint32_t member = 1; member < 11; member++) {
        assert_in_range(times[member], 3000 - 230, 3000 + 230); /* five standard deviations */
    }
    free(scenario);
}

/* So that points of a sweep meet the same luck. */
TEST(more_are_those_and_others) {
    struct scenario *few = scenario_from("--members 100 --crash 5@1s"),
                    *many = scenario_from("--members 100 --crash 9@1s");
    struct picked_members a, b;
    pick_members(&a, few);
    pick_members(&b, many);
    assert_memory_equal(a.events[0].members, b.events[0].members, 5 * sizeof(uint32_t));
    picked_members_free(&a);
    picked_members_free(&b);
    free(few);
    free(many);
}

TEST(members_that_are_named_are_picked) {
    struct scenario *scenario =
        scenario_from("--members 10 --group g=m2-4 --crash m7@1s --cut g@2s,with=all --heal @3s");
    static const uint32_t group[] = {2, 3, 4};
    struct picked_members picked;
    pick_members(&picked, scenario);
    assert_int_equal(picked.events[0].count, 1);
    assert_int_equal(picked.events[0].members[0], 7);
    assert_int_equal(picked.events[1].count, 3);
    assert_memory_equal(picked.events[1].members, group, sizeof group);
    assert_int_equal(picked.peers[1].count, 10);
    assert_int_equal(picked.peers[1].members[0], 0);
    assert_int_equal(picked.events[2].count, 0);
    picked_members_free(&picked);
    free(scenario);
}
