/* Members that crash or leave, and what a cluster does at rest. */
#include "trial.h"

static bool all_see_down(const selkie_sim *sim, void *ctx) {
    const uint32_t *first = ctx;
    for (uint32_t member = *first; member < selkie_sim_size(sim); member++) {
        if (!selkie_sim_all_see(sim, member, SELKIE_SIM_SEES_DOWN | SELKIE_SIM_SEES_NOTHING)) {
            return false;
        }
    }
    return true;
}

static double one_crash(const struct setting *setting) {
    struct trial trial;
    trial_open(&trial, setting, (struct selkie_sim_options){0});
    trial_acquaint(&trial);
    selkie_sim_run(trial.sim, trial_draw(setting, 1, 1000000));
    selkie_sim_crash(trial.sim, setting->members - 1);
    double took =
        trial_seconds(selkie_sim_until_all_see(trial.sim, setting->members - 1, SELKIE_SIM_SEES_DOWN, SELKIE_S(600)));
    trial_close(&trial);
    return took;
}

/* Figures: until all know of a crash, in seconds; the same with the presets of the first version. */
void play_crash(const struct setting *setting, double figures[FIGURES_MAX]) {
    struct setting first = *setting;
    first.first_presets = true;
    figures[0] = one_crash(setting);
    figures[1] = one_crash(&first);
}

/* Part of the members crash at once. Figures: until all know of all, in seconds; healthy members that were called
 * Down. */
void play_crashes(const struct setting *setting, double figures[FIGURES_MAX]) {
    struct trial trial;
    uint32_t first = setting->members - setting->members * setting->part_percent / 100;
    trial_open(&trial, setting, (struct selkie_sim_options){0});
    trial_acquaint(&trial);
    selkie_sim_run(trial.sim, trial_draw(setting, 1, 1000000));
    for (uint32_t member = first; member < setting->members; member++) {
        selkie_sim_crash(trial.sim, member);
    }
    figures[0] = trial_seconds(selkie_sim_until(trial.sim, all_see_down, &first, SELKIE_S(600)));
    figures[1] = (double)trial.failures;
    trial_close(&trial);
}

/* Part of the members leave at once, as a program does it: it gossips until its farewell was told, and ends.
 * Figures: how often one was reported as failed, and how often one came back. */
void play_farewells(const struct setting *setting, double figures[FIGURES_MAX]) {
    struct trial trial;
    uint32_t first = setting->members - setting->members * setting->part_percent / 100;
    trial_open(&trial, setting, (struct selkie_sim_options){0});
    trial_acquaint(&trial);
    trial.reunions = trial.failed = 0;
    for (uint32_t member = first; member < setting->members; member++) {
        selkie_sim_leave(trial.sim, member);
    }
    for (uint32_t times = 0; times < 20; times++) {
        selkie_sim_run(trial.sim, SELKIE_MS(50));
        for (uint32_t member = first; member < setting->members; member++) {
            selkie *engine = selkie_sim_engine(trial.sim, member);
            if (engine && selkie_leave_pending(engine)) {
                selkie_gossip(engine);
            } else if (engine) {
                selkie_sim_crash(trial.sim, member);
            }
        }
    }
    selkie_sim_run(trial.sim, SELKIE_S(120));
    figures[0] = (double)trial.failed;
    figures[1] = (double)trial.reunions;
    trial_close(&trial);
}

struct load {
    double packets, bytes; /* of a member in a second */
};

static struct load load_at_rest(const struct setting *setting) {
    struct trial trial;
    struct selkie_sim_counters before, after;
    trial_open(&trial, setting, (struct selkie_sim_options){0});
    trial_acquaint(&trial);
    selkie_sim_run(trial.sim, SELKIE_S(120));
    selkie_sim_get_counters(trial.sim, &before);
    selkie_sim_run(trial.sim, SELKIE_S(600));
    selkie_sim_get_counters(trial.sim, &after);
    trial_close(&trial);
    double seconds = 600.0 * setting->members;
    return (struct load){(double)(after.packets - before.packets) / seconds,
                         (double)(after.bytes - before.bytes) / seconds};
}

/* Figures: packets and bytes that a member sends in a second while nothing happens, as parts of those with the
 * presets of the first version. */
void play_rest(const struct setting *setting, double figures[FIGURES_MAX]) {
    struct setting first = *setting;
    first.first_presets = true;
    struct load load = load_at_rest(setting), without = load_at_rest(&first);
    figures[0] = load.packets / without.packets;
    figures[1] = load.bytes / without.bytes;
}
