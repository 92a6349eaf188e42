/* Tests which members this agent reaches. It pings all live members, and retries those that did not answer. Then
 * it does the same with full-size packets, for those that did. */
#include "agent/api/api.h"
#include "agent/api/member_table.h"
#include "agent/api/requests.h"
#include "agent/base/handle.h"
#include "agent/base/rights.h"
#include "agent/http/pending.h"
#include "agent/http/target.h"
#include "base/minmax.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <stdlib.h>
#include <string.h>

enum {
    TICK_MS = 50,
    ROUND_TICKS = 6,      /* how long a member has to answer */
    ROUNDS = 5,           /* how often a member is pinged with each size */
    PINGS_PER_TICK = 200, /* so that the packets do not overflow the socket buffer */
    FULL_SIZE_PINGS_PER_TICK = 100,
    REQUESTS_MAX = 16
};

static const char too_many[] = "too many requests of this kind are pending";
static const char leaving[] = "the agent is leaving the cluster";

/* One test, and the requests that wait for it. */
struct reachability {
    uv_timer_t timer;
    /* The result of a row is the round-trip time of a small ping. `answered` refers to the current size. */
    struct member_table *targets;
    size_t awaited; /* members that owe an answer */
    bool is_full_size;
    size_t next; /* the next member to ping in this round */
    unsigned round, ticks;
    struct list requests; /* pending.h */
};

/* ---- Finishing ---- */

static void describe_target(const struct member_table *targets, const struct member_row *target, json_t *object) {
    (void)targets;
    json_put(object, "status", json_string(selkie_member_status_name(target->status)));
    json_put(object, "reachable", json_boolean(json_is_number(target->result)));
    json_put(object, "rtt_s", json_incref(target->result));
    json_put(object, "full_size", json_boolean(target->answered));
}

static void finish(struct agent *agent) {
    struct reachability *check = agent->reachability;
    if (agent->context.is_leaving) {
        pending_refuse_all(&check->requests, 503, leaving);
    }
    while (!list_is_empty(&check->requests)) {
        member_table_respond(check->targets, pending_pop(&check->requests), describe_target);
    }
    member_table_release(check->targets);
    agent->reachability = NULL;
    check->timer.data = check;
    uv_close((uv_handle_t *)&check->timer, free_handle_data);
}

/* Answers belong to the latest pings, so the search goes backwards from there. Returns NULL for other addresses. */
static struct member_row *find_target(const struct reachability *check, const struct selkie_inet *address) {
    size_t count = check->targets->count;
    for (size_t i = 1; i <= count; i++) {
        struct member_row *target = &check->targets->rows[(check->next + count - i) % count];
        if (selkie_inet_same_address(&target->address, address)) {
            return target;
        }
    }
    return NULL;
}

static bool is_awaited(const struct reachability *check, const struct member_row *target) {
    return !target->answered && (!check->is_full_size || json_is_number(target->result));
}

/* Returns NULL unless the answer was awaited. */
static struct member_row *count_answer(struct reachability *check, const struct selkie_inet *address,
                                       bool is_full_size) {
    struct member_row *target =
        check != NULL && check->is_full_size == is_full_size ? find_target(check, address) : NULL;
    if (target == NULL || !is_awaited(check, target)) {
        return NULL;
    }
    target->answered = true;
    check->awaited--;
    return target;
}

void reachability_answered(struct agent *agent, const struct selkie_inet *address, uint64_t round_trip_us) {
    struct member_row *target = count_answer(agent->reachability, address, false);
    if (target != NULL) {
        target->result = json_seconds(round_trip_us);
    }
}

void reachability_answered_full_size(struct agent *agent, const struct selkie_inet *address) {
    (void)count_answer(agent->reachability, address, true);
}

/* ---- Pinging ---- */

static void query_batch(struct agent *agent) {
    struct reachability *check = agent->reachability;
    const bool is_small = !check->is_full_size;
    unsigned budget = is_small ? PINGS_PER_TICK : FULL_SIZE_PINGS_PER_TICK;
    for (; budget > 0 && check->next < check->targets->count; check->next++) {
        const struct member_row *target = &check->targets->rows[check->next];
        if (is_awaited(check, target)) {
            (void)(is_small ? selkie_node_ping : selkie_node_ping_full_size)(agent->member.node, &target->address);
            budget--;
        }
    }
}

static void switch_to_full_size(struct reachability *check) {
    for (size_t i = 0; i < check->targets->count; i++) {
        check->targets->rows[i].answered = false;
    }
    check->awaited = check->targets->count - check->awaited;
    check->is_full_size = true;
    check->round = 0;
}

static void on_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct reachability *check = agent->reachability;
    const bool is_round_over = check->next == check->targets->count && check->ticks >= ROUND_TICKS;
    const bool is_size_done = check->awaited == 0 || (is_round_over && check->round == ROUNDS);
    const bool is_last_size = check->is_full_size || check->awaited == check->targets->count; /* or nobody answered */
    if (agent->context.is_leaving || (is_size_done && is_last_size)) {
        finish(agent);
        return;
    }
    if (is_size_done) {
        switch_to_full_size(check);
    }
    if (is_size_done || is_round_over) {
        check->round++;
        check->next = check->ticks = 0;
    }
    query_batch(agent);
    check->ticks += check->next == check->targets->count;
}

static struct reachability *begin(struct agent *agent) {
    struct reachability *check = memory_zeroed(1, sizeof *check);
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    check->targets = member_table_new();
    while (selkie_node_next(agent->member.node, &cursor, &member)) {
        if (!member.is_self && (member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT)) {
            (void)member_table_add(check->targets, &member);
        }
    }
    check->awaited = check->targets->count;
    check->round = 1;
    (void)uv_timer_init(&agent->loop, &check->timer);
    check->timer.data = agent;
    (void)uv_timer_start(&check->timer, on_tick, 0, TICK_MS);
    return check;
}

/* ---- The matrix ----
 *
 * Which member reaches which. Each member runs a test when it receives the query `selkie:reach`; see
 * src/node/queries/builtin/reach_query.h. */

/* One query, and the requests that wait for its end. */
struct reachability_matrix {
    uint64_t query;
    /* The result of a row is an object. Its "silent" says for each missed address whether its packets arrive, and its
     * "full_size" lists the addresses that only small packets reach. The index has each "silent", by address. */
    struct member_table *members;
    struct list requests; /* pending.h */
};

/* ---- The matrix: finishing ---- */

/* If a path is broken in one direction, pings fail at both ends, but one end still receives the other's packets. So it
 * takes the results of both ends to name the direction. If the other end has not reported and is not heard either, it
 * may be down, or only its own packets may be lost: it is `unheard`, and not among the `misses`. */
static void describe_silent(const struct member_table *members, const struct member_row *row, json_t *object) {
    char self[SELKIE_INET_TEXT_SIZE];
    const char *address;
    json_t *misses = json_array(), *unheard = json_array(), *is_heard;
    selkie_inet_format(&row->address, self);
    json_t *silent = json_object_get(row->result, "silent");
    json_object_foreach(silent, address, is_heard) {
        const json_t *silent_there = json_object_get(members->index, address);
        if (silent_there == nullptr && !json_is_true(is_heard)) {
            json_append(unheard, json_text(address));
        } else if (!json_flag_of(silent_there, self)) {
            json_append(misses, json_text(address));
        }
    }
    json_put(object, "misses", misses);
    json_put(object, "unheard", unheard);
}

static void describe_row(const struct member_table *members, const struct member_row *row, json_t *object) {
    json_put(object, "answered", json_boolean(row->answered));
    if (json_is_object(row->result)) {
        describe_silent(members, row, object);
    } else {
        json_put(object, "misses", json_null());
        json_put(object, "unheard", json_null());
    }
    json_t *full_size = json_object_get(row->result, "full_size");
    json_put(object, "full_size_misses", full_size != NULL ? json_incref(full_size) : json_null());
}

static void free_matrix(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    agent->reachability_matrix = NULL;
    member_table_release(check->members);
    free(check);
}

static void respond_with_matrix(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    while (!list_is_empty(&check->requests)) {
        member_table_respond(check->members, pending_pop(&check->requests), describe_row);
    }
    free_matrix(agent);
}

void reachability_matrix_stop(struct agent *agent) {
    struct reachability_matrix *check = agent->reachability_matrix;
    if (check != NULL) {
        pending_refuse_all(&check->requests, 503, leaving);
        free_matrix(agent);
    }
}

/* ---- The matrix: answers of members ---- */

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
    json_t *result = json_object(), *silent = json_object(), *full_size = NULL;
    json_put(result, "silent", silent);
    while (good && (word = strtok_r(NULL, " ", &rest)) != NULL) {
        const bool is_heard = *word == '<';
        if (strcmp(word, "full-size:") == 0) {
            full_size = json_array();
            json_put(result, "full_size", full_size);
        } else if (!selkie_inet_parse(&address, word + is_heard)) {
            good = false;
        } else if (is_active(agent, &address) && full_size != NULL) {
            json_append(full_size, json_text(word + is_heard));
        } else if (is_active(agent, &address)) {
            json_put(silent, word + is_heard, json_boolean(is_heard));
        }
    }
    free(text);
    if (!good) {
        json_decref(result);
        return json_null();
    }
    return result;
}

bool reachability_matrix_replied(struct agent *agent, const struct selkie_node_reply *reply) {
    struct reachability_matrix *check = agent->reachability_matrix;
    char address[SELKIE_INET_TEXT_SIZE];
    if (check == NULL || check->query != reply->query) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        respond_with_matrix(agent);
        return true;
    }
    struct member_row *row = member_table_add_reply(check->members, agent->member.node, reply);
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        row->result = read_misses(agent, reply);
    }
    json_t *silent = json_object_get(row->result, "silent");
    if (silent != nullptr) {
        json_put(check->members->index, selkie_inet_format(&reply->member, address), json_incref(silent));
    }
    return true;
}

/* In a large cluster, members spread their pings over a longer time to avoid bursts. The query ends early if all
 * members answer. */
static uint64_t choose_timeout(const struct agent *agent) {
    uint64_t others = selkie_active_count(selkie_node_engine(agent->member.node));
    return SELKIE_S(5) + SELKIE_MS(10) * min_u64(others, 1000);
}

/* A query without targets ends before the node returns, which frees the matrix. So the request is added first. */
static void start_matrix(struct agent *agent, struct http_request *request) {
    struct reachability_matrix *check = memory_zeroed(1, sizeof *check);
    const struct selkie_node_query query = {.struct_size = sizeof query,
                                            .name = "selkie:reach",
                                            .payload = "full-size",
                                            .payload_size = strlen("full-size"),
                                            .timeout_us = choose_timeout(agent)};
    check->members = member_table_new();
    pending_add(&check->requests, request);
    agent->reachability_matrix = check;
    const int failed = selkie_node_send_query(agent->member.node, &query, &check->query);
    if (failed != 0) {
        pending_refuse_all(&check->requests, status_of(failed), own_strerror(agent->member.node, failed));
        free_matrix(agent);
    }
}

static void get_reachability_matrix(struct agent *agent, struct http_request *request) {
    struct reachability_matrix *check = agent->reachability_matrix;
    if (check == NULL) {
        start_matrix(agent, request);
    } else if (pending_require_slot(&check->requests, REQUESTS_MAX, request, too_many)) {
        pending_add(&check->requests, request);
    }
}

/* ---- The route ---- */

/* `?from=all` runs the test from every member. */
static bool read_from(char *query, bool *from_all, struct error *error) {
    static const char *const names[] = {"from", NULL};
    const char *name, *value;
    bool good = true;
    while (good && http_target_next(&query, &name, &value)) {
        if (strcmp(name, "from") != 0) {
            good = suggestion_refuse("parameter", name, names, error);
        } else {
            *from_all = strcmp(value, "all") == 0;
            good = *from_all || error_set(error, "from=%s is not supported: from=all is expected", value);
        }
    }
    return good;
}

void get_reachability(struct agent *agent, struct http_request *request) {
    struct error error;
    bool from_all = false;
    char *query = memory_copy(request->query);
    bool good = read_from(query, &from_all, &error);
    free(query);
    if (!good) {
        respond_error(request, 400, error.text);
        return;
    }
    if (from_all) {
        get_reachability_matrix(agent, request);
        return;
    }
    if (agent->reachability == NULL) {
        agent->reachability = begin(agent);
    }
    if (pending_require_slot(&agent->reachability->requests, REQUESTS_MAX, request, too_many)) {
        pending_add(&agent->reachability->requests, request);
    }
}
