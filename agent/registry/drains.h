/* Keeps a drain with its owner across a restart. The node's snapshot has drains without an owner, so the file of
 * registrations says which of them are those of client sockets. The registry takes these away from the node at the
 * start, and holds them until their instances return. It also holds a drain of the operator while a client has the
 * instance. After a crash between the two writes, the drain of an attached instance counts as the operator's. `held` is an object that only these functions use. */
#ifndef SELKIE_AGENT_REGISTRY_DRAINS_H
#define SELKIE_AGENT_REGISTRY_DRAINS_H

#include "agent/registry/definition.h"
#include "selkie/node.h"

struct agent;

bool drains_is_drained(const selkie_node *node, const struct instance_id *id);

/* Makes the node forget the drains of these instances of client sockets, and holds those that have not ended under
 * version 0.3. Restore the states first (services/states.h). */
void drains_take(json_t *held, struct agent *agent, const json_t *instances);

/* Appends the held drains of clients to the list, so that they outlast a further restart. */
void drains_list_held(json_t *held, const selkie_node *node, json_t *instances);

void drains_hold(json_t *held, const struct instance_id *id, bool is_client);
bool drains_is_held(const json_t *held, const struct instance_id *id, bool is_client);
void drains_release(json_t *held, const struct instance_id *id, bool is_client);

#endif
