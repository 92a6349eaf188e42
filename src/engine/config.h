/* Validates the options and the configuration. */
#ifndef SELKIE_ENGINE_CONFIG_H
#define SELKIE_ENGINE_CONFIG_H

#include "selkie/codec.h"

#include "engine/cluster.h"
#include "engine/config_errors.h"
#include "engine/identity.h"

/* The program's options, and what follows from them. It points into them, and so is valid only during the call. */
struct settings {
    const struct selkie_options *options;
    const struct selkie_config *config; /* the program's, or `preset` */
    struct cluster cluster;
    struct selkie_config preset;
};

/* Validates the options, and fills *settings. Returns their first error, or CONFIG_OK, which is 0. */
enum config_error settings_load(struct settings *settings, const struct selkie_options *options);

/* Returns true if every table and queue has a limit, as an engine in caller-provided memory requires. */
bool settings_bounded(const struct settings *settings);

/* Returns the first error of a configuration, or CONFIG_OK. */
enum config_error config_validate(const struct selkie_config *config);

/* Return max_transmissions and the suspicion timeout of the presets for this many active members (P22.1). 0 members
 * count as 1. */
uint8_t config_transmissions_for(uint32_t members);
uint64_t config_suspicion_for(uint32_t members, uint8_t multiplier, uint64_t period_us);

/* Returns the maximum size of the cluster prefix plus a header without a third party. */
size_t config_header_max(const struct selkie_codec *codec, const struct cluster *cluster);

/* Returns how many bytes a packet has for updates after a header of this size and the update count. */
size_t config_update_limit(const struct selkie_config *config, size_t header_max);

/* Returns true if an update of our own identity, `ours`, fits into a packet (P22.5). */
bool config_fits_own_update(const struct selkie_config *config, const struct selkie_codec *codec,
                            const struct cluster *cluster, const struct selkie_identity_type *type, const void *ours);

/* Returns an error message if a running engine cannot change to the configuration `to` (P22.3), or NULL if it can. */
const char *config_validate_change(const struct selkie_config *from, const struct selkie_config *to);

#endif
