/* The rule for the majority of machines (P45.5 to P45.7), without a node.
 *
 * Machines that go off one by one must not cost a site its majority, so old failures are *written off*. But the smaller
 * side of a network partition also finds its failures one by one, and can need minutes for all of them. What tells the
 * two apart is the pause between failures. So failures without a pause form one *series*, which is written off as a
 * whole or not at all:
 *
 *     failures   x           x x            x x xx x  x xx x
 *     time     --+-----------+-+------------+--------------+------> now
 *                written off written off    most machines: it stays, and so does each later series */
#ifndef SELKIE_NODE_CENSUS_MAJORITY_H
#define SELKIE_NODE_CENSUS_MAJORITY_H

#include "selkie/inet.h"

enum majority_role {
    MAJORITY_BYSTANDER, /* it does not count, but its failure continues a series */
    MAJORITY_DISPOSABLE,
    MAJORITY_PERMANENT
};

struct majority_machine {
    struct selkie_inet address;
    uint64_t silent_us; /* the time since its failure, unless it is live */
    enum majority_role role;
    bool is_live;
};

/* Returns true if the live machines have the majority. Our own machine is one of them. A series ends after `pause_us`
 * without a failure. Reorders the machines. */
bool majority_is_held(struct majority_machine *machines, size_t count, uint64_t pause_us);

/* A count that needs no list of the machines, for a node without memory. Zeros are the empty tally. */
struct majority_tally {
    size_t live[MAJORITY_PERMANENT + 1], missing[MAJORITY_PERMANENT + 1]; /* by role */
};

void majority_tally_add(struct majority_tally *tally, const struct majority_machine *machine);

/* Returns true only if majority_is_held would. It breaks no tie, and writes nothing off. */
bool majority_tally_is_certain(const struct majority_tally *tally);

#endif
