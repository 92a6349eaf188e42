/* Responses to writes of the key-value store.
 *
 * Consul's clients rely on an acknowledged write: it survives a crash, and a later request at any agent sees it. So the
 * response waits for the store's confirmation. That wait is short, and its timeout is no error, because the store
 * accepts writes in a network partition and beside a faulty member. */
#ifndef SELKIE_AGENT_CONSUL_CONFIRMATIONS_H
#define SELKIE_AGENT_CONSUL_CONFIRMATIONS_H

#include "agent/consul/consul.h"

/* Call this after a successful write. The request keeps its server's slot, which limits how many are waiting. */
void consul_respond_when_confirmed(struct consul *consul, struct http_request *request);

/* Responds to all writes that are still waiting. */
void consul_stop_confirmations(struct consul *consul);

#endif
