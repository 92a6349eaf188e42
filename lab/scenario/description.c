/* Puts sentences together. */
#include "lab/scenario/description.h"

#include "lab/chart/chart.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

enum { TITLE_EVENTS_MAX = 2, TITLE_SIZE_MAX = 100 };

static void append(char text[DESCRIPTION_SIZE], const char *format, ...) {
    size_t size = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text + size, DESCRIPTION_SIZE - size, format, arguments);
    va_end(arguments);
}

static void append_number(char text[DESCRIPTION_SIZE], double value, enum chart_format format) {
    char number[CHART_NUMBER_MOST];
    chart_number(number, value, format);
    append(text, "%s", number);
}

static void append_duration(char text[DESCRIPTION_SIZE], uint64_t us) {
    char number[CHART_NUMBER_MOST];
    chart_duration(number, (double)us / 1e6);
    append(text, "%s", number);
}

const char *describe_duration(char text[DESCRIPTION_SIZE], uint64_t us) {
    text[0] = '\0';
    if (us == NEVER) {
        append(text, "never");
    } else {
        append_duration(text, us);
    }
    return text;
}

const char *describe_rounded_duration(char text[DESCRIPTION_SIZE], uint64_t us) {
    if (us == NEVER) {
        return describe_duration(text, us);
    }
    text[0] = '\0';
    append_number(text, (double)us / 1e6, CHART_SECONDS);
    return text;
}

const char *describe_members(char text[DESCRIPTION_SIZE], uint32_t count) {
    text[0] = '\0';
    append_number(text, count, CHART_NUMBER);
    append(text, count == 1 ? " member" : " members");
    return text;
}

/* ---- Members ---- */

static bool is_one(const struct member_selector *selector) {
    return (selector->kind == SELECT_COUNT && selector->count == 1) ||
           (selector->kind == SELECT_RANGE && selector->first == selector->last);
}

static void append_selected(char text[DESCRIPTION_SIZE], const struct scenario *scenario,
                            const struct member_selector *selector) {
    switch (selector->kind) {
    case SELECT_COUNT:
        append_number(text, selector->count, CHART_NUMBER);
        append(text, selector->count == 1 ? " member" : " members");
        break;
    case SELECT_SHARE:
        append_number(text, selector->share_ppm / 1e6, CHART_SHARE);
        append(text, " of the members");
        break;
    case SELECT_RANGE:
        append(text, is_one(selector) ? "member %" PRIu32 : "members %" PRIu32 " to %" PRIu32, selector->first,
               selector->last);
        break;
    case SELECT_GROUP:
        append(text, "the members of \"%s\"", scenario->groups.list[selector->group].name);
        break;
    default:
        append(text, "all members");
    }
}

/* ---- Events ---- */

/* For one member, and for several. */
static const struct verb {
    const char *one, *many;
} verbs[EVENT_KIND_COUNT] = {
    [EVENT_JOIN] = {"joins", "join"},
    [EVENT_CRASH] = {"crashes", "crash"},
    [EVENT_RESTART] = {"restarts", "restart"},
    [EVENT_LEAVE] = {"leaves", "leave"},
    [EVENT_PAUSE] = {"is paused", "are paused"},
    [EVENT_BLOCK] = {"is blocked", "are blocked"},
    [EVENT_SLOW] = {"is slow", "are slow"},
    [EVENT_CLOCK] = {"has a wrong clock", "have wrong clocks"},
    [EVENT_ISOLATE] = {"is cut off from all", "are cut off from all"},
    [EVENT_DEAF] = {"hears nobody", "hear nobody"},
    [EVENT_MUTE] = {"is heard by nobody", "are heard by nobody"},
    [EVENT_CUT] = {"is cut off", "are cut off"},
    [EVENT_SPLIT] = {"is split off", "are split off"},
    [EVENT_LOSSY] = {"loses packets", "lose packets"},
    [EVENT_BANDWIDTH] = {"has little bandwidth", "have little bandwidth"},
    [EVENT_HEAL] = {"the network heals", "the network heals"},
};

static void append_amount(char text[DESCRIPTION_SIZE], const struct scenario *scenario, const struct event *event) {
    static const char *const sides[] = {"of what they send and receive", "of what they send", "of what they receive"};
    switch (event->kind) {
    case EVENT_SLOW:
        append(text, ", taking ");
        append_duration(text, event->amount);
        append(text, " for each packet and timer,");
        break;
    case EVENT_CLOCK:
        append(text, ", %s by ", event->clock_ppm < 0 ? "slow" : "fast");
        append_number(text, (event->clock_ppm < 0 ? -(double)event->clock_ppm : event->clock_ppm) / 1e6, CHART_SHARE);
        append(text, ",");
        break;
    case EVENT_LOSSY:
        append(text, ", ");
        append_number(text, (double)event->amount / 1e6, CHART_SHARE);
        append(text, " %s,", sides[event->side]);
        break;
    case EVENT_BANDWIDTH:
        append(text, ", ");
        append_number(text, (double)event->amount, CHART_BYTES);
        append(text, " a second,");
        break;
    case EVENT_CUT:
        append(text, event->one_way ? " (unheard by " : " (from ");
        append_selected(text, scenario, &event->peers);
        append(text, ")");
        break;
    default:
        break;
    }
}

static void append_time(char text[DESCRIPTION_SIZE], const struct event *event) {
    append(text, " at ");
    append_duration(text, event->at_us);
    if (event->stagger_us > 0) {
        append(text, ", one each ");
        append_duration(text, event->stagger_us);
    }
    if (event->for_us != NEVER) {
        append(text, event->kind == EVENT_CRASH || event->kind == EVENT_LEAVE ? ", back after " : ", for ");
        append_duration(text, event->for_us);
    }
    if (event->gap_us != NEVER) {
        append(text, ", again ");
        append_duration(text, event->gap_us);
        append(text, " later, and so on");
        if (event->until_us != NEVER) {
            append(text, " until ");
            append_duration(text, event->until_us);
        }
    }
}

const char *describe_event(char text[DESCRIPTION_SIZE], const struct scenario *scenario, const struct event *event) {
    const struct verb *verb = &verbs[event->kind];
    text[0] = '\0';
    if (event->kind != EVENT_HEAL) {
        append_selected(text, scenario, &event->members);
        append(text, " ");
    }
    append(text, "%s", is_one(&event->members) ? verb->one : verb->many);
    append_amount(text, scenario, event);
    append_time(text, event);
    return text;
}

const char *describe_event_briefly(char text[DESCRIPTION_SIZE], const struct scenario *scenario,
                                   const struct event *event) {
    char members[SELECTOR_TEXT_SIZE];
    text[0] = '\0';
    if (event->kind != EVENT_HEAL) {
        append(text, "%s ", member_selector_format(members, &event->members, &scenario->groups));
    }
    append(text, "%s", event_kind_name(event->kind));
    return text;
}

/* ---- The title ---- */

/* Append all events. False: this is too long for a title. */
static bool append_events(char text[DESCRIPTION_SIZE], const struct scenario *scenario) {
    char event[DESCRIPTION_SIZE];
    for (uint32_t i = 0; i < scenario->event_count && i <= TITLE_EVENTS_MAX; i++) {
        append(text, "%s %s", i == 0 ? ":" : ";", describe_event(event, scenario, &scenario->events[i]));
    }
    return scenario->event_count <= TITLE_EVENTS_MAX && strlen(text) <= TITLE_SIZE_MAX;
}

/* Append each kind of event once. */
static void append_kinds(char text[DESCRIPTION_SIZE], const struct scenario *scenario) {
    unsigned seen = 0;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        unsigned bit = 1u << scenario->events[i].kind;
        if ((seen & bit) == 0) {
            append(text, "%s %s", seen == 0 ? ":" : ",", event_kind_name(scenario->events[i].kind));
        }
        seen |= bit;
    }
}

const char *describe_noticeable_kinds(char text[DESCRIPTION_SIZE], const struct scenario *scenario, unsigned *kinds) {
    unsigned seen = 0;
    text[0] = '\0';
    *kinds = 0;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        const struct event *event = &scenario->events[i];
        if (event_is_noticeable(event) && (seen >> event->kind & 1u) == 0) {
            append(text, "%s%s", *kinds > 0 ? ", " : "", event_kind_name(event->kind));
            seen |= 1u << event->kind;
            ++*kinds;
        }
    }
    return text;
}

bool title_has_all_events(const struct scenario *scenario) {
    char text[DESCRIPTION_SIZE];
    describe_members(text, scenario->members);
    return append_events(text, scenario);
}

const char *describe_title(char text[DESCRIPTION_SIZE], const struct scenario *scenario) {
    bool joins = scenario->join == JOIN_TOGETHER || scenario->join == JOIN_SEQUENTIAL;
    describe_members(text, scenario->members);
    if (scenario->event_count == 0) {
        append(text, joins ? " join" : ", and nothing happens");
    } else if (!append_events(text, scenario)) {
        describe_members(text, scenario->members);
        append_kinds(text, scenario);
    }
    return text;
}

/* ---- The cluster and the network ---- */

const char *describe_join(char text[DESCRIPTION_SIZE], const struct scenario *scenario) {
    text[0] = '\0';
    switch (scenario->join) {
    case JOIN_ALIGNED:
        append(text, "All know each other from the start, and their periods begin together.");
        break;
    case JOIN_TOGETHER:
        append(text, "Member 0 starts alone, and after ");
        append_duration(text, scenario->join_wait_us);
        append(text, " all others join through it at once.");
        break;
    case JOIN_SEQUENTIAL:
        append(text, "Member 0 starts alone, and each ");
        append_duration(text, scenario->join_wait_us);
        append(text, " another one joins through it.");
        break;
    default:
        append(text, "All know each other from the start.");
    }
    return text;
}

static void append_chance(char text[DESCRIPTION_SIZE], uint32_t ppm, const char *what) {
    if (ppm > 0) {
        append(text, "; ");
        append_number(text, ppm / 1e6, CHART_SHARE);
        append(text, " %s", what);
    }
}

static void append_link(char text[DESCRIPTION_SIZE], const struct selkie_sim_link *link) {
    append_duration(text, link->latency_us);
    if (link->latency == SELKIE_SIM_UNIFORM) {
        append(text, " to ");
        append_duration(text, link->latency_high_us);
    } else if (link->latency == SELKIE_SIM_LOG_NORMAL) {
        append(text, " in the median, and 99 of 100 less than ");
        append_duration(text, link->latency_high_us);
    }
    append_chance(text, link->loss_ppm, "are lost");
    append_chance(text, link->duplicate_ppm, "arrive twice");
    append_chance(text, link->reorder_ppm, "are overtaken");
}

const char *describe_network(char text[DESCRIPTION_SIZE], const struct scenario *scenario) {
    text[0] = '\0';
    append(text, "A packet takes ");
    append_link(text, &scenario->link);
    if (member_groups_have_region(&scenario->groups)) {
        append(text, ". Between regions it also takes ");
        append_link(text, &scenario->regional_link);
    }
    append(text, ".");
    return text;
}

/* ---- Short runs ---- */

/* Returns true if members do not answer, so that others declare them down. */
static bool silences(const struct event *event) {
    static const unsigned silent = 1u << EVENT_CRASH | 1u << EVENT_PAUSE | 1u << EVENT_BLOCK | 1u << EVENT_ISOLATE |
                                   1u << EVENT_DEAF | 1u << EVENT_MUTE | 1u << EVENT_SPLIT | 1u << EVENT_CUT;
    return (silent >> event->kind & 1u) != 0 && event_is_noticeable(event);
}

/* When the last failure began that lasts to the end of the run. NEVER: there is none. */
static uint64_t last_failure_us(const struct scenario *scenario, uint64_t end_us) {
    uint64_t last_us = NEVER;
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        const struct event *event = &scenario->events[i];
        bool lasts = event->at_us < end_us && event->for_us >= end_us - event->at_us;
        if (lasts && silences(event) && (last_us == NEVER || event->at_us > last_us)) {
            last_us = event->at_us;
        }
    }
    return last_us;
}

uint64_t longer_duration_us(const struct scenario *scenario, const struct selkie_config *config, uint64_t end_us) {
    uint64_t at_us = last_failure_us(scenario, end_us), probing_us = 5 * config->probe_period_us;
    if (at_us == NEVER) {
        return 0;
    }
    uint64_t short_us = at_us + probing_us + scenario_least_suspicion_us(scenario, config);
    uint64_t long_us = at_us + probing_us + scenario_longest_suspicion_us(scenario, config);
    uint64_t needed_us = end_us < short_us ? short_us : end_us < long_us ? long_us : 0;
    return (needed_us + 999999) / 1000000 * 1000000;
}
