/* The reachability matrix: which member reaches which. Each member runs a test when it receives the query
 * `selkie:reach`; see src/node/queries/builtin/reach_query.h. */
#include "agent/api/member_table.h"
#include "agent/api/requests.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum { REQUESTS_MAX = 16 };

/* One query, and the requests that wait for its end. */
struct reachability_matrix {
    uint64_t query;
    /* The result of a row is an object: for each missed address, whether its packets arrive. The index has the results that
     * are not empty, by address. */
    struct member_table *members;
    struct http_request *requests[REQUESTS_MAX];
    size_t request_count;
};

/* ---- Finishing ---- */

/* Returns the members that this member does not reach. If a path is broken in one direction, pings fail at both ends,
 * but one end still receives the other's packets. */
static json_t *list_misses(const struct member_table *members, const struct member_row *row) {
    char self[SELKIE_INET_TEXT_SIZE];
    const char *address;
    json_t *misses = json_array(), *is_heard;
    selkie_inet_format(&row->address, self);
    json_object_foreach(row->result, address, is_heard) {
        if (!json_flag_of(json_object_get(members->index, address), self)) {
            json_append(misses, json_text(address));
        }
    }
    return misses;
}

static void describe_row(const struct member_table *members, const struct member_row *row, json_t *object) {
    json_put(object, "answered", json_boolean(row->answered));
    json_put(object, "misses", json_is_object(row->result) ? list_misses(members, row) : json_null());
}

static void end(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    agent->reachability_matrix = NULL;
    member_table_release(check->members);
    free(check);
}

static void answer(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    for (size_t i = 0; i < check->request_count; i++) {
        member_table_respond(check->members, check->requests[i], describe_row);
    }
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
    char address[SELKIE_INET_TEXT_SIZE];
    if (check == NULL || check->query != reply->query) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        answer(agent);
        return true;
    }
    struct member_row *row = member_table_add_reply(check->members, agent->member.node, reply);
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        row->result = read_misses(agent, reply);
    }
    if (json_object_size(row->result) > 0) {
        json_put(check->members->index, selkie_inet_format(&reply->member, address), json_incref(row->result));
    }
    return true;
}

/* ---- The request ---- */

/* In a large cluster, members spread their pings over a longer time to avoid bursts. The query ends early if all
 * members answer. */
static uint64_t choose_timeout(const struct agent *agent) {
    uint64_t others = selkie_active_count(selkie_node_engine(agent->member.node));
    return SELKIE_S(5) + SELKIE_MS(10) * min_u64(others, 1000);
}

void get_reachability_matrix(struct agent *agent, struct http_request *request) {
    if (agent->reachability_matrix == NULL) {
        struct reachability_matrix *check = memory_zeroed(1, sizeof *check);
        struct selkie_node_query query = {
            .struct_size = sizeof query, .name = "selkie:reach", .timeout_us = choose_timeout(agent)};
        check->members = member_table_new();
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
