/* watchers-wake  A blocking read of the Consul API ends whenever its answer changes, apart from `Output` and `Notes`.
 *                Those of health/state/any and catalog/services also end when the ID, address, port, weight or metadata
 *                of any instance changes. */
#ifndef DISCOVERY_SWARM_CHECK_WATCHERS_H
#define DISCOVERY_SWARM_CHECK_WATCHERS_H

#include "agent/consul/catalog_reads.h"
#include "node_swarm/credentials/operator.h"

/* A client that repeats one blocking read. */
struct watcher {
    struct consul_catalog_read read;
    char node[NAME_SIZE];
    bool is_blocked;                      /* false: it gets 503 */
    uint64_t version, index;              /* what the agent keeps for it */
    uint64_t body_hash, definitions_hash; /* of what the client got last */
};

void watchers_init(struct process *process);

/* For the catalog's observer: does what the agent does with its blocked reads. */
void watchers_on_batch_ended(void *context);

void watchers_check(struct process *process);

/* Returns the body of a read as text, which the caller frees. `index` may be NULL. */
char *watchers_render(const struct consul_catalog_read *read, uint64_t *index);

#endif
