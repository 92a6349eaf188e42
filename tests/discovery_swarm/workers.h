/* A *worker* is a program beside an agent. It is a real node, and shares the address, the power, the links, the wall
 * clock and the keys of its machine. With credentials, it has its own certificate from the authority of its machine.
 *
 * The oracle does not know of workers, so the invariants say that they do no harm. */
#ifndef DISCOVERY_SWARM_WORKERS_H
#define DISCOVERY_SWARM_WORKERS_H

#include "node_swarm/credentials/operator.h"
#include "node_swarm/network.h"
#include "node_swarm/plan.h"

#define WORKER_FORGET_AFTER_US SELKIE_S(10)

enum { WORKERS_MAX = 400 /* in a run */ };

enum worker_kind {
    WORKER_DISPOSABLE, /* as in python/web-servers.md: at a port that nobody had before, and without instances */
    WORKER_PERMANENT,  /* without forget-after and instances. It returns at its port */
    WORKER_SERVER      /* the same, with an instance of a service that no agent has */
};

struct worker {
    enum worker_kind kind;
    struct world *world;
    struct machine *machine;
    unsigned number;
    unsigned address;  /* that its machine had at its start */
    selkie_node *node; /* NULL: it has ended */
    bool is_leaving;
    uint64_t wake_us;
    uint64_t killed_us;   /* when it last ended without leaving; 0: never */
    char name[NAME_SIZE]; /* "w12" */

    /* What it has loaded from the files of its machine. */
    struct trust_settings trust;
    uint32_t keys[2];
    unsigned key_count;
};

struct workers {
    struct draw draw;
    unsigned planned[MACHINES_MAX];             /* how many run on each machine */
    enum worker_kind first_kinds[MACHINES_MAX]; /* of one of them; the others are disposable */
    struct worker items[WORKERS_MAX];
    unsigned count;
};

static inline bool is_worker(const struct selkie_inet *address) {
    return network_has_guest_port(address);
}

static inline unsigned workers_number(const struct selkie_inet *address) {
    return selkie_inet_port(address) - (unsigned)FIRST_GUEST_PORT;
}

struct selkie_inet workers_inet(const struct worker *worker);

void workers_adapt_plan(struct plan *plan);
void workers_init(struct world *world);
void workers_free(struct world *world);

/* Starts the workers that the machine of a running agent lacks. */
void workers_start(struct process *agent);

/* Call it for each sample. Workers follow a new address, and amid the faults they are killed and reloaded. */
void workers_operate(struct world *world);

/* End the workers of a machine, until its agent starts again. */
void workers_lose_power(struct world *world, const struct machine *machine);
void workers_leave(struct world *world, const struct machine *machine);

unsigned workers_count_running(const struct world *world, const struct machine *machine);

/* Returns true if agents may see the worker fail together with a machine that went silent at this time. An agent that
 * restarts lists a dead worker as failed only after its wait of 30 s. */
bool workers_may_fail_together(const struct worker *worker, uint64_t silent_us);

/* Returns true if that holds for a worker at a former address of its machine. No agent there ends its silence. */
bool workers_was_any_left_behind(const struct world *world, uint64_t silent_us);

/* Counts such workers that had an instance at a former address of their machine. Each is a failed machine (P45.1). */
unsigned workers_count_left_behind(const struct world *world, uint64_t silent_us);

/* Call it for each sample of an agent. */
void workers_count_situations(const struct process *agent);

/* Carries a datagram of an agent to a worker. */
void workers_receive(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size);

#endif
