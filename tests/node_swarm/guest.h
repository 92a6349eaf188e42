/* A guest is a program that runs on every node of the swarm, with its own workload and invariants. It gets the swarm's
 * machines, faults, phases and command line. tests/discovery_swarm is one. */
#ifndef NODE_SWARM_GUEST_H
#define NODE_SWARM_GUEST_H

#include "plan.h"

struct visitor;

enum { GUEST_COUNTERS_MAX = 80 };

/* A line of the summary. */
struct guest_counter {
    const char *group, *name;
    enum {
        NEEDED_ALWAYS,
        NEEDED_WITH_CREDENTIALS,
        NEEDED_WHEN_AGED,
        NEEDED_IN_TRANSITIONS,
        NEEDED_NEVER
    } need; /* by --require-coverage */
};

struct guest {
    const char *program;
    const struct guest_counter *counters;
    unsigned counter_count;

    /* A run. Its plan stresses the store. */
    void (*adapt_plan)(struct plan *plan);
    void (*init)(struct world *world);
    void (*sample)(struct world *world);
    void (*check_settled)(struct world *world);
    bool (*run_own_phase)(struct world *world); /* false: this run has a breakage instead */
    void (*finish_breakage)(struct world *world);
    void (*free)(struct world *world);

    /* A process. Its node may call back before `start`, which follows selkie_node_join. */
    void (*start)(struct process *process);
    void (*on_change)(struct process *process, enum selkie_node_change change, const struct selkie_node_member *member);
    bool (*on_entry)(struct process *process, const struct selkie_kv_entry *entry); /* true: the key is the guest's */
    void (*stop)(struct process *process);

    /* The guest may run further members on the machines, at ports of its own. It carries their datagrams, and only its
     * own checks are told of them. */
    void (*send)(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size);

    /* With --aged; each may be NULL. Each twin is a run of its own, and `on_change` also reports visitors. */
    void (*start_visitor)(struct visitor *visitor); /* before it joins */
    void (*start_signer)(struct visitor *visitor);  /* likewise, for the one that only signs deletes */
    void (*end_past)(struct world *world);          /* before the first sample */
    bool (*run_drills)(struct world *world);        /* with drills_run, and returns false as soon as that does */
};

/* Each program defines it. NULL: the nodes run alone. */
extern const struct guest *const guest;

#endif
