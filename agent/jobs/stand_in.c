#include "agent/jobs/stand_in.h"

#include "base/minmax.h"

#include <string.h>

/* Of the time between two calls, the first of these parts belongs to the earlier period, and the last to the later. */
enum { PERIOD_PARTS = 10 };

/* Calls can end in any order, so the "earlier" time may be the later one. */
static uint64_t time_between(uint64_t earlier_ms, uint64_t later_ms) {
    return later_ms - min_u64(earlier_ms, later_ms);
}

static bool has_seen_last_run(const struct job_calls *calls, const struct job_history *history) {
    return calls->count > 0 && strcmp(calls->run_id, history->last.id) == 0;
}

struct job_calls job_calls_recall(const struct job_calls *remembered, const struct job_history *history) {
    if (history->stored_by != LAST_MACHINE_SELF || has_seen_last_run(remembered, history)) {
        return *remembered;
    }
    const int64_t earlier_ms = (int64_t)history->steady_ms - JOB_BURST_GAP_MS;
    struct job_calls calls = {.count = history->stored_count, .seen_ms = earlier_ms, .counted_ms = earlier_ms};
    memcpy(calls.run_id, history->last.id, sizeof calls.run_id);
    return calls;
}

enum job_period job_period_of_last_run(const struct job_calls *earlier, const struct job_history *history) {
    if (history->machine == LAST_MACHINE_NONE || history->machine == LAST_MACHINE_SELF ||
        has_seen_last_run(earlier, history)) {
        return JOB_PERIOD_EARLIER;
    }
    if (earlier->previous_ms == 0) {
        return JOB_PERIOD_UNKNOWN;
    }
    const uint64_t started_ms = history->last.started_ms;
    const uint64_t part_ms = time_between(earlier->previous_ms, history->wall_ms) / PERIOD_PARTS;
    const uint64_t wait_ms = history->last.is_stand_in ? JOB_STAND_IN_WAIT_MS : 0;
    if (started_ms <= earlier->previous_ms + max_u64(part_ms, JOB_SAME_MOMENT_MS) + wait_ms) {
        return JOB_PERIOD_EARLIER;
    }
    const bool is_recent = started_ms + part_ms >= history->wall_ms;
    return is_recent && started_ms <= history->wall_ms + JOB_SAME_MOMENT_MS ? JOB_PERIOD_CURRENT : JOB_PERIOD_UNKNOWN;
}

static uint64_t time_since_last_run_ms(const struct job_history *history) {
    return time_between(history->last.started_ms + history->last.duration_ms, history->wall_ms);
}

/* A handler makes its next call only when the previous one has ended, so a stand-in can be far behind the owner. */
static bool may_stand_in_be_behind(const struct job_calls *earlier, const struct job_history *history) {
    return earlier->has_left_burst && (history->is_running || time_since_last_run_ms(history) < JOB_HANDOVER_MS);
}

/* A stand-in yields to the owner's run. So in a burst, the calls that it has not started yet would be lost. */
static bool may_stand_in_be_waiting(const struct job_calls *earlier, const struct job_history *history) {
    if (may_stand_in_be_behind(earlier, history)) {
        return true;
    }
    if (has_seen_last_run(earlier, history)) {
        return (int64_t)history->steady_ms - earlier->seen_ms < JOB_HANDOVER_MS;
    }
    return time_between(earlier->previous_ms, history->wall_ms) < JOB_HANDOVER_MS;
}

/* A job with frequent runs would never return from a stand-in, so it gets none while its owner calls it. */
bool stand_in_keeps_job(const struct job_calls *earlier, const struct job_history *history) {
    const struct job_run *last = &history->last;
    if (!history->is_owner || history->machine != LAST_MACHINE_OTHER || !(last->is_stand_in || last->is_periodic)) {
        return false;
    }
    return may_stand_in_be_waiting(earlier, history) || job_period_of_last_run(earlier, history) != JOB_PERIOD_EARLIER;
}

static struct job_calls count_call(struct job_calls calls, const struct job_history *history) {
    const bool has_seen = has_seen_last_run(&calls, history);
    const int64_t now_ms = (int64_t)history->steady_ms;
    calls.previous_ms = history->wall_ms;
    if (!has_seen) {
        calls.seen_ms = now_ms;
    }
    if (!has_seen || history->is_running) {
        memcpy(calls.run_id, history->last.id, sizeof calls.run_id);
        calls.count = 1;
        calls.counted_ms = now_ms;
    } else if (calls.count < JOB_MISS_CALLS && now_ms - calls.counted_ms >= JOB_BURST_GAP_MS) {
        calls.count++;
        calls.counted_ms = now_ms;
    }
    return calls;
}

bool stand_in_is_needed(const struct job_calls *earlier, const struct job_history *history) {
    if (history->machine == LAST_MACHINE_OTHER) {
        return count_call(*earlier, history).count == JOB_MISS_CALLS;
    }
    /* A machine that is gone may have run the job in this period, and then have rebooted. */
    return job_period_of_last_run(earlier, history) == JOB_PERIOD_EARLIER;
}

/* Returns how long after our previous call the owner has called for the same period, or 0 if it has not. */
static uint64_t find_lag_of_owner_ms(const struct job_calls *earlier, const struct job_history *history) {
    const uint64_t previous_ms = earlier->previous_ms;
    const bool has_owner_called_since =
        history->is_stored_by_owner && previous_ms < earlier->stored_ms && earlier->stored_ms <= history->wall_ms;
    if (history->machine != LAST_MACHINE_SELF || earlier->count == 0 || !has_owner_called_since) {
        return 0;
    }
    const uint64_t lag_ms = earlier->stored_ms - previous_ms;
    /* A later call may have been the owner's call for this period, which it has left to us. */
    return lag_ms <= (history->wall_ms - previous_ms) / PERIOD_PARTS ? lag_ms : 0;
}

/* An owner that always calls later than the stand-in starts would defer for ever. Having seen the last run, it runs the
 * job at its next call, so the stand-in waits for that call. A single call may have been made by hand, and must not
 * delay the next run of a daily job by hours. */
uint64_t stand_in_wait_ms(const struct job_calls *earlier, const struct job_history *history) {
    const bool has_just_stood_in = history->machine == LAST_MACHINE_SELF && history->last.is_stand_in &&
                                   !history->is_running && time_since_last_run_ms(history) < JOB_SAME_MOMENT_MS;
    if (has_just_stood_in) {
        return 0; /* this is a burst, which the owner leaves to us. A wait for each call would pile them up */
    }
    const uint64_t lag_ms = find_lag_of_owner_ms(earlier, history);
    const bool expects_owner = lag_ms <= JOB_SHORT_LAG_MS || earlier->was_owner_late;
    return expects_owner ? lag_ms + JOB_STAND_IN_WAIT_MS : JOB_STAND_IN_WAIT_MS;
}

bool job_calls_add(struct job_calls *calls, const struct job_history *history, const struct job_calls *earlier) {
    const bool is_first = calls->count == 0, defers = stand_in_keeps_job(earlier, history);
    const bool is_burst = time_between(calls->previous_ms, history->wall_ms) < JOB_HANDOVER_MS;
    *calls = count_call(job_calls_recall(calls, history), history);
    calls->has_left_burst = defers && (is_burst || may_stand_in_be_behind(earlier, history));
    calls->was_owner_late = find_lag_of_owner_ms(earlier, history) > 0;
    if (history->machine == LAST_MACHINE_NONE) {
        return false;
    }
    if (history->stored_by == LAST_MACHINE_SELF) {
        return calls->count != history->stored_count;
    }
    if (defers) {
        return true;
    }
    if (calls->count == JOB_MISS_CALLS) {
        return history->stored_count < JOB_MISS_CALLS;
    }
    return is_first && history->stored_by != LAST_MACHINE_OTHER;
}
