/* Whether this voter is a candidate: not while the program has suspended it, while its service is not healthy, or
 * during the back-off after a failure. It votes in any case. Safety does not depend on anything here. */
#ifndef SELKIE_NODE_LEADER_ELIGIBILITY_H
#define SELKIE_NODE_LEADER_ELIGIBILITY_H

#include "selkie/node.h"

struct election;

struct eligibility {
    enum selkie_candidacy by_service; /* what our instances allow */
    unsigned failures;                /* in a row */
    uint64_t failed_term, failed_at;  /* of the latest failure */
    uint64_t backoff_until;           /* NEVER: the back-off begins when the term has ended */
};

enum selkie_candidacy eligibility_of(const struct election *election, uint64_t now);

/* Returns the number of instances of `service` on a member, and stores one of them, if any, in *found. */
unsigned eligibility_find_instance(const struct selkie_node_member *member, const char *service,
                                   struct selkie_node_instance *found);

/* Our instances or the election's service may have changed. */
void eligibility_read_instances(const selkie_node *node, struct election *election);

/* The leader's work has failed in our latest term. Counts once per term. */
void eligibility_note_failure(selkie_node *node, struct election *election);

/* Our term has ended. */
void eligibility_start_backoff(selkie_node *node, struct election *election);

uint64_t eligibility_backoff_left(const struct election *election, uint64_t now);

#endif
