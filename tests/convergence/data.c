/* Do all members have each other's data soon after many have changed it? */
#include "trial.h"

#include <string.h>

static void set_data(struct trial *trial, uint32_t member, unsigned char version) {
    unsigned char bytes[SELKIE_DATA_MAX];
    memset(bytes, version, trial->setting.data_size);
    selkie_sim_set_data(trial->sim, member, bytes, trial->setting.data_size);
}

/* The changes are spread over `seconds`, or come at one moment. Figures: the seconds from the last change until all
 * have all data, and the bytes that they send until they are at rest, as a multiple of the data that each must get. */
void play_changes(const struct setting *setting, double figures[FIGURES_MAX]) {
    struct trial trial;
    struct selkie_sim_counters before, after;
    const uint32_t changing = setting->members * setting->part_percent / 100;
    trial_open(&trial, setting, (struct selkie_sim_options){0});
    trial_acquaint(&trial);
    for (uint32_t member = 0; member < trial.members; member++) {
        set_data(&trial, member, 1);
    }
    (void)selkie_sim_until_all_have_data(trial.sim, SELKIE_S(120));
    selkie_sim_run(trial.sim, SELKIE_S(15));

    selkie_sim_get_counters(trial.sim, &before);
    for (uint32_t member = 0; member < changing; member++) {
        selkie_sim_run(trial.sim, SELKIE_S(setting->seconds) / changing);
        set_data(&trial, member, 2);
    }
    figures[0] = trial_seconds(selkie_sim_until_all_have_data(trial.sim, SELKIE_S(120)));
    selkie_sim_run(trial.sim, SELKIE_S(5));
    selkie_sim_get_counters(trial.sim, &after);
    figures[1] = (double)(after.bytes - before.bytes) / trial.members / changing / setting->data_size;
    trial_close(&trial);
}
