/* The rule for stand-ins on random sites, through crashes, reboots, random delays, machines without the crontab line
 * and a rolling upgrade. It counts the runs of each period. The store is a variable that all machines share. */
#include "agent/jobs/stand_in.h"

#include <inttypes.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

enum { MACHINES = 5, SEEDS = 500, PERIODS = 144, NOBODY = MACHINES };
enum { PERIOD_MS = 3600000, CRON_SPREAD_MS = 1000, RANDOM_SPREAD_MS = 20000 };
#define NEVER UINT64_MAX

struct machine {
    bool is_up, has_line;
    bool is_old; /* version 0.14 knows only the hash */
    struct job_calls calls;
    uint64_t call_ms, stand_in_ms; /* what is still to happen in this period */
    char last_id[JOB_RUN_ID_SIZE];
};

struct period {
    unsigned runs, runner;
    bool is_repeated_by_stand_in;
    bool has_owner_waited; /* it started the job later than its call */
};

/* The machines are in the order of the hash, so the first that is up owns the job. */
static struct site {
    uint64_t seed, random;
    unsigned number; /* of the period */
    struct machine machines[MACHINES];
    struct job_run last;
    unsigned last_machine, run_count;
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
    site = (struct site){.seed = shifted_seed(seed), .last_machine = NOBODY};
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
}

/* A machine crashes, returns or reboots. */
static void disturb(void) {
    struct machine *machine = &site.machines[draw(MACHINES - 1)];
    reboot(machine);
    machine->is_up = !machine->is_up || draw(3) == 0;
}

static void start_run(unsigned index, uint64_t now_ms, bool is_stand_in) {
    site.last = (struct job_run){.state = JOB_SUCCEEDED, .started_ms = now_ms, .is_stand_in = is_stand_in};
    snprintf(site.last.id, sizeof site.last.id, "%016x", ++site.run_count);
    site.last_machine = index;
    if (is_stand_in && site.period.runs > 0) {
        site.period.is_repeated_by_stand_in = true;
    }
    if (is_stand_in && index == find_owner()) {
        site.period.has_owner_waited = true;
    }
    site.period.runs++;
    site.period.runner = index;
}

static enum last_machine find_last_machine(unsigned caller) {
    if (site.last_machine == NOBODY) {
        return LAST_MACHINE_NONE;
    }
    if (!site.machines[site.last_machine].is_up) {
        return LAST_MACHINE_GONE;
    }
    return site.last_machine == caller ? LAST_MACHINE_SELF : LAST_MACHINE_OTHER;
}

static void call_job(unsigned index, uint64_t now_ms) {
    struct machine *machine = &site.machines[index];
    const struct job_call call = {
        .last = site.last, .machine = find_last_machine(index), .steady_ms = now_ms, .wall_ms = now_ms};
    const bool is_owner = index == find_owner();
    if (is_owner && (machine->is_old || !stand_in_keeps_job(&machine->calls, &call))) {
        start_run(index, now_ms, false);
        return;
    }
    if (machine->is_old) {
        return;
    }
    if (!is_owner && stand_in_is_needed(&machine->calls, &call)) {
        machine->stand_in_ms = now_ms + STAND_IN_WAIT_MS;
        memcpy(machine->last_id, site.last.id, sizeof machine->last_id);
    }
    job_calls_add(&machine->calls, &call);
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
        if (strcmp(machine->last_id, site.last.id) == 0) {
            start_run(index, now_ms, true);
        }
    }
}

enum disturbance { QUIET, BETWEEN_CALLS };

static struct period run_period(unsigned spread_ms, enum disturbance disturbance) {
    const uint64_t begin_ms = (uint64_t)++site.number * PERIOD_MS;
    uint64_t fault_ms = disturbance == BETWEEN_CALLS ? begin_ms + draw(spread_ms) : NEVER;
    site.period = (struct period){.runner = NOBODY};
    for (unsigned i = 0; i < MACHINES; i++) {
        site.machines[i].call_ms = begin_ms + draw(spread_ms);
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
            const struct period period = run_period(RANDOM_SPREAD_MS, QUIET);
            EXPECT(period.runs == 1 && !period.has_owner_waited);
            disturb();
        }
    }
}

TEST(with_random_delays_and_missing_lines_only_a_departure_costs_a_period) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        create_site(seed, 40);
        unsigned previous_runs = 1;
        while (site.number < PERIODS) {
            const bool has_departed = find_last_machine(NOBODY) == LAST_MACHINE_GONE;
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
            const bool has_stand_in = site.last.is_stand_in;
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

/* An owner with version 0.14 also runs the job after a stand-in, if it calls later than the stand-in waits. */
static void expect_one_run_beside_old_machines(unsigned spread_ms) {
    const unsigned owner = find_owner();
    const bool is_new_owner = site.last_machine != owner;
    const bool may_repeat = site.machines[owner].is_old && is_new_owner && spread_ms > STAND_IN_WAIT_MS;
    const unsigned runs = run_period(spread_ms, QUIET).runs;
    EXPECT(runs == 1 || (runs == 2 && may_repeat));
}

TEST(each_period_of_a_rolling_upgrade_has_one_run) {
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        const unsigned spread_ms = seed % 2 == 0 ? CRON_SPREAD_MS : RANDOM_SPREAD_MS;
        create_site(seed, 0);
        for (unsigned i = 0; i < MACHINES; i++) {
            site.machines[i].is_old = true;
        }
        EXPECT(run_period(spread_ms, QUIET).runs == 1);
        while (site.number < PERIODS / 4) {
            struct machine *machine = &site.machines[draw(MACHINES)];
            machine->is_up = false;
            if (draw(2) == 0) { /* the job is due during the restart */
                expect_one_run_beside_old_machines(spread_ms);
            }
            *machine = (struct machine){.is_up = true, .has_line = true};
            expect_one_run_beside_old_machines(spread_ms);
        }
    }
}

TEST(calls_in_a_burst_or_during_a_run_show_no_miss) {
    struct job_calls calls = {.count = 0};
    struct job_call call = {.last = {.id = "1"}, .machine = LAST_MACHINE_OTHER};
    for (; call.steady_ms < 15000; call.steady_ms += 100) {
        job_calls_add(&calls, &call);
        assert_false(job_calls_show_miss(&calls));
    }
    for (call.is_running = true; call.steady_ms < PERIOD_MS; call.steady_ms += 60000) {
        assert_false(stand_in_is_needed(&calls, &call));
        job_calls_add(&calls, &call);
    }
}
