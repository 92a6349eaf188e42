#define _POSIX_C_SOURCE 200809L

#include "jobs/verdict.h"

#include "base/minmax.h"

const char *const verdict_names[VERDICT_COUNT] = {
    [VERDICT_RAN_ONCE] = "ran once",
    [VERDICT_FAILED_LOUDLY] = "did not run, and a call failed",
    [VERDICT_NOT_CALLED] = "was not called",
    [VERDICT_DOUBLE_IN_PAIR] = "double: a pair was cut",
    [VERDICT_DOUBLE_AFTER_LOST_RECORD] = "double: the record of the start was lost",
    [VERDICT_DOUBLE_WITHOUT_EARLIER_CALL] = "double: the runner was gone, and its successor had no earlier call",
    [VERDICT_DOUBLE_BY_LATE_CALL] = "double: the runner was gone, and its successor called much later",
    [VERDICT_DOUBLE_WITH_FILTER] = "double: a job with a filter returned to its owner",
    [VERDICT_DOUBLE_WITH_TWO_MAJORITIES] = "double: both sides of a cut had a majority",
    [VERDICT_DOUBLE_AFTER_CATCH_UP] = "double: a machine made up for the previous period during this one",
    [VERDICT_DOUBLE_WITH_OLD_VERSION] = "double: version 0.15 ran the job",
    [VERDICT_MISS_AFTER_ANSWER] = "miss: the runner went down after it had answered a ping",
    [VERDICT_MISS_AFTER_BOOT] = "miss: the runner was off at its own call, and back for that of its successor",
    [VERDICT_MISS_WITHOUT_LINE] = "miss: the runner had lost its line",
    [VERDICT_MISS_WITHOUT_STAND_IN] = "miss: the owner had no line, and its stand-in was gone",
    [VERDICT_MISS_BY_OTHER_PERIOD] = "miss: a call took the run of another period for its own",
    [VERDICT_MISS_WITH_OLD_VERSION] = "miss: version 0.15 left the job to a machine that was away",
    [VERDICT_BROKEN] = "BROKEN"};

enum {
    IN_FLIGHT_MS = 200, /* a record crosses the site, also if the network is slow and loses a packet */
    UNSYNCED_MS = 1000, /* and is on a disk after this time */
    WRITE_OFF_MS = 30000,
    REJOIN_MS = 7000 /* two machines have found each other this long after a cut */
};

/* Sets of fault kinds. */
enum {
    MACHINE_OFF = 1 << FAULT_CRASH | 1 << FAULT_SHUTDOWN,
    AGENT_DOWN = MACHINE_OFF | 1 << FAULT_KILL | 1 << FAULT_RESTART,
    AGENT_AWAY = AGENT_DOWN | 1 << FAULT_FREEZE,
    SUDDEN = 1 << FAULT_CRASH | 1 << FAULT_KILL | 1 << FAULT_FREEZE
};

/* ---- The record ---- */

static bool overlaps(const struct fault *fault, uint64_t from_ms, uint64_t to_ms) {
    return fault->begin_ms <= to_ms && fault->end_ms >= from_ms;
}

static const struct fault *find_fault(const struct history *history, unsigned kinds, unsigned machine, uint64_t from_ms,
                                      uint64_t to_ms) {
    for (const struct fault *fault = history->faults; fault < history->faults + history->fault_count; fault++) {
        if ((kinds >> fault->kind & 1) != 0 && fault_hits(fault, machine) && overlaps(fault, from_ms, to_ms)) {
            return fault;
        }
    }
    return NULL;
}

static bool separates(const struct fault *fault, unsigned one, unsigned other) {
    return fault->kind == FAULT_CUT && fault_hits(fault, one) != fault_hits(fault, other);
}

static bool was_cut(const struct history *history, unsigned one, unsigned other, uint64_t from_ms, uint64_t to_ms) {
    for (unsigned i = 0; i < history->fault_count; i++) {
        if (separates(&history->faults[i], one, other) && overlaps(&history->faults[i], from_ms, to_ms)) {
            return true;
        }
    }
    return false;
}

/* Returns true if `other` could not reach the agent of `machine` at some time in the interval. */
static bool was_away(const struct history *history, unsigned machine, unsigned other, uint64_t from_ms,
                     uint64_t to_ms) {
    return find_fault(history, AGENT_AWAY, machine, from_ms, to_ms) != NULL ||
           was_cut(history, machine, other, from_ms, to_ms);
}

/* Returns the number of such calls, and lists them in the order of their outcomes. */
static unsigned list_calls(const struct period *period, enum call_outcome outcome,
                           const struct call *calls[SITE_MACHINES]) {
    unsigned count = 0;
    for (unsigned machine = 0; machine < site.count; machine++) {
        const struct call *call = period->calls[machine];
        if (call == NULL || call->outcome != outcome) {
            continue;
        }
        unsigned i = count++;
        for (; i > 0 && calls[i - 1]->decided_ms > call->decided_ms; i--) {
            calls[i] = calls[i - 1];
        }
        calls[i] = call;
    }
    return count;
}

/* ---- Two runs in one period ---- */

struct double_run {
    const struct history *history;
    unsigned period;
    const struct call *first, *second;
};

/* Without --quorum, the site has two machines, and a cut separates them between their calls or has ended at most
 * REJOIN_MS earlier. */
static bool is_cut_pair(const struct double_run *runs) {
    const uint64_t called_ms = min_u64(runs->first->called_ms, runs->second->called_ms);
    return site.quorum == 0 && site.count == 2 &&
           was_cut(runs->history, runs->first->machine, runs->second->machine, called_ms - REJOIN_MS,
                   runs->second->decided_ms);
}

/* The first run's agent crashed, froze or was cut off in the moments of its start: after the pings had been answered,
 * and before the record had left the machine, or in a power failure before it was on a disk. */
static bool has_lost_record(const struct double_run *runs) {
    const struct history *history = runs->history;
    const struct call *first = runs->first;
    const uint64_t from_ms = max_u64(first->called_ms, first->decided_ms - JOB_ANSWER_LIFETIME_MS);
    for (const struct fault *fault = history->faults; fault < history->faults + history->fault_count; fault++) {
        const bool hits_agent = (SUDDEN >> fault->kind & 1) != 0 && fault_hits(fault, first->machine);
        const bool is_power_failure =
            find_fault(history, 1 << FAULT_CRASH, runs->second->machine, fault->begin_ms, fault->begin_ms) != NULL;
        const uint64_t to_ms = first->decided_ms + (is_power_failure ? UNSYNCED_MS : IN_FLIGHT_MS);
        if ((hits_agent || separates(fault, first->machine, runs->second->machine)) && fault->begin_ms >= from_ms &&
            fault->begin_ms <= to_ms) {
            return true;
        }
    }
    return false;
}

/* The first run's machine went away after its start, and had not been back for REJOIN_MS at the second call. */
static bool is_runner_gone(const struct double_run *runs) {
    const struct history *history = runs->history;
    const struct call *first = runs->first, *second = runs->second;
    for (const struct fault *fault = history->faults; fault < history->faults + history->fault_count; fault++) {
        const bool hits_agent = (AGENT_AWAY >> fault->kind & 1) != 0 && fault_hits(fault, first->machine);
        if ((hits_agent || separates(fault, first->machine, second->machine)) && fault->begin_ms >= first->decided_ms &&
            overlaps(fault, second->called_ms - REJOIN_MS, second->decided_ms)) {
            return true;
        }
    }
    return false;
}

/* Returns the second machine's call of the previous period, if its agent has been running since that call began. */
static const struct call *find_earlier_call(const struct double_run *runs) {
    const unsigned machine = runs->second->machine;
    const struct call *earlier = runs->period > 0 ? runs->history->periods[runs->period - 1].calls[machine] : NULL;
    if (earlier == NULL ||
        find_fault(runs->history, AGENT_DOWN, machine, earlier->called_ms, runs->second->decided_ms)) {
        return NULL;
    }
    return earlier;
}

/* The runner is gone, and the second machine's agent has no call of the previous period to compare the run with. */
static bool lacks_earlier_call(const struct double_run *runs) {
    return is_runner_gone(runs) && find_earlier_call(runs) == NULL;
}

/* The runner is gone, and its run began before the last tenth of the time between the second machine's two calls. */
static bool is_late_call(const struct double_run *runs) {
    const struct call *earlier = find_earlier_call(runs);
    const uint64_t called_ms = runs->second->called_ms;
    return is_runner_gone(runs) && earlier != NULL &&
           runs->first->decided_ms + (called_ms - earlier->called_ms) / 10 < called_ms + IN_FLIGHT_MS;
}

/* The job has a filter, and the second machine was away during the first call or at most REJOIN_MS earlier. */
static bool has_returned_with_filter(const struct double_run *runs) {
    return site.has_filter && was_away(runs->history, runs->second->machine, runs->first->machine,
                                       runs->first->called_ms - REJOIN_MS, runs->first->decided_ms);
}

/* Returns true if another fault has lasted so long that machines were written off (P45.6), and reached into this
 * cut. */
static bool follows_write_off(const struct history *history, const struct fault *cut, uint64_t to_ms) {
    for (const struct fault *fault = history->faults; fault < history->faults + history->fault_count; fault++) {
        const bool is_long = fault->begin_ms + WRITE_OFF_MS <= min_u64(fault->end_ms, to_ms);
        if (fault != cut && fault->kind != FAULT_NO_LINE && is_long &&
            overlaps(fault, cut->begin_ms - REJOIN_MS, to_ms)) {
            return true;
        }
    }
    return false;
}

/* Without --quorum, a cut separates the two machines, and one side has written machines off in another fault. */
static bool has_two_majorities(const struct double_run *runs) {
    const struct history *history = runs->history;
    const uint64_t from_ms = runs->first->called_ms - REJOIN_MS, to_ms = runs->second->decided_ms;
    for (const struct fault *cut = history->faults; cut < history->faults + history->fault_count; cut++) {
        if (separates(cut, runs->first->machine, runs->second->machine) && overlaps(cut, from_ms, to_ms) &&
            follows_write_off(history, cut, to_ms)) {
            return site.quorum == 0;
        }
    }
    return false;
}

/* The second machine has booted, and made up for its call of the previous period so late that the first run had started
 * by then, or did so as soon as a run for that call would have. So the next call looks like a further period. */
static bool follows_late_catch_up(const struct double_run *runs) {
    const struct history *history = runs->history;
    const struct call *earlier =
        runs->period > 0 ? history->periods[runs->period - 1].calls[runs->second->machine] : NULL;
    if (earlier == NULL || earlier->called_ms <= history->periods[runs->period - 1].due_ms[earlier->machine]) {
        return false;
    }
    const uint64_t tenth_ms = (runs->second->called_ms - earlier->called_ms) / 10;
    const uint64_t soon_ms = max_u64(tenth_ms, JOB_SAME_MOMENT_MS) + JOB_STAND_IN_WAIT_MS + IN_FLIGHT_MS;
    return runs->first->decided_ms <= max_u64(earlier->called_ms + soon_ms, earlier->decided_ms);
}

/* An agent of version 0.15 started one of the runs, and one of the two machines was away from the other. */
static bool is_double_of_old_version(const struct double_run *runs) {
    const uint64_t from_ms = min_u64(runs->first->called_ms, runs->second->called_ms) - REJOIN_MS;
    const uint64_t to_ms = runs->second->decided_ms;
    const unsigned first = runs->first->machine, second = runs->second->machine;
    return (runs->first->is_old || runs->second->is_old) && (was_away(runs->history, first, second, from_ms, to_ms) ||
                                                             was_away(runs->history, second, first, from_ms, to_ms));
}

static enum verdict judge_double(const struct double_run *runs) {
    static const struct {
        bool (*applies)(const struct double_run *runs);
        enum verdict verdict;
    } limits[] = {{is_cut_pair, VERDICT_DOUBLE_IN_PAIR},
                  {has_lost_record, VERDICT_DOUBLE_AFTER_LOST_RECORD},
                  {is_double_of_old_version, VERDICT_DOUBLE_WITH_OLD_VERSION},
                  {lacks_earlier_call, VERDICT_DOUBLE_WITHOUT_EARLIER_CALL},
                  {is_late_call, VERDICT_DOUBLE_BY_LATE_CALL},
                  {has_returned_with_filter, VERDICT_DOUBLE_WITH_FILTER},
                  {has_two_majorities, VERDICT_DOUBLE_WITH_TWO_MAJORITIES},
                  {follows_late_catch_up, VERDICT_DOUBLE_AFTER_CATCH_UP}};
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        if (limits[i].applies(runs)) {
            return limits[i].verdict;
        }
    }
    return VERDICT_BROKEN;
}

/* ---- No run, although all calls have exited with 0 ---- */

struct miss {
    const struct history *history;
    const struct period *period;
    const struct call *calls[SITE_MACHINES];
    unsigned call_count;
    const struct call *last_run; /* of an earlier period; or NULL */
    unsigned periods_since_run;
    unsigned machine; /* a machine that the calls may have relied on */
};

/* The calls may rely on the machine of the last run. They may rely on the owner only if that machine has not called, or
 * if the job has a filter. A machine is the owner if each machine before it was away during a call. */
static bool is_runner(const struct miss *miss) {
    const struct history *history = miss->history;
    const uint64_t from_ms = miss->period->begin_ms - REJOIN_MS, to_ms = miss->calls[miss->call_count - 1]->decided_ms;
    if (miss->last_run != NULL && miss->last_run->machine == miss->machine) {
        return true;
    }
    const struct call *stand_in = miss->last_run != NULL ? miss->period->calls[miss->last_run->machine] : NULL;
    if (stand_in != NULL && stand_in->outcome == CALL_YIELDED && !site.has_filter) {
        return false;
    }
    for (unsigned i = 0; i < history->owner_count; i++) {
        if (history->owners[i] == miss->machine) {
            return true;
        }
        if (!was_away(history, history->owners[i], miss->machine, from_ms, to_ms)) {
            return false;
        }
    }
    return false;
}

/* Returns the outage that has prevented or killed the runner's own call, or NULL. */
static const struct fault *find_outage(const struct miss *miss) {
    const struct call *call = miss->period->calls[miss->machine];
    if (call != NULL && call->outcome != CALL_KILLED) {
        return NULL;
    }
    const uint64_t time_ms = call != NULL ? call->decided_ms : miss->period->due_ms[miss->machine];
    return find_fault(miss->history, MACHINE_OFF, miss->machine, time_ms, time_ms);
}

/* The runner's machine went down before it started the job, and after a call had exited on its answer to a ping. */
static bool went_down_after_answer(const struct miss *miss) {
    const struct fault *outage = find_outage(miss);
    return outage != NULL && miss->calls[0]->decided_ms <= outage->begin_ms + IN_FLIGHT_MS;
}

/* Returns the call of the first machine in the order of owners that has called, or else the first call. */
static const struct call *find_call_of_successor(const struct miss *miss) {
    for (unsigned i = 0; i < miss->history->owner_count; i++) {
        const struct call *call = miss->period->calls[miss->history->owners[i]];
        if (call != NULL && call->outcome == CALL_YIELDED) {
            return call;
        }
    }
    return miss->calls[0];
}

/* The runner's machine was off for its own call, and had booted again before the call of its successor. */
static bool has_booted_before_successor(const struct miss *miss) {
    const struct fault *outage = find_outage(miss);
    return outage != NULL && find_call_of_successor(miss)->called_ms + IN_FLIGHT_MS >= outage->end_ms;
}

/* The runner's line was removed, and this is the first or second period without a run. */
static bool has_lost_line(const struct miss *miss) {
    const uint64_t due_ms = miss->period->due_ms[miss->machine];
    return miss->periods_since_run < JOB_MISS_CALLS &&
           find_fault(miss->history, 1 << FAULT_NO_LINE, miss->machine, due_ms, due_ms) != NULL;
}

/* The owner has never had the line, the machine of the last run is away, and this is the first period without a run. */
static bool has_lost_stand_in(const struct miss *miss) {
    return (miss->history->without_line >> miss->machine & 1) != 0 && miss->periods_since_run == 1 &&
           miss->last_run != NULL &&
           was_away(miss->history, miss->last_run->machine, miss->calls[0]->machine, miss->period->begin_ms - REJOIN_MS,
                    miss->calls[miss->call_count - 1]->decided_ms);
}

/* A run of the previous or next period started while a call was waiting, or in the tenth of a period before the
 * call. */
static bool has_run_of_other_period(const struct miss *miss) {
    const struct history *history = miss->history;
    const struct call *runs[SITE_MACHINES];
    for (const struct period *other = history->periods; other < history->periods + HISTORY_PERIODS; other++) {
        for (unsigned run = list_calls(other, CALL_STARTED, runs); run-- > 0;) {
            for (unsigned i = 0; i < miss->call_count; i++) {
                if (runs[run]->decided_ms + history->period_ms / 10 >= miss->calls[i]->called_ms &&
                    runs[run]->decided_ms <= miss->calls[i]->decided_ms) {
                    return true;
                }
            }
        }
    }
    return false;
}

/* An agent of version 0.15 exited with 0, which takes no evidence, while the runner was away from it. */
static bool is_miss_of_old_version(const struct miss *miss) {
    for (unsigned i = 0; i < miss->call_count; i++) {
        const struct call *call = miss->calls[i];
        if (call->is_old && was_away(miss->history, miss->machine, call->machine, call->called_ms - REJOIN_MS,
                                     max_u64(call->decided_ms, miss->period->due_ms[miss->machine]))) {
            return true;
        }
    }
    return false;
}

static enum verdict judge_miss(const struct history *history, unsigned period) {
    static const struct {
        bool (*applies)(const struct miss *miss);
        enum verdict verdict;
    } limits[] = {{has_lost_line, VERDICT_MISS_WITHOUT_LINE},
                  {went_down_after_answer, VERDICT_MISS_AFTER_ANSWER},
                  {has_booted_before_successor, VERDICT_MISS_AFTER_BOOT},
                  {has_run_of_other_period, VERDICT_MISS_BY_OTHER_PERIOD},
                  {is_miss_of_old_version, VERDICT_MISS_WITH_OLD_VERSION},
                  {has_lost_stand_in, VERDICT_MISS_WITHOUT_STAND_IN}};
    struct miss miss = {.history = history, .period = &history->periods[period]};
    miss.call_count = list_calls(miss.period, CALL_YIELDED, miss.calls);
    while (miss.last_run == NULL && miss.periods_since_run < period) {
        const struct call *runs[SITE_MACHINES];
        const unsigned count = list_calls(&history->periods[period - ++miss.periods_since_run], CALL_STARTED, runs);
        miss.last_run = count > 0 ? runs[count - 1] : NULL;
    }
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        for (miss.machine = 0; miss.machine < site.count; miss.machine++) {
            if (is_runner(&miss) && limits[i].applies(&miss)) {
                return limits[i].verdict;
            }
        }
    }
    return VERDICT_BROKEN;
}

/* ---- A period ---- */

/* A fault is nearby from the start of the previous period until the calls of this period should have ended. */
static bool is_quiet(const struct history *history, const struct period *period) {
    for (unsigned i = 0; i < history->fault_count; i++) {
        if (overlaps(&history->faults[i], period->begin_ms - history->period_ms,
                     period->begin_ms + history->spread_ms + JOB_BURST_GAP_MS)) {
            return false;
        }
    }
    return true;
}

enum verdict verdict_of_period(const struct history *history, unsigned number) {
    const struct period *period = &history->periods[number];
    const struct call *runs[SITE_MACHINES], *calls[SITE_MACHINES];
    const unsigned run_count = list_calls(period, CALL_STARTED, runs);
    const bool has_failure = list_calls(period, CALL_FAILED, calls) > 0;
    if (list_calls(period, CALL_PENDING, calls) > 0 || (is_quiet(history, period) && (run_count != 1 || has_failure))) {
        return VERDICT_BROKEN;
    }
    if (run_count == 0 && has_failure) {
        return VERDICT_FAILED_LOUDLY;
    }
    if (run_count == 0) {
        return list_calls(period, CALL_YIELDED, calls) > 0 ? judge_miss(history, number) : VERDICT_NOT_CALLED;
    }
    /* Each further run needs a limit of its own. */
    enum verdict verdict = VERDICT_RAN_ONCE;
    for (unsigned i = 1; i < run_count && verdict != VERDICT_BROKEN; i++) {
        verdict = judge_double(&(struct double_run){history, number, runs[i - 1], runs[i]});
    }
    return verdict;
}
