#include "voter_changes.h"

#include <stdio.h>

#include "voters_site.h"

enum { CRASHES = 4, EXTRA_VOTERS = 4 };

static void run_up_to(uint64_t limit_us) {
    site_run(site_random(limit_us));
}

static void run_for_a_while(void) {
    site_run(site_random_pause());
}

static void add_voters(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        site_add();
    }
}

static void stop_in_turn(struct voter_group voters, unsigned first, uint64_t pause_us) {
    for (unsigned i = first; i < voters.count; i++) {
        site_stop(voters.machines[i]);
        site_run(pause_us);
    }
}

static void stop_together(struct voter_group voters, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        site_stop(voters.machines[i]);
        run_up_to(SELKIE_MS(20));
    }
}

/* ---- Restarts, rollouts and scaling ---- */

static void at_rest(struct voter_group) {
    site_run(SELKIE_S(60));
}

static void rolling_restart(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_stop(voters.machines[i]);
        run_for_a_while();
        site_revive(voters.machines[i]);
        run_for_a_while();
    }
}

static void careful_restart(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_stop(voters.machines[i]);
        site_run(SELKIE_S(1));
        site_revive(voters.machines[i]);
        site_run(SELKIE_S(5));
    }
}

static void surge_rollout(struct voter_group voters) {
    const uint64_t pause_us = site_random_pause();
    for (unsigned i = 0; i < voters.count; i++) {
        site_add();
        site_run(pause_us);
        site_stop(voters.machines[i]);
        site_run(site_random(2) * pause_us);
    }
}

static void careful_rollout(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_add();
        site_run(SELKIE_S(5));
        site_stop(voters.machines[i]);
    }
}

static void blue_green(struct voter_group voters) {
    add_voters(voters.count);
    run_for_a_while();
    stop_together(voters, voters.count);
}

static void blue_green_and_back(struct voter_group voters) {
    blue_green(voters);
    site_run(SELKIE_S(60));
    const struct voter_group successors = site_voters();
    for (unsigned i = 0; i < voters.count; i++) {
        site_revive(voters.machines[i]);
    }
    site_run(SELKIE_S(2));
    stop_together(successors, successors.count);
}

static void all_stop_as_others_start(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_add();
        run_up_to(SELKIE_MS(20));
        site_stop(voters.machines[i]);
    }
}

static void restart_all(struct voter_group voters) {
    stop_in_turn(voters, 0, site_random_pause());
    site_run(SELKIE_S(6));
    const uint64_t first = site_random(voters.count);
    for (unsigned i = 0; i < voters.count; i++) {
        site_revive(voters.machines[(first + i) % voters.count]);
        run_for_a_while();
    }
}

static void scale_to_one(struct voter_group voters) {
    stop_in_turn(voters, 1, site_random_pause());
    site_run(SELKIE_S(20));
    for (unsigned i = 1; i < voters.count; i++) {
        site_revive(voters.machines[i]);
    }
}

static void scale_up_and_down(struct voter_group) {
    add_voters(EXTRA_VOTERS);
    run_for_a_while();
    stop_together(site_voters(), EXTRA_VOTERS);
}

/* ---- Crashes ---- */

static void power_cut(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_crash(voters.machines[i]);
        run_up_to(SELKIE_MS(200));
    }
    site_run(SELKIE_S(30));
    for (unsigned i = 0; i < voters.count; i++) {
        site_revive(voters.machines[i]);
        run_for_a_while();
    }
}

static void crash_repeatedly(uint64_t interval_us, bool revives_late) {
    for (unsigned i = 0; i < CRASHES; i++) {
        const unsigned victim = site_voters().machines[0];
        site_crash(victim);
        if (revives_late) {
            run_for_a_while();
        }
        site_revive(victim);
        site_run(interval_us);
    }
}

static void crashes_10_s_apart(struct voter_group) {
    crash_repeatedly(SELKIE_S(10), true);
}

static void crashes_7_s_apart(struct voter_group) {
    crash_repeatedly(SELKIE_S(7), false);
}

static void crashes_5_s_apart(struct voter_group) {
    crash_repeatedly(SELKIE_S(5), false);
}

static void death_in_a_reboot(struct voter_group voters) {
    site_stop(voters.machines[0]);
    run_for_a_while();
    site_crash(voters.machines[1]);
    run_for_a_while();
    site_revive(voters.machines[0]);
}

static void death_in_a_crash(struct voter_group voters) {
    site_crash(voters.machines[0]);
    site_run(SELKIE_S(30));
    site_crash(voters.machines[1]);
    run_for_a_while();
    site_revive(voters.machines[0]);
}

static void death_in_a_replacement(struct voter_group voters) {
    site_stop(voters.machines[0]);
    site_add();
    site_run(SELKIE_S(1) + site_random(SELKIE_S(3)));
    site_crash(voters.machines[1]);
}

static void restart_beside_a_death(struct voter_group voters) {
    site_crash(voters.machines[0]);
    site_run(SELKIE_S(30));
    site_stop(voters.machines[1]);
    run_for_a_while();
    site_revive(voters.machines[1]);
}

static void rollout_beside_a_death(struct voter_group voters) {
    site_crash(voters.machines[0]);
    site_run(SELKIE_S(30));
    voters.machines[0] = voters.machines[--voters.count];
    surge_rollout(voters);
}

static void shutdown_then_a_death(struct voter_group voters) {
    stop_in_turn(voters, 0, SELKIE_S(2));
    site_run(SELKIE_S(6));
    const uint64_t dead = site_random(voters.count);
    for (unsigned i = 0; i < voters.count; i++) {
        if (i != dead) {
            site_revive(voters.machines[i]);
        }
    }
}

static void minority_dies(struct voter_group voters) {
    for (unsigned i = 0; i < (voters.count - 1) / 2; i++) {
        site_crash(voters.machines[i]);
    }
}

static void most_die(struct voter_group voters) {
    for (unsigned i = 0; i <= voters.count / 2; i++) {
        site_crash(voters.machines[i]);
    }
    site_run(SELKIE_S(30));
    add_voters(voters.count / 2 + 1);
}

static void rollout_by_kills(struct voter_group voters) {
    const uint64_t pause_us = SELKIE_S(1) + site_random(SELKIE_S(9));
    for (unsigned i = 0; i < voters.count; i++) {
        site_add();
        site_run(pause_us);
        site_crash(voters.machines[i]);
    }
}

static void rollout_by_late_kills(struct voter_group voters) {
    const uint64_t pause_us = SELKIE_S(1) + site_random(SELKIE_S(4));
    for (unsigned i = 0; i < voters.count; i++) {
        site_add();
        site_run(pause_us);
    }
    site_run(SELKIE_S(20));
    for (unsigned i = 0; i < voters.count; i++) {
        site_crash(voters.machines[i]);
        site_run(pause_us);
    }
}

/* ---- Network partitions ---- */

static void cut_off(struct voter_group voters, unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        site_move(voters.machines[i], 1);
    }
}

static void boot_behind_a_cut(struct voter_group voters, unsigned count, uint64_t duration_us) {
    cut_off(voters, count);
    for (unsigned i = 0; i < count; i++) {
        site_revive(voters.machines[i]);
    }
    site_run(duration_us);
    site_heal();
}

static void moving_split(struct voter_group voters) {
    for (unsigned i = 0; i < voters.count; i++) {
        site_heal();
        site_move(voters.machines[i], 1);
        site_run(SELKIE_S(30));
    }
}

static void even_split(struct voter_group voters) {
    cut_off(voters, voters.count / 2);
    site_run(SELKIE_S(60));
    site_heal();
}

static void restart_in_a_split(struct voter_group voters) {
    cut_off(voters, voters.count / 2);
    site_run(SELKIE_S(20));
    site_crash(voters.machines[0]);
    site_revive(voters.machines[0]);
    site_run(SELKIE_S(40));
    site_heal();
}

static void far_side_is_replaced(struct voter_group voters) {
    cut_off(voters, voters.count / 2 + 1);
    site_run(SELKIE_S(30));
    add_voters(voters.count / 2 + 1);
    site_run(SELKIE_S(40));
}

static void stop_then_split(struct voter_group voters) {
    stop_in_turn(voters, 0, site_random_pause());
    site_run(SELKIE_S(6));
    for (unsigned i = 0; i < voters.count; i++) {
        site_move(voters.machines[i], i % 2);
        site_revive(voters.machines[i]);
    }
    site_run(SELKIE_S(60));
    site_heal();
}

static void retired_ones_boot_in_a_split(struct voter_group voters) {
    site_stop(voters.machines[0]);
    site_stop(voters.machines[1]);
    site_run(SELKIE_S(6));
    add_voters(2);
    site_run(SELKIE_S(20));
    boot_behind_a_cut(voters, 2, SELKIE_S(40));
}

static void retired_in_turn_boot_in_a_split(struct voter_group voters) {
    for (unsigned i = 0; i < 2; i++) {
        site_stop(voters.machines[i]);
        site_add();
        site_run(SELKIE_S(10));
    }
    boot_behind_a_cut(voters, 2, SELKIE_S(40));
}

static void replaced_late_boot_in_a_split(struct voter_group voters) {
    stop_in_turn(voters, 1, SELKIE_S(60));
    add_voters(voters.count - 1);
    site_run(SELKIE_S(20));
    voters.machines[0] = voters.machines[--voters.count];
    boot_behind_a_cut(voters, voters.count, SELKIE_S(40));
}

static void one_boots_in_a_split(struct voter_group voters) {
    site_stop(voters.machines[0]);
    site_run(SELKIE_S(20));
    boot_behind_a_cut(voters, 1, SELKIE_S(60));
}

/* ---- What each may cost ---- */

enum outcome {
    ELECTS,        /* never two leaders, and a leader without an operator */
    MAY_NEED_DROP, /* most holders can be lost before the set has changed */
    MAY_SPLIT      /* one of the exceptions in docs/protocol/elections.md */
};

struct operation {
    const char *name;
    void (*operate)(struct voter_group voters);
    unsigned voters, quorum;
    enum voter_kind kind;
    enum outcome outcome;
    double vacant_s; /* the limit of the mean time without a leader */
};

#define NAMED(function) #function, function

static const struct operation operations[] = {
    {NAMED(at_rest), 5, 2, SERVER, ELECTS, 1.0},
    {NAMED(careful_restart), 3, 2, SERVER, ELECTS, 1.0},
    {NAMED(careful_restart), 3, 2, STATEFUL, ELECTS, 1.0},
    {NAMED(careful_restart), 3, 2, POD, ELECTS, 1.0},
    {NAMED(careful_restart), 3, 2, PROGRAM, ELECTS, 1.0},
    {NAMED(careful_rollout), 3, 2, POD, ELECTS, 1.0},
    {NAMED(careful_rollout), 3, 2, PROGRAM, ELECTS, 1.0},
    {NAMED(rolling_restart), 3, 2, SERVER, ELECTS, 4.3},
    {NAMED(rolling_restart), 3, 2, STATEFUL, ELECTS, 4.1},
    {NAMED(rolling_restart), 3, 2, POD, ELECTS, 4.1},
    {NAMED(rolling_restart), 3, 2, PROGRAM, ELECTS, 4.1},
    {NAMED(rolling_restart), 5, 3, SERVER, ELECTS, 2.3},
    {NAMED(rolling_restart), 5, 3, STATEFUL, ELECTS, 2.2},
    {NAMED(rolling_restart), 5, 3, POD, ELECTS, 2.2},
    {NAMED(rolling_restart), 2, 1, SERVER, ELECTS, 3.8},
    {NAMED(rolling_restart), 2, 1, STATEFUL, ELECTS, 3.8},
    {NAMED(rolling_restart), 2, 1, POD, ELECTS, 3.8},
    {NAMED(rolling_restart), 1, 1, SERVER, ELECTS, 6.9},
    {NAMED(rolling_restart), 1, 1, STATEFUL, ELECTS, 6.9},
    {NAMED(rolling_restart), 1, 1, POD, ELECTS, 6.9},
    {NAMED(surge_rollout), 3, 2, POD, ELECTS, 2.9},
    {NAMED(surge_rollout), 3, 2, PROGRAM, ELECTS, 2.9},
    {NAMED(surge_rollout), 5, 3, POD, ELECTS, 2.7},
    {NAMED(surge_rollout), 2, 1, POD, ELECTS, 2.6},
    {NAMED(surge_rollout), 1, 1, POD, ELECTS, 5.7},
    {NAMED(surge_rollout), 12, 2, POD, ELECTS, 2.2},
    {NAMED(surge_rollout), 12, 2, PROGRAM, ELECTS, 2.2},
    {NAMED(blue_green), 3, 2, POD, ELECTS, 3.0},
    {NAMED(blue_green), 3, 2, PROGRAM, ELECTS, 2.9},
    {NAMED(blue_green_and_back), 3, 2, SERVER, ELECTS, 6.0},
    {NAMED(restart_all), 3, 2, SERVER, ELECTS, 16.6},
    {NAMED(restart_all), 3, 2, STATEFUL, ELECTS, 16.7},
    {NAMED(restart_all), 3, 2, POD, ELECTS, 16.7},
    {NAMED(restart_all), 3, 2, PROGRAM, ELECTS, 16.7},
    {NAMED(restart_all), 2, 1, SERVER, ELECTS, 16.7},
    {NAMED(restart_all), 2, 1, STATEFUL, ELECTS, 14.6},
    {NAMED(restart_all), 2, 1, POD, ELECTS, 14.6},
    {NAMED(power_cut), 3, 2, SERVER, ELECTS, 37.3},
    {NAMED(power_cut), 3, 2, STATEFUL, ELECTS, 37.3},
    {NAMED(power_cut), 3, 2, POD, ELECTS, 37.3},
    {NAMED(power_cut), 2, 1, SERVER, ELECTS, 36.5},
    {NAMED(power_cut), 2, 1, STATEFUL, ELECTS, 34.6},
    {NAMED(power_cut), 2, 1, POD, ELECTS, 34.6},
    {NAMED(power_cut), 1, 1, SERVER, ELECTS, 34.3},
    {NAMED(power_cut), 1, 1, STATEFUL, ELECTS, 34.3},
    {NAMED(power_cut), 1, 1, POD, ELECTS, 34.3},
    {NAMED(scale_to_one), 3, 2, SERVER, ELECTS, 25.5},
    {NAMED(scale_to_one), 3, 2, STATEFUL, ELECTS, 25.5},
    {NAMED(scale_to_one), 3, 2, POD, ELECTS, 25.5},
    {NAMED(scale_to_one), 3, 2, PROGRAM, ELECTS, 25.5},
    {NAMED(scale_to_one), 5, 3, POD, ELECTS, 28.3},
    {NAMED(scale_to_one), 12, 2, POD, ELECTS, 26.0},
    {NAMED(scale_up_and_down), 3, 2, POD, ELECTS, 1.8},
    {NAMED(scale_up_and_down), 3, 2, PROGRAM, ELECTS, 1.8},
    {NAMED(crashes_10_s_apart), 3, 2, SERVER, ELECTS, 4.5},
    {NAMED(crashes_10_s_apart), 3, 2, STATEFUL, ELECTS, 7.7},
    {NAMED(crashes_10_s_apart), 3, 2, POD, ELECTS, 7.7},
    {NAMED(crashes_10_s_apart), 3, 2, PROGRAM, ELECTS, 7.6},
    {NAMED(crashes_10_s_apart), 5, 3, POD, ELECTS, 5.0},
    {NAMED(crashes_5_s_apart), 3, 2, SERVER, ELECTS, 4.3},
    {NAMED(crashes_5_s_apart), 3, 2, STATEFUL, ELECTS, 8.1},
    {NAMED(crashes_5_s_apart), 3, 2, POD, MAY_NEED_DROP, 6.1},
    {NAMED(death_in_a_reboot), 3, 2, SERVER, ELECTS, 6.8},
    {NAMED(death_in_a_reboot), 3, 2, STATEFUL, ELECTS, 6.8},
    {NAMED(death_in_a_reboot), 3, 2, POD, MAY_NEED_DROP, 0.0},
    {NAMED(death_in_a_reboot), 3, 2, PROGRAM, ELECTS, 6.8},
    {NAMED(death_in_a_crash), 3, 2, SERVER, ELECTS, 7.4},
    {NAMED(death_in_a_crash), 3, 2, STATEFUL, ELECTS, 7.4},
    {NAMED(death_in_a_crash), 3, 2, POD, MAY_NEED_DROP, 0.0},
    {NAMED(restart_beside_a_death), 3, 2, SERVER, ELECTS, 6.6},
    {NAMED(restart_beside_a_death), 3, 2, STATEFUL, ELECTS, 6.5},
    {NAMED(restart_beside_a_death), 3, 2, POD, ELECTS, 6.5},
    {NAMED(rollout_beside_a_death), 3, 2, POD, ELECTS, 4.6},
    {NAMED(shutdown_then_a_death), 3, 2, SERVER, ELECTS, 13.1},
    {NAMED(shutdown_then_a_death), 3, 2, STATEFUL, ELECTS, 13.1},
    {NAMED(shutdown_then_a_death), 3, 2, POD, ELECTS, 13.1},
    {NAMED(moving_split), 3, 2, SERVER, ELECTS, 6.4},
    {NAMED(most_die), 3, 2, POD, MAY_NEED_DROP, 0.0},
    {NAMED(most_die), 3, 2, PROGRAM, ELECTS, 33.0},
    {NAMED(far_side_is_replaced), 3, 2, POD, ELECTS, 2.7},
    {NAMED(far_side_is_replaced), 3, 2, PROGRAM, MAY_SPLIT, 2.7},
    {NAMED(far_side_is_replaced), 5, 3, POD, ELECTS, 2.6},
    /* If the voters have stopped together, one may have missed a stop. Then neither side can rule out the other. */
    {NAMED(stop_then_split), 5, 2, SERVER, ELECTS, 23.0},
    {NAMED(retired_ones_boot_in_a_split), 3, 2, SERVER, MAY_SPLIT, 9.0},
    {NAMED(retired_in_turn_boot_in_a_split), 3, 2, SERVER, ELECTS, 1.0},
    {NAMED(replaced_late_boot_in_a_split), 3, 2, SERVER, MAY_SPLIT, 65.0},
    {NAMED(one_boots_in_a_split), 2, 1, SERVER, ELECTS, 1.0},
    {NAMED(crashes_7_s_apart), 3, 2, POD, MAY_NEED_DROP, 7.6},
    {NAMED(crashes_7_s_apart), 3, 2, PROGRAM, ELECTS, 8.9},
    {NAMED(rollout_by_kills), 3, 2, POD, MAY_NEED_DROP, 5.6},
    {NAMED(rollout_by_kills), 3, 2, PROGRAM, ELECTS, 6.0},
    {NAMED(rollout_by_late_kills), 3, 2, POD, MAY_NEED_DROP, 6.3},
    {NAMED(rollout_by_late_kills), 3, 2, PROGRAM, MAY_NEED_DROP, 6.2},
    {NAMED(even_split), 4, 2, SERVER, ELECTS, 1.0},
    {NAMED(even_split), 4, 2, PROGRAM, ELECTS, 1.0},
    {NAMED(all_stop_as_others_start), 3, 2, POD, ELECTS, 4.2},
    {NAMED(all_stop_as_others_start), 3, 2, PROGRAM, ELECTS, 4.1},
    {NAMED(death_in_a_replacement), 3, 2, POD, MAY_NEED_DROP, 3.5},
    {NAMED(minority_dies), 12, 7, SERVER, ELECTS, 5.0},
    {NAMED(minority_dies), 12, 2, SERVER, ELECTS, 5.0},
    {NAMED(restart_in_a_split), 4, 2, SERVER, ELECTS, 2.5},
    {NAMED(restart_in_a_split), 4, 2, PROGRAM, ELECTS, 3.2},
    {NAMED(even_split), 12, 2, PROGRAM, ELECTS, 1.0},
    {NAMED(rolling_restart), 12, 2, SERVER, ELECTS, 3.0},
    {NAMED(power_cut), 12, 2, SERVER, ELECTS, 60.0},
    {NAMED(crashes_10_s_apart), 5, 2, PROGRAM, ELECTS, 6.0},
    {NAMED(crashes_10_s_apart), 12, 2, POD, ELECTS, 5.0},
};

struct totals {
    unsigned splits, drops, failures;
    uint64_t vacant_us, first_bad_seed;
};

static bool is_allowed(const struct site_result *result, enum outcome outcome) {
    return result->has_leader && (!result->had_two_leaders || outcome == MAY_SPLIT) &&
           (!result->needed_drop || outcome == MAY_NEED_DROP);
}

static struct totals play_seeds(const struct operation *operation, unsigned seeds, unsigned loss_percent) {
    struct totals totals = {};
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        const struct site_options options = {operation->kind, operation->voters, operation->quorum, loss_percent, seed};
        const struct site_result result = site_play(&options, operation->operate);
        if (result.had_two_leaders) {
            totals.splits++;
        }
        if (result.needed_drop) {
            totals.drops++;
        } else {
            totals.vacant_us += result.vacant_us;
        }
        if (!is_allowed(&result, operation->outcome) && totals.failures++ == 0) {
            totals.first_bad_seed = seed;
        }
    }
    return totals;
}

static bool play(const struct operation *operation, unsigned seeds, unsigned loss_percent) {
    static const char *const kinds[] = {"server", "stateful", "pod", "program"};
    const struct totals totals = play_seeds(operation, seeds, loss_percent);
    const double vacant_s = totals.drops < seeds ? (double)totals.vacant_us / 1e6 / (seeds - totals.drops) : 0;
    printf("%-32s %2u voters, quorum %u, %-8s: %2u with two leaders, %2u with a drop, %4.1f s without a leader\n",
           operation->name, operation->voters, operation->quorum, kinds[operation->kind], totals.splits, totals.drops,
           vacant_s);
    if (totals.failures > 0) {
        printf("FAILED with the seed %u\n", (unsigned)totals.first_bad_seed);
        return false;
    }
    if (seeds == RECORDED_SEEDS && loss_percent == 0 && vacant_s > operation->vacant_s) {
        printf("FAILED: the limit is %.1f s\n", operation->vacant_s);
        return false;
    }
    return true;
}

bool voter_changes_play_all(unsigned seeds, unsigned loss_percent) {
    bool is_good = true;
    for (size_t i = 0; i < sizeof operations / sizeof *operations; i++) {
        is_good &= play(&operations[i], seeds, loss_percent);
    }
    return is_good;
}
