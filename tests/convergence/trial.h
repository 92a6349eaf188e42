/* One trial: a simulated cluster, what happens to it, and the figures. */
#ifndef TRIAL_H
#define TRIAL_H

#include "selkie/inet.h"
#include "selkie/sim.h"

enum { FIGURES_MAX = 4 };

/* What distinguishes the trials of one case. 0: not set. */
struct setting {
    uint32_t members;
    uint32_t loss_percent;
    uint32_t part_percent; /* members that are cut off, or change their data */
    uint32_t seconds;      /* how long a fault lasts */
    uint32_t departed;     /* members that left before */
    uint32_t forget_after; /* seconds, instead of the preset's remove_down_after */
    uint32_t data_size;    /* of each member */
    bool wan;              /* the preset; otherwise lan */
    bool first_presets;    /* those of the first version */
    uint64_t seed;
    uint32_t checks_off;
};

typedef void play(const struct setting *setting, double figures[FIGURES_MAX]);

/* A cluster whose members have identities as selkie/inet.h makes them. */
struct trial {
    selkie_sim *sim;
    struct setting setting;
    struct selkie_config config;
    uint32_t members;
    uint64_t failures; /* MEMBER_DOWN about live members since `counts_from_us` */
    uint64_t counts_from_us;
    uint64_t reunions; /* MEMBER_UP about members that had ended */
    uint64_t failed;   /* MEMBER_DOWN about members that had left, without SELKIE_LEFT */
    uint32_t watched;  /* for cases of their own */
    uint64_t packets, packets_sent;
    char replay[160];
};

/* `options` may have members (otherwise those of the setting), type, checks_off, prepare and sent; `ctx` is the
 * trial. */
void trial_open(struct trial *trial, const struct setting *setting, struct selkie_sim_options options);
void trial_close(struct trial *trial);

/* Let all members know each other, and the cluster come to rest. */
void trial_acquaint(struct trial *trial);

/* Start a member and let it join through another one, with selkie_join. */
void trial_join(struct trial *trial, uint32_t member, uint32_t seed);

/* End all partitions. Failures count after two of the longest round trips: before that, no refutation can arrive. */
void trial_heal(struct trial *trial);

/* The time until the member knows all other live ones, or SELKIE_SIM_NEVER after `bound_us`. */
uint64_t trial_until_knows_all(struct trial *trial, uint32_t member, uint64_t bound_us);

/* The member's first identity. */
void trial_identity(uint32_t member, struct selkie_inet *identity);

/* In seconds. SELKIE_SIM_NEVER is infinite. */
double trial_seconds(uint64_t duration_us);

/* A random number below `bound`. It depends on the seed and on `which`. */
uint32_t trial_draw(const struct setting *setting, uint32_t which, uint32_t bound);

/* The cases. Their figures stand in cases.c. */
play play_newcomer, play_restart, play_burst, play_seed, play_clock;
play play_partition, play_crash_apart, play_forgotten;
play play_crash, play_crashes, play_farewells, play_broadcasts, play_changes, play_rest;
play play_impostor, play_clusters, play_flips;

#endif
