/* The reads that always answer: agent/, status/ and catalog/datacenters. */
#ifndef SELKIE_AGENT_CONSUL_AGENT_READS_H
#define SELKIE_AGENT_CONSUL_AGENT_READS_H

#include "agent/consul/reads.h"

extern const struct consul_read consul_agent_self, consul_agent_members, consul_agent_services, consul_agent_checks,
    consul_agent_service, consul_agent_health_by_id, consul_agent_health_by_name, consul_status_leader,
    consul_status_peers, consul_catalog_datacenters;

#endif
