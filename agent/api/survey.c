/* Routes that ask all members the same built-in query: for their views of the membership, their versions, and the
 * reasons why their instances fail. The answers are cached for a few seconds, so that many clients cause no more
 * traffic than one. */
#include "agent/api/member_table.h"
#include "agent/api/requests.h"
#include "agent/base/rights.h"
#include "agent/http/pending.h"
#include "agent/instances/reason_lines.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>

enum {
    TICK_MS = 100,
    ANSWER_MS = 3000,  /* how long members can answer */
    ANSWER_TICKS = 40, /* after these ticks, respond without waiting for the end of the query */
    KEPT_TICKS = 50,
    REQUESTS_MAX = 64,
    VIEW_LENGTH = 16,
    VERSION_LENGTH_MAX = 32
};

struct survey_kind {
    const char *query;
    json_t *(*read)(const struct selkie_node_reply *reply);
    const char *field; /* for the result in each row of the response */
};

struct survey {
    struct list_link link;
    struct agent *agent;
    const struct survey_kind *kind;
    uv_timer_t timer;
    uint64_t query;
    struct member_table *members;
    struct list requests; /* pending.h */
    unsigned ticks;
    bool is_complete;
};

/* ---- Life cycle ---- */

static void free_survey(uv_handle_t *timer) {
    struct survey *survey = timer->data;
    member_table_release(survey->members);
    free(survey);
}

static void end_survey(struct survey *survey) {
    list_remove(&survey->agent->surveys, &survey->link);
    uv_close((uv_handle_t *)&survey->timer, free_survey);
}

static void describe_row(const struct member_table *table, const struct member_row *row, json_t *object) {
    json_put(object, table->result_field, json_incref(row->result));
    json_put(object, "answered", json_boolean(row->answered));
}

static void complete_survey(struct survey *survey) {
    survey->is_complete = true;
    survey->ticks = 0;
    while (!list_is_empty(&survey->requests)) {
        member_table_respond(survey->members, pending_pop(&survey->requests), describe_row);
    }
}

static void on_tick(uv_timer_t *timer) {
    struct survey *survey = timer->data;
    bool is_leaving = survey->agent->context.is_leaving;
    survey->ticks++;
    if (!survey->is_complete && (survey->ticks == ANSWER_TICKS || is_leaving)) {
        complete_survey(survey);
    }
    if (survey->is_complete && (survey->ticks == KEPT_TICKS || is_leaving)) {
        end_survey(survey);
    }
}

/* Returns 0 or an error of the node. The survey is in the list first, because this agent answers at once. */
static int start_survey(struct agent *agent, const struct survey_kind *kind, struct survey **started) {
    struct selkie_node_query query = {
        .struct_size = sizeof query, .name = kind->query, .timeout_us = SELKIE_MS(ANSWER_MS)};
    struct survey *survey = memory_zeroed(1, sizeof *survey);
    *survey = (struct survey){.agent = agent, .kind = kind, .members = member_table_new()};
    survey->members->result_field = kind->field;
    list_prepend(&agent->surveys, &survey->link);
    *started = survey;
    (void)uv_timer_init(&agent->loop, &survey->timer);
    survey->timer.data = survey;
    (void)uv_timer_start(&survey->timer, on_tick, TICK_MS, TICK_MS);
    int failed = selkie_node_send_query(agent->member.node, &query, &survey->query);
    if (failed != 0) {
        end_survey(survey);
    }
    return failed;
}

bool survey_replied(struct agent *agent, const struct selkie_node_reply *reply) {
    struct survey *survey = LIST_FRONT(&agent->surveys, struct survey, link);
    while (survey != NULL && (survey->is_complete || survey->query != reply->query)) {
        survey = LIST_AFTER(survey, struct survey, link);
    }
    if (survey == NULL) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        complete_survey(survey);
        return true;
    }
    struct member_row *row = member_table_add_reply(survey->members, agent->member.node, reply);
    if (reply->kind == SELKIE_REPLY_ANSWER) {
        row->result = survey->kind->read(reply);
    }
    return true;
}

static void serve_survey(struct agent *agent, const struct survey_kind *kind, struct http_request *request) {
    struct survey *survey = LIST_FRONT(&agent->surveys, struct survey, link);
    while (survey != NULL && survey->kind != kind) {
        survey = LIST_AFTER(survey, struct survey, link);
    }
    int failed = survey == NULL ? start_survey(agent, kind, &survey) : 0;
    if (failed != 0) {
        respond_error(request, status_of(failed), own_strerror(agent->member.node, failed));
    } else if (survey->is_complete) {
        member_table_respond(survey->members, request, describe_row);
    } else if (pending_require_slot(&survey->requests, REQUESTS_MAX, request,
                                    "too many requests of this kind are pending")) {
        pending_add(&survey->requests, request);
    }
}

/* ---- The routes ----
 *
 * A member whose version is not known yet may pass the query to its handlers, which may answer anything. */

static json_t *read_view(const struct selkie_node_reply *reply) {
    bool is_view = reply->answer_size == VIEW_LENGTH && strspn(reply->answer, "0123456789abcdef") == VIEW_LENGTH;
    return is_view ? json_bytes(reply->answer, reply->answer_size) : json_null();
}

void get_views(struct agent *agent, struct http_request *request) {
    static const struct survey_kind views = {"selkie:view", read_view, "view"};
    serve_survey(agent, &views, request);
}

static json_t *read_version(const struct selkie_node_reply *reply) {
    size_t size = reply->answer_size;
    bool is_version = size > 0 && size <= VERSION_LENGTH_MAX &&
                      strspn(reply->answer, "0123456789.+-abcdefghijklmnopqrstuvwxyz") == size;
    return is_version ? json_bytes(reply->answer, size) : json_null();
}

void get_versions(struct agent *agent, struct http_request *request) {
    static const struct survey_kind versions = {"selkie:version", read_version, "version"};
    serve_survey(agent, &versions, request);
}

static json_t *read_reasons(const struct selkie_node_reply *reply) {
    return reason_lines_read(reply->answer, reply->answer_size);
}

void get_reasons(struct agent *agent, struct http_request *request) {
    static const struct survey_kind reasons = {"selkie:services", read_reasons, "reasons"};
    serve_survey(agent, &reasons, request);
}
