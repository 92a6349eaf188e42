/* The instances that clients have registered at run time, and how long each lasts: until it is deregistered, until its
 * TTL expires, or as long as a connection. All but the last kind are stored next to the snapshot. */
#ifndef SELKIE_AGENT_REGISTRY_REGISTRY_H
#define SELKIE_AGENT_REGISTRY_REGISTRY_H

#include "agent/base/writer.h"
#include "agent/http/server.h"
#include "agent/instances/result.h"
#include "agent/registry/definition.h"

struct agent;

/* Registers the stored instances. Problems are logged, and do not keep the agent from starting. */
void registry_restore(struct agent *agent);

/* Registers the stored instances that could not be restored, if new settings or a new credential allow it. */
void registry_retry(struct agent *agent);

/* Call it before the node has instances, so that none of the operator's inherits the drain of a client. It also
 * restores their states (services/states.h). */
void registry_take_drains(struct agent *agent);

/* Call it after a drain or an undrain. It also saves the states. */
void registry_save_drains(struct agent *agent);

/* Adds, replaces or renews a registration. For an attached registration, success takes over `request` and answers it
 * with a stream; otherwise `request` is not used. *is_renewal: the same definition was registered already. */
enum service_result registry_add(struct agent *agent, const struct definition *definition, struct http_request *request,
                                 bool *is_renewal, struct error *error);

/* Removes one registration, or else all with this name or endpoint. Returns the list of their ids. *was_stored says
 * whether that changes the file. */
json_t *registry_remove(struct agent *agent, const struct instance_id *id, bool *was_stored);

/* Ends the registrations of client sockets whose instances a change has evicted (services.h), and tells their clients. */
void registry_remove_evicted(struct agent *agent);

/* Returns NULL if the instance is not registered. *is_offered is false then, and if it could not be restored. The result is in `buffer`, and valid until the next change. */
const struct definition *registry_find(struct agent *agent, const struct instance_id *id, struct definition *buffer,
                                       bool *is_offered);

/* Adds up `measure` over the registrations of a client socket. */
size_t registry_sum(struct agent *agent, const char *client_socket, size_t (*measure)(const struct definition *));

/* Calls `done` once, now or later: with NULL when the registrations are on disk, or else with the reason. */
void registry_wait_until_stored(struct agent *agent, writer_done *done, void *context);

/* The agent has left. Ends the streams and frees everything, but removes nothing from the node or the file. */
void registry_stop(struct agent *agent);

#endif
