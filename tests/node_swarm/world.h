/* The simulated world: real time, a queue of scheduled actions, and machines with clocks and disks.
 *
 * A machine (a, b, ...) runs one process at a time (a1, a2, ...). Times are microseconds of real time since the start
 * of the run, unless they are called local. A fault that lasts is a field `..._until_us`, so it ends by itself. */
#ifndef NODE_SWARM_WORLD_H
#define NODE_SWARM_WORLD_H

#include "check_owners.h"
#include "check_requests.h"
#include "network.h"
#include "node_swarm/aged/drills.h"
#include "node_swarm/aged/load.h"
#include "node_swarm/aged/visitors.h"
#include "node_swarm/credentials/check_secrecy.h"
#include "node_swarm/credentials/intruder.h"
#include "node_swarm/credentials/outsider.h"
#include "node_swarm/kv/disk.h"
#include "plan.h"
#include "process.h"
#include "run.h"

#define WALL_CLOCK_START_MS INT64_C(1800000000000)

enum { CLOCK_RATE_EXACT = 1000000 };

/* A monotonic clock that showed `base_us` at the real time `since_us`. */
struct clock {
    uint64_t base_us, since_us;
    uint64_t rate; /* local microseconds in a real second */
};

struct snapshot {
    void *bytes;
    size_t size;
};

struct machine {
    unsigned index;
    char name[2];
    unsigned alias; /* not 0: its processes have the member name "n<alias>" instead of the machine's name */
    const struct machine_plan *plan;
    struct process *process; /* NULL: none runs */
    unsigned start_count;
    unsigned address;
    struct selkie_inet only_seed; /* port 0: all machines are its seeds */
    bool refuses_datagrams;       /* while no process runs: the machine is up and answers with ICMP errors */
    bool is_lost;                 /* it never starts again */
    bool stays_off;               /* after a leave, until the guest or a story starts it */
    uint64_t declared_left_us;    /* when an operator last did that; 0: never */

    struct clock clock;
    int64_t wall_clock_error_ms;

    struct snapshot snapshot, backup; /* the latest one on disk, and an older one */
    struct snapshot unwritten;        /* the latest one that host.write_snapshot got */
    uint32_t keys[2];                 /* the numbers of its keys; the first one encrypts */
    unsigned key_count;
    struct kv_disk kv_disk;
    struct trust_settings trust;
    const char *rights;
    bool has_group_suffix;
    uint64_t stored_revocations; /* a set */

    uint64_t slow_until_us, slow_pace_us; /* until then, it confirms only one message in this time */
    uint64_t next_confirmation_us;
    uint64_t allocations_fail_until_us;
    unsigned allocation_failure_percent;
};

/* Something that happens at a time. Actions with the same time run in the order in which they were scheduled. */
struct action {
    void (*run)(struct world *world, const struct action *action);
    struct machine *machine;
    struct process *process;
    struct datagram *datagram; /* owned by the action */
    uint64_t number;
    uint32_t subject;
    uint64_t at_us, sequence; /* set by world_schedule */
};

enum phase {
    PHASE_FAULTS,   /* the workload runs, and faults are injected */
    PHASE_RECOVERY, /* neither; the cluster has to settle */
    PHASE_CALM,     /* the workload runs in the settled cluster, which must not be disturbed by it */
    PHASE_BREAKAGE, /* one machine or one path stays broken, and no operator helps */
    PHASE_GUEST,    /* instead of that, the guest injects its own faults */
    PHASE_AGEING    /* before all others, with --aged: the *prelude* of the past and the drills */
};

struct world {
    const struct plan *plan;
    struct result *result;
    struct trace trace;
    struct draw fault_draw, workload_draw, host_draw, serving_draw;

    uint64_t now_us;
    enum phase phase;
    uint64_t settle_by_us;
    bool is_settled;
    bool is_stuck;               /* time no longer advances, so the run is over */
    struct machine *involved;    /* in the latest fault */
    struct machine *wrong_clock; /* the latest machine whose wall clock was set */
    unsigned rotations;          /* key rotations that have begun */
    bool is_rotating;

    struct action *actions; /* a binary heap */
    size_t action_count, action_capacity;
    uint64_t next_sequence;

    struct machine machines[MACHINES_MAX];
    struct process processes[PROCESSES_MAX];
    unsigned process_count;
    struct network network;

    struct leader_history leaders;
    struct message_history messages;
    struct request_history requests;
    struct owner_history owners;
    struct event_history events;
    struct kv_history kv;
    struct breakage breakage;
    struct heartbeats heartbeats;
    struct recordings recordings;

    struct operator_state operator_state;
    struct ledger ledger;
    struct secrecy_history secrecy;
    struct machine hostile_machines[INTRUDERS_MAX + 1];
    unsigned hostile_machine_count;
    struct intruder intruders[INTRUDERS_MAX];
    struct draw intruder_draw;
    uint64_t intruder_relayed_us; /* the latest time at which one could; 0: never */
    uint16_t marks;               /* that intruders have made */
    struct outsider outsider;

    uint64_t prelude_us; /* how long it took */
    struct visitors visitors;
    struct load load;
    struct drills drills;

    struct guest_world *guest;
};

/* Iterates over the running processes, including those that are paused or leaving. */
#define FOR_EACH_PROCESS(world, name)                                                                                  \
    for (struct process *name = world_next_process(world, 0); name != NULL;                                            \
         name = world_next_process(world, name->machine->index + 1))

struct world *world_new(const struct plan *plan, const struct trace_filter *filter, struct result *result);
void world_free(struct world *world);

/* Sets up a machine of the plan, with an address and an empty disk. */
struct machine *world_init_machine(struct world *world, unsigned index);

/* Adds a machine to `plan`, which is that of the world, and starts its first process at this time. */
struct machine *world_add_machine(struct world *world, struct plan *plan, const struct machine_plan *like,
                                  uint64_t start_us);

/* Adds a machine with an address for an intruder or the outsider. It runs no process, and its links have no faults. */
struct machine *world_add_hostile_machine(struct world *world, char name);

void world_schedule(struct world *world, uint64_t at_us, struct action action);
void world_run_until(struct world *world, uint64_t end_us);

/* Lets time pass at no cost: all processes are paused, and what was due meanwhile happens at the end. */
void world_skip_until(struct world *world, uint64_t end_us);

/* Returns the process of the first machine from this index on that has one, or NULL. */
struct process *world_next_process(struct world *world, unsigned machine_index);

uint64_t clock_local_time(const struct clock *clock, uint64_t real_us);

/* Returns the first real time at which the clock shows at least `local_us`. */
uint64_t clock_real_time(const struct clock *clock, uint64_t local_us);

void snapshot_set(struct snapshot *snapshot, const void *bytes, size_t size);

#endif
