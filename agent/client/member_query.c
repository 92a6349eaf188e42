#include "agent/client/member_query.h"

#include "agent/client/member_list.h"

#include <string.h>

#define ANSWER_US 1000000 /* how long members can answer */

static bool on_reply(void *answers, const json_t *line) {
    const char *reply = member_text(line, "reply");
    if (strcmp(reply, "answer") == 0 || strcmp(reply, "silent") == 0) {
        json_put(answers, member_text(line, "address"), json_text(member_text(line, "answer")));
    }
    return true;
}

json_t *member_query_send(const struct client_options *options, const struct member_query *query, int *code,
                          struct error *error) {
    json_t *body = json_object(), *answers = json_object();
    json_put(body, "name", json_string(query->name));
    json_put(body, "payload", json_string(query->payload != NULL ? query->payload : ""));
    json_put(body, "names", query->names != NULL ? query->names : json_array());
    json_put(body, "timeout_s", json_seconds(ANSWER_US));
    if (!client_request_lines(options, "POST", "/v1/query", body, on_reply, answers, code, error)) {
        json_decref(answers);
        return NULL;
    }
    return answers;
}
