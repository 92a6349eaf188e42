/* readers-agree  DNS, the sum of the events, `selkie services`, the metrics, the targets and the Consul API show each
 *                instance of an agent's catalog as docs/protocol/catalog.md says, and show no other instance.
 *                What they leave out of impaired and unresponsive members is computed here, from all instances.
 *                DNS does not fall back to the instances that expected_standbys.h finds.
 *                While the catalog is not ready, none of them claims that a service does not exist. Only
 *                catalog/services goes on answering in a cut, and only if the catalog was ready before. */
#ifndef DISCOVERY_SWARM_CHECK_READERS_H
#define DISCOVERY_SWARM_CHECK_READERS_H

#include "agent/events/event.h"
#include "expected_standbys.h"
#include "state.h"

void readers_on_event(void *context, const struct agent_event *event);

/* Checks the events and the metrics. */
void readers_check_members(struct process *process);

/* Checks the other readers. Returns one that answers successfully without a usable instance, or NULL. */
const char *readers_check_service(struct process *process, enum service service);

/* Changes whenever the readers may have to answer differently for the instances of the service. */
uint64_t readers_hash_service(const struct process *process, enum service service);

/* Asks DNS and the Consul API, unless nothing has changed since the last call. Standbys depend on what each agent has
 * seen, and only this invariant judges them. So the result has the endpoints that DNS would offer without standbys. */
const struct answer *readers_answer(struct process *process, enum service service);

#endif
