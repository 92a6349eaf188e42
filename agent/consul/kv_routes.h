/* The routes below kv/. They see the shared entries of the store, except the reserved ones. */
#ifndef SELKIE_AGENT_CONSUL_KV_ROUTES_H
#define SELKIE_AGENT_CONSUL_KV_ROUTES_H

#include "agent/consul/call.h"

void consul_get_kv(const struct consul_call *call);
void consul_put_kv(const struct consul_call *call);
void consul_delete_kv(const struct consul_call *call);

#endif
