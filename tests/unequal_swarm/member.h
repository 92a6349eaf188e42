/* A member of the swarm: an engine with its own settings, as a program of the simulator. The simulator's own engines
 * would not do, because they cannot be in caller-provided memory, and do not use selkie_join. */
#ifndef UNEQUAL_SWARM_MEMBER_H
#define UNEQUAL_SWARM_MEMBER_H

#include "selkie/schedule.h"
#include "selkie/sim.h"
#include "swarm/draw.h"

enum {
    MEMBERS_MAX = 14,
    SEED_MEMBER = 0,     /* all join through it */
    FILTERED_MEMBER = 3, /* its address is invalid for members with ADDRESS_FILTER */
    FEW_SLOTS_COUNT = 4  /* max_members with FEW_SLOTS */
};

/* The ways in which a member's settings can differ from the preset `lan`. */
#define TRAITS(X)                                                                                                      \
    X(NO_GOSSIP)                                                                                                       \
    X(NO_REPAIR)                                                                                                       \
    X(NO_REFUTATION)                                                                                                   \
    X(SMALL_PACKETS)                                                                                                   \
    X(SMALL_DATA)                                                                                                      \
    X(NO_ANNOUNCE)                                                                                                     \
    X(NO_NOTICES)                                                                                                      \
    X(NO_LIFEGUARD)                                                                                                    \
    X(PRESET_WAN)                                                                                                      \
    X(PRESET_SIMPLE)                                                                                                   \
    X(EARLY_REMOVAL)                                                                                                   \
    X(ONE_SUSPICION)                                                                                                   \
    X(ADDRESS_FILTER)                                                                                                  \
    X(FEW_SLOTS)

#define TRAIT_ENUM(name) name,
enum trait { TRAITS(TRAIT_ENUM) TRAIT_COUNT };
#undef TRAIT_ENUM

/* What stays when a member restarts. It is the `ctx` of the simulator. */
struct cluster {
    selkie_sim *sim;
    uint32_t size;
    struct draw draw;
    bool traits[MEMBERS_MAX][TRAIT_COUNT];
    bool has_sent_to_invalid; /* some member sent a packet to an address that is invalid for it */
};

struct member {
    struct cluster *cluster;
    uint32_t number;
    selkie *engine;
    void *memory; /* of an engine in caller-provided memory */
    struct selkie_schedule *timers;
    uint32_t packets_sent;
    bool has_left;
};

/* Creates cluster->sim. No member runs yet. */
void cluster_create_sim(struct cluster *cluster, uint64_t seed);

/* Returns NULL if the member does not run. */
struct member *member_at(const struct cluster *cluster, uint32_t number);

/* Runs the cluster while this member is paused, and then reports the pause to its engine. */
void member_pause(struct member *member, uint64_t duration_us);

/* Sets new data, which is either small or large. A member that cannot have such data keeps its previous data. */
void member_publish(struct member *member);

#endif
