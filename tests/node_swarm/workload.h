/* What the simulated programs do: they send and handle messages, send events, and change their tags and services. */
#ifndef NODE_SWARM_WORKLOAD_H
#define NODE_SWARM_WORKLOAD_H

#include "basics.h"

/* Makes random calls at random processes from now until `until_us`. */
void workload_start(struct world *world, uint64_t until_us);

/* Lets every process make each kind of call once. */
void workload_call_everything(struct world *world);

void workload_send_small_event(struct process *sender);

/* Changes a tag or a service on which no owner and no election depends. */
void workload_change_data(struct process *process);

/* Every member sets a tag to the longest value that fits. */
void workload_fill_data(struct world *world);

/* The program's handler for a message: it confirms the message now or later, or crashes. */
void workload_handle_message(struct process *process, const struct selkie_node_message *message);

/* Perhaps makes a random call, from inside a callback of the node. */
void workload_call_from_callback(struct process *process);

/* Bursts for faults.c. They return false if the run has had its share of such load. */
bool workload_flood_messages(struct process *sender, unsigned address);
bool workload_flood_events(struct process *sender);

/* Sends a message to the owner of a key that crashes every process that handles it. */
bool workload_send_poison(struct process *sender);

enum { WORKLOAD_FILTERS = 3 };

/* Returns the argument `among` that goes with a key. */
const char *workload_among(uint32_t key);

#endif
