/* The reads of the catalog, of health, and of this agent. */
#ifndef SELKIE_AGENT_CONSUL_DISCOVERY_H
#define SELKIE_AGENT_CONSUL_DISCOVERY_H

#include "agent/consul/reads.h"

/* catalog_reads.c */
extern const struct consul_read consul_catalog_services, consul_catalog_service, consul_catalog_nodes,
    consul_catalog_node, consul_health_service, consul_health_checks, consul_health_node;
void consul_get_health_state(const struct consul_call *call);

/* agent_reads.c */
extern const struct consul_read consul_agent_self, consul_agent_members, consul_agent_services, consul_agent_checks,
    consul_agent_service, consul_agent_health_by_id, consul_agent_health_by_name, consul_status_leader,
    consul_status_peers, consul_catalog_datacenters;

#endif
