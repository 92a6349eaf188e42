#define _POSIX_C_SOURCE 200809L

#include "jobs/history.h"

#include "base/minmax.h"
#include "common/seed.h"
#include "swarm/draw.h"

#include <inttypes.h>
#include <string.h>

enum {
    LEAD_MS = 12000, /* a fault that is aimed at a call begins at most this long before it */
    FAULT_PERCENT = 45
};

static const char *const fault_names[] = {"crash", "shutdown", "kill", "restart", "freeze", "cut", "no line"};

static struct draw draw;

/* ---- The site ---- */

static void draw_flags(struct history *history) {
    unsigned eligible = site.count;
    history->is_mixed = draw_chance(&draw, 20);
    if (history->is_mixed) {
        return;
    }
    site.no_overlap = draw_chance(&draw, 20);
    site.has_filter = site.count > 2 && draw_chance(&draw, 20);
    if (site.has_filter) {
        eligible = (unsigned)draw_between(&draw, 2, site.count - 1);
        const unsigned first = draw_below(&draw, site.count);
        for (unsigned i = 0; i < eligible; i++) {
            site.machines[(first + i) % site.count].has_tag = true;
        }
    }
    site.quorum = draw_chance(&draw, 20) ? eligible / 2 + 1 : 0;
}

static void draw_site(struct history *history, uint64_t seed) {
    static const uint64_t periods_ms[] = {30000, 60000, 60000, 120000, 180000};
    site_init((unsigned)draw_between(&draw, 2, SITE_MACHINES), seed);
    site.network.delay_us = draw_chance(&draw, 25) ? 10000 : 500;
    site.network.loss_percent = draw_chance(&draw, 20) ? 2 : 0;
    history->period_ms = periods_ms[draw_below(&draw, sizeof periods_ms / sizeof *periods_ms)];
    const uint64_t spreads_ms[] = {0, 50, 1000, history->period_ms / 12, history->period_ms / 2};
    history->spread_ms = spreads_ms[draw_below(&draw, sizeof spreads_ms / sizeof *spreads_ms)];
    history->catches_up = draw_chance(&draw, 30);
    history->has_single_faults = draw_chance(&draw, 50);
    draw_flags(history);
    /* A job with a filter has no stand-ins, so each of its machines needs the line. */
    if (!site.has_filter && draw_chance(&draw, 25)) {
        history->without_line = draw_below(&draw, (1U << site.count) - 1);
    }
    for (unsigned i = 0; i < site.count; i++) {
        site.machines[i].skew_ms = (int64_t)draw_between(&draw, 0, 200) - 100;
        site.machines[i].is_old = history->is_mixed && draw_chance(&draw, 50);
    }
}

/* Cron goes by the clock of its machine. */
static void draw_periods(struct history *history) {
    for (unsigned i = 0; i < HISTORY_PERIODS; i++) {
        struct period *period = &history->periods[i];
        period->begin_ms = site_now() + LEAD_MS + 1000 + i * history->period_ms;
        for (unsigned machine = 0; machine < site.count; machine++) {
            const uint64_t delay_ms = draw_between(&draw, 0, history->spread_ms);
            period->due_ms[machine] =
                (uint64_t)((int64_t)(period->begin_ms + delay_ms) - site.machines[machine].skew_ms);
        }
    }
}

/* ---- Drawing faults ---- */

static uint64_t draw_duration_ms(const struct history *history) {
    const uint64_t limits_ms[] = {3000, 15000, history->period_ms, 3 * history->period_ms};
    return draw_between(&draw, 200, limits_ms[draw_below(&draw, sizeof limits_ms / sizeof *limits_ms)]);
}

/* Most faults come around a call, where they can do harm. */
static uint64_t draw_begin_ms(const struct history *history, uint64_t due_ms) {
    switch (draw_below(&draw, 5)) {
    case 0:
        return due_ms + draw_between(&draw, 0, 12 * site.network.delay_us / 1000);
    case 1:
        return due_ms - draw_between(&draw, 1, LEAD_MS - 1000);
    case 2:
        return due_ms - 1000 + draw_between(&draw, 0, 5000);
    default:
        return due_ms + draw_between(&draw, 0, history->period_ms);
    }
}

static unsigned find_last_runner(const struct history *history, unsigned period) {
    while (period-- > 0) {
        for (unsigned machine = 0; machine < site.count; machine++) {
            const struct call *call = history->periods[period].calls[machine];
            if (call != NULL && call->outcome == CALL_STARTED) {
                return machine;
            }
        }
    }
    return 0;
}

/* Drops a fault if its machine has another at that time, or if there are too many cuts. */
static void add_fault(struct history *history, struct fault fault) {
    unsigned cuts = 0;
    for (unsigned i = 0; i < history->fault_count; i++) {
        const struct fault *other = &history->faults[i];
        if (other->end_ms < fault.begin_ms || other->begin_ms > fault.end_ms) {
            continue;
        }
        if (fault.kind == FAULT_CUT && other->kind == FAULT_CUT && ++cuts == SITE_CUTS) {
            return;
        }
        if (fault.kind != FAULT_CUT && other->kind != FAULT_CUT && fault.machines == other->machines) {
            return;
        }
    }
    history->faults[history->fault_count++] = fault;
}

static unsigned draw_side(unsigned machine) {
    const unsigned all = (1U << site.count) - 1;
    const unsigned side = 1U << machine | (draw_chance(&draw, 50) ? draw_below(&draw, all) : 0);
    return side == all ? 1U << machine : side;
}

static void add_cut(struct history *history, struct fault fault, unsigned machine) {
    fault.machines = draw_side(machine);
    add_fault(history, fault);
    for (unsigned moves = 0; moves < 2 && !history->has_single_faults && draw_chance(&draw, 40); moves++) {
        fault.begin_ms = fault.end_ms;
        fault.end_ms += draw_duration_ms(history);
        fault.machines = draw_side(draw_below(&draw, site.count));
        add_fault(history, fault);
    }
}

static void add_power_failure(struct history *history, struct fault fault) {
    const uint64_t power_ms = fault.end_ms;
    for (unsigned machine = 0; machine < site.count; machine++) {
        fault.machines = 1U << machine;
        fault.end_ms = power_ms + draw_between(&draw, 0, 6000);
        add_fault(history, fault);
    }
}

static bool is_recovering(const struct history *history, uint64_t time_ms) {
    for (unsigned i = 0; i < history->fault_count; i++) {
        if (history->faults[i].end_ms + 3 * history->period_ms > time_ms) {
            return true;
        }
    }
    return false;
}

static void draw_fault(struct history *history, unsigned period) {
    static const enum fault_kind kinds[] = {FAULT_CRASH, FAULT_CRASH,   FAULT_CRASH,  FAULT_SHUTDOWN,
                                            FAULT_KILL,  FAULT_RESTART, FAULT_FREEZE, FAULT_FREEZE,
                                            FAULT_CUT,   FAULT_CUT,     FAULT_CUT,    FAULT_NO_LINE};
    const unsigned machine = draw_chance(&draw, 60) ? find_last_runner(history, period) : draw_below(&draw, site.count);
    struct fault fault = {.kind = kinds[draw_below(&draw, sizeof kinds / sizeof *kinds)],
                          .machines = 1U << machine,
                          .begin_ms = draw_begin_ms(history, history->periods[period].due_ms[machine])};
    if (history->is_mixed && draw_chance(&draw, 40)) {
        fault.kind = FAULT_RESTART;
    }
    const bool is_short = fault.kind == FAULT_KILL || fault.kind == FAULT_RESTART;
    fault.end_ms = fault.begin_ms + (is_short ? draw_between(&draw, 500, 3000) : draw_duration_ms(history));
    if (history->has_single_faults && is_recovering(history, fault.begin_ms)) {
        return;
    }
    if (fault.kind == FAULT_CUT) {
        add_cut(history, fault, machine);
    } else if (fault.kind == FAULT_CRASH && draw_chance(&draw, 20)) {
        add_power_failure(history, fault);
    } else if (fault.kind != FAULT_NO_LINE || !site.has_filter) {
        add_fault(history, fault);
    }
}

/* ---- Running ---- */

static bool can_call(const struct history *history, unsigned machine) {
    for (unsigned i = 0; i < history->fault_count; i++) {
        const struct fault *fault = &history->faults[i];
        const bool stops_cron =
            fault->kind == FAULT_CRASH || fault->kind == FAULT_SHUTDOWN || fault->kind == FAULT_NO_LINE;
        if (stops_cron && fault_hits(fault, machine) && fault->begin_ms <= site_now() && site_now() < fault->end_ms) {
            return false;
        }
    }
    return (history->without_line >> machine & 1) == 0;
}

static void call_job(struct history *history, struct period *period, unsigned machine) {
    if (period->calls[machine] == NULL && can_call(history, machine)) {
        const uint64_t limit_ms = draw_chance(&draw, 50) ? 500 : history->period_ms / 4;
        period->calls[machine] = calls_begin(machine, draw_between(&draw, 20, limit_ms));
    }
}

static void catch_up(struct history *history, unsigned machine) {
    for (unsigned i = HISTORY_PERIODS; i-- > 0;) {
        if (history->periods[i].due_ms[machine] <= site_now()) {
            call_job(history, &history->periods[i], machine);
            return;
        }
    }
}

static void set_cuts(const struct history *history) {
    unsigned count = 0;
    memset(site.cuts, 0, sizeof site.cuts);
    for (unsigned i = 0; i < history->fault_count; i++) {
        const struct fault *fault = &history->faults[i];
        if (fault->kind == FAULT_CUT && fault->begin_ms <= site_now() && site_now() < fault->end_ms) {
            site.cuts[count++] = fault->machines;
        }
    }
}

static void begin_fault(const struct history *history, const struct fault *fault) {
    const unsigned machine = (unsigned)__builtin_ctz(fault->machines);
    site_trace("FAULT: %s of machines 0x%02x for %" PRIu64 " ms", fault_names[fault->kind], fault->machines,
               fault->end_ms - fault->begin_ms);
    switch (fault->kind) {
    case FAULT_CRASH:
        site_crash(machine);
        break;
    case FAULT_SHUTDOWN:
        site_shut_down(machine);
        break;
    case FAULT_KILL:
        site_kill_agent(machine);
        break;
    case FAULT_RESTART:
        site_stop_agent(machine);
        break;
    case FAULT_FREEZE:
        site_freeze(machine, fault->end_ms - fault->begin_ms);
        break;
    case FAULT_CUT:
        set_cuts(history);
        break;
    case FAULT_NO_LINE:
        break;
    }
}

static void end_fault(struct history *history, const struct fault *fault) {
    const unsigned machine = (unsigned)__builtin_ctz(fault->machines);
    site_trace("END: %s of machines 0x%02x", fault_names[fault->kind], fault->machines);
    switch (fault->kind) {
    case FAULT_CRASH:
    case FAULT_SHUTDOWN:
        site_start_agent(machine);
        if (history->catches_up) {
            catch_up(history, machine);
        }
        break;
    case FAULT_RESTART:
        site_kill_agent(machine);
        site.machines[machine].is_old = history->is_mixed && !site.machines[machine].is_old;
        site_start_agent(machine);
        break;
    case FAULT_KILL:
        site_start_agent(machine);
        break;
    case FAULT_CUT:
        set_cuts(history);
        break;
    case FAULT_FREEZE:
    case FAULT_NO_LINE:
        break;
    }
}

/* Returns true if the time is now. Otherwise, lowers *next_ms to a time that is still to come. */
static bool is_due(uint64_t time_ms, uint64_t *next_ms) {
    if (time_ms > site_now()) {
        *next_ms = min_u64(*next_ms, time_ms);
    }
    return time_ms == site_now();
}

/* Does what is due, and returns the time of the next event. */
static uint64_t handle_events(struct history *history) {
    uint64_t next_ms = UINT64_MAX;
    /* The first two periods establish the job, and the last two show that the site has recovered. */
    for (unsigned i = 2; i < HISTORY_PERIODS - 2; i++) {
        if (is_due(history->periods[i].begin_ms - LEAD_MS, &next_ms) && draw_chance(&draw, FAULT_PERCENT)) {
            draw_fault(history, i);
        }
    }
    for (unsigned i = 0; i < history->fault_count; i++) {
        if (is_due(history->faults[i].begin_ms, &next_ms)) {
            begin_fault(history, &history->faults[i]);
        }
        if (is_due(history->faults[i].end_ms, &next_ms)) {
            end_fault(history, &history->faults[i]);
        }
    }
    for (unsigned i = 0; i < HISTORY_PERIODS; i++) {
        if (is_due(history->periods[i].begin_ms - 200, &next_ms)) {
            site_trace("---- period %u ----", i);
        }
        for (unsigned machine = 0; machine < site.count; machine++) {
            if (is_due(history->periods[i].due_ms[machine], &next_ms)) {
                call_job(history, &history->periods[i], machine);
            }
        }
    }
    return next_ms;
}

void history_run(struct history *history, uint64_t seed, bool is_traced) {
    draw = draw_stream(shifted_seed(seed), 0);
    *history = (struct history){};
    draw_site(history, seed);
    site_start_all();
    history->owner_count = site_list_owners(0, history->owners);
    draw_periods(history);
    site.is_traced = is_traced;
    site_trace("%u machines, owner m%u, period %" PRIu64 " ms, delays up to %" PRIu64 " ms, without the line 0x%02x, "
               "quorum %zu, no-overlap %d, filter %d, mixed %d, loss %u %%",
               site.count, site_owner(0), history->period_ms, history->spread_ms, history->without_line, site.quorum,
               site.no_overlap, site.has_filter, history->is_mixed, site.network.loss_percent);
    for (uint64_t next_ms; (next_ms = handle_events(history)) != UINT64_MAX;) {
        site_run(next_ms - site_now());
    }
    site_run(2 * JOB_EVIDENCE_MS + history->period_ms);
}
