/* A *visitor* is a short-lived member of the past: a real node with its own name, address and certificate, which joins
 * and then leaves or crashes. Its address is outside the numbered ones, and its links have no faults. The checks skip
 * what a process is told of visitors, and require only this:
 *
 *   members-converge  In a settled cluster, no process considers a visitor active, or lists a disposable visitor as
 *                     failed although it has its data. */
#ifndef NODE_SWARM_AGED_VISITORS_H
#define NODE_SWARM_AGED_VISITORS_H

#include "node_swarm/network.h"

enum { VISITORS_MAX = 512 };

struct visitor {
    struct world *world;
    unsigned number;
    selkie_node *node; /* NULL: it has gone */
    uint64_t wake_us;
    char name[8]; /* "v12" */
};

struct visitors {
    struct draw draw;
    struct visitor items[VISITORS_MAX];
    unsigned count;
    unsigned missed_stores; /* those with a store that have crashed, and are not disposable */
};

static inline bool is_visitor(const struct selkie_inet *address) {
    return address->ip[13] != 0;
}

/* Returns true for the address of a machine's process, or of a hostile one. */
static inline bool is_numbered(const struct selkie_inet *address) {
    return !is_visitor(address) && !network_has_guest_port(address);
}

/* Returns the number of the visitor at this address. */
unsigned visitors_number(const struct selkie_inet *address);

void visitors_init(struct world *world);

/* Starts a visitor, which ends by itself. */
void visitors_begin_visit(struct world *world);

/* Runs a visitor that renews its credential `signers` times. With each, it deletes a short key and its share of
 * `long_keys`. That leaves the same in the stores as so many visitors would, at a fraction of the cost. */
void visitors_sign_deletes(struct world *world, unsigned signers, unsigned long_keys);

/* About how long that takes. */
uint64_t visitors_signing_us(unsigned signers);

/* Carries a datagram of a process to a visitor. */
void visitors_receive(struct process *sender, const struct selkie_inet *to, const void *bytes, size_t size);

/* The cluster is unsettled while a process considers a visitor active. visitors_check_settled includes that. */
void visitors_check_down(struct world *world);
void visitors_check_settled(struct world *world);
void visitors_stop(struct world *world);

#endif
