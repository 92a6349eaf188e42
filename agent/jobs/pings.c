#include "agent/jobs/pings.h"

#include "agent/jobs/jobs.h"
#include "base/minmax.h"
#include "cli/memory.h"
#include "selkie/private/members.h"

#include <stdlib.h>
#include <string.h>

enum {
    QUORUM_RETRY_MS = 100, /* a start waits for these answers */
    MEMBER_RETRY_MS = 500  /* all callers of a job ping its machine, which may be down */
};

/* The times are those of sending, on the node's clock. */
struct pinged_member {
    struct selkie_inet address;
    uint64_t pinged_us, answered_us;
    bool has_answered;
};

/* ---- The table ---- */

static struct pinged_member *find_member(const struct jobs *jobs, const struct selkie_inet *address) {
    const uint32_t slot = selkie_node_row(jobs_node(jobs), address).slot;
    const bool is_there =
        slot < jobs->pinged_capacity && selkie_inet_same_address(&jobs->pinged[slot].address, address);
    return is_there ? &jobs->pinged[slot] : NULL;
}

/* Returns NULL for this member, which has no slot. */
static struct pinged_member *add_member(struct jobs *jobs, const struct selkie_inet *address) {
    const uint32_t slot = selkie_node_row(jobs_node(jobs), address).slot;
    if (slot == SELKIE_NO_SLOT) {
        return NULL;
    }
    if (slot >= jobs->pinged_capacity) {
        const size_t capacity = 2 * ((size_t)slot + 1);
        jobs->pinged = memory_resize(jobs->pinged, capacity, sizeof *jobs->pinged);
        memset(jobs->pinged + jobs->pinged_capacity, 0, (capacity - jobs->pinged_capacity) * sizeof *jobs->pinged);
        jobs->pinged_capacity = capacity;
    }
    jobs->pinged[slot] = (struct pinged_member){.address = *address};
    return &jobs->pinged[slot];
}

void job_pings_answered(struct jobs *jobs, const struct selkie_inet *address, uint64_t round_trip_us) {
    struct pinged_member *member = find_member(jobs, address);
    const uint64_t now_us = selkie_node_now(jobs_node(jobs));
    if (member != NULL && round_trip_us <= now_us) {
        member->answered_us = max_u64(member->answered_us, now_us - round_trip_us);
        member->has_answered = true;
    }
}

void job_pings_stop(struct jobs *jobs) {
    free(jobs->pinged);
    jobs->pinged = NULL;
    jobs->pinged_capacity = 0;
}

/* ---- Counting ---- */

/* The answers to the pings that were sent since a time. */
struct answers {
    const struct jobs *jobs;
    uint64_t since_us;
};

static struct answers answers_within(const struct jobs *jobs, const struct job_poll *poll, uint64_t age_ms) {
    const uint64_t now_us = selkie_node_now(jobs_node(jobs));
    return (struct answers){jobs, max_u64(poll->began_us, now_us - min_u64(SELKIE_MS(age_ms), now_us))};
}

static bool has_answered(const void *context, const struct selkie_inet *address) {
    const struct answers *answers = context;
    const struct pinged_member *member = find_member(answers->jobs, address);
    return member != NULL && member->has_answered && member->answered_us >= answers->since_us;
}

static size_t count_eligible(const struct job_poll *poll, const struct answers *answers) {
    struct selkie_node_member member;
    struct selkie_cursor cursor = {};
    size_t count = 0;
    while (count < poll->quorum && selkie_node_next(jobs_node(answers->jobs), &cursor, &member)) {
        if ((member.is_self || has_answered(answers, &member.address)) &&
            selkie_node_can_own_jobs(jobs_node(answers->jobs), &member, poll->job->among)) {
            count++;
        }
    }
    return count;
}

static struct selkie_census take_census(const struct job_poll *poll, const struct answers *answers) {
    return job_placement_census(answers->jobs, poll->job, (struct job_reach){has_answered, answers});
}

static bool is_enough(const struct job_poll *poll, const struct answers *answers) {
    if (poll->quorum != 0) {
        return count_eligible(poll, answers) == poll->quorum;
    }
    const struct selkie_census census = take_census(poll, answers);
    return job_census_suffices(&census);
}

size_t job_poll_count(const struct jobs *jobs, const struct job_poll *poll) {
    const struct answers answers = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS);
    return count_eligible(poll, &answers);
}

struct selkie_census job_poll_census(const struct jobs *jobs, const struct job_poll *poll) {
    const struct answers answers = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS);
    return take_census(poll, &answers);
}

bool job_poll_has_answer(const struct jobs *jobs, const struct job_poll *poll, const struct selkie_inet *address) {
    const struct answers answers = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS);
    return has_answered(&answers, address);
}

/* ---- Pinging ---- */

/* Returns true if it has sent a ping. */
static bool ping_if_due(struct jobs *jobs, const struct answers *answers, const struct selkie_inet *address,
                        uint64_t retry_ms) {
    const uint64_t now_us = selkie_node_now(jobs_node(jobs));
    struct pinged_member *member = find_member(jobs, address);
    if (member != NULL) {
        const bool has_answer = member->has_answered && member->answered_us >= member->pinged_us;
        const bool is_in_flight = !has_answer && now_us - member->pinged_us < SELKIE_MS(retry_ms);
        if (is_in_flight || has_answered(answers, address)) {
            return false;
        }
    } else if ((member = add_member(jobs, address)) == NULL) {
        return false;
    }
    member->pinged_us = now_us;
    (void)selkie_node_ping(jobs_node(jobs), address); /* a failure is like a lost packet */
    return true;
}

void job_poll_ping(struct jobs *jobs, const struct job_poll *poll, const struct selkie_inet *address) {
    const struct answers answers = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS);
    (void)ping_if_due(jobs, &answers, address, MEMBER_RETRY_MS);
}

static bool counts_for(const struct jobs *jobs, const struct job_poll *poll, const struct selkie_node_member *member) {
    if (poll->quorum != 0) {
        return selkie_node_can_own_jobs(jobs_node(jobs), member, poll->job->among);
    }
    const bool is_live = member->status == SELKIE_MEMBER_ALIVE || member->status == SELKIE_MEMBER_SUSPECT;
    return is_live && !selkie_kind_is_program(selkie_node_kind_of(jobs_node(jobs), &member->address));
}

bool job_pings_are_backlogged(const struct jobs *jobs) {
    return jobs->burst_size == JOB_PINGS_PER_BURST &&
           selkie_node_now(jobs_node(jobs)) - jobs->burst_us < SELKIE_MS(JOB_BURST_MS);
}

/* Continues the poll's round through the members, up to its end or that of the burst. */
static void send_burst(struct jobs *jobs, struct job_poll *poll, const struct answers *answers) {
    const uint64_t now_us = selkie_node_now(jobs_node(jobs));
    struct selkie_node_member member;
    if (now_us - jobs->burst_us >= SELKIE_MS(JOB_BURST_MS)) {
        jobs->burst_us = now_us;
        jobs->burst_size = 0;
    }
    while (jobs->burst_size < JOB_PINGS_PER_BURST) {
        if (!selkie_node_next(jobs_node(jobs), &poll->cursor, &member)) {
            poll->cursor = (struct selkie_cursor){};
            return;
        }
        if (!member.is_self && counts_for(jobs, poll, &member) &&
            ping_if_due(jobs, answers, &member.address, QUORUM_RETRY_MS)) {
            jobs->burst_size++;
        }
    }
}

struct job_poll job_poll_begin(const struct jobs *jobs, const struct job_filter *job, size_t quorum) {
    return (struct job_poll){.job = job, .quorum = quorum, .began_us = selkie_node_now(jobs_node(jobs))};
}

/* It renews the answers after half of their lifetime. The machine of a pair needs no answer, but pings once anyway: if
 * the other machine considers it failed, that is how it finds out. */
bool job_poll_continue(struct jobs *jobs, struct job_poll *poll) {
    const struct answers young = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS / 2);
    const struct answers valid = answers_within(jobs, poll, JOB_ANSWER_LIFETIME_MS);
    const bool has_enough = is_enough(poll, &young);
    if (!has_enough || !poll->has_pinged) {
        poll->has_pinged = true;
        send_burst(jobs, poll, &young);
    }
    return has_enough || (valid.since_us < young.since_us && is_enough(poll, &valid));
}
