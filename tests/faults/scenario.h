/* A life of an engine that touches everything, in steps of one call each. A step that failed can be taken again. */
#ifndef TESTS_FAULTS_SCENARIO_H
#define TESTS_FAULTS_SCENARIO_H

#include "world.h"

enum {
    SCENARIO_SMALL = 8, /* some 40 members */
    SCENARIO_LARGE = 45 /* far more than a page of anything holds */
};

/* How many steps it has, at most SCENARIO_STEPS_MAX. */
enum { SCENARIO_STEPS_MAX = 1000 };
uint32_t scenario_length(void);

/* Take a step: the result of its call. `scale`: members in one packet. */
int scenario_take(struct world *world, uint32_t step, uint32_t scale);

/* Take all steps; none may fail. */
void scenario_play(struct world *world, uint32_t scale);

/* Fail unless the engine still works: it meets a new member, probes, gossips, broadcasts and leaves. */
void scenario_check_usable(struct world *world);

#endif
