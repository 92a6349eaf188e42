/* The effects of events on the network: cuts, partitions and losses. Events can overlap. So when one begins or ends,
 * the effects of all that are on are applied again. */
#ifndef SELKIE_LAB_RUN_NETWORK_FAULTS_H
#define SELKIE_LAB_RUN_NETWORK_FAULTS_H

#include "lab/run/driver_state.h"

/* An event has begun or ended. */
void network_faults_update(const struct occurrence *occurrence);

#endif
