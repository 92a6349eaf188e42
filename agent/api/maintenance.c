/* The route that begins and ends maintenance. */
#include "agent/maintenance.h"
#include "agent/api/requests.h"

/* Without a reason, maintenance that is on keeps its reason. */
static bool change_maintenance(struct agent *agent, const json_t *body, struct error *error) {
    const json_t *enabled = json_object_get(body, "enabled"), *reason = json_object_get(body, "reason");
    bool has_reason = reason != NULL && !json_is_null(reason);
    if (!json_is_boolean(enabled)) {
        return error_set(error, "\"enabled\" is expected: true or false");
    }
    if (has_reason && (!json_is_string(reason) || json_is_false(enabled))) {
        return error_set(error, "\"reason\" must be a string, and needs \"enabled\": true");
    }
    if (json_is_false(enabled)) {
        return maintenance_set(agent, NULL, error);
    }
    return has_reason ? maintenance_set(agent, json_string_value(reason), error)
                      : maintenance_is_on(agent) || maintenance_set(agent, "", error);
}

static json_t *describe_result(const struct agent *agent) {
    const char *reason = maintenance_reason(agent);
    bool is_volatile = reason != NULL && agent->options.snapshot[0] == '\0';
    json_t *object = json_object();
    json_put(object, "maintenance", reason != NULL ? json_text(reason) : json_null());
    json_put(object, "warning",
             is_volatile ? json_string("the agent has no --snapshot, so a restart ends the maintenance") : json_null());
    return object;
}

void post_maintenance(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"enabled", "reason", NULL};
    struct error error;
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    if (change_maintenance(agent, body, &error)) {
        respond(request, 200, describe_result(agent));
    } else {
        respond_error(request, agent->is_leaving ? 503 : 400, error.text);
    }
    json_decref(body);
}
