#include "agent/status/own_problem.h"

#include "agent/base/own_member.h"
#include "agent/runtime/agent_state.h"
#include "agent/status/elections.h"
#include "agent/status/own_state.h"
#include "base/minmax.h"
#include "selkie/private/agent.h"

enum {
    PAUSE_MIN_MS = 30000,         /* for each change of the published code */
    PAUSE_AFTER_OUTAGE_MS = 9000, /* until the second sample */
    PAUSE_PER_PROBLEM_MS = 1000,
    PAUSE_PER_BYTE_MS = 4,       /* for each problem, if that is more */
    FULL_SAMPLE_EVERY_MS = 29000 /* every sixth sample, also if the timer is not exact */
};

static void report_own_elections(const struct agent *agent, struct findings *findings) {
    const struct member_tally no_members = {0}; /* local problems do not depend on them */
    struct election_tally tally = {0};
    struct selkie_node_election state;
    LIST_EACH (election, &agent->elections.list, const struct election, link) {
        if (selkie_node_election(agent->member.node, election->name, &state) &&
            state.candidacy != SELKIE_CANDIDACY_NOT_VOTER) {
            election_tally_add(&tally, &agent->elections, agent->catalog, &state, &no_members);
        }
    }
    election_tally_report(&tally, 0, findings);
}

/* A change spreads all of our member data, which costs each of 1,000 members about 1.3 KB, and 12 bytes for each byte
 * of the data. A pause that grows with the number of problems and with that size keeps the traffic below 10 KB/s,
 * however many members keep changing. */
static uint64_t choose_pause_ms(const selkie_node *node) {
    struct selkie_node_member member;
    uint64_t problem_count = 0;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(node, &cursor, &member);) {
        if (selkie_node_problem(node, &member.address) != 0) {
            problem_count++;
        }
    }
    const size_t data_size = own_row(node).data_size;
    const uint64_t per_problem_ms = max_u64(PAUSE_PER_PROBLEM_MS, data_size * PAUSE_PER_BYTE_MS);
    return max_u64(PAUSE_MIN_MS, problem_count * per_problem_ms);
}

/* A code that only one sample has, as just after a start or a pause, is not worth a message to all members. */
static void publish_code(struct own_problem *problem, struct agent *agent, uint8_t code, uint64_t now_ms) {
    selkie_node *node = agent->member.node;
    const bool is_steady = code == problem->sampled_code;
    problem->sampled_code = code;
    if (is_steady) {
        problem->steady_code = code;
    }
    if (code != 0 && !selkie_node_is_in_contact(agent->member.node)) {
        /* The others would get the code only after the outage, which is usually its cause. */
        problem->next_change_ms = max_u64(problem->next_change_ms, now_ms + PAUSE_AFTER_OUTAGE_MS);
    }
    /* The end of a problem does not wait, but delays the next report as if it had, so the traffic stays the same. */
    const bool must_wait = code != 0 && now_ms < problem->next_change_ms;
    if (!is_steady || code == problem->published_code || must_wait) {
        return;
    }
    if (selkie_node_set_problem(node, code) != 0) {
        return; /* the next sample tries again */
    }
    problem->published_code = code;
    problem->next_change_ms = max_u64(problem->next_change_ms, now_ms) + choose_pause_ms(node);
}

/* Reading the elections takes a pass over the members, and checking a file starts a thread. That would add much to the
 * work of an idle agent, so an agent without a problem leaves both out of most samples. */
void own_problem_sample(struct own_problem *problem, struct agent *agent, struct findings *findings) {
    const uint64_t now_ms = uv_now(&agent->loop);
    const bool has_problem = problem->sampled_code != 0 || problem->published_code != 0;
    status_report_own_state(agent, findings);
    if (has_problem || now_ms >= problem->next_full_sample_ms) {
        problem->next_full_sample_ms = now_ms + FULL_SAMPLE_EVERY_MS;
        report_own_elections(agent, findings);
        status_report_revocations(agent, findings);
        status_check_disks(agent); /* for the next sample */
    }
    publish_code(problem, agent, findings_local_code(findings), now_ms);
}
