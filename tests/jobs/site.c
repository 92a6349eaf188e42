#define _POSIX_C_SOURCE 200809L

#include "jobs/site.h"

#include "agent/jobs/called.h"
#include "base/minmax.h"
#include "jobs/calls.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FIRST_DATE_MS INT64_C(1700000000000)

struct site site;

static unsigned entered;

/* ---- Clocks ---- */

uint64_t site_now(void) {
    return site.network.now / 1000;
}

uint64_t site_wall_ms(unsigned machine) {
    return (uint64_t)(FIRST_DATE_MS + site.machines[machine].skew_ms) + site_now();
}

/* The linker takes this instead of agent/jobs/times.c. */
uint64_t job_clock_ms(void) {
    return site_wall_ms(entered);
}

struct jobs *site_enter(unsigned machine) {
    entered = machine;
    site.machines[machine].loop.time = site_now();
    return &site.machines[machine].jobs;
}

void site_trace(const char *format, ...) {
    if (!site.is_traced) {
        return;
    }
    va_list arguments;
    va_start(arguments, format);
    printf("%5" PRIu64 ".%03" PRIu64 "  ", site_now() / 1000, site_now() % 1000);
    vprintf(format, arguments);
    putchar('\n');
    va_end(arguments);
}

/* ---- The host of a node ---- */

static struct machine *machine_of(const void *member) {
    return &site.machines[(const struct member *)member - site.network.members];
}

static struct jobs *wake_machine_of(const void *member) {
    machine_of(member)->is_woken = true;
    return site_enter(machine_of(member)->number);
}

static void on_ping_reply(void *member, const struct selkie_inet *address, uint64_t round_trip_us) {
    job_pings_answered(wake_machine_of(member), address, round_trip_us);
}

static void on_kv_changed(void *member, const struct selkie_kv_entry *entry) {
    if (strncmp(entry->key, JOB_KEY_PREFIX, strlen(JOB_KEY_PREFIX)) == 0) {
        struct jobs *jobs = wake_machine_of(member);
        job_store_follow_entry(jobs, entry);
        job_called_follow_entry(jobs, entry);
    }
}

static void on_kv_waited(void *member, const struct selkie_kv_wait_result *result) {
    (void)wake_machine_of(member);
    calls_waited(machine_of(member)->number, result);
}

static void on_kv_write(void *member, const struct selkie_kv_write *write) {
    struct machine *machine = machine_of(member);
    struct site_file *file = write->is_rewrite ? &machine->temporary : &machine->file;
    if (write->is_first) {
        file->size = 0;
    }
    file->bytes = realloc(file->bytes, file->size + write->size + 1);
    assert_non_null(file->bytes);
    memcpy(file->bytes + file->size, write->bytes, write->size);
    file->size += write->size;
    if (write->is_last) {
        free(machine->file.bytes);
        machine->file = machine->temporary;
        machine->temporary = (struct site_file){};
    }
    if (write->must_sync) {
        machine->synced_size = machine->file.size;
    }
    selkie_node_kv_written(machine->handle.node, NULL);
}

static uint64_t read_wall_clock(void *member) {
    return 1000 * site_wall_ms(machine_of(member)->number) + site.network.now % 1000;
}

static void on_host(struct member *member, struct selkie_host *host) {
    (void)member;
    host->ping_reply = on_ping_reply;
    host->kv_changed = on_kv_changed;
    host->kv_waited = on_kv_waited;
    host->kv_write = on_kv_write;
    host->wall_clock = read_wall_clock;
}

static void on_new_node(struct member *member) {
    struct machine *machine = machine_of(member);
    enum selkie_kv_file state;
    machine->handle.node = member->node;
    assert_int_equal(selkie_node_kv_load(member->node, machine->file.bytes, machine->file.size, &state), 0);
    if (machine->has_tag) {
        assert_int_equal(selkie_node_set_tags(member->node, SITE_TAG "\0"), 0);
    }
}

static void on_change(struct member *member, enum selkie_node_change change) {
    static const char *const statuses[] = {[SELKIE_MEMBER_ALIVE] = "alive", [SELKIE_MEMBER_SUSPECT] = "suspect"};
    const unsigned status = member->last.status;
    if (change != SELKIE_NODE_CHANGE_COUNT) {
        site_trace("    m%u sees m%u: %s", machine_of(member)->number, site_machine_at(&member->last.address),
                   status <= SELKIE_MEMBER_SUSPECT ? statuses[status] : "gone");
    }
}

unsigned site_machine_at(const struct selkie_inet *address) {
    return address->ip[sizeof address->ip - 1] - 1U;
}

static bool is_delivered(struct network *network, struct datagram *datagram) {
    const unsigned from = site_machine_at(&datagram->from), to = site_machine_at(&datagram->to);
    (void)network;
    for (unsigned i = 0; i < SITE_CUTS; i++) {
        if ((site.cuts[i] >> from & 1) != (site.cuts[i] >> to & 1)) {
            return false;
        }
    }
    return site.drops == NULL || !site.drops(from, to);
}

/* ---- Machines ---- */

bool site_has_agent(unsigned machine) {
    return site.network.members[machine].node != NULL;
}

bool site_is_frozen(unsigned machine) {
    return site_now() < site.machines[machine].frozen_until_ms;
}

void site_start_agent(unsigned number) {
    static const struct log log = {.level = SELKIE_LOG_ERROR};
    struct machine *machine = &site.machines[number];
    char name[16];
    site_kill_agent(number); /* which may still be leaving */
    site_trace("m%u: the agent starts%s", number, machine->is_old ? " with version 0.15" : "");
    machine->context =
        (struct agent_context){.loop = &machine->loop, .member = &machine->handle, .log = &log, .start_ms = site_now()};
    machine->context.remembers_members = machine->has_run;
    machine->has_run = true;
    machine->store = (struct kv_store){.context = &machine->context};
    machine->jobs = (struct jobs){.context = &machine->context, .store = &machine->store};
    snprintf(name, sizeof name, "m%u", number);
    site.network.options.name = name;
    /* network_start adds a second. */
    selkie_inet_set_generation(&site.network.members[number].address, site_wall_ms(number) - 1000);
    network_start(&site.network, number, site.count > 2 ? "10.0.0.1,10.0.0.2,10.0.0.3" : "10.0.0.1,10.0.0.2");
    site.network.options.name = NULL;
}

void site_kill_agent(unsigned number) {
    struct machine *machine = &site.machines[number];
    if (!site_has_agent(number)) {
        return;
    }
    site_trace("m%u: the agent is gone", number);
    calls_lose_agent(number);
    network_crash(&site.network, number);
    job_pings_stop(&machine->jobs);
    job_called_stop(&machine->jobs);
    job_store_stop(&machine->jobs);
    machine->handle.node = NULL;
    machine->frozen_until_ms = 0;
    site.network.members[number].paused_until = 0;
}

void site_stop_agent(unsigned machine) {
    site_trace("m%u: the agent leaves", machine);
    site.machines[machine].context.is_leaving = true;
    assert_int_equal(selkie_node_leave(site.network.members[machine].node, SELKIE_S(5)), 0);
}

void site_crash(unsigned machine) {
    site_kill_agent(machine);
    calls_kill(machine);
    site.machines[machine].file.size = site.machines[machine].synced_size;
}

void site_shut_down(unsigned machine) {
    calls_kill(machine);
    site_stop_agent(machine);
}

/* The calls resume just before the node, which is the order in which they know least. */
void site_freeze(unsigned machine, uint64_t duration_ms) {
    site_trace("m%u: the agent freezes for %" PRIu64 " ms", machine, duration_ms);
    site.machines[machine].frozen_until_ms = site_now() + duration_ms;
    site.network.members[machine].paused_until = SELKIE_MS(site_now() + duration_ms) + 500;
}

unsigned site_list_owners(unsigned machine, unsigned owners[SITE_MACHINES]) {
    struct selkie_inet addresses[SITE_MACHINES];
    size_t eligible;
    const size_t count = selkie_node_job_owners(site.network.members[machine].node, SITE_JOB, strlen(SITE_JOB),
                                                site.has_filter ? SITE_TAG : NULL, addresses, SITE_MACHINES, &eligible);
    for (size_t i = 0; i < count; i++) {
        owners[i] = site_machine_at(&addresses[i]);
    }
    return (unsigned)count;
}

unsigned site_owner(unsigned machine) {
    unsigned owners[SITE_MACHINES];
    assert_true(site_list_owners(machine, owners) > 0);
    return owners[0];
}

struct job site_job(unsigned machine) {
    struct job job;
    (void)job_store_find(site_enter(machine), SITE_JOB, &job);
    return job;
}

/* ---- The site ---- */

void site_init(unsigned count, uint64_t seed) {
    (void)site_free(NULL);
    network_init(&site.network, count, seed);
    site.count = count;
    site.network.options.runs_jobs = true;
    site.network.options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    site.network.on_host = on_host;
    site.network.on_new_node = on_new_node;
    site.network.on_change = on_change;
    site.network.on_datagram = is_delivered;
    for (unsigned i = 0; i < count; i++) {
        site.machines[i].number = i;
    }
}

int site_free(void **state) {
    (void)state;
    site.is_traced = false;
    for (unsigned i = 0; i < site.count; i++) {
        site_kill_agent(i);
        free(site.machines[i].file.bytes);
        free(site.machines[i].temporary.bytes);
    }
    calls_free();
    network_free(&site.network);
    site = (struct site){};
    return 0;
}

void site_start_all(void) {
    for (unsigned i = 0; i < site.count; i++) {
        site_start_agent(i);
        site_run(100);
    }
    site_run(40000);
    for (unsigned i = 0; i < site.count; i++) {
        assert_true(selkie_node_kv_is_synced(site.network.members[i].node));
    }
}

/* Returns true if an agent is still leaving. */
static bool stop_agents_that_have_left(void) {
    bool is_leaving = false;
    for (unsigned i = 0; i < site.count; i++) {
        if (site_has_agent(i) && site.network.members[i].left) {
            site_kill_agent(i);
        } else if (site_has_agent(i) && site.machines[i].context.is_leaving) {
            is_leaving = true;
        }
    }
    return is_leaving;
}

void site_run(uint64_t duration_ms) {
    const uint64_t end_ms = site_now() + duration_ms;
    while (site_now() < end_ms) {
        const uint64_t step_ms = stop_agents_that_have_left() ? 1 : calls_idle_ms();
        network_run(&site.network, SELKIE_MS(min_u64(step_ms, end_ms - site_now())));
        calls_advance();
    }
}
