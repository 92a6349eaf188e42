#define _POSIX_C_SOURCE 200809L

#include "jobs/sweep.h"

#include "common/seed.h"
#include "jobs/verdict.h"

#include <inttypes.h>

struct tally {
    unsigned periods;
    unsigned verdicts[VERDICT_COUNT];
    unsigned after_single_faults[VERDICT_COUNT];
    uint64_t first_seeds[VERDICT_COUNT];
};

static void judge_seed(struct tally *tally, uint64_t seed, bool is_traced) {
    static struct history history;
    history_run(&history, seed, is_traced);
    for (unsigned period = 0; period < HISTORY_PERIODS; period++) {
        const enum verdict verdict = verdict_of_period(&history, period);
        tally->periods++;
        if (tally->verdicts[verdict]++ == 0) {
            tally->first_seeds[verdict] = seed;
        }
        if (history.has_single_faults) {
            tally->after_single_faults[verdict]++;
        }
        if (verdict == VERDICT_BROKEN || (is_traced && verdict != VERDICT_RAN_ONCE)) {
            printf("period %u of TEST_SEED_SHIFT=%" PRIu64 " SELKIE_SEED=%" PRIu64 ": %s\n", period, seed_shift(), seed,
                   verdict_names[verdict]);
        }
    }
}

static void print_tally(const struct tally *tally) {
    printf("periods    share  single faults  first seed\n");
    for (unsigned i = 0; i < VERDICT_COUNT; i++) {
        if (tally->verdicts[i] > 0) {
            printf("%7u %6.2f %% %14u %11" PRIu64 "  %s\n", tally->verdicts[i],
                   100.0 * tally->verdicts[i] / tally->periods, tally->after_single_faults[i], tally->first_seeds[i],
                   verdict_names[i]);
        }
    }
}

void sweep_seeds(uint64_t first, uint64_t count) {
    const char *only_seed = getenv("SELKIE_SEED"), *given_count = getenv("SELKIE_JOB_SEEDS");
    struct tally tally = {};
    if (only_seed != NULL) {
        first = strtoull(only_seed, NULL, 10);
        count = 1;
    } else if (given_count != NULL) {
        count = strtoull(given_count, NULL, 10);
    }
    for (uint64_t seed = first; seed < first + count; seed++) {
        judge_seed(&tally, seed, only_seed != NULL);
    }
    print_tally(&tally);
    assert_int_equal(tally.verdicts[VERDICT_BROKEN], 0);
}
