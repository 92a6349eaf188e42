/* Options and configuration: checked, and copied for the engine. */
#ifndef SELKIE_ENGINE_CONFIG_H
#define SELKIE_ENGINE_CONFIG_H

#include "selkie/codec.h"

#include "engine/cluster.h"
#include "engine/identity.h"

/* A copy of selkie_options, with everything that it points to. */
struct settings {
    const void *identity; /* valid only during the call */
    struct selkie_identity_type type;
    struct selkie_runtime runtime;
    struct selkie_codec codec;
    struct selkie_config config;
    struct selkie_broadcasts broadcasts;
    bool has_broadcasts;
    uint8_t seed[16];
    uint32_t max_members; /* 0: no limit, like the next two; for max_suspicions the default */
    uint32_t max_broadcasts;
    uint32_t max_broadcast_bytes;
    uint32_t max_suspicions;
    uint32_t max_data_size;
    struct cluster cluster;
};

/* Copies and checks options. Returns what is wrong, or NULL. */
const char *settings_load(struct settings *settings, const struct selkie_options *user);

/* Returns true if everything that the engine keeps has a limit. */
bool settings_bounded(const struct settings *settings);

/* Copies and checks a configuration. Returns what is wrong, or NULL. */
const char *config_load(struct selkie_config *to, const struct selkie_config *from);

/* Return the values of the presets for this many active members (0 counts as 1). */
uint8_t config_transmissions_for(uint32_t members);
uint64_t config_suspicion_for(uint32_t members, uint8_t multiplier, uint64_t period_us);

/* Returns the most bytes before the number of updates: the prefix of the cluster, and a header without a third
 * party. */
size_t config_header_max(const struct selkie_codec *codec, const struct cluster *cluster);

/* Returns how many bytes an update can take in a packet with such a header. */
size_t config_update_limit(const struct selkie_config *config, size_t header_max);

/* Returns true if an update of ourselves, whose identity is `ours`, fits into a packet. */
bool config_fits(const struct selkie_config *config, const struct selkie_codec *codec, const struct cluster *cluster,
                 const struct selkie_identity_type *type, const void *ours);

/* Returns what prevents a running engine from changing to this configuration, or NULL. */
const char *config_validate_change(const struct selkie_config *from, const struct selkie_config *to);

#endif
