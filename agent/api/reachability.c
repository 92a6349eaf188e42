/* Tests which members this agent reaches. It pings all live members, and retries those that did not answer. */
#include "agent/api/requests.h"
#include "agent/events/describe.h"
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

struct target {
    struct selkie_inet address;
    json_t *description;
    bool answered;
};

/* One test, and the requests that wait for it. */
struct reachability {
    uv_timer_t timer;
    struct target *targets;
    size_t count, answered;
    size_t next; /* the next member to ping in this round */
    unsigned round, ticks;
    struct http_request *requests[REQUESTS_MAX];
    size_t request_count;
};

/* ---- Finishing ---- */

static void free_check(uv_handle_t *timer) {
    free(timer->data);
}

static void finish(struct agent *agent) {
    struct reachability *check = agent->reachability;
    json_t *members = json_array();
    for (size_t i = 0; i < check->count; i++) {
        json_append(members, check->targets[i].description);
    }
    for (size_t i = 0; i < check->request_count; i++) {
        if (agent->is_leaving) {
            respond_error(check->requests[i], 503, "the agent is leaving the cluster");
            continue;
        }
        json_t *object = json_object();
        json_put(object, "members", json_incref(members));
        respond(check->requests[i], 200, object);
    }
    json_decref(members);
    free(check->targets);
    agent->reachability = NULL;
    check->timer.data = check;
    uv_close((uv_handle_t *)&check->timer, free_check);
}

void reachability_answered(struct agent *agent, const struct selkie_inet *address, uint64_t round_trip_us) {
    struct reachability *check = agent->reachability;
    for (size_t i = 0; check != NULL && i < check->count; i++) {
        struct target *target = &check->targets[i];
        if (!target->answered && selkie_inet_same_address(&target->address, address)) {
            target->answered = true;
            check->answered++;
            json_put(target->description, "reachable", json_true());
            json_put(target->description, "rtt_s", json_seconds(round_trip_us));
            return;
        }
    }
}

/* ---- Pinging ---- */

static void query_batch(struct agent *agent) {
    struct reachability *check = agent->reachability;
    for (unsigned asked = 0; asked < PINGS_PER_TICK && check->next < check->count; check->next++) {
        if (!check->targets[check->next].answered) {
            (void)selkie_node_ping(agent->member.node, &check->targets[check->next].address);
            asked++;
        }
    }
}

static void on_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct reachability *check = agent->reachability;
    bool is_round_over = check->next == check->count && check->ticks >= ROUND_TICKS;
    if (check->answered == check->count || agent->is_leaving || (is_round_over && check->round == ROUNDS)) {
        finish(agent);
        return;
    }
    if (is_round_over) {
        check->round++;
        check->next = check->ticks = 0;
    }
    query_batch(agent);
    check->ticks += check->next == check->count;
}

static void add_target(struct reachability *check, size_t *capacity, const struct selkie_node_member *member) {
    check->targets = memory_for_one_more(check->targets, check->count, capacity, sizeof *check->targets);
    struct target *target = &check->targets[check->count++];
    *target = (struct target){.address = member->address, .description = json_object()};
    json_put(target->description, "name", json_text(member->name));
    json_put(target->description, "address", describe_address(&member->address));
    json_put(target->description, "status", json_string(selkie_member_status_name(member->status)));
    json_put(target->description, "reachable", json_false());
    json_put(target->description, "rtt_s", json_null());
}

static struct reachability *begin(struct agent *agent) {
    struct reachability *check = memory_zeroed(1, sizeof *check);
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    size_t capacity = 0;
    while (selkie_node_next(agent->member.node, &cursor, &member)) {
        if (!member.is_self && (member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT)) {
            add_target(check, &capacity, &member);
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
