/* Adapts max_transmissions and suspect_to_down_after_us to the number of active members. */
#ifndef SELKIE_ENGINE_ADAPT_H
#define SELKIE_ENGINE_ADAPT_H

#include "selkie/selkie.h"

struct adapt {
    uint32_t
        computed_for_members; /* the number of active members at the last computation; 0 forces a new computation */

    /* The values that the application configured most recently. The engine's config has the adapted values. */
    uint8_t configured_multiplier;
    uint8_t configured_transmissions;
    uint64_t configured_timeout_us;
};

/* Stores the initial configuration, and adapts it to an empty cluster. */
void adapt_init(struct adapt *adapt, struct selkie_config *config);

/* Recomputes both settings if the number of active members has doubled or halved. Call it after each change of the
 * member table. */
void adapt_to_size(selkie *engine);

/* Prepares *config, a new configuration from selkie_set_config. If adaptation continues, *config gets the adapted
 * values that are in force. If the application changed one of the two settings, adaptation is turned off. */
void adapt_configure(selkie *engine, struct selkie_config *config);

#endif
