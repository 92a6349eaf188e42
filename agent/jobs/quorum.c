#include "agent/jobs/quorum.h"

#include "agent/base/handle.h"
#include "agent/jobs/jobs.h"
#include "cli/memory.h"

#include <stdlib.h>

enum { CHECKS_MAX = 1024, TICK_MS = 10, CHECKS_PER_TICK = 8 /* each takes a pass over the members */ };

struct quorum_check {
    struct list_link link;
    struct job_poll poll;
    job_quorum_cb *done;
    void *context;
};

/* It exists while there are checks. */
struct job_quorum {
    struct list list; /* the next to continue comes first */
    size_t count;
    uv_timer_t timer;
};

static void finish_check(struct jobs *jobs, struct quorum_check *check) {
    jobs->quorum->count--;
    check->done(check->context, job_poll_count(jobs, &check->poll));
    free(check);
}

void job_quorum_stop(struct jobs *jobs) {
    struct job_quorum *checks = jobs->quorum;
    if (checks == NULL) {
        return;
    }
    while (!list_is_empty(&checks->list)) {
        finish_check(jobs, LIST_POP(&checks->list, struct quorum_check, link));
    }
    jobs->quorum = NULL;
    checks->timer.data = checks;
    uv_close((uv_handle_t *)&checks->timer, free_handle_data);
}

static void on_tick(uv_timer_t *timer) {
    struct jobs *jobs = timer->data;
    struct job_quorum *checks = jobs->quorum;
    for (size_t i = 0; i < CHECKS_PER_TICK && checks->count > 0; i++) {
        struct quorum_check *check = LIST_POP(&checks->list, struct quorum_check, link);
        const bool has_timed_out = selkie_node_now(jobs_node(jobs)) - check->poll.began_us >= SELKIE_MS(JOB_QUORUM_MS);
        if (has_timed_out || job_poll_continue(jobs, &check->poll)) {
            finish_check(jobs, check);
        } else {
            list_append(&checks->list, &check->link);
        }
    }
    if (checks->count == 0) {
        job_quorum_stop(jobs);
    }
}

bool job_quorum_check(struct jobs *jobs, const struct job_filter *job, size_t quorum, job_quorum_cb *done,
                      void *context) {
    if (jobs->quorum == NULL) {
        jobs->quorum = memory_zeroed(1, sizeof *jobs->quorum);
        (void)uv_timer_init(jobs->context->loop, &jobs->quorum->timer);
        jobs->quorum->timer.data = jobs;
        (void)uv_timer_start(&jobs->quorum->timer, on_tick, 0, TICK_MS);
    }
    if (jobs->quorum->count == CHECKS_MAX) {
        return false;
    }
    struct quorum_check *check = memory_zeroed(1, sizeof *check);
    *check = (struct quorum_check){.poll = job_poll_begin(jobs, job, quorum), .done = done, .context = context};
    list_append(&jobs->quorum->list, &check->link);
    jobs->quorum->count++;
    return true;
}
