#include "agent/status/earlier_failures.h"

#include "agent/runtime/agent_state.h"
#include "agent/status/phrases.h"
#include "cli/memory.h"
#include "selkie/private/members.h"

#include <stdlib.h>
#include <string.h>

#define FAILED_QUERY "selkie:failed" /* src/node/queries/builtin/inspect.h describes it */
#define QUERY_TIMEOUT_US SELKIE_S(2) /* a late answer still serves the next status */

enum {
    LISTED_FOR_MS = 24 * 3600 * 1000, /* after that, no agent lists a failure from before our start */
    INTERVAL_MS = 5000,
    WAIT_MS = 300
};

struct earlier_failures {
    struct selkie_inet asked; /* the agent that got the latest query */
    uint64_t asked_ms;        /* in loop time */
    uint64_t query;
    bool is_open, is_answered; /* about that query */
    char *answer;              /* the latest, also to an earlier query; NULL: none */
    struct phrase source;      /* the name of the agent that gave it */
};

/* ---- The answer ---- */

/* This agent reports the members that it knows by itself. An agent with the name of a failed member has returned at
 * another address, but a program with that name is not its machine. */
static bool is_known(const struct agent *agent, const struct selkie_inet *address, const char *name) {
    struct selkie_node_member member;
    const struct catalog_members named = catalog_find_name(agent->catalog, name);
    for (size_t i = 0; i < named.count; i++) {
        if (named.items[i]->is_agent) {
            return true;
        }
    }
    return selkie_node_find_known(agent->member.node, address, &member);
}

struct names earlier_failures_find_unknown(const struct agent *agent, const char *answer) {
    struct names names = {0};
    char *text = memory_copy(answer != NULL ? answer : ""), *rest;
    for (char *line = strtok_r(text, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest)) {
        struct selkie_inet address;
        char *separator = strchr(line, ' ');
        if (separator == NULL) {
            continue;
        }
        *separator = '\0';
        const char *name = separator + 1;
        if (selkie_inet_parse(&address, line) && !is_known(agent, &address, name)) {
            names_add(&names, *name != '\0' ? name : line);
        }
    }
    free(text);
    return names;
}

bool earlier_failures_replied(struct agent *agent, const struct selkie_node_reply *reply) {
    struct earlier_failures *state = agent->earlier_failures;
    if (state == NULL || reply->query != state->query) {
        return false;
    }
    if (reply->kind == SELKIE_REPLY_END) {
        state->is_open = false;
        return true;
    }
    /* The query selects by name, which another member can have too. */
    const struct catalog_member *source = catalog_find_member(agent->catalog, &state->asked);
    if (reply->kind == SELKIE_REPLY_SILENT || source == NULL ||
        !selkie_inet_same_address(&reply->member, &state->asked)) {
        return true;
    }
    free(state->answer);
    state->answer = reply->answer_size > 0 ? memory_copy_part(reply->answer, reply->answer_size) : NULL;
    state->source = phrase_truncate(source->name, SHOWN_NAME_SIZE - 1);
    state->is_open = false;
    state->is_answered = true;
    return true;
}

void earlier_failures_report(const struct agent *agent, struct findings *findings) {
    const struct earlier_failures *state = agent->earlier_failures;
    if (state == NULL) {
        return;
    }
    const struct names names = earlier_failures_find_unknown(agent, state->answer);
    if (names.count > 0) {
        findings_add(findings, FINDING_MEMBER_FAILED, SEVERITY_WARNING,
                     "%s failed before this agent joined, so use %s for `selkie why` and `selkie force-leave`.",
                     names_join(&names).text, state->source.text);
    }
}

void earlier_failures_free(struct agent *agent) {
    if (agent->earlier_failures != NULL) {
        free(agent->earlier_failures->answer);
        free(agent->earlier_failures);
        agent->earlier_failures = NULL;
    }
}

/* ---- The query ---- */

/* A generation is the wall-clock time of a start. Returns NULL if no live agent has started before this one. */
static const struct catalog_member *find_oldest_agent(const struct agent *agent) {
    const struct catalog_view *view = catalog_view(agent->catalog);
    const struct catalog_member *oldest = view->self;
    for (size_t i = 0; i < view->members.count; i++) {
        const struct catalog_member *member = view->members.items[i];
        const bool is_older = selkie_inet_generation(&member->address) < selkie_inet_generation(&oldest->address);
        const bool can_be_asked = member->has_name && !member->is_failed && !member->is_suspect;
        if (is_older && can_be_asked && member->is_agent) {
            oldest = member;
        }
    }
    return oldest != view->self ? oldest : NULL;
}

/* A query is gossiped to all members, and after a rolling restart, all agents are in their first day. So an agent that
 * has missed nothing waits longer and longer. It still asks again, because the other may be restoring its snapshot. */
static bool is_query_due(const struct agent *agent, const struct selkie_inet *oldest) {
    const struct earlier_failures *state = agent->earlier_failures;
    const uint64_t elapsed_ms = uv_now(&agent->loop) - state->asked_ms;
    if (elapsed_ms < INTERVAL_MS) {
        return false;
    }
    if (!state->is_answered || memcmp(oldest, &state->asked, sizeof *oldest) != 0) {
        return true;
    }
    return elapsed_ms >= state->asked_ms - agent->context.start_ms ||
           earlier_failures_find_unknown(agent, state->answer).count > 0;
}

static void send_query(struct agent *agent, const struct catalog_member *oldest) {
    struct earlier_failures *state = agent->earlier_failures;
    char *names = memory_zeroed(strlen(oldest->name) + 2, 1); /* an empty string ends the list */
    memcpy(names, oldest->name, strlen(oldest->name));
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = FAILED_QUERY, .names = names, .timeout_us = QUERY_TIMEOUT_US};
    state->asked = oldest->address;
    state->asked_ms = uv_now(&agent->loop);
    state->is_answered = false;
    state->is_open = true; /* the query can end before the call returns */
    if (selkie_node_send_query(agent->member.node, &query, &state->query) != 0) {
        state->is_open = false;
    }
    free(names);
}

void earlier_failures_ask(struct agent *agent) {
    const bool is_first_day = uv_now(&agent->loop) - agent->context.start_ms < LISTED_FOR_MS;
    const struct catalog_member *oldest = is_first_day ? find_oldest_agent(agent) : NULL;
    if (agent->earlier_failures == NULL && oldest != NULL) {
        agent->earlier_failures = memory_zeroed(1, sizeof *agent->earlier_failures);
        send_query(agent, oldest);
    } else if (agent->earlier_failures != NULL && oldest == NULL) {
        /* Nobody could tell us when the failures have ended. */
        free(agent->earlier_failures->answer);
        agent->earlier_failures->answer = NULL;
        agent->earlier_failures->is_answered = false;
    } else if (oldest != NULL && is_query_due(agent, &oldest->address)) {
        send_query(agent, oldest);
    }
}

bool earlier_failures_awaits_answer(const struct agent *agent) {
    const struct earlier_failures *state = agent->earlier_failures;
    return state != NULL && state->is_open && uv_now(&agent->loop) - state->asked_ms < WAIT_MS;
}
