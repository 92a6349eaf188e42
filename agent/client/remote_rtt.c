/* Members answer the query `selkie:rtt`: src/node/queries/builtin/inspect.h says how. */
#include "agent/client/remote_rtt.h"

#include "agent/client/member_list.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS_ASKED = 15, PAYLOAD_SIZE = 1000 }; /* this many IPv6 addresses fit into a query */

struct answer {
    const json_t *origin;
    json_t *line; /* NULL: it gave none */
};

/* Several members can have one name. */
static bool on_reply(void *context, const json_t *line) {
    struct answer *answer = context;
    if (answer->line == NULL && strcmp(member_text(line, "address"), member_text(answer->origin, "address")) == 0) {
        answer->line = json_deep_copy(line);
    }
    return answer->line == NULL;
}

static json_t *describe_query(const json_t *origin, json_t **members, size_t count) {
    char payload[PAYLOAD_SIZE] = "";
    json_t *body = json_object(), *names = json_array();
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(payload);
        snprintf(payload + length, sizeof payload - length, "%s%s", i > 0 ? " " : "",
                 member_text(members[i], "address"));
    }
    if (*member_text(origin, "name") != '\0') {
        json_append(names, json_incref(json_object_get(origin, "name")));
    }
    json_put(body, "name", json_string("selkie:rtt"));
    json_put(body, "payload", json_string(payload));
    json_put(body, "names", names);
    return body;
}

/* Parses one word of the answer for each member. Returns false if the answer has another format. */
static bool parse_times(const char *text, json_t **members, size_t count) {
    for (size_t i = 0; i < count; i++) {
        char *end;
        unsigned long long us = strtoull(text, &end, 10);
        bool is_unknown = strncmp(text, "unknown", strlen("unknown")) == 0;
        end += is_unknown ? strlen("unknown") : 0;
        if (end == text || *end != (i + 1 < count ? ' ' : '\0')) {
            return false;
        }
        json_put(members[i], "rtt_s", us > 0 ? json_seconds(us) : json_null());
        text = end + (*end == ' ');
    }
    return true;
}

static bool query_batch(const struct client_options *options, const json_t *origin, json_t **members, size_t count,
                        int *code, struct error *error) {
    struct answer answer = {.origin = origin};
    json_t *body = describe_query(origin, members, count);
    if (!client_request_lines(options, "POST", "/v1/query", body, on_reply, &answer, code, error)) {
        return false;
    }
    const char *name = member_text(origin, "name"), *reply = member_text(answer.line, "reply");
    name = *name != '\0' ? name : member_text(origin, "address");
    bool is_silent = answer.line == NULL || strcmp(reply, "silent") == 0;
    bool good = !is_silent && parse_times(member_text(answer.line, "answer"), members, count);
    if (!good) {
        error_set(error,
                  is_silent ? "%s does not answer"
                            : "%s did not report its round-trip times: its version of selkie is too old",
                  name);
        *code = EXIT_FAILURE;
    }
    json_decref(answer.line);
    return good;
}

bool remote_rtt_get(const struct client_options *options, const json_t *origin, json_t **members, size_t count,
                    int *code, struct error *error) {
    for (size_t i = 0; i < count; i += MEMBERS_ASKED) {
        size_t some = count - i < MEMBERS_ASKED ? count - i : MEMBERS_ASKED;
        if (!query_batch(options, origin, members + i, some, code, error)) {
            return false;
        }
    }
    *code = EXIT_SUCCESS;
    return true;
}
