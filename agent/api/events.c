/* Requests that send events. */
#include "agent/api/requests.h"

/* Returns the status of the response. */
static unsigned send_event(struct agent *agent, const json_t *body, struct error *error) {
    const json_t *name = json_object_get(body, "name"), *payload = json_object_get(body, "payload");
    if (json_string_length(name) == 0) {
        error_set(error, "\"name\" is expected: the name of the event");
        return 400;
    }
    if (payload != NULL && !json_is_string(payload)) {
        error_set(error, "\"payload\" is not a string");
        return 400;
    }
    int failed = selkie_node_send_event(agent->member.node, json_string_value(name), json_string_value(payload),
                                        json_string_length(payload));
    if (failed == SELKIE_NODE_E_INVALID) {
        error_set(error, "an event name is at most 255 bytes of text without control characters");
    } else if (failed != 0) {
        error_set(error, "%s", selkie_node_strerror(failed));
    }
    return failed == 0 ? 200 : status_of(failed);
}

void post_event(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"name", "payload", NULL};
    struct error error;
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    unsigned status = send_event(agent, body, &error);
    if (status == 200) {
        respond(request, 200, json_object());
    } else {
        respond_error(request, status, error.text);
    }
    json_decref(body);
}
