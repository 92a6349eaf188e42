/* Sites of agents for the tests of the majority. Each member is on one of two sides, which a test can cut apart. */
#ifndef NODE_CENSUS_SITE_H
#define NODE_CENSUS_SITE_H

#include "node/fixture.h"
#include "selkie/private/census.h"

enum site_cut { SITE_WHOLE, SITE_CUT, SITE_NOTHING_TO_FAR_SIDE, SITE_NOTHING_FROM_FAR_SIDE };

struct site {
    enum site_cut cut;
    bool is_far[NETWORK_MEMBERS];              /* the side of each member */
    bool is_program[NETWORK_MEMBERS];          /* at its next start */
    uint64_t forget_after_us[NETWORK_MEMBERS]; /* at its next start; 0: it is permanent */
};

extern struct site site;

/* Initialises the network and `site`, and starts nobody. */
void site_init(unsigned count, uint64_t seed);

/* Starts a member, with its snapshot if it has one. Its seeds are the first three members. */
void site_start(unsigned member);

/* Starts the first members, and waits until they know each other and have snapshots. */
void site_start_first(unsigned count);

/* Takes the census of jobs as if the member had pinged the others: it reaches those that run on its side of a cut. */
struct selkie_census site_census(unsigned member);

#endif
