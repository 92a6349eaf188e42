/* Default values and checks of scenarios. */
#include "lab/scenario/scenario.h"

#include <math.h>
#include <string.h>

void scenario_init(struct scenario *scenario) {
    *scenario = (struct scenario){.members = 100,
                                  .duration_us = SELKIE_S(60),
                                  .seed = 1,
                                  .link = {.struct_size = sizeof scenario->link,
                                           .latency = SELKIE_SIM_UNIFORM,
                                           .latency_us = SELKIE_MS(1),
                                           .latency_high_us = SELKIE_MS(3)},
                                  .regional_link = {.struct_size = sizeof scenario->regional_link,
                                                    .latency = SELKIE_SIM_UNIFORM,
                                                    .latency_us = SELKIE_MS(40),
                                                    .latency_high_us = SELKIE_MS(60)},
                                  .inbox_packets = 256,
                                  .renews = true};
}

void scenario_config(const struct scenario *scenario, struct selkie_config *config) {
    engine_config_make(&scenario->engine, scenario->members, config);
    if (scenario->nodes) {
        config->refutable_down = config->repair = true; /* a node does so in any case */
    }
    config->observe = SELKIE_OBSERVE_MEMBER_SUSPECT | SELKIE_OBSERVE_MEMBER_REFUTED; /* for run/recorder.c */
}

/* An engine that adapts chooses the timeout for up to twice the members that it knows. */
uint64_t scenario_least_suspicion_us(const struct scenario *scenario, const struct selkie_config *config) {
    if (config->adapt_multiplier == 0) {
        return config->suspect_to_down_after_us;
    }
    const double periods = config->adapt_multiplier * fmax(1, log10(2.0 * scenario->members - 1));
    const double given_us = fmax((double)config->suspect_to_down_after_us, (double)config->confirmed_down_after_us);
    return (uint64_t)fmax(periods * (double)config->probe_period_us, given_us);
}

uint64_t scenario_longest_suspicion_us(const struct scenario *scenario, const struct selkie_config *config) {
    const bool can_last_longer = config->suspicion_max_factor > 1 && config->suspicion_confirmations > 0;
    return scenario_least_suspicion_us(scenario, config) * (can_last_longer ? config->suspicion_max_factor : 1);
}

bool scenario_measures(const struct scenario *scenario, enum event_kind kind) {
    return scenario->measured_kinds == 0 || (scenario->measured_kinds >> kind & 1u) != 0;
}

/* ---- Checks ---- */

/* What is about engines alone. */
static bool check_nodes(const struct scenario *scenario, struct error *error) {
#ifndef SELKIE_NODES
    if (scenario->nodes) {
        return error_set(error, "nodes: this program was built without nodes, which need libsodium");
    }
#endif
    if (!scenario->nodes) {
        return true;
    }
    if (scenario->join == JOIN_ALIGNED) {
        return error_set(error, "nodes cannot be aligned: they join, together or one after the other (sequential)");
    }
    if (scenario->checks) {
        return error_set(error, "nodes have no checks: these are about engines. Leave out --checks or --nodes");
    }
    static const char *const own[] = {"max_packet_size", "refutable_down", "repair"};
    for (size_t i = 0; i < sizeof own / sizeof *own; i++) {
        if (scenario->engine.is_set[engine_setting_find(own[i])]) {
            return error_set(error, "nodes choose %s themselves. Leave out --set %s or --nodes", own[i], own[i]);
        }
    }
    return scenario->renews ||
           error_set(error, "nodes always continue under a renewed identity. Leave out --renew no or --nodes");
}

static bool check_link(const struct selkie_sim_link *link, struct error *error) {
    const char *wrong = selkie_sim_link_validate(link);
    const char *colon = wrong != NULL ? strstr(wrong, ": ") : NULL; /* after the name of the struct */
    return wrong == NULL || error_set(error, "the network: %s", colon != NULL ? colon + 2 : wrong);
}

static bool check_regions(const struct scenario *scenario, struct error *error) {
    struct scenario usual;
    scenario_init(&usual);
    const struct selkie_sim_link *link = &scenario->regional_link, *other = &usual.regional_link;
    bool is_usual = link->latency_us == other->latency_us && link->latency_high_us == other->latency_high_us &&
                    link->loss_ppm == other->loss_ppm;
    return is_usual || member_groups_have_region(&scenario->groups) ||
           error_set(error, "there are no regions: write for example --region far=50%%");
}

static bool check_config(const struct scenario *scenario, struct error *error) {
    struct selkie_config config;
    scenario_config(scenario, &config);
    const char *wrong = selkie_config_validate(&config);
    return wrong == NULL || error_set(error, "the configuration: %s", wrong);
}

static bool check_groups(const struct scenario *scenario, struct error *error) {
    for (uint32_t i = 0; i < scenario->groups.count; i++) {
        const struct member_group *group = &scenario->groups.list[i];
        if (!member_selector_check(&group->members, &scenario->groups, scenario->members, error)) {
            error_prefix(error, "group %s: ", group->name);
            return false;
        }
    }
    return true;
}

static bool check_events(const struct scenario *scenario, struct error *error) {
    for (uint32_t i = 0; i < scenario->event_count; i++) {
        const struct event *event = &scenario->events[i];
        if (!event_check(event, &scenario->groups, scenario->members, scenario->duration_us, error)) {
            char text[EVENT_TEXT_SIZE];
            error_prefix(error, "%s %s: ", event_kind_name(event->kind), event_format(text, event, &scenario->groups));
            return false;
        }
    }
    return true;
}

static bool check_measured_kinds(const struct scenario *scenario, struct error *error) {
    uint32_t kinds = 0;
    for (uint32_t event = 0; event < scenario->event_count; event++) {
        kinds |= 1u << scenario->events[event].kind;
    }
    for (unsigned kind = 0; kind < EVENT_KIND_COUNT; kind++) {
        if ((scenario->measured_kinds & ~kinds) >> kind & 1u) {
            return error_set(error, "about: there is no %s in this scenario", event_kind_name((enum event_kind)kind));
        }
    }
    return true;
}

bool scenario_check(const struct scenario *scenario, struct error *error) {
    return check_nodes(scenario, error) && check_link(&scenario->link, error) &&
           check_link(&scenario->regional_link, error) && check_regions(scenario, error) &&
           check_config(scenario, error) && check_groups(scenario, error) && check_events(scenario, error) &&
           check_measured_kinds(scenario, error);
}
