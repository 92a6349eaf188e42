/* An engine configuration as the user specifies it: a preset plus overrides. The settings are named after the fields of
 * struct selkie_config. */
#ifndef SELKIE_CLI_ENGINE_CONFIG_H
#define SELKIE_CLI_ENGINE_CONFIG_H

#include "cli/setting.h"
#include "selkie/selkie.h"

#include <stdio.h>

enum engine_preset {
    PRESET_LAN,
    PRESET_WAN,
    PRESET_SIMPLE,
    PRESET_LAN_PLAIN,
    PRESET_WAN_PLAIN,
    PRESET_MEMBERLIST,
    PRESET_COUNT
};

enum { ENGINE_SETTING_COUNT = 28 };

/* In field order; terminated by an entry whose name is NULL. */
extern const struct setting engine_settings[ENGINE_SETTING_COUNT + 1];

/* NULL-terminated preset names, for settings that select a preset. */
extern const char *const engine_preset_names[PRESET_COUNT + 1];

/* Returns the index of the named setting, or ENGINE_SETTING_COUNT if there is none. */
unsigned engine_setting_find(const char *name);

struct engine_config {
    enum engine_preset preset;
    bool is_set[ENGINE_SETTING_COUNT]; /* which settings override the preset */
    uint64_t numbers[ENGINE_SETTING_COUNT];
};

/* "probe_period=500ms" */
bool engine_config_read_setting(struct engine_config *engine, const char *text, struct error *error);

/* Overrides the setting with this index. */
bool engine_config_set(struct engine_config *engine, unsigned setting, const char *text, struct error *error);

/* Builds the configuration for a cluster of `members` members.
 *
 * Setting max_transmissions or suspect_to_down_after disables adapt_multiplier, unless that is also set; otherwise the
 * engine would compute both values itself. If probe_period is set to the preset's probe_rtt or less, probe_rtt is
 * scaled down in proportion, unless it is also set. */
void engine_config_make(const struct engine_config *engine, uint32_t members, struct selkie_config *config);

/* Like engine_config_make, but ignores the overrides. */
void engine_config_make_preset(const struct engine_config *engine, uint32_t members, struct selkie_config *config);

/* `selkie help engine` */
void engine_config_help(FILE *out);

#endif
