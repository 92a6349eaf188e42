/* For how long a simulated cluster has two leaders, and for how long none.
 *
 *     bench_leader [--members 3,5,20,100] [--seeds 20] [--loss PERCENT] [CASE]
 *
 * CASE is a part of a case's name. Each case runs with as many seeds, and prints a line for each number of members:
 *
 *   two      how long two members at once believed that they lead: the median of the runs, and the longest
 *   none     the same of the time without a leader
 *   late     how long after all agreed that the leader failed or left another one led: the longest
 *   changes  how many terms began after the first one: the mean, and the most
 *
 * A paused member does not lead, because its program does nothing. */
#include "selkie/deprecated_node.h"
#include "selkie/sim_node.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { MEMBERS_MAX = 1000, SIZES_MAX = 8, SEEDS_MAX = 10000 };

/* ---- Who leads ---- */

struct member {
    struct cluster *cluster;
    selkie_node *node;
    bool leads, is_paused;
};

struct cluster {
    selkie_sim *sim;
    struct member members[MEMBERS_MAX];
    uint32_t size, quorum;
    uint32_t leaders;  /* how many lead now */
    uint64_t since_us; /* when that began */
    uint64_t began_us; /* when the last term did */
    uint64_t two_us, none_us;
    uint32_t terms;
    uint64_t highest;
    bool has_fallen; /* a term was not higher than those before */
};

static void demand(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "bench_leader: %s\n", what);
        exit(1);
    }
}

static void count_leaders(struct cluster *cluster) {
    uint64_t now = selkie_sim_now(cluster->sim), lasted = now - cluster->since_us;
    cluster->two_us += cluster->leaders > 1 ? lasted : 0;
    cluster->none_us += cluster->leaders == 0 ? lasted : 0;
    cluster->since_us = now;
    cluster->leaders = 0;
    for (uint32_t i = 0; i < cluster->size; i++) {
        cluster->leaders += cluster->members[i].leads && !cluster->members[i].is_paused;
    }
}

static void on_leader(void *ctx, const struct selkie_node_leader *leader) {
    struct member *member = ctx;
    struct cluster *cluster = member->cluster;
    bool leads = leader != NULL && leader->is_self;
    if (leads && leader->term != cluster->highest) {
        cluster->has_fallen |= leader->term < cluster->highest;
        cluster->highest = leader->term;
        cluster->terms++;
        cluster->began_us = selkie_sim_now(cluster->sim);
    }
    if (leads != member->leads) {
        member->leads = leads;
        count_leaders(cluster);
    }
}

static void start(void *ctx, selkie_sim *sim, uint32_t number, selkie_sim_machine *machine) {
    struct cluster *cluster = ctx;
    struct member *member = &cluster->members[number];
    struct selkie_host host = {.struct_size = sizeof host, .ctx = member, .deprecated_leader = on_leader};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    cluster->sim = sim;
    member->cluster = cluster;
    demand(selkie_sim_start_node(machine, &member->node, &options) == 0 &&
               selkie_node_set_can_lead(member->node, true, cluster->quorum) == 0,
           "a node does not start");
}

static void stop(void *ctx, uint32_t number) {
    struct cluster *cluster = ctx;
    cluster->members[number].node = NULL;
    cluster->members[number].leads = false;
    count_leaders(cluster);
}

/* ---- What happens ---- */

static uint32_t find_leader(const struct cluster *cluster) {
    for (uint32_t i = 0; i < cluster->size; i++) {
        if (cluster->members[i].leads) {
            return i;
        }
    }
    return 0;
}

/* Returns how long it took after all saw the old leader as down until another one led. */
static uint64_t wait_for_next(struct cluster *cluster, uint32_t former) {
    uint64_t since = selkie_sim_now(cluster->sim);
    uint64_t agreed = selkie_sim_until_all_see(cluster->sim, former, SELKIE_SIM_SEES_DOWN, SELKIE_S(120));
    selkie_sim_run(cluster->sim, SELKIE_S(20));
    demand(agreed != SELKIE_SIM_NEVER, "members do not agree that the leader failed");
    demand(cluster->began_us > since, "there is no new leader");
    return cluster->began_us > since + agreed ? cluster->began_us - since - agreed : 0;
}

static uint64_t crash(struct cluster *cluster) {
    uint32_t leader = find_leader(cluster);
    selkie_sim_crash(cluster->sim, leader);
    return wait_for_next(cluster, leader);
}

/* The machine still runs, and refuses packets. */
static uint64_t kill_process(struct cluster *cluster) {
    return crash(cluster);
}

static uint64_t leave(struct cluster *cluster) {
    uint32_t leader = find_leader(cluster);
    selkie_sim_leave(cluster->sim, leader);
    return wait_for_next(cluster, leader);
}

static uint64_t restart(struct cluster *cluster) {
    uint32_t leader = find_leader(cluster);
    selkie_sim_crash(cluster->sim, leader);
    selkie_sim_run(cluster->sim, SELKIE_MS(400));
    selkie_sim_join(cluster->sim, leader, (leader + 1) % cluster->size);
    selkie_sim_run(cluster->sim, SELKIE_S(30));
    return 0;
}

static void pause_leader(struct cluster *cluster, uint64_t duration_us) {
    struct member *leader = &cluster->members[find_leader(cluster)];
    uint32_t number = (uint32_t)(leader - cluster->members);
    leader->is_paused = true;
    count_leaders(cluster);
    selkie_sim_pause(cluster->sim, number);
    selkie_sim_run(cluster->sim, duration_us);
    selkie_sim_resume(cluster->sim, number);
    leader->is_paused = false;
    count_leaders(cluster);
    selkie_sim_run(cluster->sim, SELKIE_S(30));
}

static uint64_t pause_shortly(struct cluster *cluster) {
    pause_leader(cluster, SELKIE_S(5));
    return 0;
}

static uint64_t pause_long(struct cluster *cluster) {
    pause_leader(cluster, SELKIE_S(30));
    return 0;
}

/* The leader is among `with_leader` members on the one side. */
static void split(struct cluster *cluster, uint32_t with_leader) {
    uint32_t leader = find_leader(cluster);
    for (uint32_t i = 0; i < cluster->size; i++) {
        selkie_sim_put_on_side(cluster->sim, (leader + i) % cluster->size, i < with_leader ? 0 : 1);
    }
    selkie_sim_run(cluster->sim, SELKIE_S(60));
}

static uint64_t split_off_leader(struct cluster *cluster) {
    split(cluster, (cluster->size - 1) / 2);
    return 0;
}

static uint64_t split_off_others(struct cluster *cluster) {
    split(cluster, cluster->size / 2 + 1);
    return 0;
}

static uint64_t isolate_leader(struct cluster *cluster) {
    split(cluster, 1);
    return 0;
}

static uint64_t isolate_other(struct cluster *cluster) {
    split(cluster, cluster->size - 1);
    return 0;
}

static uint64_t heal(struct cluster *cluster) {
    selkie_sim_heal(cluster->sim);
    selkie_sim_run(cluster->sim, SELKIE_S(30));
    return 0;
}

static uint64_t lose(struct cluster *cluster) {
    selkie_sim_loss(cluster->sim, SELKIE_SIM_PERCENT(20));
    selkie_sim_run(cluster->sim, SELKIE_S(300));
    return 0;
}

static uint64_t restart_all(struct cluster *cluster) {
    for (uint32_t i = 0; i < cluster->size; i++) {
        selkie_sim_leave(cluster->sim, i);
        selkie_sim_run(cluster->sim, SELKIE_S(1));
        selkie_sim_crash(cluster->sim, i);
        selkie_sim_run(cluster->sim, SELKIE_S(1));
        selkie_sim_join(cluster->sim, i, (i + 1) % cluster->size);
        selkie_sim_run(cluster->sim, SELKIE_S(8));
    }
    selkie_sim_run(cluster->sim, SELKIE_S(10));
    return 0;
}

struct scenario {
    const char *name;
    bool has_quorum;
    uint64_t (*before)(struct cluster *cluster); /* not measured; NULL: nothing */
    uint64_t (*run)(struct cluster *cluster);
};

static const struct scenario scenarios[] = {
    {"the leader's machine dies", true, NULL, crash},
    {"the leader's process is killed", true, NULL, kill_process},
    {"the leader leaves", true, NULL, leave},
    {"the leader restarts after 400 ms", true, NULL, restart},
    {"the leader pauses for 5 s", true, NULL, pause_shortly},
    {"the leader pauses for 5 s, no quorum", false, NULL, pause_shortly},
    {"the leader pauses for 30 s", true, NULL, pause_long},
    {"the leader pauses for 30 s, no quorum", false, NULL, pause_long},
    {"a partition, the leader in the smaller part", true, NULL, split_off_leader},
    {"its end", true, split_off_leader, heal},
    {"a partition, the leader in the larger part", true, NULL, split_off_others},
    {"its end", true, split_off_others, heal},
    {"the leader is cut off", true, NULL, isolate_leader},
    {"its end", true, isolate_leader, heal},
    {"another member is cut off", true, NULL, isolate_other},
    {"its end", true, isolate_other, heal},
    {"the end of a partition, no quorum", false, split_off_leader, heal},
    {"20 % loss for 5 minutes", true, NULL, lose},
    {"20 % loss for 5 minutes, no quorum", false, NULL, lose},
    {"all members restart, one after the other", true, NULL, restart_all},
    {"all restart, no quorum", false, NULL, restart_all},
};

/* ---- Measuring ---- */

struct figures {
    uint64_t two_us[SEEDS_MAX], none_us[SEEDS_MAX], late_us;
    uint32_t runs, changes, most_changes, fallen;
};

static bool has_leader(const selkie_sim *sim, void *ctx) {
    const struct cluster *cluster = ctx;
    (void)sim;
    return cluster->leaders == 1;
}

static void measure(const struct scenario *scenario, uint32_t size, uint64_t seed, uint32_t loss,
                    struct figures *figures) {
    static struct cluster cluster;
    struct selkie_sim_nodes nodes = {.struct_size = sizeof nodes, .ctx = &cluster, .start = start, .stop = stop};
    cluster = (struct cluster){.size = size, .quorum = scenario->has_quorum ? size / 2 + 1 : 0};
    selkie_sim *sim = cluster.sim = selkie_sim_new_nodes(
        SELKIE_SIM_OPTIONS(.members = size, .seed = seed, .refuses = scenario->run == kill_process), &nodes);
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(loss));
    demand(selkie_sim_form(sim) != SELKIE_SIM_NEVER, "the cluster does not form");
    demand(selkie_sim_until(sim, has_leader, &cluster, SELKIE_S(60)) != SELKIE_SIM_NEVER, "nobody leads");
    selkie_sim_run(sim, SELKIE_S(20) + seed * SELKIE_MS(37) % SELKIE_S(1));
    if (scenario->before != NULL) {
        scenario->before(&cluster);
    }
    count_leaders(&cluster);
    cluster.two_us = cluster.none_us = cluster.terms = 0;
    uint64_t late = scenario->run(&cluster);
    count_leaders(&cluster);
    figures->two_us[figures->runs] = cluster.two_us;
    figures->none_us[figures->runs++] = cluster.none_us;
    figures->late_us = late > figures->late_us ? late : figures->late_us;
    figures->changes += cluster.terms;
    figures->most_changes = cluster.terms > figures->most_changes ? cluster.terms : figures->most_changes;
    figures->fallen += cluster.has_fallen;
    selkie_sim_free(sim);
}

static int compare(const void *a, const void *b) {
    const uint64_t *one = a, *other = b;
    return (*one > *other) - (*one < *other);
}

/* The median, and the longest. */
static void print_times(uint64_t *times_us, uint32_t count) {
    size_t middle = count / 2;
    qsort(times_us, count, sizeof *times_us, compare);
    printf(" %.2f, %.2f s |", (double)times_us[middle] / 1e6, (double)times_us[count - 1] / 1e6);
}

static void print(const char *name, uint32_t size, struct figures *figures) {
    printf("| %s | %" PRIu32 " |", name, size);
    print_times(figures->two_us, figures->runs);
    print_times(figures->none_us, figures->runs);
    printf(" %.2f s | %.1f, %" PRIu32 " |%s\n", (double)figures->late_us / 1e6,
           (double)figures->changes / figures->runs, figures->most_changes, figures->fallen > 0 ? " TERMS FELL" : "");
    fflush(stdout);
}

static size_t read_sizes(char *text, uint32_t sizes[SIZES_MAX]) {
    size_t count = 0;
    for (char *part = strtok(text, ","); part != NULL && count < SIZES_MAX; part = strtok(NULL, ",")) {
        sizes[count] = (uint32_t)strtoul(part, NULL, 10);
        demand(sizes[count] >= 3 && sizes[count] <= MEMBERS_MAX, "--members: 3 to 1000");
        count++;
    }
    return count;
}

int main(int argc, char **argv) {
    uint32_t sizes[SIZES_MAX] = {3, 5, 20, 100}, loss = 0;
    size_t size_count = 4;
    uint64_t seeds = 20;
    const char *chosen = "";
    for (int i = 1; i < argc; i++) {
        bool has_value = i + 1 < argc;
        if (strcmp(argv[i], "--members") == 0 && has_value) {
            size_count = read_sizes(argv[++i], sizes);
        } else if (strcmp(argv[i], "--seeds") == 0 && has_value) {
            seeds = strtoull(argv[++i], NULL, 10);
            demand(seeds > 0 && seeds <= SEEDS_MAX, "--seeds: 1 to 10000");
        } else if (strcmp(argv[i], "--loss") == 0 && has_value) {
            loss = (uint32_t)strtoul(argv[++i], NULL, 10);
        } else {
            demand(argv[i][0] != '-', "usage: bench_leader [--members 3,5] [--seeds 20] [--loss PERCENT] [CASE]");
            chosen = argv[i];
        }
    }
    printf("| case | members | two | none | late | changes |\n| --- | ---: | ---: | ---: | ---: | ---: |\n");
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
        for (size_t j = 0; j < size_count && strstr(scenarios[i].name, chosen) != NULL; j++) {
            static struct figures figures;
            figures = (struct figures){.runs = 0};
            for (uint64_t seed = 1; seed <= seeds; seed++) {
                measure(&scenarios[i], sizes[j], seed, loss, &figures);
            }
            print(scenarios[i].name, sizes[j], &figures);
        }
    }
    return 0;
}
