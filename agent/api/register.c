/* Routes that register and deregister instances at run time. */
#include "agent/api/clients.h"
#include "agent/api/requests.h"
#include "agent/registry/registry.h"
#include "agent/rights.h"
#include "agent/services/lost.h"
#include "cli/memory.h"

#include <stdlib.h>

/* A response that waits until the change is on disk. */
struct pending_response {
    struct http_request *request;
    json_t *object;
};

/* The change is in effect either way: a full disk must not keep a dead instance in DNS, or a new instance out. */
static void on_stored(void *context, const char *problem) {
    struct pending_response *pending = context;
    json_put(pending->object, "warning", json_text_or_null(problem));
    respond(pending->request, 200, pending->object);
    free(pending);
}

static void respond_when_stored(struct agent *agent, struct http_request *request, json_t *object) {
    struct pending_response *pending = memory_zeroed(1, sizeof *pending);
    *pending = (struct pending_response){.request = request, .object = object};
    registry_wait_until_stored(agent, on_stored, pending);
}

/* Returns the body, or NULL after an error response. */
static json_t *read_change(const struct agent *agent, struct http_request *request, const char *const *fields) {
    if (agent->is_leaving) {
        respond_error(request, 503, "the agent is leaving: try again when it has restarted");
        return NULL;
    }
    return read_object(request, fields);
}

void post_register(struct agent *agent, struct http_request *request) {
    struct definition definition;
    struct error error;
    char id[INSTANCE_ID_SIZE];
    json_t *body = read_change(agent, request, NULL);
    if (body == NULL) {
        return;
    }
    bool is_valid = definition_read(&definition, body, &error);
    json_decref(body);
    if (!is_valid) {
        respond_error(request, 400, error.text);
        return;
    }
    if (!clients_admit_registration(request, &definition)) {
        return;
    }
    const char *service = definition.spec.id.service;
    if (definition.is_resumed /* its command still runs, and returns with the next credential */
            ? !rights_require(agent_rights(agent), "service:", service, &error)
            : !agent_require(agent, "service:", service, &error)) {
        respond_error(request, 403, error.text);
        return;
    }
    instance_id_format(&definition.spec.id, id);
    const struct requester requester = requester_of(request); /* a stream may release the request at once */
    enum registry_result result = registry_add(agent, &definition, request, &error);
    if (result == REGISTRY_CHANGED) {
        clients_record_change(agent, requester, id);
    }
    if (result == REGISTRY_REFUSED || result == REGISTRY_CONFLICT) {
        respond_error(request, result == REGISTRY_CONFLICT ? 409 : 400, error.text);
    } else if (!definition.is_attached) {
        json_t *object = json_object();
        json_put(object, "id", json_text(id));
        json_put(object, "renewed", json_boolean(result == REGISTRY_RENEWED));
        respond_when_stored(agent, request, object);
    }
}

static void explain_unregistered(const struct agent *agent, const struct instance_id *id, struct error *error) {
    char text[INSTANCE_ID_SIZE];
    json_t *lost = lost_list(agent, &(struct service_filter){.name = id->service});
    json_t *selected = service_select(lost, id);
    const json_t *instance = json_array_get(selected, 0);
    const char *member = json_string_value(json_object_get(instance, "member"));
    instance_id_format(id, text);
    if (member != NULL) {
        error_set(error,
                  "%s is a lost instance of %s: deregister %s on that member, or forget all lost instances of the "
                  "service with `selkie deregister %s`",
                  text, member, json_text_of(instance, "id"), id->service);
    } else {
        error_set(error,
                  "%s is not registered with this agent: `selkie services` lists the instances, and only a reload "
                  "removes those of the settings",
                  text);
    }
    json_decref(selected);
    json_decref(lost);
}

static void deregister(struct agent *agent, struct http_request *request, const struct instance_id *id) {
    struct error error;
    char text[INSTANCE_ID_SIZE];
    bool was_stored;
    json_t *object = json_object(), *removed = registry_remove(agent, id, &was_stored);
    const bool may_forget = agent_require(agent, "service:", id->service, &error);
    const size_t forgotten = may_forget ? lost_forget(agent, id, client_socket_of(request) != NULL) : 0;
    json_put(object, "removed", removed);
    json_put(object, "forgotten", json_count(forgotten));
    json_put(object, "warning", json_null());
    if (json_array_size(removed) > 0 || forgotten > 0) {
        clients_record_change(agent, requester_of(request), instance_id_format(id, text));
    }
    if (json_array_size(removed) == 0 && forgotten == 0) {
        json_decref(object);
        if (may_forget) {
            explain_unregistered(agent, id, &error);
        }
        respond_error(request, may_forget ? 404 : 403, error.text);
    } else if (was_stored) {
        respond_when_stored(agent, request, object);
    } else {
        respond(request, 200, object);
    }
}

void post_deregister(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"service", NULL};
    struct instance_id id;
    struct error error;
    json_t *body = read_change(agent, request, fields);
    if (body == NULL) {
        return;
    }
    const char *text = json_string_value(json_object_get(body, "service"));
    if (text == NULL) {
        respond_error(request, 400, "\"service\" is expected: NAME, NAME:PORT or NAME:ADDRESS:PORT");
    } else if (!instance_id_read(&id, text, &error)) {
        respond_error(request, 400, error.text);
    } else if (clients_admit_deregistration(request, text)) {
        deregister(agent, request, &id);
    }
    json_decref(body);
}
