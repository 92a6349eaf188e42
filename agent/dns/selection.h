/* A cache of the instances that were selected for a response, so that a query for a large service costs in proportion to
 * the response and not to the service. Each response is still shuffled and written anew.
 *
 * A selection is valid until the directory changes, so a failed instance is never served from the cache. It also expires
 * after a second, because distances change without notice. */
#ifndef SELKIE_AGENT_DNS_SELECTION_H
#define SELKIE_AGENT_DNS_SELECTION_H

#include "agent/dns/hosts.h"

/* Everything about a query that decides which instances of a service it gets. */
struct selection_key {
    const char *tag;
    size_t space;          /* the bytes that the response has for records */
    struct selkie_inet at; /* the address that the client queried, which can stand in for a loopback address */
    uint16_t type;
    bool is_client_local;
};

struct selection_outcome {
    bool has_instances; /* even if none has an address of the type that was asked for */
    bool is_partial;    /* not all fit */
};

/* Fills the list like hosts_list, and the outcome. Returns false if there is no valid selection. */
bool selection_load(struct host_list *list, const struct directory *directory, const struct directory_entry *entry,
                    const struct selection_key *key, struct selection_outcome *outcome);

/* Stores the list, unless the service is so small that selecting is cheap. */
void selection_store(const struct host_list *list, const struct directory *directory, struct directory_entry *entry,
                     const struct selection_key *key, struct selection_outcome outcome);

#endif
