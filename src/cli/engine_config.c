/* Parses engine presets and settings, and builds the engine's configuration from them. */
#include "cli/engine_config.h"

#include "cli/help.h"
#include "cli/manual.h"
#include "cli/plain_text.h"
#include "cli/suggestion.h"

#include <string.h>

#define DAY_US UINT64_C(86400000000)

#define FIELD(field, kind, min, max) SETTING_FIELD(struct selkie_config, field, SETTING_##kind, min, max)

const struct setting engine_settings[] = {
    {"probe_period", "TIME", "one member is probed each period", FIELD(probe_period_us, DURATION, 1, DAY_US)},
    {"probe_rtt", "TIME", "how long to wait for an answer before indirect probes start",
     FIELD(probe_rtt_us, DURATION, 1, DAY_US)},
    {"suspect_to_down_after", "TIME", "how long a suspect has to refute the suspicion",
     FIELD(suspect_to_down_after_us, DURATION, 1, 366 * DAY_US)},
    {"remove_down_after", "TIME", "how long a member that is down is remembered",
     FIELD(remove_down_after_us, DURATION, 1, 366 * DAY_US)},
    {"max_packet_size", "N", "bytes of the largest packet", FIELD(max_packet_size, COUNT, 64, 65507)},
    {"num_indirect_probes", "N", "how many helpers an indirect probe has", FIELD(num_indirect_probes, COUNT, 1, 255)},
    {"max_transmissions", "N", "how often each update is sent", FIELD(max_transmissions, COUNT, 1, 255)},
    {"notify_down_members", "yes|no", "tell members that they were declared down",
     FIELD(notify_down_members, SWITCH, 0, 1)},
    {"periodic_announce.every", "TIME", "ask active members whom they know (0: never)",
     FIELD(periodic_announce.every_us, DURATION, 0, DAY_US)},
    {"periodic_announce.members", "N", "how many of them", FIELD(periodic_announce.members, COUNT, 0, 65535)},
    {"periodic_announce_to_down_members.every", "TIME", "announce to members that are down (0: never)",
     FIELD(periodic_announce_to_down_members.every_us, DURATION, 0, DAY_US)},
    {"periodic_announce_to_down_members.members", "N", "to how many of them",
     FIELD(periodic_announce_to_down_members.members, COUNT, 0, 65535)},
    {"periodic_gossip.every", "TIME", "send updates between probes (0: never)",
     FIELD(periodic_gossip.every_us, DURATION, 0, DAY_US)},
    {"periodic_gossip.members", "N", "to how many members: the fan-out",
     FIELD(periodic_gossip.members, COUNT, 0, 65535)},
    {"awareness_max", "N", "how far a member that seems impaired slows its own probes (Lifeguard; 0: off)",
     FIELD(awareness_max, COUNT, 0, 255)},
    {"suspicion_max_factor", "N", "how many times longer a suspicion with one accuser lasts (Lifeguard; 0 or 1: off)",
     FIELD(suspicion_max_factor, COUNT, 0, 255)},
    {"suspicion_confirmations", "N", "confirmations that make a suspicion shortest (Lifeguard; 0: off)",
     FIELD(suspicion_confirmations, COUNT, 0, SELKIE_CONFIRMATIONS_MAX)},
    {"suspects_hear_first", "yes|no", "a probe tells a suspect that it is suspected (Lifeguard)",
     FIELD(suspects_hear_first, SWITCH, 0, 1)},
    {"broadcast_share_percent", "PERCENT", "share of each packet that is kept for broadcasts",
     FIELD(broadcast_share_percent, PERCENT, 0, 100)},
    {"announce_while_idle", "yes|no", "a member that knows no active member keeps announcing",
     FIELD(announce_while_idle, SWITCH, 0, 1)},
    {"reconnect_at_once", "yes|no", "after a rejoin, be active again in the same call",
     FIELD(reconnect_at_once, SWITCH, 0, 1)},
    {"adapt_multiplier", "N", "suspicions and transmissions follow the number of members (0: off)",
     FIELD(adapt_multiplier, COUNT, 0, 255)},
    {"refutable_down", "yes|no", "a live member that was declared down refutes it",
     FIELD(refutable_down, SWITCH, 0, 1)},
    {"repair", "yes|no", "members compare their views and exchange what gossip missed", FIELD(repair, SWITCH, 0, 1)},
    {"confirmed_down_after", "TIME", "how long a silent suspect has to refute if enough members confirm (0: off)",
     FIELD(confirmed_down_after_us, DURATION, 0, DAY_US)},
    {"confirmed_most_percent", "PERCENT", "not while more members than this are suspect or fail",
     FIELD(confirmed_most_percent, PERCENT, 0, 100)},
    {"neighbour_probes", "N", "probes in a row of a fixed neighbour, before one of another member (0: only others)",
     FIELD(neighbour_probes, COUNT, 0, 255)},
    {"refusal_checks", "N", "members that check at once whether a suspect's machine refuses packets (0: off)",
     FIELD(refusal_checks, COUNT, 0, 255)},
    SETTING_END};

unsigned engine_setting_find(const char *name) {
    unsigned setting = 0;
    while (setting < ENGINE_SETTING_COUNT && !plain_same(engine_settings[setting].name, name)) {
        setting++;
    }
    return setting;
}

const char *const engine_preset_names[PRESET_COUNT + 1] = {[PRESET_LAN] = "lan",
                                                           [PRESET_WAN] = "wan",
                                                           [PRESET_SIMPLE] = "simple",
                                                           [PRESET_LAN_PLAIN] = "lan-plain",
                                                           [PRESET_WAN_PLAIN] = "wan-plain",
                                                           [PRESET_MEMBERLIST] = "memberlist"};

/* ---- Parsing ---- */

bool engine_config_set(struct engine_config *engine, unsigned setting, const char *text, struct error *error) {
    if (!setting_parse(&engine_settings[setting], text, &engine->numbers[setting], error)) {
        error_prefix(error, "%s: ", engine_settings[setting].name);
        return false;
    }
    engine->is_set[setting] = true;
    return true;
}

static bool refuse_name(const char *name, struct error *error) {
    struct suggestion suggestion = suggestion_for(name);
    for (unsigned setting = 0; setting < ENGINE_SETTING_COUNT; setting++) {
        suggestion_add(&suggestion, engine_settings[setting].name);
    }
    error_set(error, "unknown setting \"%s\"", name);
    return suggestion_complete(&suggestion, "", "see `selkie help engine`", error);
}

bool engine_config_read_setting(struct engine_config *engine, const char *text, struct error *error) {
    char name[64];
    size_t length = strcspn(text, "=: ");
    if (text[length] == '\0' || length >= sizeof name) {
        return error_set(error, "\"%s\" sets nothing: NAME=VALUE is expected, as in probe_period=500ms", text);
    }
    memcpy(name, text, length);
    name[length] = '\0';
    unsigned setting = engine_setting_find(name);
    return setting == ENGINE_SETTING_COUNT ? refuse_name(name, error)
                                           : engine_config_set(engine, setting, text + length + 1, error);
}

/* ---- Building the configuration ---- */

/* Disables all extensions to SWIM. */
static void make_plain(struct selkie_config *config) {
    config->awareness_max = 0;
    config->suspicion_max_factor = 0;
    config->suspicion_confirmations = 0;
    config->suspects_hear_first = false;
    config->broadcast_share_percent = 0;
    config->announce_while_idle = false;
    config->reconnect_at_once = false;
    config->adapt_multiplier = 0;
    config->refutable_down = false;
    config->repair = false;
    config->confirmed_down_after_us = 0;
    config->confirmed_most_percent = 0;
    config->neighbour_probes = 0;
    config->refusal_checks = 0;
}

/* ceil(log10(n + 1)) */
static uint32_t digits_of(uint32_t members) {
    uint32_t digits = 1;
    for (uint64_t power = 10; power < (uint64_t)members + 1; power *= 10) {
        digits++;
    }
    return digits;
}

/* memberlist runs its full state sync (push/pull) less often above 32 members. */
static uint64_t push_pull_period_us(uint32_t members) {
    uint64_t period_us = SELKIE_S(30);
    for (uint64_t size = 32; size < members; size *= 2) {
        period_us += SELKIE_S(30);
    }
    return period_us;
}

/* memberlist's DefaultLANConfig, plus the reconnection to failed members that Serf and Consul add. Where selkie has no
 * equivalent setting, the closest is used; lab/docs/sim.md lists the differences. The suspicion settings are those of
 * the lan preset. */
static void make_memberlist(struct selkie_config *config, uint32_t members) {
    make_plain(config);
    config->num_indirect_probes = 3;
    config->max_transmissions = (uint8_t)(4 * digits_of(members));
    config->periodic_announce = (struct selkie_periodic){.every_us = push_pull_period_us(members), .members = 1};
    config->periodic_announce_to_down_members = (struct selkie_periodic){.every_us = SELKIE_S(30), .members = 1};
    config->awareness_max = 7; /* probes take up to 8 times as long */
    config->suspicion_max_factor = 6;
    config->suspicion_confirmations = 2;
    config->suspects_hear_first = true;
    config->refutable_down = true;
}

void engine_config_make_preset(const struct engine_config *engine, uint32_t members, struct selkie_config *config) {
    SELKIE_INIT(config);
    switch (engine->preset) {
    case PRESET_WAN:
    case PRESET_WAN_PLAIN:
        selkie_config_wan(config, members);
        break;
    case PRESET_SIMPLE:
        selkie_config_simple(config);
        break;
    default:
        selkie_config_lan(config, members);
        break;
    }
    if (engine->preset == PRESET_LAN_PLAIN || engine->preset == PRESET_WAN_PLAIN) {
        make_plain(config);
    } else if (engine->preset == PRESET_MEMBERLIST) {
        make_memberlist(config, members);
    }
}

static bool is_set(const struct engine_config *engine, const char *name) {
    return engine->is_set[engine_setting_find(name)];
}

void engine_config_make(const struct engine_config *engine, uint32_t members, struct selkie_config *config) {
    engine_config_make_preset(engine, members, config);
    uint64_t preset_period_us = config->probe_period_us;
    if (is_set(engine, "max_transmissions") || is_set(engine, "suspect_to_down_after")) {
        config->adapt_multiplier = 0;
    }
    for (unsigned setting = 0; setting < ENGINE_SETTING_COUNT; setting++) {
        if (engine->is_set[setting]) {
            setting_put(&engine_settings[setting], config, engine->numbers[setting]);
        }
    }
    if (!is_set(engine, "probe_rtt") && config->probe_rtt_us >= config->probe_period_us) {
        config->probe_rtt_us = config->probe_period_us * config->probe_rtt_us / preset_period_us;
    }
}

/* ---- Help ---- */

void engine_config_help(FILE *out) {
    fprintf(out, "The settings of the SWIM protocol. Write NAME=VALUE after --set.\n\n");
    for (const struct setting *setting = engine_settings; setting->name != NULL; setting++) {
        char text[200], min[VALUE_TEXT_SIZE], max[VALUE_TEXT_SIZE];
        if (setting->kind == SETTING_SWITCH) {
            snprintf(text, sizeof text, "%s; yes or no", setting->text);
        } else {
            snprintf(text, sizeof text, "%s; %s to %s", setting->text, setting_format(min, setting, setting->least),
                     setting_format(max, setting, setting->most));
        }
        help_print_item(out, setting->name, text);
    }
    fprintf(out,
            "\nIf max_transmissions or suspect_to_down_after is set, adapt_multiplier is off unless it is set, too.\n"
            "If probe_period is set to no more than probe_rtt, probe_rtt is reduced in proportion.\n"
            "These pages say how to choose:\n  %s/docs/engine.md\n  %s/lab/docs/tuning.md\n",
            manual_directory(), manual_directory());
}
