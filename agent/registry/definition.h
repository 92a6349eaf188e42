/* What a client asks to register: the body of POST /v1/register (docs/api.md). */
#ifndef SELKIE_AGENT_REGISTRY_DEFINITION_H
#define SELKIE_AGENT_REGISTRY_DEFINITION_H

#include "agent/http/control_socket.h"
#include "agent/instances/instance.h"
#include "cli/json.h"

#define DEFINITION_TTL_MIN_US 1000000

struct definition {
    struct instance_spec spec;
    uint64_t ttl_us;   /* 0: it does not expire */
    bool is_attached;  /* it lasts as long as the client's connection, and is not stored */
    bool is_resumed;   /* it was registered with the previous run of the agent, so it may still be draining */
    bool reports_loss; /* if its connection closes before it is deregistered, the instance is lost */
    /* The path of the client socket that owns it; "": the control socket. No field of a request sets it. */
    char client_socket[SOCKET_PATH_SIZE];
};

/* Reads and validates a JSON object. After success, the caller frees `spec`. */
bool definition_read(struct definition *definition, json_t *object, struct error *error);

/* Returns the object that definition_read reads. */
json_t *definition_describe(const struct definition *definition);

/* Reads the field `ttl_s`, whose value may be missing or null. */
bool definition_read_ttl(const json_t *value, uint64_t *ttl_us, struct error *error);

#endif
