#include "rotation.h"

#include "agent/catalog/catalog.h"
#include "common/network.h"

#include <stdio.h>
#include <stdlib.h>

enum { READER, INSTANCES_MAX = 6, STEP_MS = 10, STARTS_MS = 4000, CALM_MS = 25000, AFTERWARDS_MS = 20000 };

static struct {
    struct network network;
    struct catalog *catalog;
    uint64_t tick_at_us;
    unsigned reader_loss_percent;
    unsigned instances;
} cluster;

struct answer {
    unsigned listed;  /* a bit for each instance */
    unsigned missing; /* counts those that work */
    bool has_crashed; /* it lists the instance of a crashed machine */
};

static void require(bool holds, const char *message) {
    if (!holds) {
        fprintf(stderr, "rotation: %s\n", message);
        abort();
    }
}

/* It uses the network's state, so that one seed determines the run. */
static unsigned random_below(unsigned limit) {
    uint64_t *state = &cluster.network.random;
    *state = *state * UINT64_C(6364136223846793005) + 1;
    return (unsigned)(*state >> 33) % limit;
}

/* ---- The reader ---- */

static void on_wake(void *context) {
    (void)context;
    cluster.tick_at_us = 0;
}

static bool on_datagram(struct network *network, struct datagram *datagram) {
    const struct selkie_inet *reader = &network->members[READER].address;
    if (!selkie_inet_same_address(&datagram->from, reader) && !selkie_inet_same_address(&datagram->to, reader)) {
        return true;
    }
    return random_below(100) >= cluster.reader_loss_percent;
}

static bool is_reader_paused(void) {
    return cluster.network.now < cluster.network.members[READER].paused_until;
}

/* As in the agent, the catalog ticks only when it asks for it. */
static void run_for(unsigned duration_ms) {
    for (unsigned ms = 0; ms < duration_ms; ms += STEP_MS) {
        network_run(&cluster.network, SELKIE_MS(STEP_MS));
        if (!is_reader_paused() && cluster.network.now >= cluster.tick_at_us) {
            cluster.tick_at_us = cluster.network.now + SELKIE_MS(catalog_tick(cluster.catalog));
        }
    }
}

static bool is_in_rotation(const struct selkie_inet *address) {
    const struct catalog_member *member = catalog_find_member(cluster.catalog, address);
    if (member == NULL || member->instances.count == 0) {
        return false;
    }
    if (member->is_failed) {
        return catalog_is_kept(cluster.catalog, member->instances.items[0]);
    }
    return !catalog_is_left_out(cluster.catalog, member->instances.items[0]);
}

static struct answer read_answer(void) {
    struct answer answer = {0};
    for (unsigned i = 0; i < cluster.instances; i++) {
        const struct member *member = &cluster.network.members[cluster.network.count - 1 - i];
        const bool has_crashed = member->node == NULL;
        if (is_in_rotation(&member->address)) {
            answer.listed |= 1u << i;
            answer.has_crashed |= has_crashed;
        } else if (!has_crashed) {
            answer.missing++;
        }
    }
    return answer;
}

/* ---- The cluster ---- */

static void start_member(unsigned member) {
    char name[16];
    snprintf(name, sizeof name, "m%u", member);
    cluster.network.options.name = name;
    network_date(&cluster.network, member); /* the identities decide which member is the reader's neighbour */
    network_start(&cluster.network, member, "10.0.0.2");
    cluster.network.options.name = NULL;
    if (member >= cluster.network.count - cluster.instances) {
        struct selkie_node_instance web = {.struct_size = sizeof web, .service = "web"};
        selkie_inet_set_port(&web.address, 80);
        require(selkie_node_set_instance(cluster.network.members[member].node, &web) == 0, "an instance is refused");
    }
}

static unsigned count_instances(unsigned members) {
    if (members == 2) {
        return 2; /* the only instance of a service is never left out */
    }
    return members > INSTANCES_MAX ? INSTANCES_MAX : members - 1;
}

/* The members start at random times, so that their probes are not aligned with each other or with the fault. */
static void start_cluster(unsigned members, uint64_t seed) {
    network_init(&cluster.network, members, seed);
    cluster.network.wants_moves = true;
    cluster.network.on_datagram = on_datagram;
    cluster.instances = count_instances(members);
    cluster.tick_at_us = 0;
    start_member(READER);
    cluster.catalog = catalog_new(&(struct catalog_options){
        .node = cluster.network.members[READER].node, .keep_failed_us = SELKIE_S(900), .wake = on_wake});
    selkie_node_follow_rows(cluster.network.members[READER].node, catalog_follow, cluster.catalog);
    catalog_start(cluster.catalog);
    for (unsigned member = 1; member < members; member++) {
        network_run(&cluster.network, random_below(2 * 1000 * STARTS_MS / members));
        start_member(member);
    }
    run_for(CALM_MS + random_below(2000));
    require(catalog_view(cluster.catalog)->members.count == members, "the cluster does not form");
    require(read_answer().missing == 0, "the instances do not arrive");
}

static void begin_fault(struct rotation_case scenario) {
    switch (scenario.fault) {
    case ROTATION_CRASH:
        network_crash(&cluster.network, scenario.members - 1);
        break;
    case ROTATION_LOSS:
        cluster.network.loss_percent = scenario.loss_percent;
        break;
    case ROTATION_READER_LOSS:
        cluster.reader_loss_percent = scenario.loss_percent;
        break;
    case ROTATION_READER_PAUSE:
        cluster.network.members[READER].paused_until = cluster.network.now + SELKIE_MS(scenario.fault_ms);
        break;
    }
}

static struct rotation_result watch_reader(unsigned fault_ms) {
    struct rotation_result result = {0};
    unsigned listed = read_answer().listed;
    unsigned complete_at_ms = 0;
    for (unsigned ms = 0; ms < fault_ms + AFTERWARDS_MS; ms += STEP_MS) {
        if (ms >= fault_ms) {
            cluster.network.loss_percent = 0;
            cluster.reader_loss_percent = 0;
        }
        const struct answer answer = read_answer();
        if (answer.has_crashed) {
            result.gone_after_ms = ms + STEP_MS;
        }
        if (answer.listed != listed) {
            listed = answer.listed;
            result.wakeups++;
        }
        if (answer.missing == 0) {
            complete_at_ms = ms;
        }
        if (answer.missing > result.most_missing) {
            result.most_missing = answer.missing;
        }
        if (ms - complete_at_ms > result.longest_missing_ms) {
            result.longest_missing_ms = ms - complete_at_ms;
        }
        run_for(STEP_MS);
    }
    return result;
}

struct rotation_result rotation_run(struct rotation_case scenario, uint64_t seed) {
    start_cluster(scenario.members, seed);
    begin_fault(scenario);
    const struct rotation_result result = watch_reader(scenario.fault_ms);
    catalog_free(cluster.catalog);
    network_free(&cluster.network);
    return result;
}
