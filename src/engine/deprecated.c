/* Deprecated names of public functions. */
#include "selkie/deprecated.h"

int selkie_broadcast(selkie *engine) {
    return selkie_send_broadcasts(engine);
}

int selkie_revive(selkie *engine) {
    return selkie_restart_timers(engine);
}

bool selkie_farewell_pending(const selkie *engine) {
    return selkie_leave_pending(engine);
}

const char *selkie_config_complaint(const struct selkie_config *config) {
    return selkie_config_validate(config);
}

const char *selkie_options_complaint(const struct selkie_options *options) {
    return selkie_options_validate(options);
}
