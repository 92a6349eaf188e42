/* What an event costs when it hits many members at once, and how long the last member waits for a single change. The
 * nodes are simulated, and set up like agents: each has a name, two tags, two instances and a store. Datagrams take 1
 * to 3 ms, and bytes include IP and UDP headers. */
#include "bench/common.h"
#include "common/authority.h"
#include "selkie/sim_node.h"

#include <math.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const char usage[] = "usage: bench_mass [-c] [-p BYTES] [-l PERCENT] [-s SEED] [-t MS] MEMBERS [EVENT]...\n"
                            "  -c: credentials instead of a key; -p: a further tag of this size; -l: packet loss\n"
                            "  -t: instead of events, time 2,000 single changes that are about this far apart\n"
                            "  events, after all have joined: rest, change, rolling, crash, restart, split, heal";

enum { IP_AND_UDP_HEADERS = 28, MEMBERS_MAX = 10000, PADDING_MAX = 900, SETTLE_S = 10 };

static struct {
    uint32_t size, padding, loss_percent, seed;
    uint32_t change_interval_ms; /* 0: single changes are not measured */
    bool has_credentials, is_split;
    selkie_sim *sim;
    selkie_node *nodes[MEMBERS_MAX]; /* NULL: the member does not run */
    uint64_t bytes_sent;
} cluster = {.seed = 1};

/* ---- A member ---- */

static void set_instance(selkie_node *node, const char *service, uint16_t port, enum selkie_health health) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = service, .health = health};
    selkie_inet_set_port(&instance.address, port);
    require(selkie_node_set_instance(node, &instance) == 0, "cannot set an instance");
}

static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 200, 3, 170, 5, 240, 7};
    char name[16], padding[PADDING_MAX + 1] = {0};
    (void)ctx, (void)sim;
    snprintf(name, sizeof name, "web-%05u", (unsigned)member);
    memset(padding, 'x', cluster.padding);
    const struct selkie_node_options options = {
        .struct_size = sizeof options,
        .name = name,
        .keys = cluster.has_credentials ? NULL : key,
        .key_count = !cluster.has_credentials,
        .credential = cluster.has_credentials ? authority_credential(0, name, "all", 1) : NULL,
        .kv_size = SELKIE_KV_SIZE_DEFAULT};
    require(selkie_sim_start_node(machine, &cluster.nodes[member], &options) == 0, "a node does not start");
    selkie_node *node = cluster.nodes[member];
    require(selkie_node_set_tag(node, "role", "cache") == 0 && selkie_node_set_tag(node, "zone", "eu-west-1a") == 0 &&
                selkie_node_set_tag(node, "padding", cluster.padding > 0 ? padding : NULL) == 0,
            "cannot set a tag");
    set_instance(node, "api", 8080, SELKIE_HEALTH_PASSING);
    set_instance(node, "node-exporter", 9100, SELKIE_HEALTH_PASSING);
    require(selkie_node_join(node, "10.0.0.1,10.0.0.2,10.0.0.3") == 0, "cannot join");
}

static void stop(void *ctx, uint32_t member) {
    (void)ctx;
    cluster.nodes[member] = NULL;
}

static void count_datagram(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size) {
    (void)ctx, (void)member, (void)to;
    cluster.bytes_sent += size + IP_AND_UDP_HEADERS;
}

/* ---- The events ---- */

/* All that do not run start within a second. */
static void start_members(void) {
    for (uint32_t i = 0; i < cluster.size; i++) {
        if (cluster.nodes[i] == NULL) {
            selkie_sim_start(cluster.sim, i);
        }
        selkie_sim_run(cluster.sim, SELKIE_S(1) / cluster.size);
    }
}

static void rest(void) {
    selkie_sim_run(cluster.sim, SELKIE_S(60 - SETTLE_S));
}

/* A database stops or starts, and all health checks notice within a second. */
static void change_health(void) {
    static bool is_failing;
    is_failing = !is_failing;
    for (uint32_t i = 0; i < cluster.size; i++) {
        selkie_sim_run(cluster.sim, SELKIE_S(1) / cluster.size);
        if (cluster.nodes[i] != NULL) {
            set_instance(cluster.nodes[i], "api", 8080, is_failing ? SELKIE_HEALTH_FAILING : SELKIE_HEALTH_PASSING);
        }
    }
}

/* A tenth of a deployment: every 5 s, 2 % of the members leave and come back. */
static void restart_in_turn(void) {
    const uint32_t batch = (cluster.size + 49) / 50;
    for (uint32_t first = cluster.size - 5 * batch; first < cluster.size; first += batch) {
        selkie_sim_run(cluster.sim, SELKIE_MS(2500));
        for (uint32_t i = first; i < first + batch; i++) {
            selkie_sim_leave(cluster.sim, i);
        }
        selkie_sim_run(cluster.sim, SELKIE_MS(2500));
        for (uint32_t i = first; i < first + batch; i++) {
            selkie_sim_restart(cluster.sim, i);
        }
    }
}

static void crash_a_third(void) {
    for (uint32_t i = 2; i < cluster.size; i += 3) {
        selkie_sim_crash(cluster.sim, i);
    }
}

static void split(void) {
    cluster.is_split = true;
    selkie_sim_split(cluster.sim, cluster.size / 2);
}

static void heal(void) {
    cluster.is_split = false;
    selkie_sim_heal(cluster.sim);
}

static const struct event {
    const char *name;
    void (*begin)(void);
} events[] = {{"join", start_members},   {"rest", rest},
              {"change", change_health}, {"rolling", restart_in_turn},
              {"crash", crash_a_third},  {"restart", start_members},
              {"split", split},          {"heal", heal}};

/* ---- Measuring ---- */

/* The digest covers the members and their data. */
static bool do_agree(uint32_t first, uint32_t end) {
    const selkie *one = NULL;
    uint32_t running = 0;
    for (uint32_t i = first; i < end; i++) {
        if (cluster.nodes[i] == NULL) {
            continue;
        }
        const selkie *engine = selkie_node_engine(cluster.nodes[i]);
        if (one != NULL && selkie_view_digest(engine) != selkie_view_digest(one)) {
            return false;
        }
        one = engine;
        running++;
    }
    return one == NULL || selkie_active_count(one) + 1 == running;
}

static double seconds_until_agreed(void) {
    const uint32_t border = cluster.is_split ? cluster.size / 2 : 0;
    for (unsigned waited_ms = 0; waited_ms < 120000; waited_ms += 20) {
        if (do_agree(0, border) && do_agree(border, cluster.size)) {
            return waited_ms / 1e3;
        }
        selkie_sim_run(cluster.sim, SELKIE_MS(20));
    }
    return INFINITY;
}

static void measure(const char *name) {
    const struct event *event = events;
    while (strcmp(event->name, name) != 0) {
        require(++event < events + sizeof events / sizeof *events, usage);
    }
    const double began_ns = cpu_ns();
    cluster.bytes_sent = 0;
    event->begin();
    const double agreed_s = seconds_until_agreed();
    selkie_sim_run(cluster.sim, SELKIE_S(SETTLE_S));
    printf("| %s | %.2f s | %.1f KB | %.1f ms |\n", name, agreed_s, (double)cluster.bytes_sent / cluster.size / 1e3,
           (cpu_ns() - began_ns) / cluster.size / 1e6);
}

/* ---- Single changes ---- */

enum { CHANGES = 2000, POLL_MS = 10 };

/* The members take turns. A change sets the weight of an instance, which rises with each turn. */
static struct change {
    uint32_t owner;
    uint16_t weight;
    uint64_t began_us;
    uint32_t next_reader; /* all members before this one have the change */
} changes[CHANGES];

static double latencies_s[CHANGES];
static uint32_t begun_count, finished_count;

/* The changes go on after the last measured one, because the cluster would otherwise become quiet. */
static void begin_change(uint32_t serial) {
    const struct change change = {.owner = serial % cluster.size,
                                  .weight = (uint16_t)(2 + serial / cluster.size), /* the default is 1 */
                                  .began_us = selkie_sim_now(cluster.sim)};
    struct selkie_node_instance instance = {
        .struct_size = sizeof instance, .service = "api", .health = SELKIE_HEALTH_PASSING, .weight = change.weight};
    selkie_inet_set_port(&instance.address, 8080);
    require(selkie_node_set_instance(cluster.nodes[change.owner], &instance) == 0, "cannot set an instance");
    if (begun_count < CHANGES) {
        changes[begun_count++] = change;
    }
}

static bool has_change(const selkie_node *reader, const struct change *change) {
    struct selkie_node_member owner;
    struct selkie_node_instance instance;
    if (!selkie_node_find(reader, selkie_sim_identity(cluster.sim, change->owner), &owner)) {
        return false;
    }
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&owner, &cursor, &instance);) {
        if (instance.weight >= change->weight) {
            return true;
        }
    }
    return false;
}

/* Records the latency of the change if its last reader has just got it. */
static void poll_change(struct change *change) {
    const double age_s = (double)(selkie_sim_now(cluster.sim) - change->began_us) / 1e6;
    require(age_s < 600, "a change has not reached all members after 10 minutes");
    for (; change->next_reader < cluster.size; change->next_reader++) {
        if (!has_change(cluster.nodes[change->next_reader], change)) {
            return;
        }
    }
    latencies_s[finished_count++] = age_s;
}

static void run_and_poll(uint32_t duration_ms) {
    for (uint32_t ms = POLL_MS; ms <= duration_ms; ms += POLL_MS) {
        selkie_sim_run(cluster.sim, SELKIE_MS(POLL_MS));
        for (uint32_t i = 0; i < begun_count && finished_count < begun_count; i++) {
            if (changes[i].next_reader < cluster.size) {
                poll_change(&changes[i]);
            }
        }
    }
    selkie_sim_run(cluster.sim, SELKIE_MS(duration_ms % POLL_MS));
}

/* The intervals vary by half, so that the changes are not in step with the gossip timers. */
static void measure_single_changes(void) {
    rest(); /* new members send extra digests */
    const uint64_t began_us = selkie_sim_now(cluster.sim);
    cluster.bytes_sent = 0;
    srand48(cluster.seed);
    for (uint32_t serial = 0; finished_count < CHANGES; serial++) {
        begin_change(serial);
        run_and_poll((uint32_t)((0.5 + drand48()) * cluster.change_interval_ms));
    }
    const double took_s = (double)(selkie_sim_now(cluster.sim) - began_us) / 1e6;
    printf("\n| until all have a change: median | p99 | maximum | sent per member |\n");
    printf("| ---: | ---: | ---: | ---: |\n");
    printf("| %.2f s | %.2f s | %.2f s | %.1f KB/s |\n", quantile(latencies_s, CHANGES, 0.5),
           quantile(latencies_s, CHANGES, 0.99), quantile(latencies_s, CHANGES, 1),
           (double)cluster.bytes_sent / cluster.size / took_s / 1e3);
}

/* ---- The command line ---- */

static uint32_t number(const char *text, uint32_t least, uint32_t most) {
    char *end;
    const unsigned long value = strtoul(text, &end, 10);
    require(end != text && *end == '\0' && value >= least && value <= most, usage);
    return (uint32_t)value;
}

static void read_options(int argc, char **argv) {
    for (int option; (option = getopt(argc, argv, "cp:l:s:t:")) != -1;) {
        require(option != '?', usage);
        if (option == 'c') {
            cluster.has_credentials = true;
        } else if (option == 'p') {
            cluster.padding = number(optarg, 0, PADDING_MAX);
        } else if (option == 'l') {
            cluster.loss_percent = number(optarg, 0, 100);
        } else if (option == 't') {
            cluster.change_interval_ms = number(optarg, 2 * POLL_MS, 60000);
        } else {
            cluster.seed = number(optarg, 0, UINT32_MAX);
        }
    }
    require(optind < argc, usage);
    cluster.size = number(argv[optind++], 10, MEMBERS_MAX);
    require(cluster.change_interval_ms == 0 || optind == argc, usage);
}

int main(int argc, char **argv) {
    const struct selkie_sim_nodes program = {
        .struct_size = sizeof program, .start = start, .stop = stop, .sent = count_datagram};
    read_options(argc, argv);
    cluster.sim = selkie_sim_new_nodes(
        SELKIE_SIM_OPTIONS(.members = cluster.size, .seed = cluster.seed, .checks_off = UINT32_MAX), &program);
    selkie_sim_loss(cluster.sim, SELKIE_SIM_PERCENT(cluster.loss_percent));
    setvbuf(stdout, NULL, _IOLBF, 0);
    printf("| event | until all agree | sent per member, until %d s later | CPU per member |\n", SETTLE_S);
    printf("| --- | ---: | ---: | ---: |\n");
    measure("join");
    for (int i = optind; i < argc; i++) {
        measure(argv[i]);
    }
    if (cluster.change_interval_ms != 0) {
        measure_single_changes();
    }
    size_t data_size;
    (void)selkie_member_data(selkie_node_engine(cluster.nodes[0]), selkie_sim_identity(cluster.sim, 1), &data_size);
    printf("\nA member has %zu bytes of data.\n", data_size);
    selkie_sim_free(cluster.sim);
    return 0;
}
