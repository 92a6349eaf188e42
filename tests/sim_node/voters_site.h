/* A site with one election in the simulator, and what its operator or platform does to the voters. It uses only the
 * public API. A process exits as soon as it has left, and a snapshot takes 2 to 32 ms to be written. */
#ifndef VOTERS_SITE_H
#define VOTERS_SITE_H

#include "selkie/sim_node.h"

enum { SITE_MACHINES = 40 };

/* What a voter still has when its platform brings it back. */
enum voter_kind {
    SERVER,   /* its name, its address and its snapshot */
    STATEFUL, /* only its name */
    POD,      /* nothing, although it writes a snapshot */
    PROGRAM   /* nothing, and it writes no snapshot */
};

struct site_options {
    enum voter_kind kind;
    unsigned voters, quorum, loss_percent;
    uint64_t seed;
};

struct site_result {
    bool had_two_leaders;
    bool needed_drop;   /* there was no leader 75 s after the last step */
    bool has_leader;    /* at the end, if necessary after selkie_node_drop_missing_voters */
    uint64_t vacant_us; /* the time without a leader */
};

/* Machines are numbers. `machines` has those that run, in a random order. */
struct voter_group {
    unsigned count;
    unsigned machines[SITE_MACHINES];
};

/* Forms the site, waits until it is at rest, and then calls `operate`. With the variable TEST_VERBOSE, prints each
 * step. */
struct site_result site_play(const struct site_options *options, void (*operate)(struct voter_group voters));

/* ---- For `operate` ---- */

uint64_t site_random(uint64_t limit);

/* Returns a time from one of several orders of magnitude, up to 20 s. */
uint64_t site_random_pause(void);

void site_run(uint64_t duration_us);
struct voter_group site_voters(void);

/* Starts a voter with a new name on a new machine. */
void site_add(void);

void site_stop(unsigned number);
void site_crash(unsigned number);

/* Brings back a voter that has stopped or crashed, as far as its kind allows. */
void site_revive(unsigned number);

/* All machines begin on side 0. A machine that is off can be moved too. */
void site_move(unsigned number, unsigned side);
void site_heal(void);

#endif
