/* Leader election: who leads, and raising the term. */
#include "agent/api/requests.h"
#include "agent/events/describe.h"

#include <inttypes.h>

static json_t *describe_leader(const selkie_node *node, const struct selkie_node_leader *leader) {
    const struct agent_event event = agent_event_from_leader(node, leader);
    json_t *object = describe_member(&event.member);
    json_put(object, "term", json_count(leader->term));
    return object;
}

void get_leader(struct agent *agent, struct http_request *request) {
    const selkie_node *node = agent->member.node;
    const struct agent_options *options = &agent->options;
    struct selkie_node_leader leader;
    json_t *object = json_object();
    json_put(object, "leader", selkie_node_leader(node, &leader) ? describe_leader(node, &leader) : json_null());
    json_put(object, "can_lead", json_count(selkie_node_leader_candidates(node)));
    json_put(object, "voters", json_count(selkie_node_leader_voters(node)));
    json_put(object, "quorum", options->lead && options->quorum > 0 ? json_count(options->quorum) : json_null());
    respond(request, 200, object);
}

void post_raise_term(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"term", NULL};
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return;
    }
    json_int_t term = json_integer_value(json_object_get(body, "term"));
    json_decref(body);
    if (term < 1 || (uint64_t)term > SELKIE_NODE_RAISED_TERM_MAX) {
        struct error error;
        error_set(&error, "\"term\" is expected: an integer from 1 to %" PRIu64, SELKIE_NODE_RAISED_TERM_MAX);
        respond_error(request, 400, error.text);
        return;
    }
    int failed = selkie_node_raise_term(agent->member.node, (uint64_t)term);
    if (failed != 0) {
        respond_error(request, status_of(failed), selkie_node_strerror(failed));
        return;
    }
    log_write(&agent->options.log, SELKIE_LOG_INFO, "asked to raise the term above %" JSON_INTEGER_FORMAT, term);
    respond(request, 200, json_object());
}
