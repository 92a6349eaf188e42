/* Checks whether all members have the same view of the membership. Their answers are cached for a few seconds, so that
 * many clients cause no more traffic than one. */
#include "agent/api/api.h"
#include "agent/api/requests.h"
#include "agent/events/describe.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum {
    TICK_MS = 100,
    ANSWER_MS = 3000,  /* how long members can answer */
    ANSWER_TICKS = 40, /* after these ticks, respond without waiting for the end of the query */
    KEPT_TICKS = 50,
    REQUESTS_MAX = 64,
    VIEW_LENGTH = 16
};

struct views {
    uv_timer_t timer;
    uint64_t query;
    json_t *members;
    struct http_request *requests[REQUESTS_MAX]; /* pending */
    size_t request_count;
    unsigned ticks;
    bool is_complete;
};

static void free_views(uv_handle_t *timer) {
    struct views *views = timer->data;
    json_decref(views->members);
    free(views);
}

static void end(struct agent *agent) {
    struct views *views = agent->views;
    agent->views = NULL;
    views->timer.data = views;
    uv_close((uv_handle_t *)&views->timer, free_views);
}

static void answer(const struct views *views, struct http_request *request) {
    json_t *object = json_object();
    json_put(object, "members", json_incref(views->members));
    respond(request, 200, object);
}

static void complete(struct views *views) {
    views->is_complete = true;
    views->ticks = 0;
    for (size_t i = 0; i < views->request_count; i++) {
        answer(views, views->requests[i]);
    }
    views->request_count = 0;
}

static void on_tick(uv_timer_t *timer) {
    struct agent *agent = timer->data;
    struct views *views = agent->views;
    views->ticks++;
    if (!views->is_complete && (views->ticks == ANSWER_TICKS || agent->is_leaving)) {
        complete(views);
    }
    if (views->is_complete && (views->ticks == KEPT_TICKS || agent->is_leaving)) {
        end(agent);
    }
}

/* A member whose version is not known yet may pass the query to its handlers, which may answer anything. */
static bool is_view(const struct selkie_node_reply *reply) {
    return reply->kind == SELKIE_REPLY_ANSWER && reply->answer_size == VIEW_LENGTH &&
           strspn(reply->answer, "0123456789abcdef") == VIEW_LENGTH;
}

bool views_replied(struct agent *agent, const struct selkie_node_reply *reply) {
    struct views *views = agent->views;
    struct selkie_node_member member;
    if (views == NULL || views->is_complete || views->query != reply->query) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        complete(views);
        return true;
    }
    bool is_known = selkie_node_find(agent->member.node, &reply->member, &member);
    json_t *object = json_object();
    json_put(object, "name", json_text(is_known ? member.name : ""));
    json_put(object, "address", describe_address(&reply->member));
    json_put(object, "view", is_view(reply) ? json_bytes(reply->answer, reply->answer_size) : json_null());
    json_put(object, "answered", json_boolean(reply->kind != SELKIE_REPLY_SILENT));
    json_append(views->members, object);
    return true;
}

void get_views(struct agent *agent, struct http_request *request) {
    if (agent->views == NULL) {
        struct selkie_node_query query = {
            .struct_size = sizeof query, .name = "selkie:view", .timeout_us = SELKIE_MS(ANSWER_MS)};
        struct views *views = memory_zeroed(1, sizeof *views);
        views->members = json_array();
        agent->views = views;
        (void)uv_timer_init(&agent->loop, &views->timer);
        views->timer.data = agent;
        int failed = selkie_node_send_query(agent->member.node, &query, &views->query); /* this agent answers at once */
        if (failed != 0) {
            end(agent);
            respond_error(request, status_of(failed), selkie_node_strerror(failed));
            return;
        }
        (void)uv_timer_start(&views->timer, on_tick, TICK_MS, TICK_MS);
    }
    if (agent->views->is_complete) {
        answer(agent->views, request);
    } else if (agent->views->request_count < REQUESTS_MAX) {
        agent->views->requests[agent->views->request_count++] = request;
    } else {
        respond_error(request, 503, "too many requests of this kind are pending");
    }
}
