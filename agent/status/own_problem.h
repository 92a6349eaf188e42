/* Publishes this agent's first local problem in its member data, so that `selkie status` names it on all machines. */
#ifndef SELKIE_AGENT_STATUS_OWN_PROBLEM_H
#define SELKIE_AGENT_STATUS_OWN_PROBLEM_H

#include "agent/status/findings.h"

struct agent;

/* Start with all fields zero. The codes are those of findings_local_code. */
struct own_problem {
    uint8_t sampled_code, published_code;
    uint8_t steady_code;     /* the latest code that two samples in a row had */
    uint64_t next_change_ms; /* in loop time: until then, no other problem is published */
    uint64_t next_full_sample_ms;
};

/* Call it every few seconds, with the findings about counters. It adds the other findings about this agent. */
void own_problem_sample(struct own_problem *problem, struct agent *agent, struct findings *findings);

#endif
