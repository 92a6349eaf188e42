/* A minority never writes off the majority. Random sites are split for minutes, and each agent is asked every few
 * seconds whether its side has the majority. SELKIE_SPLITS sets the number of splits of each case. */
#include "node/census/site.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/seed.h"
#include "common/test.h"

enum { STEP_S = 3, MEMBERS_MAX = 100 };

struct split {
    uint64_t seed;
    unsigned count, far_count; /* of all members, and of those on the far side */
    unsigned lasting_count;    /* the first members are permanent agents; 0: all are */
    enum site_cut cut;
    bool has_restarts; /* on the far side */
};

static uint64_t random_state;

static unsigned draw_between(unsigned lowest, unsigned highest) {
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return lowest + (unsigned)(random_state >> 33) % (highest - lowest + 1);
}

/* Moves random members of this range to the far side. */
static void choose_far_side(unsigned first, unsigned end, unsigned count) {
    while (count > 0) {
        const unsigned member = draw_between(first, end - 1);
        if (!site.is_far[member]) {
            site.is_far[member] = true;
            count--;
        }
    }
}

/* Returns true if the far side is the one with the majority, which it can be only in a tie. */
static bool form_site(const struct split *split) {
    site_init(split->count, split->seed);
    const unsigned lasting_count = split->lasting_count != 0 ? split->lasting_count : split->count;
    const bool has_programs = draw_between(0, 1) == 0;
    for (unsigned i = lasting_count; i < split->count; i++) {
        site.is_program[i] = has_programs;
        site.forget_after_us[i] = has_programs ? 0 : SELKIE_S(60);
    }
    const unsigned far_lasting = split->lasting_count != 0 ? lasting_count / 2 : split->far_count;
    choose_far_side(0, lasting_count, far_lasting);
    choose_far_side(lasting_count, split->count, split->far_count - far_lasting);
    site_start_first(split->count);
    return 2 * far_lasting == lasting_count && site.is_far[0];
}

static void check_agents(const struct split *split, bool is_far_majority, unsigned second) {
    for (unsigned i = 0; i < split->count; i++) {
        if (node_of(i) == NULL || site.is_program[i]) {
            continue;
        }
        const bool is_expected = site.is_far[i] == is_far_majority;
        /* The winners of a tie lack the majority while one of them restarts. */
        if (is_expected && is_far_majority && split->has_restarts) {
            continue;
        }
        if (site_census(i).has_majority != is_expected) {
            fail_msg("seed %" PRIu64 ", %u of %u members, cut %d: after %u s, member %u %s the majority", split->seed,
                     split->far_count, split->count, (int)split->cut, second, i, is_expected ? "lacks" : "has");
        }
    }
}

static void run_split(const struct split *split) {
    const bool is_far_majority = form_site(split);
    /* Half of the far side stops, mostly while it still finds failures, and stays down for up to two minutes. */
    unsigned stop_step[MEMBERS_MAX] = {}, start_step[MEMBERS_MAX] = {};
    for (unsigned i = 0; i < split->count; i++) {
        if (split->has_restarts && site.is_far[i] && draw_between(0, 1) == 0) {
            stop_step[i] = draw_between(1, 60 / STEP_S);
            start_step[i] = stop_step[i] + draw_between(0, 120 / STEP_S);
        }
    }
    site.cut = split->cut;
    /* The smallest sides take about five seconds for each failure. */
    const unsigned duration_s = 240 + 10 * split->count / split->far_count;
    for (unsigned step = 1; step <= duration_s / STEP_S; step++) {
        network_run(&network, SELKIE_S(STEP_S));
        for (unsigned i = 0; i < split->count; i++) {
            if (step == stop_step[i]) {
                network_crash(&network, i);
            }
            if (step == start_step[i]) {
                site_start(i);
            }
        }
        check_agents(split, is_far_majority, step * STEP_S);
    }
    network_free(&network);
}

static unsigned count_splits(void) {
    const char *text = getenv("SELKIE_SPLITS");
    return text != NULL ? (unsigned)strtoul(text, NULL, 10) : 4;
}

/* Large sites are slow to simulate, so only every fourth has more than 30 members. Every other split is nearly even,
 * because such a minority wins if it writes off just a few machines. */
static struct split draw_split(unsigned number, uint64_t first_seed) {
    struct split split = {.seed = first_seed + number, .cut = SITE_CUT};
    random_state = shifted_seed(split.seed) * UINT64_C(0x9e3779b97f4a7c15);
    split.count = number % 4 == 0 ? draw_between(31, MEMBERS_MAX) : draw_between(3, 30);
    const unsigned half = split.count / 2;
    split.far_count = draw_between(0, 1) == 0 ? draw_between(1, half) : draw_between(half - half / 5, half);
    return split;
}

/* Rules: P45.5 P45.6 */
NETWORK_TEST(a_minority_of_a_hundred_machines_never_has_the_majority) {
    static const unsigned sizes[] = {2, 10, 40, 49};
    for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        random_state = shifted_seed(i);
        run_split(&(struct split){.seed = i, .count = MEMBERS_MAX, .far_count = sizes[i], .cut = SITE_CUT});
    }
}

/* Rules: P45.5 P45.6 */
NETWORK_TEST(exactly_one_side_of_a_split_has_the_majority) {
    for (unsigned i = 0; i < count_splits(); i++) {
        const struct split split = draw_split(i, 1000);
        run_split(&split);
    }
}

/* Rules: P45.6 */
NETWORK_TEST(exactly_one_side_has_it_under_one_way_loss) {
    for (unsigned i = 0; i < count_splits(); i++) {
        struct split split = draw_split(i, 2000);
        split.cut = draw_between(0, 1) == 0 ? SITE_NOTHING_TO_FAR_SIDE : SITE_NOTHING_FROM_FAR_SIDE;
        run_split(&split);
    }
}

/* Rules: P45.8 */
NETWORK_TEST(a_minority_does_not_gain_it_by_restarts) {
    for (unsigned i = 0; i < count_splits(); i++) {
        struct split split = draw_split(i, 3000);
        split.has_restarts = true;
        run_split(&split);
    }
}

/* The minority spends most probes on programs or spot machines, so the failures that count are far apart.
 * Rules: P45.6 P45.7 */
NETWORK_TEST(a_minority_does_not_gain_it_among_members_that_do_not_count) {
    for (unsigned i = 0; i < count_splits(); i++) {
        struct split split = draw_split(i, 4000);
        split.count = draw_between(30, 60);
        split.lasting_count = 3 + 2 * draw_between(0, 1);
        split.far_count = split.lasting_count / 2 + draw_between(0, 1);
        run_split(&split);
    }
}
