#include "agent/api/requests.h"

#include <string.h>

void respond_to_change(struct agent *agent, struct http_request *request, const char *const *fields,
                       bool (*apply)(struct change_request *change)) {
    struct change_request change = {.agent = agent, .body = read_object(request, fields), .status = 400};
    if (change.body == NULL) {
        return;
    }
    change.result = json_object();
    if (apply(&change)) {
        respond(request, 200, change.result);
    } else {
        json_decref(change.result);
        respond_error(request, agent->context.is_leaving ? 503 : change.status, change.error.text);
    }
    json_decref(change.body);
}

json_t *read_change(const struct agent *agent, struct http_request *request, const char *const *fields) {
    if (agent->context.is_leaving) {
        respond_error(request, 503, "the agent is leaving: try again when it has restarted");
        return NULL;
    }
    return read_object(request, fields);
}

bool read_true_or_false(const char *name, const char *value, bool *flag, struct error *error) {
    *flag = strcmp(value, "true") == 0;
    return *flag || strcmp(value, "false") == 0 || error_set(error, "%s=%s: true or false is expected", name, value);
}
