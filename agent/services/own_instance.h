/* One instance that this agent offers. It connects the instance's health checks to the node, which keeps and gossips
 * the state. */
#ifndef SELKIE_AGENT_SERVICES_OWN_INSTANCE_H
#define SELKIE_AGENT_SERVICES_OWN_INSTANCE_H

#include "agent/checks/checks.h"
#include "selkie/node.h"

struct agent;

enum instance_origin { ORIGIN_SETTINGS, ORIGIN_REGISTRATION };

struct own_instance {
    struct own_instance *next;
    struct agent *agent;
    struct instance_spec spec; /* port 0: the service in the tags */
    enum instance_origin origin;
    enum selkie_health health; /* as the node has it */
    bool is_offered;           /* the node has the instance. False only during a change, which may be rolled back */
    bool is_drained;           /* while it is not offered: it must be draining from the moment that it is */
    struct checks checks;
};

/* Returns an instance that is not offered yet, and runs no checks. With `has_checks`, it will be offered as starting. */
struct own_instance *own_instance_new(struct agent *agent, enum instance_origin origin, bool has_checks);
void own_instance_free(struct own_instance *instance);

/* Makes the node offer the instance with this description. On error, the instance keeps its description. */
bool own_instance_offer(struct own_instance *instance, const struct instance_spec *spec, struct error *error);

/* Removes the instance from the node. It keeps its health and whether it is drained for another own_instance_offer. */
bool own_instance_withdraw(struct own_instance *instance, struct error *error);

/* Runs the instance's own check, and the checks that the settings have for an instance of the settings. New checks
 * first run after `delay_ms`. */
void own_instance_use_checks(struct own_instance *instance, uint64_t delay_ms);

/* Makes an instance with checks start again: it passes only after checks that begin from now on. */
bool own_instance_recheck(struct own_instance *instance, struct error *error);

/* Fills in the callbacks for the checks of instances. */
void own_instance_init_host(struct check_host *host, struct agent *agent);

#endif
