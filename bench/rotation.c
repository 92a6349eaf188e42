/* What a reader has in rotation under faults, in simulated time, with real nodes and the agent's catalog.
 *
 *     bench_rotation [crash|loss|reader [SEEDS]]
 *
 * Each row has the seeds from 1 to 20, or to SEEDS. With 1,000 members it has at most 3. */
#include "catalog/rotation.h"
#include "bench/common.h"

#include <stdio.h>
#include <string.h>

#define USAGE "usage: bench_rotation [crash|loss|reader [SEEDS]], with 1 to 10000 seeds"

enum { SEEDS_MAX = 10000, LARGE_MEMBERS = 1000, LARGE_SEEDS = 3 };

struct summary {
    double mean_gone_s, longest_gone_s, mean_wakeups, longest_missing_s;
    unsigned most_missing, incomplete_runs;
};

static double larger(double a, double b) {
    return a > b ? a : b;
}

static struct summary measure(struct rotation_case scenario, unsigned seeds) {
    struct summary summary = {0};
    for (unsigned seed = 1; seed <= seeds; seed++) {
        const struct rotation_result result = rotation_run(scenario, seed);
        summary.mean_gone_s += result.gone_after_ms / 1e3 / seeds;
        summary.longest_gone_s = larger(summary.longest_gone_s, result.gone_after_ms / 1e3);
        summary.mean_wakeups += (double)result.wakeups / seeds;
        summary.longest_missing_s = larger(summary.longest_missing_s, result.longest_missing_ms / 1e3);
        if (result.most_missing > summary.most_missing) {
            summary.most_missing = result.most_missing;
        }
        if (result.most_missing > 0) {
            summary.incomplete_runs++;
        }
    }
    return summary;
}

static void print_crashes(unsigned seeds) {
    static const unsigned sizes[] = {2, 3, 5, 10, 30, 100, LARGE_MEMBERS};
    puts("| members | a crashed machine is gone after, s: mean | longest |");
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        const unsigned runs = sizes[i] == LARGE_MEMBERS && seeds > LARGE_SEEDS ? LARGE_SEEDS : seeds;
        const struct summary summary = measure((struct rotation_case){sizes[i], ROTATION_CRASH, 0, 0}, runs);
        printf("| %u | %.2f | %.2f |\n", sizes[i], summary.mean_gone_s, summary.longest_gone_s);
    }
}

static void print_losses(unsigned seeds) {
    static const struct rotation_case rows[] = {{2, ROTATION_LOSS, 10, 600000},   {2, ROTATION_LOSS, 20, 600000},
                                                {3, ROTATION_LOSS, 10, 600000},   {3, ROTATION_LOSS, 20, 600000},
                                                {10, ROTATION_LOSS, 10, 600000},  {10, ROTATION_LOSS, 20, 600000},
                                                {100, ROTATION_LOSS, 10, 120000}, {100, ROTATION_LOSS, 20, 120000}};
    puts("| members | loss, % | for, s | wake-ups: mean | most instances missing | longest, s |");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct summary summary = measure(rows[i], seeds);
        printf("| %u | %u | %u | %.2f | %u | %.2f |\n", rows[i].members, rows[i].loss_percent, rows[i].fault_ms / 1000,
               summary.mean_wakeups, summary.most_missing, summary.longest_missing_s);
    }
}

static void print_reader_fault(const char *name, struct rotation_case scenario, unsigned seeds) {
    const struct summary summary = measure(scenario, seeds);
    printf("| %s | %u | %u | %u | %.2f |\n", name, scenario.fault_ms / 1000, summary.incomplete_runs,
           summary.most_missing, summary.longest_missing_s);
}

static void print_reader_faults(unsigned seeds) {
    static const unsigned durations_s[] = {1, 2, 3, 4, 5, 6, 8, 10, 15, 30, 60};
    puts("| the reader, of 10 members | for, s | runs that lack an instance | most instances missing | longest, s |");
    for (size_t i = 0; i < sizeof durations_s / sizeof *durations_s; i++) {
        const unsigned fault_ms = 1000 * durations_s[i];
        print_reader_fault("is cut off", (struct rotation_case){10, ROTATION_READER_LOSS, 100, fault_ms}, seeds);
        print_reader_fault("is paused", (struct rotation_case){10, ROTATION_READER_PAUSE, 0, fault_ms}, seeds);
        print_reader_fault("loses 60 %", (struct rotation_case){10, ROTATION_READER_LOSS, 60, fault_ms}, seeds);
    }
}

int main(int argc, char **argv) {
    static const struct {
        const char *name;
        void (*print)(unsigned seeds);
    } tables[] = {{"crash", print_crashes}, {"loss", print_losses}, {"reader", print_reader_faults}};
    const unsigned long seeds = argc > 2 ? strtoul(argv[2], NULL, 10) : 20;
    require(argc <= 3 && seeds >= 1 && seeds <= SEEDS_MAX, USAGE);
    bool has_printed = false;
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        if (argc == 1 || strcmp(argv[1], tables[i].name) == 0) {
            tables[i].print((unsigned)seeds);
            has_printed = true;
        }
    }
    require(has_printed, USAGE);
    return 0;
}
