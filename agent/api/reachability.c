/* Tests which members this agent reaches. It pings all live members, and retries those that did not answer. */
#include "agent/api/member_table.h"
#include "agent/api/requests.h"
#include "agent/http/target.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <stdlib.h>
#include <string.h>

enum {
    TICK_MS = 50,
    ROUND_TICKS = 6,      /* how long a member has to answer */
    ROUNDS = 5,           /* how often a member is pinged */
    PINGS_PER_TICK = 200, /* so that the packets do not overflow the socket buffer */
    REQUESTS_MAX = 16
};

/* One test, and the requests that wait for it. */
struct reachability {
    uv_timer_t timer;
    struct member_table *targets; /* the result of each is its round-trip time */
    size_t answered;
    size_t next; /* the next member to ping in this round */
    unsigned round, ticks;
    struct http_request *requests[REQUESTS_MAX];
    size_t request_count;
};

/* ---- Finishing ---- */

static void free_check(uv_handle_t *timer) {
    free(timer->data);
}

static void describe_target(const struct member_table *targets, const struct member_row *target, json_t *object) {
    (void)targets;
    json_put(object, "status", json_string(selkie_member_status_name(target->status)));
    json_put(object, "reachable", json_boolean(target->answered));
    json_put(object, "rtt_s", json_incref(target->result));
}

static void finish(struct agent *agent) {
    struct reachability *check = agent->reachability;
    for (size_t i = 0; i < check->request_count; i++) {
        if (agent->is_leaving) {
            respond_error(check->requests[i], 503, "the agent is leaving the cluster");
        } else {
            member_table_respond(check->targets, check->requests[i], describe_target);
        }
    }
    member_table_release(check->targets);
    agent->reachability = NULL;
    check->timer.data = check;
    uv_close((uv_handle_t *)&check->timer, free_check);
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

void reachability_answered(struct agent *agent, const struct selkie_inet *address, uint64_t round_trip_us) {
    struct reachability *check = agent->reachability;
    struct member_row *target = check != NULL ? find_target(check, address) : NULL;
    if (target != NULL && !target->answered) {
        target->answered = true;
        target->result = json_seconds(round_trip_us);
        check->answered++;
    }
}

/* ---- Pinging ---- */

static void query_batch(struct agent *agent) {
    struct reachability *check = agent->reachability;
    for (unsigned asked = 0; asked < PINGS_PER_TICK && check->next < check->targets->count; check->next++) {
        if (!check->targets->rows[check->next].answered) {
            (void)selkie_node_ping(agent->member.node, &check->targets->rows[check->next].address);
            asked++;
        }
    }
}

static void on_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct reachability *check = agent->reachability;
    bool is_round_over = check->next == check->targets->count && check->ticks >= ROUND_TICKS;
    if (check->answered == check->targets->count || agent->is_leaving || (is_round_over && check->round == ROUNDS)) {
        finish(agent);
        return;
    }
    if (is_round_over) {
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
    check->round = 1;
    (void)uv_timer_init(&agent->loop, &check->timer);
    check->timer.data = agent;
    (void)uv_timer_start(&check->timer, on_tick, 0, TICK_MS);
    return check;
}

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
    struct reachability *check = agent->reachability;
    if (check->request_count == REQUESTS_MAX) {
        respond_error(request, 503, "too many requests of this kind are pending");
        return;
    }
    check->requests[check->request_count++] = request;
}
