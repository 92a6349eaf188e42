/* The configuration of an engine as a user chooses it: a preset, and settings that differ from it. The settings are the
 * fields of struct selkie_config by name. */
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

/* In the order of the fields; ends with one whose name is NULL. */
extern const struct setting engine_settings[ENGINE_SETTING_COUNT + 1];

/* The names of the presets, for settings that choose one; end with NULL. */
extern const char *const engine_preset_names[PRESET_COUNT + 1];

/* Find a setting by its name. ENGINE_SETTING_COUNT: there is none. */
unsigned engine_setting_find(const char *name);

struct engine_config {
    enum engine_preset preset;
    bool is_set[ENGINE_SETTING_COUNT]; /* these settings differ from the preset */
    uint64_t numbers[ENGINE_SETTING_COUNT];
};

/* "probe_period=500ms" */
bool engine_config_read_setting(struct engine_config *engine, const char *text, struct error *error);

/* Change one setting, which is found by its number. */
bool engine_config_set(struct engine_config *engine, unsigned setting, const char *text, struct error *error);

/* Make the configuration for a cluster with so many members.
 *
 * To set max_transmissions or suspect_to_down_after turns adapt_multiplier off, unless that is set, too: otherwise the
 * engine would compute them. If probe_period is set to no more than the preset's probe_rtt, probe_rtt is reduced in
 * proportion, unless it is set, too. */
void engine_config_make(const struct engine_config *engine, uint32_t members, struct selkie_config *config);

/* The same without any changed setting. */
void engine_config_make_preset(const struct engine_config *engine, uint32_t members, struct selkie_config *config);

/* `selkie help engine` */
void engine_config_help(FILE *out);

#endif
