/* What must hold once the faults have ended. */
#ifndef UNEQUAL_SWARM_CHECKS_H
#define UNEQUAL_SWARM_CHECKS_H

#include "member.h"

/* Runs the cluster for a minute to count its packets, and then compares the members' views and data. Prints each
 * failure, and returns their number. */
unsigned check_cluster(struct cluster *cluster);

#endif
