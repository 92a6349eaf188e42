/* The simulated operator and the health checks. They change instances, and write down what they did. */
#ifndef DISCOVERY_SWARM_OPERATOR_H
#define DISCOVERY_SWARM_OPERATOR_H

#include "state.h"

/* Draws what each machine offers, and schedules the operations. */
void operator_plan_sites(struct world *world);

#define RIGHTS_WITHOUT_PAY                                                                                             \
    "service:web,service:db,service:api,service:t*,service:n*,service:b*,tag:*,tag:owner-id=*,operate,owner,job:*,"    \
    "store:*"

void operator_on_start(struct process *process);
void operator_run_checks(struct process *process);

/* Registers an instance, or replaces it, and changes another one. */
void operator_deploy(struct process *process);

/* Drains or deregisters some of the passing instances. */
void operator_withdraw(struct process *process);

/* Deregisters the instances in a set of slots, also inactive ones, or removes them from the settings. */
void operator_end_instances(struct process *process, uint64_t set);

/* Tells the oracle that the next start of a stopped machine deactivates or restores the registrations with an ID. */
void operator_switch_store(struct world *world, struct site *site, bool is_on);

bool operator_may_offer(const struct site *site, unsigned slot);
enum instance_health operator_expected_health(const struct site *site, unsigned slot);

/* Registers the instances of a service, whose checks will find this status. */
void operator_offer(struct process *process, enum service service, enum check_status server);

#endif
