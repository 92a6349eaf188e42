/* Programs write keys and wait for each confirmation, as the Consul API does. Whatever makes a lone writer faster must
 * not make many writers, long paths, slow disks or large clusters dearer: a write may cost at most 1.2 times the
 * datagrams and flushes of version 0.9. A confirmed write must be on all members, and flushed by two. */
#include "common/seed.h"
#include "selkie/sim_node.h"
#include "swarm/draw.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

enum { MEMBERS_MAX = 200, WRITES_MAX = 600 };

static const struct load {
    const char *name;
    unsigned members, writers; /* writers: the members that take writes */
    unsigned clients;          /* that each wait for one write before the next; 0: writes come at `rate` */
    int rate;                  /* per second: at even intervals, or at random ones if it is negative */
    unsigned delay_us, flush_us, loss_percent, writes;
    double datagrams, flushes; /* per write, with version 0.9 */
} loads[] = {
    {"lone", 3, 1, 1, 0, 200, 1000, 0, 200, 16.2, 3.00},
    {"lone, slow disk", 3, 1, 1, 0, 200, 25000, 0, 100, 20.5, 3.00},
    {"lone, very slow disk", 30, 1, 1, 0, 200, 65000, 0, 60, 213.9, 9.00},
    {"lone", 30, 1, 1, 0, 200, 1000, 0, 100, 180.6, 3.00},
    {"lone", 200, 1, 1, 0, 200, 1000, 0, 60, 1213.2, 9.00},
    {"lone, loss", 30, 1, 1, 0, 200, 1000, 1, 300, 185.0, 3.10},
    {"lone, 2 ms", 30, 1, 1, 0, 2000, 1000, 0, 60, 185.7, 3.00},
    {"lone, 15 ms", 30, 1, 1, 0, 15000, 1000, 0, 60, 315.8, 5.25},
    {"lone, 15 ms", 3, 1, 1, 0, 15000, 1000, 0, 60, 20.1, 3.00},
    {"2 clients", 3, 1, 2, 0, 200, 1000, 0, 400, 12.2, 2.26},
    {"10 clients", 3, 1, 10, 0, 200, 1000, 0, 600, 2.9, 0.57},
    {"10 clients", 30, 1, 10, 0, 200, 1000, 0, 600, 40.3, 0.58},
    {"2 clients", 30, 2, 2, 0, 200, 1000, 0, 200, 209.1, 4.14},
    {"10 clients", 30, 10, 10, 0, 200, 1000, 0, 400, 179.5, 2.37},
    {"500/s", 30, 2, 0, 500, 200, 1000, 0, 600, 35.9, 1.12},
    {"500/s, 15 ms", 30, 2, 0, 500, 15000, 1000, 0, 600, 35.4, 1.21},
    {"500/s", 30, 1, 0, 500, 200, 1000, 0, 600, 26.1, 1.11},
    {"500/s, 15 ms", 30, 1, 0, 500, 15000, 1000, 0, 600, 25.3, 1.19},
    {"500/s", 3, 1, 0, 500, 200, 1000, 0, 600, 1.8, 1.10},
    {"150/s", 30, 1, 0, 150, 200, 1000, 0, 400, 68.4, 1.34},
    {"75/s", 30, 1, 0, 75, 200, 1000, 0, 400, 136.4, 1.67},
    {"60/s", 30, 1, 0, 60, 200, 1000, 0, 300, 156.6, 1.85},
    {"150/s at random", 30, 1, 0, -150, 200, 1000, 0, 400, 64.2, 1.35},
    {"50/s at random", 30, 1, 0, -50, 200, 1000, 0, 300, 135.0, 2.05},
    {"50/s at random", 3, 1, 0, -50, 200, 1000, 0, 300, 9.9, 2.00},
    {"20/s at random", 30, 10, 0, -20, 200, 1000, 0, 200, 194.8, 2.96},
};
static const struct load *load;

static struct machine {
    selkie_node *node;
    unsigned write_of_wait[WRITES_MAX + 2];
    bool has[WRITES_MAX + 1], has_written[WRITES_MAX + 1], has_flushed[WRITES_MAX + 1];
    bool is_flushing;
} machines[MEMBERS_MAX];
static selkie_sim *sim;
static unsigned begun, ended, datagrams, flushes;
static struct draw draw;
static uint64_t began_at[WRITES_MAX + 1], waited_us;

static void write_key(selkie_sim *unused, void *ctx) {
    (void)unused;
    struct machine *machine = ctx;
    char key[20], value[100] = {0};
    uint64_t wait;
    if (begun > load->writes) {
        return;
    }
    snprintf(key, sizeof key, "write/%04u", begun);
    struct selkie_kv_entry entry = {.struct_size = sizeof entry, .key = key, .value = value, .value_size = 100};
    assert_int_equal(selkie_node_kv_set(machine->node, &entry), 0);
    assert_int_equal(selkie_node_kv_wait(machine->node, 0, &wait), 0);
    machine->has[begun] = true;
    machine->write_of_wait[wait] = begun;
    began_at[begun++] = selkie_sim_now(sim);
}

static void on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    const unsigned write = ((struct machine *)ctx)->write_of_wait[result->wait];
    unsigned members = 0, disks = 0;
    for (unsigned i = 0; i < load->members; i++) {
        members += machines[i].has[write];
        disks += machines[i].has_flushed[write];
    }
    assert_int_equal(result->error, 0);
    assert_int_equal(members, load->members);
    assert_true(disks >= 2);
    waited_us += selkie_sim_now(sim) - began_at[write];
    ended++;
    if (load->clients > 0 && write > 0) {
        selkie_sim_at(sim, selkie_sim_now(sim) + draw_between(&draw, 100, 1000), write_key, ctx);
    }
}

/* In a file, no zero follows the key. */
static unsigned long number_of_key(const char *key) {
    char digits[5] = {0};
    memcpy(digits, key + strlen("write/"), sizeof digits - 1);
    return strtoul(digits, NULL, 10);
}

static void on_changed(void *ctx, const struct selkie_kv_entry *entry) {
    ((struct machine *)ctx)->has[number_of_key(entry->key)] = true;
}

static void finish_file_write(selkie_sim *unused, void *ctx) {
    (void)unused;
    struct machine *machine = ctx;
    if (machine->is_flushing) {
        memcpy(machine->has_flushed, machine->has_written, sizeof machine->has_flushed);
    }
    selkie_node_kv_written(machine->node, NULL);
}

static void on_file_write(void *ctx, const struct selkie_kv_write *write) {
    struct machine *machine = ctx;
    const char *bytes = write->bytes;
    for (size_t i = 0; i + strlen("write/0000") <= write->size; i++) {
        if (bytes[i] == 'w' && memcmp(bytes + i, "write/", strlen("write/")) == 0) {
            machine->has_written[number_of_key(bytes + i)] = true;
        }
    }
    machine->is_flushing = write->must_sync;
    flushes += write->must_sync;
    selkie_sim_at(sim, selkie_sim_now(sim) + (write->must_sync ? load->flush_us : 50), finish_file_write, ctx);
}

static void start(void *ctx, selkie_sim *unused, uint32_t member, selkie_sim_machine *simulated) {
    struct machine *machine = memset(&machines[member], 0, sizeof *machine);
    struct selkie_host host = {.struct_size = sizeof host,
                               .ctx = machine,
                               .kv_changed = on_changed,
                               .kv_write = on_file_write,
                               .kv_waited = on_waited};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .kv_size = 1 << 20};
    (void)ctx, (void)unused;
    assert_int_equal(selkie_sim_start_node(simulated, &machine->node, &options), 0);
}

static void count_datagram(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size) {
    (void)ctx, (void)member, (void)to, (void)size;
    datagrams++;
}

static struct machine *writer(unsigned turn) {
    return &machines[load->members - 1 - turn % load->writers];
}

static void run_load(void) {
    struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .start = start, .sent = count_datagram};
    const uint64_t seed = shifted_seed(7);
    draw = draw_stream(seed, 0);
    sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = load->members, .seed = seed), &nodes);
    selkie_sim_latency(sim, load->delay_us, UINT64_C(2) * load->delay_us);
    assert_int_not_equal(selkie_sim_form(sim), SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(20));
    begun = 0;
    write_key(sim, writer(0)); /* so that the load follows a quiet time with one writer */
    selkie_sim_run(sim, SELKIE_S(3));
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(load->loss_percent));
    waited_us = ended = datagrams = flushes = 0;
    const uint64_t now = selkie_sim_now(sim);
    for (unsigned i = 0; i < load->clients; i++) {
        selkie_sim_at(sim, now + UINT64_C(700) * i, write_key, writer(i));
    }
    for (unsigned i = 0; load->rate != 0 && i < load->writes; i++) {
        const uint64_t interval_us = SELKIE_S(1) / (unsigned)abs(load->rate);
        const uint64_t delay_us = load->rate > 0 ? i * interval_us : draw_between(&draw, 0, load->writes * interval_us);
        selkie_sim_at(sim, now + delay_us, write_key, writer(i));
    }
    while (ended < load->writes && selkie_sim_now(sim) < now + SELKIE_S(120)) {
        selkie_sim_run(sim, SELKIE_MS(1));
    }
    selkie_sim_free(sim);
    assert_int_equal(ended, load->writes);
}

/* Returns true if they are within the limits. */
static bool report_costs(void) {
    const double sent = 1.0 * datagrams / load->writes, flushed = 1.0 * flushes / load->writes;
    const bool is_cheap = sent <= 1.2 * load->datagrams && flushed <= 1.2 * load->flushes;
    printf("%-20s at %2u of %3u members: %5.1f ms, %6.1f datagrams (x%.2f), %5.2f flushes (x%.2f)%s\n", load->name,
           load->writers, load->members, (double)waited_us / 1e3 / load->writes, sent, sent / load->datagrams, flushed,
           flushed / load->flushes, is_cheap ? "" : ": too many");
    return is_cheap;
}

/* Rules: P39.25 */
TEST(confirmed_writes_stay_cheap_and_safe_under_any_load) {
    unsigned failures = 0;
    for (load = loads; load < loads + sizeof loads / sizeof *loads; load++) {
        run_load();
        if (!report_costs()) {
            failures++;
        }
    }
    assert_int_equal(failures, 0);
}
