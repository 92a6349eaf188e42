/* The rule for stand-ins on random sites, through crashes, reboots, random delays, machines without the crontab line,
 * and long runs. It counts the runs of each period. All machines share the store's variables. */
#include "agent/jobs/stand_in.h"

#include <inttypes.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

enum { MACHINES = 5, SEEDS = 500, PERIODS = 144, NOBODY = MACHINES, RUNS_MAX = 16 };
enum { MINUTE_MS = 60000, PERIOD_MS = 3600000, CRON_SPREAD_MS = 1000, RANDOM_SPREAD_MS = 20000 };
#define NEVER UINT64_MAX

struct machine {
    bool is_up, has_line;
    unsigned generation;
    struct job_calls calls;
    uint64_t called_ms;
    uint64_t call_ms, stand_in_ms; /* what is still to happen in this period */
    char last_id[JOB_RUN_ID_SIZE];
};

struct period {
    unsigned runs, runner;
    bool is_repeated_by_stand_in;
    uint64_t delay_ms; /* from the owner's call to the start of the run; 0 if that came first */
    bool has_owner_called;
};

struct run {
    struct job_run record;
    unsigned machine, generation;
    uint64_t end_ms;
};

/* The machines are in the order of the hash, so the first that is up owns the job. */
static struct site {
    uint64_t seed, random;
    unsigned number; /* of the period */
    struct machine machines[MACHINES];
    struct run last; /* it started last. long_job_placement.py checks that the store finds it */
    struct run going_on[RUNS_MAX];
    unsigned run_count, duration_max_ms;
    struct {
        unsigned machine, count;
    } stored; /* the calls that have seen the last run */
    struct period period;
} site;

#define EXPECT(condition)                                                                                              \
    do {                                                                                                               \
        if (!(condition)) {                                                                                            \
            fail_msg("seed %" PRIu64 ", period %u, %u runs: %s", site.seed, site.number, site.period.runs,             \
                     #condition);                                                                                      \
        }                                                                                                              \
    } while (0)

static unsigned draw(unsigned bound) {
    site.random = site.random * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (unsigned)(site.random >> 33) % bound;
}

/* ---- The site ---- */

/* The last machine always has the line, and stays up. */
static void create_site(uint64_t seed, unsigned percent_without_line) {
    site = (struct site){
        .seed = shifted_seed(seed), .last.machine = NOBODY, .stored.machine = NOBODY, .duration_max_ms = 1};
    site.random = site.seed * UINT64_C(0x9e3779b97f4a7c15);
    for (unsigned i = 0; i < MACHINES; i++) {
        site.machines[i].is_up = true;
        site.machines[i].has_line = i == MACHINES - 1 || draw(100) >= percent_without_line;
    }
}

static unsigned find_owner(void) {
    unsigned owner = 0;
    while (!site.machines[owner].is_up) {
        owner++;
    }
    return owner;
}

static void reboot(struct machine *machine) {
    machine->calls = (struct job_calls){.count = 0};
    machine->stand_in_ms = NEVER;
    machine->generation++;
}

/* A machine crashes, returns or reboots. */
static void disturb(void) {
    struct machine *machine = &site.machines[draw(MACHINES - 1)];
    reboot(machine);
    machine->is_up = !machine->is_up || draw(3) == 0;
}

static void start_run(unsigned index, uint64_t now_ms, bool is_stand_in) {
    site.last = (struct run){
        .record = {.state = JOB_SUCCEEDED, .started_ms = now_ms, .is_stand_in = is_stand_in, .is_periodic = true},
        .machine = index,
        .generation = site.machines[index].generation,
        .end_ms = now_ms + draw(site.duration_max_ms)};
    snprintf(site.last.record.id, sizeof site.last.record.id, "%016x", ++site.run_count);
    site.going_on[site.run_count % RUNS_MAX] = site.last;
    site.stored.machine = NOBODY;
    site.stored.count = 0;
    if (is_stand_in && site.period.runs > 0) {
        site.period.is_repeated_by_stand_in = true;
    }
    site.period.delay_ms = site.period.has_owner_called ? now_ms - site.machines[find_owner()].called_ms : 0;
    site.period.runs++;
    site.period.runner = index;
}

/* A reboot ends a run. */
static bool is_running(uint64_t now_ms) {
    for (const struct run *run = site.going_on; run < site.going_on + RUNS_MAX; run++) {
        const bool is_going_on = run->end_ms > now_ms && run->generation == site.machines[run->machine].generation;
        if (is_going_on) {
            return true;
        }
    }
    return false;
}

static enum last_machine find_machine(unsigned index, unsigned caller) {
    if (index == NOBODY) {
        return LAST_MACHINE_NONE;
    }
    if (!site.machines[index].is_up) {
        return LAST_MACHINE_GONE;
    }
    return index == caller ? LAST_MACHINE_SELF : LAST_MACHINE_OTHER;
}

static bool add_call(struct job_calls *calls, const struct job_history *history) {
    const struct job_calls earlier = job_calls_recall(calls, history);
    return job_calls_add(calls, history, &earlier);
}

static void call_job(unsigned index, uint64_t now_ms) {
    struct machine *machine = &site.machines[index];
    const bool is_owner = index == find_owner();
    const struct job_history call = {.last = site.last.record,
                                     .machine = find_machine(site.last.machine, index),
                                     .is_running = is_running(now_ms),
                                     .is_owner = is_owner,
                                     .stored_by = find_machine(site.stored.machine, index),
                                     .is_stored_by_owner = site.stored.machine == find_owner(),
                                     .stored_count = site.stored.count,
                                     .steady_ms = now_ms,
                                     .wall_ms = now_ms};
    const struct job_calls earlier = job_calls_recall(&machine->calls, &call);
    machine->called_ms = now_ms;
    if (is_owner) {
        site.period.has_owner_called = true;
    }
    if (is_owner && !stand_in_keeps_job(&earlier, &call)) {
        (void)add_call(&machine->calls, &call);
        start_run(index, now_ms, false);
        return;
    }
    if (!is_owner && stand_in_is_needed(&earlier, &call)) {
        machine->stand_in_ms = now_ms + stand_in_wait_ms(&earlier, &call);
        memcpy(machine->last_id, site.last.record.id, sizeof machine->last_id);
    }
    if (add_call(&machine->calls, &call)) {
        site.stored.machine = index;
        site.stored.count = machine->calls.count;
        for (unsigned i = 0; i < MACHINES; i++) {
            site.machines[i].calls.stored_ms = now_ms;
        }
    }
}

static uint64_t find_next_time(uint64_t fault_ms) {
    uint64_t next_ms = fault_ms;
    for (const struct machine *machine = site.machines; machine < site.machines + MACHINES; machine++) {
        next_ms = machine->call_ms < next_ms ? machine->call_ms : next_ms;
        next_ms = machine->stand_in_ms < next_ms ? machine->stand_in_ms : next_ms;
    }
    return next_ms;
}

static void advance_machine(unsigned index, uint64_t now_ms) {
    struct machine *machine = &site.machines[index];
    if (machine->call_ms == now_ms) {
        machine->call_ms = NEVER;
        if (machine->is_up && machine->has_line) {
            call_job(index, now_ms);
        }
    }
    if (machine->stand_in_ms == now_ms) {
        machine->stand_in_ms = NEVER;
        if (strcmp(machine->last_id, site.last.record.id) == 0) {
            start_run(index, now_ms, true);
        }
    }
}

enum disturbance { QUIET, BETWEEN_CALLS };

/* Each machine calls the job at its offset. */
static struct period run_calls(const unsigned offsets_ms[MACHINES], uint64_t fault_offset_ms) {
    const uint64_t begin_ms = (uint64_t)++site.number * PERIOD_MS;
    uint64_t fault_ms = fault_offset_ms != NEVER ? begin_ms + fault_offset_ms : NEVER;
    site.period = (struct period){.runner = NOBODY};
    for (unsigned i = 0; i < MACHINES; i++) {
        site.machines[i].call_ms = begin_ms + offsets_ms[i];
        site.machines[i].stand_in_ms = NEVER;
    }
    for (uint64_t now_ms; (now_ms = find_next_time(fault_ms)) != NEVER;) {
        if (now_ms == fault_ms) {
            fault_ms = NEVER;
            disturb();
        }
        for (unsigned i = 0; i < MACHINES; i++) {
            advance_machine(i, now_ms);
        }
    }
    return site.period;
}

static struct period run_period(unsigned spread_ms, enum disturbance disturbance) {
    unsigned offsets_ms[MACHINES];
    for (unsigned i = 0; i < MACHINES; i++) {
        offsets_ms[i] = draw(spread_ms);
    }
    return run_calls(offsets_ms, disturbance == BETWEEN_CALLS ? draw(spread_ms) : NEVER);
}

/* All have the line, but the owner has just got it. Returns the machine that has stood in. */
static struct machine *create_site_with_stand_in(uint64_t seed) {
    create_site(seed, 0);
    site.machines[0].has_line = false;
    const unsigned runner = run_period(CRON_SPREAD_MS, QUIET).runner;
    site.machines[0].has_line = true;
    return &site.machines[runner];
}

/* ---- Cases ---- */

TEST(with_cron_each_period_has_one_run_although_machines_lack_the_line) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 40);
        while (site.number < PERIODS) {
            EXPECT(run_period(CRON_SPREAD_MS, QUIET).runs == 1);
            disturb();
        }
    }
}

TEST(with_random_delays_each_period_has_one_run_if_all_have_the_line) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 0);
        while (site.number < PERIODS) {
            const bool has_stand_in = site.last.record.is_stand_in || site.last.machine != find_owner();
            const struct period period = run_period(RANDOM_SPREAD_MS, QUIET);
            EXPECT(period.runs == 1 && (period.delay_ms == 0 || has_stand_in));
            disturb();
        }
    }
}

TEST(with_random_delays_and_missing_lines_only_a_departure_costs_a_period) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 40);
        unsigned previous_runs = 1;
        while (site.number < PERIODS) {
            const bool has_departed = find_machine(site.last.machine, NOBODY) == LAST_MACHINE_GONE;
            const unsigned runs = run_period(RANDOM_SPREAD_MS, QUIET).runs;
            EXPECT(runs == 1 || (runs == 0 && has_departed && previous_runs == 1));
            previous_runs = runs;
            disturb();
        }
    }
}

/* A new owner can repeat the run, as it could without stand-ins. */
TEST(no_stand_in_repeats_the_run_of_a_machine_that_reboots_between_the_calls) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 20);
        while (site.number < PERIODS) {
            EXPECT(!run_period(RANDOM_SPREAD_MS, BETWEEN_CALLS).is_repeated_by_stand_in);
        }
    }
}

TEST(with_cron_the_owner_runs_the_job_unless_it_has_just_returned_to_a_stand_in) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, seed % 2 == 0 ? 0 : 40);
        while (site.number < PERIODS) {
            const unsigned owner = find_owner();
            const bool has_stand_in = site.last.machine != owner;
            const unsigned first = run_period(CRON_SPREAD_MS, QUIET).runner;
            const unsigned second = run_period(CRON_SPREAD_MS, QUIET).runner;
            EXPECT(!site.machines[owner].has_line || (second == owner && (first == owner || has_stand_in)));
            disturb();
        }
    }
}

TEST(a_job_misses_at_most_two_periods_when_cron_stops_on_its_machine) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        const unsigned spread_ms = seed % 2 == 0 ? CRON_SPREAD_MS : RANDOM_SPREAD_MS;
        create_site(seed, 0);
        for (unsigned stops = 0; stops < MACHINES - 1; stops++) {
            const struct period last = run_period(spread_ms, QUIET);
            EXPECT(last.runs == 1);
            site.machines[last.runner].has_line = false;
            EXPECT(run_period(spread_ms, QUIET).runs <= 1);
            EXPECT(run_period(spread_ms, QUIET).runs <= 1);
            EXPECT(run_period(spread_ms, QUIET).runs == 1);
        }
    }
}

TEST(each_period_of_a_rolling_restart_has_one_run) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        const unsigned spread_ms = seed % 2 == 0 ? CRON_SPREAD_MS : RANDOM_SPREAD_MS;
        create_site(seed, 0);
        EXPECT(run_period(spread_ms, QUIET).runs == 1);
        while (site.number < PERIODS / 4) {
            struct machine *machine = &site.machines[draw(MACHINES)];
            machine->is_up = false;
            if (draw(2) == 0) { /* the job is due during the restart */
                EXPECT(run_period(spread_ms, QUIET).runs == 1);
            }
            reboot(machine);
            machine->is_up = true;
            EXPECT(run_period(spread_ms, QUIET).runs == 1);
        }
    }
}

TEST(runs_that_last_for_several_periods_are_neither_lost_nor_doubled) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 0);
        site.duration_max_ms = 3 * PERIOD_MS;
        while (site.number < PERIODS / 4) {
            EXPECT(run_period(RANDOM_SPREAD_MS, QUIET).runs == 1);
            disturb();
        }
    }
}

TEST(an_owner_that_reboots_between_its_calls_defers_only_once_to_a_stand_in_that_no_longer_calls) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site_with_stand_in(seed)->has_line = false;
        EXPECT(run_period(RANDOM_SPREAD_MS, QUIET).runs == 0);
        reboot(&site.machines[0]);
        const struct period period = run_period(CRON_SPREAD_MS, QUIET);
        EXPECT(period.runs == 1 && period.runner == 0);
    }
}

TEST(machines_that_reboot_between_their_calls_stand_in_after_two_misses) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 0);
        site.machines[run_period(CRON_SPREAD_MS, QUIET).runner].has_line = false;
        unsigned runs = 0;
        while (site.number < 4) {
            for (unsigned i = 0; i < MACHINES; i++) {
                reboot(&site.machines[i]);
            }
            runs = run_period(RANDOM_SPREAD_MS, QUIET).runs;
            EXPECT(runs <= 1);
        }
        EXPECT(runs == 1);
    }
}

TEST(an_owner_that_calls_first_takes_the_job_back_after_one_more_run) {
    for (unsigned offset_ms = 0; offset_ms <= PERIOD_MS / 10; offset_ms += 2500) {
        const unsigned offsets_ms[MACHINES] = {0, offset_ms, offset_ms, offset_ms, offset_ms};
        (void)create_site_with_stand_in(offset_ms);
        EXPECT(run_calls(offsets_ms, NEVER).runs == 1);
        const struct period period = run_calls(offsets_ms, NEVER);
        EXPECT(period.runs == 1 && period.runner == 0);
    }
}

TEST(an_owner_that_always_calls_last_takes_the_job_back_after_one_or_two_more_runs) {
    for (unsigned offset_ms = 0; offset_ms <= PERIOD_MS / 10; offset_ms += 2500) {
        const unsigned offsets_ms[MACHINES] = {offset_ms, 0, 0, 0, 0};
        (void)create_site_with_stand_in(offset_ms);
        EXPECT(run_calls(offsets_ms, NEVER).runs == 1);
        if (offset_ms > MINUTE_MS) {
            EXPECT(run_calls(offsets_ms, NEVER).runs == 1);
        }
        for (unsigned i = 0; i < 3; i++) {
            const struct period period = run_calls(offsets_ms, NEVER);
            EXPECT(period.runs == 1 && period.runner == 0 && period.delay_ms == 0);
        }
    }
}

TEST(a_single_late_call_of_the_owner_costs_no_run_and_delays_one_by_at_most_a_minute) {
    static const unsigned at_once_ms[MACHINES];
    for (unsigned offset_ms = 5000; offset_ms < PERIOD_MS; offset_ms += 30000) {
        const unsigned offsets_ms[MACHINES] = {offset_ms, 0, 0, 0, 0};
        (void)create_site_with_stand_in(offset_ms);
        EXPECT(run_calls(offsets_ms, NEVER).runs == 1);
        site.machines[0].has_line = false; /* that was a call by hand */
        EXPECT(run_calls(at_once_ms, NEVER).runs == 1);
        EXPECT(site.last.record.started_ms % PERIOD_MS <= MINUTE_MS + JOB_STAND_IN_WAIT_MS);
        EXPECT(run_calls(at_once_ms, NEVER).runs == 1);
        EXPECT(site.last.record.started_ms % PERIOD_MS == JOB_STAND_IN_WAIT_MS);
    }
}

TEST(a_site_without_restarts_stores_no_calls) {
    create_site(0, 0);
    (void)run_period(RANDOM_SPREAD_MS, QUIET);
    while (site.number < PERIODS) {
        (void)run_period(RANDOM_SPREAD_MS, QUIET);
        EXPECT(site.stored.machine == NOBODY);
    }
}

TEST(the_owner_leaves_a_burst_to_the_stand_in_for_as_long_as_that_starts_runs) {
    struct job_calls calls = {.count = 0};
    struct job_history call = {.last.is_stand_in = true, .machine = LAST_MACHINE_OTHER, .is_owner = true};
    for (unsigned second = 0; second < 20; second++) {
        call.steady_ms = call.wall_ms = PERIOD_MS + 1000 * second;
        call.is_running = second <= 10;
        if (second > 3 && second <= 10) { /* the stand-in has started the run for an earlier call */
            snprintf(call.last.id, sizeof call.last.id, "%u", second);
            call.last.started_ms = call.wall_ms;
        }
        assert_true(stand_in_keeps_job(&calls, &call) == (second < 15));
        (void)add_call(&calls, &call);
    }
}

TEST(calls_in_a_burst_or_during_a_run_show_no_miss) {
    struct job_calls calls = {.count = 0};
    struct job_history call = {.last = {.id = "1"}, .machine = LAST_MACHINE_OTHER};
    for (; call.steady_ms < 15000; call.steady_ms += 100) {
        assert_false(stand_in_is_needed(&calls, &call));
        (void)add_call(&calls, &call);
    }
    for (call.is_running = true; call.steady_ms < PERIOD_MS; call.steady_ms += 60000) {
        assert_false(stand_in_is_needed(&calls, &call));
        (void)add_call(&calls, &call);
    }
}
