#include "agent/api/requests.h"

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
