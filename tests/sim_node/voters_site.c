#include "voters_site.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

#define ELECTION "db"
#define STEP_US SELKIE_MS(100)

enum { SNAPSHOT_MAX = 8192 };

struct snapshot {
    unsigned char bytes[SNAPSHOT_MAX];
    size_t size;
};

struct machine {
    selkie_node *node;
    struct selkie_host host;
    unsigned name, side;
    bool is_leaving, has_left;
    uint64_t written_at; /* when `pending` reaches the disk */
    struct snapshot disk, pending;
};

static struct {
    struct site_options options;
    selkie_sim *sim;
    uint64_t random;
    unsigned machine_count, name_count;
    struct machine machines[SITE_MACHINES];
    struct site_result result;
} site;

static uint64_t now(void) {
    return selkie_sim_now(site.sim);
}

static unsigned number_of(const struct machine *machine) {
    return (unsigned)(machine - site.machines);
}

static void trace(const struct machine *machine, const char *what) {
    if (getenv("TEST_VERBOSE") != NULL) {
        printf("%9.3f db-%u on machine %u %s\n", (double)now() / 1e6, machine->name, number_of(machine), what);
    }
}

uint64_t site_random(uint64_t limit) {
    site.random = site.random * 6364136223846793005u + 1442695040888963407u;
    return (site.random >> 24) % limit;
}

uint64_t site_random_pause(void) {
    static const uint64_t limits[] = {SELKIE_MS(3), SELKIE_MS(50), SELKIE_MS(1500), SELKIE_S(6), SELKIE_S(20)};
    return site_random(limits[site_random(sizeof limits / sizeof *limits)]);
}

static bool is_running(const struct machine *machine) {
    return machine->node != NULL && !machine->is_leaving;
}

static unsigned count_leaders(void) {
    unsigned count = 0;
    for (const struct machine *machine = site.machines; machine < site.machines + site.machine_count; machine++) {
        struct selkie_node_election election;
        if (machine->node != NULL && selkie_node_election(machine->node, ELECTION, &election) && election.is_self) {
            count++;
        }
    }
    return count;
}

/* ---- The host ---- */

static void on_election(void *machine, const struct selkie_node_election *election) {
    if (election->is_self) {
        trace(machine, "leads");
        site.result.had_two_leaders |= count_leaders() > 1;
    }
}

static void finish_write(selkie_sim *, void *context) {
    struct machine *machine = context;
    if (machine->node != NULL && machine->written_at == now()) { /* otherwise a later write has replaced this one */
        machine->disk = machine->pending;
        machine->written_at = 0;
        selkie_node_stored(machine->node);
    }
}

static void write_snapshot(void *context, const void *bytes, size_t size) {
    struct machine *machine = context;
    assert_true(size <= SNAPSHOT_MAX);
    memcpy(machine->pending.bytes, bytes, size);
    machine->pending.size = size;
    const uint64_t jitter_us = (now() * 7919 + number_of(machine) * UINT64_C(104729)) % SELKIE_MS(30);
    machine->written_at = now() + SELKIE_MS(2) + jitter_us;
    selkie_sim_at(site.sim, machine->written_at, finish_write, machine);
}

static void exit_process(selkie_sim *, void *context) {
    struct machine *machine = context;
    if (machine->node != NULL && machine->has_left) {
        machine->disk = machine->pending;
        selkie_sim_crash(site.sim, number_of(machine));
        trace(machine, "has exited");
    }
}

static void on_left(void *context, bool) {
    struct machine *machine = context;
    machine->has_left = true;
    selkie_sim_at(site.sim, now() + 1, exit_process, machine);
}

static void start_process(void *, selkie_sim *, uint32_t number, selkie_sim_machine *simulated) {
    struct machine *machine = &site.machines[number];
    char name[16];
    snprintf(name, sizeof name, "db-%u", machine->name);
    machine->host = (struct selkie_host){.struct_size = sizeof machine->host,
                                         .ctx = machine,
                                         .election = on_election,
                                         .left = on_left,
                                         .write_snapshot = site.options.kind == PROGRAM ? NULL : write_snapshot,
                                         .confirms_stores = true};
    machine->is_leaving = machine->has_left = false;
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &machine->host,
                                          .name = name,
                                          .snapshot = machine->disk.bytes,
                                          .snapshot_size = machine->disk.size};
    assert_int_equal(selkie_sim_start_node(simulated, &machine->node, &options), 0);
    const struct selkie_node_election_options election = {
        .struct_size = sizeof election, .name = ELECTION, .quorum = site.options.quorum};
    assert_int_equal(selkie_node_join_election(machine->node, &election), 0);
}

static void end_process(void *, uint32_t number) {
    site.machines[number].node = NULL;
}

/* ---- The operator and the platform ---- */

void site_run(uint64_t duration_us) {
    for (const uint64_t end = now() + duration_us; now() < end;) {
        const uint64_t step_us = end - now() < STEP_US ? end - now() : STEP_US;
        selkie_sim_run(site.sim, step_us);
        if (count_leaders() == 0) {
            site.result.vacant_us += step_us;
        }
    }
}

static bool wait_for_leader(void) {
    for (const uint64_t end = now() + SELKIE_S(60); now() < end && count_leaders() == 0;) {
        site_run(STEP_US);
    }
    return count_leaders() > 0;
}

/* The seeds are the machines that run, as a platform's DNS name lists them. */
static void boot(struct machine *machine) {
    char seeds[SITE_MACHINES * 20] = "";
    size_t length = 0;
    trace(machine, "starts");
    selkie_sim_start(site.sim, number_of(machine));
    selkie_sim_put_on_side(site.sim, number_of(machine), machine->side);
    for (unsigned i = 0; i < site.machine_count; i++) {
        if (is_running(&site.machines[i])) {
            length += (size_t)snprintf(seeds + length, sizeof seeds - length, "%s10.0.0.%u:7946", length > 0 ? "," : "",
                                       i + 1);
        }
    }
    assert_int_equal(selkie_node_join(machine->node, seeds), 0);
}

static void add_named(unsigned name, unsigned side) {
    assert_true(site.machine_count < SITE_MACHINES);
    struct machine *machine = &site.machines[site.machine_count++];
    machine->name = name;
    machine->side = side;
    boot(machine);
}

void site_add(void) {
    add_named(site.name_count++, 0);
}

void site_stop(unsigned number) {
    struct machine *machine = &site.machines[number];
    if (is_running(machine)) {
        trace(machine, "stops");
        machine->is_leaving = true;
        assert_int_equal(selkie_node_leave(machine->node, SELKIE_S(5)), 0);
    }
}

void site_crash(unsigned number) {
    trace(&site.machines[number], "crashes");
    selkie_sim_crash(site.sim, number);
}

void site_revive(unsigned number) {
    struct machine *machine = &site.machines[number];
    if (site.options.kind == POD || site.options.kind == PROGRAM) {
        add_named(site.name_count++, machine->side);
        return;
    }
    while (machine->node != NULL) {
        site_run(SELKIE_MS(10));
    }
    if (site.options.kind == SERVER) {
        boot(machine);
    } else {
        add_named(machine->name, machine->side);
    }
}

struct voter_group site_voters(void) {
    struct voter_group group = {};
    for (unsigned i = 0; i < site.machine_count; i++) {
        if (is_running(&site.machines[i])) {
            const uint64_t place = site_random(++group.count);
            group.machines[group.count - 1] = group.machines[place];
            group.machines[place] = i;
        }
    }
    return group;
}

void site_move(unsigned number, unsigned side) {
    struct machine *machine = &site.machines[number];
    trace(machine, side == 0 ? "is on the first side" : "is on the second side");
    machine->side = side;
    if (machine->node != NULL) {
        selkie_sim_put_on_side(site.sim, number, side);
    }
}

void site_heal(void) {
    for (unsigned i = 0; i < site.machine_count; i++) {
        site.machines[i].side = 0;
    }
    selkie_sim_heal(site.sim);
}

/* As the manual says: on one voter that reports missing voters. */
static void drop_missing_voters(void) {
    for (struct machine *machine = site.machines; machine < site.machines + site.machine_count; machine++) {
        struct selkie_node_election election;
        if (is_running(machine) && selkie_node_election(machine->node, ELECTION, &election) &&
            election.missing_voters > 0) {
            trace(machine, "drops the missing voters");
            assert_int_equal(selkie_node_drop_missing_voters(machine->node, ELECTION), 0);
            return;
        }
    }
}

struct site_result site_play(const struct site_options *options, void (*operate)(struct voter_group voters)) {
    static const struct selkie_sim_nodes program = {sizeof program, .start = start_process, .stop = end_process};
    memset(&site, 0, sizeof site);
    site.options = *options;
    site.random = options->seed * 0x9e3779b97f4a7c15u;
    const bool refuses = site_random(2) != 0;
    site.sim = selkie_sim_new_nodes(
        SELKIE_SIM_OPTIONS(.members = SITE_MACHINES, .seed = options->seed, .refuses = refuses, .journal_bytes = 4096),
        &program);
    selkie_sim_loss(site.sim, options->loss_percent * 10000);
    for (unsigned i = 0; i < options->voters; i++) {
        site_add();
        site_run(site_random(SELKIE_S(1)));
    }
    assert_true(wait_for_leader());
    site_run(SELKIE_S(12));
    site.result.vacant_us = 0;
    operate(site_voters());
    site_run(SELKIE_S(15));
    site.result.needed_drop = !wait_for_leader();
    if (site.result.needed_drop) {
        drop_missing_voters();
    }
    site.result.has_leader = wait_for_leader();
    selkie_sim_free(site.sim);
    return site.result;
}
