/* Functions under their former names. */
#include "selkie/deprecated.h"
#include "selkie/sim.h"

const char *selkie_sim_options_complaint(const struct selkie_sim_options *options) {
    return selkie_sim_options_validate(options);
}

const char *selkie_sim_link_complaint(const struct selkie_sim_link *link) {
    return selkie_sim_link_validate(link);
}
