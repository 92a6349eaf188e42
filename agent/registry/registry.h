/* How long registrations last: until they are deregistered, until their TTL expires, or as long as a connection. The
 * registry also keeps the table of own instances in a file next to the snapshot. */
#ifndef SELKIE_AGENT_REGISTRY_REGISTRY_H
#define SELKIE_AGENT_REGISTRY_REGISTRY_H

#include "agent/definitions/definition.h"
#include "agent/http/server.h"
#include "agent/registry/file.h"
#include "agent/services/services.h"

struct registry_host {
    void *context;
    void (*published)(void *context); /* member data or records may have changed. Not called while the agent starts */
    void (*lost)(void *context, const struct own_instance *instance, const char *cause); /* before it is removed */
};

struct registry {
    const struct agent_context *context;
    struct services *services;
    struct registry_host host;
    struct registry_file *file;
    uint64_t expiry_due_ms;    /* while the timer runs */
    uint64_t reviewed_ms;      /* when it last looked at all TTLs */
    uint64_t refused_until_ms; /* until then, a running command counts as refused: it keeps trying to register again */
    uv_timer_t expiry;
    bool holds_states; /* own_states_expire is still to come */
};

/* Reads the file. Call it before the table has instances. */
struct registry *registry_new(struct services *services, struct registry_host host);

/* Commits the settings, and registers the stored instances. Problems are logged, and do not keep the agent from
 * starting. */
void registry_restore(struct registry *registry);

/* Registers the inactive instances, if new settings or a new credential allow it. Adds a warning for each that stays
 * inactive. */
void registry_retry_inactive(struct registry *registry, struct origins *origins);

/* Adds, replaces or renews a registration. For an attached registration, success takes over `request` and answers it
 * with a stream; otherwise `request` is not used. *is_renewal: the same definition was registered already. */
enum service_result registry_add(struct registry *registry, const struct definition *definition,
                                 struct http_request *request, bool *is_renewal, struct error *error);

/* Removes one registration, or else all with this name or endpoint. Returns the list of their ids. *was_stored says
 * whether that changes the file. */
json_t *registry_remove(struct registry *registry, const struct instance_id *id, bool *was_stored);

/* Returns NULL if the instance is not registered. *is_offered is false then, and if it could not be restored. The result
 * is valid until the next change. */
const struct definition *registry_find(const struct registry *registry, const struct instance_id *id, bool *is_offered);

/* Adds up `measure` over the registrations of a client socket. */
size_t registry_sum(const struct registry *registry, const char *client_socket,
                    size_t (*measure)(const struct definition *));

/* The agent has left. Ends the streams and frees the registry, but removes nothing from the node or the file. */
void registry_stop(struct registry *registry);

#endif
