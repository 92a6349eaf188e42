#include "agent/jobs/stand_in.h"

#include <string.h>

enum {
    MISS_CALLS = 3,       /* with random delays, two calls fit between the runs of two periods, but three do not */
    CALL_GAP_MS = 10000,  /* calls that are closer, as those of an event handler, say nothing about periods */
    SAME_MOMENT_MS = 2000 /* cron starts the calls of all machines within this time, before any of them sees the run */
};

static bool has_seen_last_run(const struct job_calls *calls, const struct job_call *call) {
    return calls->count > 0 && strcmp(calls->run_id, call->last.id) == 0;
}

static bool is_last_run_of_earlier_period(const struct job_calls *earlier, const struct job_call *call) {
    if (earlier->count == 0) {
        return false;
    }
    const uint64_t wait_ms = call->last.is_stand_in ? STAND_IN_WAIT_MS : 0;
    return has_seen_last_run(earlier, call) || call->last.started_ms <= earlier->previous_ms + SAME_MOMENT_MS + wait_ms;
}

void job_calls_add(struct job_calls *calls, const struct job_call *call) {
    calls->previous_ms = call->wall_ms;
    if (!has_seen_last_run(calls, call) || call->is_running) {
        memcpy(calls->run_id, call->last.id, sizeof calls->run_id);
        calls->count = 1;
        calls->counted_ms = call->steady_ms;
    } else if (calls->count < MISS_CALLS && call->steady_ms - calls->counted_ms >= CALL_GAP_MS) {
        calls->count++;
        calls->counted_ms = call->steady_ms;
    }
}

bool job_calls_show_miss(const struct job_calls *calls) {
    return calls->count == MISS_CALLS;
}

bool stand_in_keeps_job(const struct job_calls *earlier, const struct job_call *call) {
    const bool has_stand_in = call->machine == LAST_MACHINE_OTHER && call->last.is_stand_in;
    return has_stand_in && !is_last_run_of_earlier_period(earlier, call);
}

bool stand_in_is_needed(const struct job_calls *earlier, const struct job_call *call) {
    struct job_calls calls = *earlier;
    switch (call->machine) {
    case LAST_MACHINE_NONE:
    case LAST_MACHINE_SELF:
        return true;
    case LAST_MACHINE_GONE:
        /* That machine may have run the job in this period, and then have rebooted. */
        return is_last_run_of_earlier_period(earlier, call);
    case LAST_MACHINE_OTHER:
        break;
    }
    job_calls_add(&calls, call);
    return job_calls_show_miss(&calls);
}
