/* The routes that change this agent's services and checks, and its maintenance. */
#ifndef SELKIE_AGENT_CONSUL_REGISTRATION_H
#define SELKIE_AGENT_CONSUL_REGISTRATION_H

#include "agent/consul/call.h"

void consul_register_service(const struct consul_call *call);
void consul_deregister_service(const struct consul_call *call);
void consul_register_check(const struct consul_call *call);
void consul_deregister_check(const struct consul_call *call);

void consul_pass_check(const struct consul_call *call);
void consul_warn_check(const struct consul_call *call);
void consul_fail_check(const struct consul_call *call);
void consul_update_check(const struct consul_call *call);

void consul_set_service_maintenance(const struct consul_call *call);
void consul_set_node_maintenance(const struct consul_call *call);

void consul_reload(const struct consul_call *call);

#endif
