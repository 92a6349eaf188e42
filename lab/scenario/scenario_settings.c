/* The tables of settings, and the functions that read those which are more than a number. */
#include "lab/scenario/scenario_settings.h"

#include "cli/plain_text.h"
#include "cli/suggestion.h"

#include <string.h>
#include <strings.h>

/* ---- Events ---- */

static bool read_event(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct scenario *scenario = values;
    struct event event;
    if (!event_parse(&event, (enum event_kind)setting->id, &scenario->groups, value, error)) {
        return false;
    }
    if (scenario->event_count == EVENTS_MAX) {
        return error_set(error, "there can be at most %u events", EVENTS_MAX);
    }
    scenario->events[scenario->event_count++] = event;
    return true;
}

/* ---- The cluster ---- */

/* "crash,leave" */
static bool read_about(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct scenario *scenario = values;
    (void)setting;
    scenario->measured_kinds = 0;
    for (;;) {
        size_t length = strcspn(value, ",");
        enum event_kind kind = event_kind_find(value, length);
        if (kind == EVENT_KIND_COUNT) {
            return error_set(error, "\"%.*s\" is not an event: write for example crash or pause", (int)length, value);
        }
        scenario->measured_kinds |= 1u << kind;
        if (value[length] == '\0') {
            return true;
        }
        value += length + 1;
    }
}

/* "sequential@5s", or an event: "10@20s" */
static bool read_join(void *values, const struct setting *setting, const char *value, struct error *error) {
    static const struct {
        const char *name;
        bool waits;
    } joins[JOIN_COUNT] = {[JOIN_ACQUAINTED] = {"acquainted", false},
                           [JOIN_ALIGNED] = {"aligned", false},
                           [JOIN_TOGETHER] = {"together", true},
                           [JOIN_SEQUENTIAL] = {"sequential", true}};
    struct scenario *scenario = values;
    size_t length = strcspn(value, "@");
    for (int join = 0; join < JOIN_COUNT; join++) {
        bool has_name = strlen(joins[join].name) == length && strncasecmp(joins[join].name, value, length) == 0;
        if (has_name && (value[length] == '\0' || joins[join].waits)) {
            scenario->join = (enum scenario_join)join;
            scenario->join_wait_us = join == JOIN_SEQUENTIAL ? SELKIE_S(1) : 0;
            return value[length] == '\0' || parse_duration(value + length + 1, &scenario->join_wait_us, error);
        }
    }
    if (value[length] == '@') {
        return read_event(values, &(struct setting){.name = setting->name, .id = EVENT_JOIN}, value, error);
    }
    return error_set(error,
                     "\"%s\" is not one of acquainted, aligned, together, together@10s, sequential@5s, and not "
                     "WHO@TIME, as in 10@20s",
                     value);
}

static bool read_set(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct scenario *scenario = values;
    (void)setting;
    return engine_config_read_setting(&scenario->engine, value, error);
}

enum { GROUP, REGION }; /* for read_group */

static bool read_group(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct scenario *scenario = values;
    return member_groups_define(&scenario->groups, value, setting->id == REGION, error);
}

static const char *const until_names[] = {"end", "agreed", NULL};

#define FIELD(field, kind, least, most) SETTING_FIELD(struct scenario, field, SETTING_##kind, least, most)

const struct setting cluster_settings[] = {
    {"members", "N", "how many members there are, 1 to 65535 (100)", FIELD(members, COUNT, 1, UINT16_MAX)},
    {"duration", "TIME", "how long the run is: 500ms, 60s, 2h (60s)", FIELD(duration_us, DURATION, 1, DURATION_MAX_US)},
    {"until", "agreed",
     "end earlier: after the last event, when all members have agreed on who is there for two probe periods, without a "
     "suspicion",
     SETTING_ONE_OF(struct scenario, until_agreed, until_names)},
    {"about", "EVENT,EVENT...",
     "measure detection only for members to which one of these happens: crash, leave, ... (all)",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_about, 0)},
    {"join", "HOW",
     "how the cluster begins. acquainted: all members know each other from the start (this is the default). aligned: "
     "the same, but all probe periods start together. together@10s: m0 starts, and all others join through it after "
     "10 s. sequential@5s: one member joins every 5 s",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_join, 0)},
    {"preset", "NAME",
     "the configuration: lan, wan or simple; lan-plain and wan-plain are SWIM without Lifeguard and other extensions; "
     "memberlist has the settings of HashiCorp's memberlist, for comparison (lan)",
     SETTING_ONE_OF(struct scenario, engine.preset, engine_preset_names)},
    {"set", "NAME=VALUE", "change a setting of the configuration: see `selkie help engine`",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_set, 0)},
    {"group", "NAME=WHO", "name members, so that several events can be about them",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_group, GROUP)},
    {"inbox", "N", "packets that can wait for a paused or slow member; more are lost (256)",
     FIELD(inbox_packets, COUNT, 1, 1000000)},
    {"renew", "yes|no",
     "whether a member that learns that it is down continues under a renewed identity; otherwise it ends (yes)",
     FIELD(renews, SWITCH, 0, 1)},
    {"refuse", "yes|no",
     "whether the machine of a member that ended refuses packets, as when only the process was killed; otherwise it is "
     "silent (no)",
     FIELD(refuses, SWITCH, 0, 1)},
    {"nodes", NULL,
     "members are nodes, as in `selkie agent`, and not only engines: with encryption, names and snapshots. They all "
     "join "
     "at the start",
     FIELD(nodes, SWITCH, 0, 1)},
    {"checks", NULL, "check all the time that the engines keep to the protocol; this takes little time",
     FIELD(checks, SWITCH, 0, 1)},
    SETTING_END};

/* ---- The network ---- */

#define NUMBER_CHARACTERS "0123456789.,_' "

/* "1ms..3ms". In "1..3ms" both have the unit of the second. */
static bool parse_times(const char *text, uint64_t *from_us, uint64_t *to_us, struct error *error) {
    char first[4 * VALUE_TEXT_SIZE];
    if ((size_t)snprintf(first, sizeof first, "%s", text) >= sizeof first) {
        return error_set(error, "\"%s\" is too long: TIME..TIME is expected, as in 1ms..3ms", text);
    }
    const char *second = split_range(first);
    if (second == NULL) {
        return error_set(error, "\"%s\" is one time: TIME..TIME is expected, as in 1ms..3ms", text);
    }
    char from[8 * VALUE_TEXT_SIZE];
    bool has_unit = strspn(first, NUMBER_CHARACTERS) != strlen(first) || strcmp(first, "0") == 0;
    snprintf(from, sizeof from, "%s%s", first, has_unit ? "" : second + strspn(second, NUMBER_CHARACTERS));
    return parse_duration(from, from_us, error) && parse_duration(second, to_us, error);
}

enum { ALL_LINKS, REGIONAL_LINK }; /* for read_latency */

static bool read_latency(void *values, const struct setting *setting, const char *value, struct error *error) {
    static const char log_normal[] = "lognormal:";
    struct scenario *scenario = values;
    struct selkie_sim_link *link = setting->id == REGIONAL_LINK ? &scenario->regional_link : &scenario->link;
    bool is_log_normal = strncasecmp(value, log_normal, strlen(log_normal)) == 0;
    bool is_range = is_log_normal || strpbrk(value, "-") != NULL || strstr(value, "..") != NULL;
    link->latency = is_log_normal ? SELKIE_SIM_LOG_NORMAL : is_range ? SELKIE_SIM_UNIFORM : SELKIE_SIM_CONSTANT;
    link->latency_high_us = 0;
    return is_range ? parse_times(value + (is_log_normal ? strlen(log_normal) : 0), &link->latency_us,
                                  &link->latency_high_us, error)
                    : parse_duration(value, &link->latency_us, error);
}

/* "5%:20ms" */
static bool read_reorder(void *values, const struct setting *setting, const char *value, struct error *error) {
    struct selkie_sim_link *link = &((struct scenario *)values)->link;
    char share[VALUE_TEXT_SIZE];
    size_t length = strcspn(value, ":");
    (void)setting;
    if (value[length] == '\0' || length >= sizeof share) {
        return error_set(error, "\"%s\" lacks a part: PERCENT:TIME is expected, as in 5%%:20ms", value);
    }
    memcpy(share, value, length);
    share[length] = '\0';
    return parse_percentage(share, &link->reorder_ppm, error) &&
           parse_duration(value + length + 1, &link->reorder_by_us, error);
}

const struct setting network_settings[] = {
    {"latency", "TIME",
     "of each packet: 5ms; 1ms..3ms: evenly between the two; lognormal:40ms..300ms: median and 99th percentile "
     "(1ms..3ms)",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_latency, ALL_LINKS)},
    {"loss", "PERCENT", "how many packets are lost: 2% (0)", FIELD(link.loss_ppm, PERCENTAGE, 0, 0)},
    {"duplicate", "PERCENT", "how many arrive twice (0)", FIELD(link.duplicate_ppm, PERCENTAGE, 0, 0)},
    {"reorder", "PERCENT:TIME", "how many are delayed, and by up to how long: 5%:20ms (0)",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_reorder, 0)},
    {"region", "NAME=WHO",
     "these members are far from all others: eu=m0-49. Several regions are far from each other. Events can name them",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_group, REGION)},
    {"region-latency", "TIME", "how much longer packets take between regions: 40ms, 40ms..60ms, ... (40ms..60ms)",
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, read_latency, REGIONAL_LINK)},
    {"region-loss", "PERCENT", "how many packets are lost between regions (0)",
     FIELD(regional_link.loss_ppm, PERCENTAGE, 0, 0)},
    SETTING_END};

/* ---- Events ---- */

const struct setting event_settings[] = {
#define SELKIE_X(name, word, text)                                                                                     \
    {word, EVENT_##name == EVENT_HEAL ? "@TIME" : "WHO@TIME", text,                                                    \
     SETTING_READ(SETTING_EXPRESSION_FUNCTION, EVENT_##name == EVENT_JOIN ? read_join : read_event, EVENT_##name)},
    EVENT_KINDS(SELKIE_X)
#undef SELKIE_X
        SETTING_END};

/* ---- Changing one thing ---- */

static const struct setting *find(const struct setting *settings, const char *name) {
    while (settings->name != NULL && !plain_same(settings->name, name)) {
        settings++;
    }
    return settings->name != NULL ? settings : NULL;
}

/* Settings that a sweep cannot vary, because it would not be clear what that means. */
static bool is_fixed(const char *name) {
    static const char *const fixed[] = {"set", "group", "region", "checks", "until", "about"};
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++) {
        if (strcmp(name, fixed[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool change_events(struct scenario *scenario, enum event_kind kind, const char *key, const char *value,
                          struct error *error) {
    uint32_t changed = 0;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        if (scenario->events[i].kind == kind) {
            changed++;
            if (!event_change(&scenario->events[i], &scenario->groups, key, value, error)) {
                return false;
            }
        }
    }
    return changed > 0 || error_set(error, "there is no %s in this scenario", event_kind_name(kind));
}

/* "crash.who" or "group.sick" */
static bool change_part(struct scenario *scenario, const char *name, const char *value, struct error *error) {
    size_t length = strcspn(name, ".");
    enum event_kind kind = event_kind_find(name, length);
    if (length == strlen("group") && strncasecmp(name, "group", length) == 0) {
        return member_groups_change(&scenario->groups, name + length + 1, value, error);
    }
    return kind != EVENT_KIND_COUNT
               ? change_events(scenario, kind, name + length + 1, value, error)
               : error_set(error, "\"%s\" is neither part of an event (crash.who) nor a group (group.sick)", name);
}

static bool refuse_name(const char *name, struct error *error) {
    const struct setting *const tables[] = {engine_settings, cluster_settings, network_settings};
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        for (const struct setting *setting = tables[i]; setting->name != NULL; setting++) {
            suggestion_add(&suggestion, setting->name);
        }
    }
    error_set(error, "unknown setting \"%s\"", name);
    return suggestion_complete(&suggestion, "", "see `selkie help engine`", error);
}

bool scenario_change(struct scenario *scenario, const char *name, const char *value, struct error *error) {
    unsigned engine_setting = engine_setting_find(name);
    if (engine_setting < ENGINE_SETTING_COUNT) {
        return engine_config_set(&scenario->engine, engine_setting, value, error);
    }
    const struct setting *setting = find(cluster_settings, name);
    setting = setting != NULL ? setting : find(network_settings, name);
    if (setting != NULL && !is_fixed(setting->name)) {
        return setting_read(setting, scenario, value, error);
    }
    if (strcmp(name, "seed") == 0) {
        return error_set(error, "seeds are varied by --seeds 1..100");
    }
    if (find(event_settings, name) != NULL) {
        return error_set(error, "a %s cannot be varied as a whole; its parts can, as in %s.who", name, name);
    }
    if (setting != NULL) {
        return error_set(error, "%s cannot be varied", name);
    }
    return strchr(name, '.') != NULL ? change_part(scenario, name, value, error) : refuse_name(name, error);
}
