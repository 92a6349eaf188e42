/* The reachability matrix: which member reaches which. Each member runs a test when it receives the query
 * `selkie:reach`; see src/node/queries/builtin/reach_query.h. */
#include "agent/api/api.h"
#include "agent/api/requests.h"
#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { REQUESTS_MAX = 16 };

/* One query, and the requests that wait for its end. */
struct reachability_matrix {
    uint64_t query;
    json_t *members; /* by address. "misses" is an object, too: whether packets of the missed member arrive */
    struct http_request *requests[REQUESTS_MAX];
    size_t request_count;
};

/* ---- Finishing ---- */

/* Returns the members that this member does not reach. If a path is broken in one direction, pings fail at both ends,
 * but one end still receives the other's packets. */
static json_t *list_misses(const json_t *members, const json_t *member) {
    const char *self = json_string_value(json_object_get(member, "address")), *address;
    json_t *misses = json_array(), *is_heard;
    json_object_foreach(json_object_get(member, "misses"), address, is_heard) {
        const json_t *other = json_object_get(members, address);
        if (!json_is_true(json_object_get(json_object_get(other, "misses"), self))) {
            json_append(misses, other != NULL ? json_incref(json_object_get(other, "address")) : json_text(address));
        }
    }
    return misses;
}

static json_t *describe_all(json_t *members) {
    json_t *list = json_array(), *member;
    const char *address;
    json_object_foreach(members, address, member) {
        json_t *described = json_copy(member);
        if (json_is_object(json_object_get(member, "misses"))) {
            json_put(described, "misses", list_misses(members, member));
        }
        json_append(list, described);
    }
    return list;
}

static void end(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    agent->reachability_matrix = NULL;
    json_decref(check->members);
    free(check);
}

static void answer(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    json_t *members = describe_all(check->members);
    for (size_t i = 0; i < check->request_count; i++) {
        json_t *object = json_object();
        json_put(object, "members", json_incref(members));
        respond(check->requests[i], 200, object);
    }
    json_decref(members);
    end(agent);
}

void reachability_matrix_stop(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    if (check != NULL) {
        for (size_t i = 0; i < check->request_count; i++) {
            respond_error(check->requests[i], 503, "the agent is leaving the cluster");
        }
        end(agent);
    }
}

/* ---- Answers of members ---- */

/* Members that failed or left are not reported: nobody reaches them. */
static bool is_active(const struct agent *agent, const struct selkie_inet *address) {
    struct selkie_node_member member;
    return selkie_node_find(agent->member.node, address, &member) &&
           (member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT);
}

/* Returns null for any other answer: a member whose version is not known yet may pass the query to its handlers. */
static json_t *read_misses(const struct agent *agent, const struct selkie_node_reply *reply) {
    struct selkie_inet address;
    char *text = memory_zeroed(1, reply->answer_size + 1), *rest;
    memcpy(text, reply->answer, reply->answer_size);
    const char *word = strtok_r(text, " ", &rest);
    bool good = word != NULL && strcmp(word, "silent:") == 0;
    json_t *misses = json_object();
    while (good && (word = strtok_r(NULL, " ", &rest)) != NULL) {
        bool is_heard = *word == '<';
        good = selkie_inet_parse(&address, word + is_heard);
        if (good && is_active(agent, &address)) {
            json_put(misses, word + is_heard, json_boolean(is_heard));
        }
    }
    free(text);
    if (!good) {
        json_decref(misses);
        return json_null();
    }
    return misses;
}

bool reachability_matrix_replied(struct agent *agent, const struct selkie_node_reply *reply) {
    struct reachability_matrix *check = agent->reachability_matrix;
    struct selkie_node_member member;
    char address[SELKIE_INET_TEXT_SIZE];
    if (check == NULL || check->query != reply->query) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        answer(agent);
        return true;
    }
    bool is_known = selkie_node_find(agent->member.node, &reply->member, &member);
    json_t *object = json_object();
    json_put(object, "name", json_text(is_known ? member.name : ""));
    json_put(object, "address", describe_address(&reply->member));
    json_put(object, "answered", json_boolean(reply->kind != SELKIE_REPLY_SILENT));
    json_put(object, "misses", reply->kind == SELKIE_REPLY_ANSWER ? read_misses(agent, reply) : json_null());
    json_put(check->members, selkie_inet_format(&reply->member, address), object);
    return true;
}

/* ---- The request ---- */

/* In a large cluster, members spread their pings over a longer time to avoid bursts. The query ends early if all
 * members answer. */
static uint64_t choose_timeout(const struct agent *agent) {
    uint64_t others = selkie_active_count(selkie_node_engine(agent->member.node));
    return SELKIE_S(5) + SELKIE_MS(10) * (others < 1000 ? others : 1000);
}

void get_reachability_matrix(struct agent *agent, struct http_request *request) {
    if (agent->reachability_matrix == NULL) {
        struct reachability_matrix *check = memory_zeroed(1, sizeof *check);
        struct selkie_node_query query = {
            .struct_size = sizeof query, .name = "selkie:reach", .timeout_us = choose_timeout(agent)};
        check->members = json_object();
        agent->reachability_matrix = check;
        int failed = selkie_node_send_query(agent->member.node, &query, &check->query);
        if (failed != 0) {
            end(agent);
            respond_error(request, status_of(failed), selkie_node_strerror(failed));
            return;
        }
    }
    struct reachability_matrix *check = agent->reachability_matrix;
    if (check->request_count == REQUESTS_MAX) {
        respond_error(request, 503, "too many requests of this kind are pending");
        return;
    }
    check->requests[check->request_count++] = request;
}
