#include "agent/jobs/quorum.h"

#include "agent/base/handle.h"
#include "agent/base/own_member.h"
#include "agent/jobs/jobs.h"
#include "cli/memory.h"
#include "selkie/private/members.h"
#include "selkie/schedule.h"

#include <limits.h>
#include <stdlib.h>

enum {
    TICK_MS = 10,
    ROUND_MS = 100,        /* at 20 % loss, a member misses all of 30 rounds with a probability below 1e-13 */
    PINGS_PER_TICK = 100,  /* so that the answers do not overflow the socket buffer */
    PAIRS_PER_TICK = 4096, /* of a member and a check; this and the next limit keep a tick short */
    RESULTS_PER_TICK = 8,
    SLOT_COUNT = 2 * JOB_QUORUM_MAX /* more than the member table has */
};

struct quorum_check {
    struct list_link link;
    const char *among;
    size_t quorum, answering;
    uint64_t began_us;
    job_quorum_cb *done;
    void *context;
    unsigned char counted[SLOT_COUNT / CHAR_BIT]; /* a bit for each slot of the member table */
};

/* It exists while there are checks. */
struct job_quorum {
    struct list list; /* oldest first */
    size_t count;
    uv_timer_t timer;
    struct selkie_cursor cursor; /* the next member of the round */
    bool is_in_round;
    uint64_t next_round_ms; /* in loop time */
};

/* ---- Counting ---- */

static bool find_slot(const selkie_node *node, const struct selkie_node_member *member, uint32_t *slot) {
    *slot = selkie_node_row(node, &member->address).slot; /* this member has none */
    return *slot < SLOT_COUNT;
}

static bool lacks_answer(const struct quorum_check *check, const selkie_node *node,
                         const struct selkie_node_member *member, uint32_t slot) {
    const bool is_counted = (check->counted[slot / CHAR_BIT] & 1U << slot % CHAR_BIT) != 0;
    return check->answering < check->quorum && !is_counted && selkie_node_can_own_jobs(node, member, check->among);
}

void job_quorum_answered(struct jobs *jobs, const struct selkie_inet *address, uint64_t round_trip_us) {
    const selkie_node *node = jobs->context->member->node;
    struct selkie_node_member member;
    uint32_t slot;
    if (jobs->quorum == NULL || !selkie_node_find(node, address, &member) || !find_slot(node, &member, &slot)) {
        return;
    }
    const uint64_t now_us = selkie_clock_us();
    LIST_EACH (check, &jobs->quorum->list, struct quorum_check, link) {
        const bool is_fresh = round_trip_us <= now_us - check->began_us;
        if (is_fresh && lacks_answer(check, node, &member, slot)) {
            check->counted[slot / CHAR_BIT] |= (unsigned char)(1U << slot % CHAR_BIT);
            check->answering++;
        }
    }
}

/* ---- Pinging ---- */

static bool needs_ping(const struct jobs *jobs, const struct selkie_node_member *member) {
    uint32_t slot;
    if (!find_slot(jobs->context->member->node, member, &slot)) {
        return false;
    }
    LIST_EACH (check, &jobs->quorum->list, const struct quorum_check, link) {
        if (lacks_answer(check, jobs->context->member->node, member, slot)) {
            return true;
        }
    }
    return false;
}

static void continue_round(struct jobs *jobs) {
    struct job_quorum *checks = jobs->quorum;
    struct selkie_node_member member;
    if (!checks->is_in_round && uv_now(jobs->context->loop) >= checks->next_round_ms) {
        checks->is_in_round = true;
        checks->cursor = (struct selkie_cursor){0};
        checks->next_round_ms = uv_now(jobs->context->loop) + ROUND_MS;
    }
    size_t pings = 0;
    for (size_t pairs = 0; checks->is_in_round && pings < PINGS_PER_TICK && pairs < PAIRS_PER_TICK;
         pairs += checks->count) {
        checks->is_in_round = selkie_node_next(jobs->context->member->node, &checks->cursor, &member);
        if (checks->is_in_round && needs_ping(jobs, &member)) {
            (void)selkie_node_ping(jobs->context->member->node, &member.address); /* a failure is like a lost packet */
            pings++;
        }
    }
}

/* ---- The list of checks ---- */

static void finish_check(struct job_quorum *checks, struct quorum_check *check) {
    list_remove(&checks->list, &check->link);
    checks->count--;
    check->done(check->context, check->answering);
    free(check);
}

void job_quorum_stop(struct jobs *jobs) {
    struct job_quorum *checks = jobs->quorum;
    if (checks == NULL) {
        return;
    }
    while (!list_is_empty(&checks->list)) {
        finish_check(checks, LIST_FRONT(&checks->list, struct quorum_check, link));
    }
    jobs->quorum = NULL;
    checks->timer.data = checks;
    uv_close((uv_handle_t *)&checks->timer, free_handle_data);
}

static void on_tick(uv_timer_t *timer) {
    struct jobs *jobs = timer->data;
    struct job_quorum *checks = jobs->quorum;
    const uint64_t now_us = selkie_clock_us();
    unsigned results = 0;
    LIST_EACH_SAFE (check, &checks->list, struct quorum_check, link) {
        bool is_over = check->answering >= check->quorum || now_us - check->began_us >= SELKIE_MS(JOB_QUORUM_MS);
        if (is_over && results < RESULTS_PER_TICK) {
            finish_check(checks, check);
            results++;
        }
    }
    if (list_is_empty(&checks->list)) {
        job_quorum_stop(jobs);
    } else {
        continue_round(jobs);
    }
}

static struct job_quorum *checks_of(struct jobs *jobs) {
    if (jobs->quorum == NULL) {
        jobs->quorum = memory_zeroed(1, sizeof *jobs->quorum);
        (void)uv_timer_init(jobs->context->loop, &jobs->quorum->timer);
        jobs->quorum->timer.data = jobs;
        (void)uv_timer_start(&jobs->quorum->timer, on_tick, 0, TICK_MS);
    }
    return jobs->quorum;
}

bool job_quorum_check(struct jobs *jobs, const char *among, size_t quorum, job_quorum_cb *done, void *context) {
    struct job_quorum *checks = checks_of(jobs);
    if (checks->count == JOB_QUORUM_CHECKS_MAX) {
        return false;
    }
    const struct selkie_node_member self = own_member(jobs->context->member->node);
    struct quorum_check *check = memory_zeroed(1, sizeof *check);
    *check = (struct quorum_check){.among = among,
                                   .quorum = quorum,
                                   .answering = selkie_node_can_own_jobs(jobs->context->member->node, &self, among),
                                   .began_us = selkie_clock_us(),
                                   .done = done,
                                   .context = context};
    list_append(&checks->list, &check->link);
    checks->count++;
    return true;
}
