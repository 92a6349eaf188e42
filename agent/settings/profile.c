#include "agent/settings/profile.h"

void profile_fill(enum agent_profile profile, struct selkie_config *config) {
    if (profile == PROFILE_WAN) {
        selkie_config_wan(config, 1); /* the size-dependent values adapt at run time */
        return;
    }
    selkie_config_lan(config, 1);
    if (profile == PROFILE_LOCAL) {
        config->probe_period_us = PROFILE_MIN_PROBE_PERIOD;
        config->probe_rtt_us = SELKIE_MS(100);
    }
}

/* A healthy member can be silent for a probe period. */
bool profile_check(const struct agent_options *options, struct error *error) {
    char min[VALUE_TEXT_SIZE], given[VALUE_TEXT_SIZE];
    struct selkie_config config;
    uint64_t us = options->failed_after_us;
    SELKIE_INIT(&config);
    profile_fill(options->profile, &config);
    return us == 0 || us >= config.probe_period_us ||
           error_set(error, "--failed-after %s is too short: at least %s is expected with this profile",
                     format_duration(given, us), format_duration(min, config.probe_period_us));
}
