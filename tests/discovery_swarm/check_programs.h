/* The invariant about the programs beside agents. README.md has its exception.
 *
 *   programs-change-nothing  An agent answers as it would without the programs that have no instances or votes:
 *                            - It keeps no instance of a member of its own machine.
 *                            - A single machine of three or more crashes with its programs, in a cluster that has had
 *                              no other fault for 35 s. The agent is not cut off, and 15 s after the failure it keeps
 *                              nothing of that machine.
 *                            The other invariants do not know of programs, and so say the same for their answers.
 *                            tests/catalog/long_twin_sites.c compares whole sites with and without programs.
 *
 * After the faults, catalog-converges also requires the instances of the programs that run. Those programs
 * publish a maintenance exactly while their agent is in maintenance. */
#ifndef DISCOVERY_SWARM_CHECK_PROGRAMS_H
#define DISCOVERY_SWARM_CHECK_PROGRAMS_H

#include "state.h"

void programs_check_process(struct process *reader);
void programs_check_settled(struct process *reader);

#endif
