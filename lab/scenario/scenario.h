/* What to simulate: a cluster, its network, and the events in it. A scenario is a plain value and can be copied; a
 * sweep changes a copy for each of its points. As text it is a file or a list of flags (scenario_settings.h). */
#ifndef SELKIE_LAB_SCENARIO_SCENARIO_H
#define SELKIE_LAB_SCENARIO_SCENARIO_H

#include "cli/engine_config.h"
#include "lab/scenario/event.h"
#include "selkie/sim.h"

#define EVENTS_MAX 64u

/* How members come to know each other. */
enum scenario_join {
    JOIN_ACQUAINTED, /* all know all from the start, and each starts its probe period at a random time */
    JOIN_ALIGNED,    /* the same, but all probe periods start together */
    JOIN_TOGETHER,   /* member 0 is alone for join_wait_us, then all others join through it at once */
    JOIN_SEQUENTIAL, /* member 0 starts, and after each join_wait_us the next one joins through it */
    JOIN_COUNT
};

/* Times and durations are microseconds. */
struct scenario {
    uint32_t members;
    uint64_t duration_us;
    uint64_t seed;
    bool until_agreed;       /* end early: after the last event, when all agree on which members are alive */
    uint32_t measured_kinds; /* a bit for each event_kind: only these events have subjects (result.h). 0: all */
    enum scenario_join join;
    uint64_t join_wait_us;
    struct engine_config engine;
    struct selkie_sim_link link;          /* between all members */
    struct selkie_sim_link regional_link; /* besides, for packets to another region. A member in no region that is a
                                             group is in one with all others like it */
    uint32_t inbox_packets;
    bool renews;  /* a member that learns that it is down continues under a renewed identity; otherwise it ends */
    bool refuses; /* machines refuse packets to members that ended */
    bool nodes;   /* members are nodes (selkie/node.h) instead of engines; they always join */
    bool checks;  /* of the simulator, that engines keep to the protocol */
    struct member_groups groups;
    struct event events[EVENTS_MAX];
    uint32_t event_count;
};

/* 100 members that know each other, with the preset lan, for a minute. */
void scenario_init(struct scenario *scenario);

/* Check everything. A scenario that passes can be run. */
bool scenario_check(const struct scenario *scenario, struct error *error);

/* The configuration of its engines. */
void scenario_config(const struct scenario *scenario, struct selkie_config *config);

/* The timeout of a suspicion with all its confirmations, and with none. `config` is that of the scenario. */
uint64_t scenario_least_suspicion_us(const struct scenario *scenario, const struct selkie_config *config);
uint64_t scenario_longest_suspicion_us(const struct scenario *scenario, const struct selkie_config *config);

/* Returns true if members to which this happens are subjects (result.h), if others can notice it. */
bool scenario_measures(const struct scenario *scenario, enum event_kind kind);

#endif
