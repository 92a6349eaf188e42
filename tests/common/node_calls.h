/* Short forms of the calls with which many tests offer a service or take part in an election. */
#ifndef NODE_CALLS_H
#define NODE_CALLS_H

#include "selkie/node.h"

/* For tests that need only one election. Its name is hashed to rank the candidates, so seeded runs depend on it. */
#define ELECTION "leader"

/* Adds or updates an instance at the member's own address. */
static inline int offer_service(selkie_node *node, const char *service, uint16_t port, bool is_passing) {
    struct selkie_node_instance instance = {.struct_size = sizeof instance,
                                            .service = service,
                                            .health = is_passing ? SELKIE_HEALTH_PASSING : SELKIE_HEALTH_FAILING};
    selkie_inet_set_port(&instance.address, port);
    return selkie_node_set_instance(node, &instance);
}

static inline int vote_in(selkie_node *node, const char *name, uint32_t quorum) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = name, .quorum = quorum};
    return selkie_node_join_election(node, &options);
}

/* Returns zeros if the node knows no voter of the election. */
static inline struct selkie_node_election election_of(const selkie_node *node, const char *name) {
    struct selkie_node_election election = {.term = 0};
    (void)selkie_node_election(node, name, &election);
    return election;
}

#endif
