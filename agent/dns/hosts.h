/* Selects and orders the members of a DNS response. */
#ifndef SELKIE_AGENT_DNS_HOSTS_H
#define SELKIE_AGENT_DNS_HOSTS_H

#include "agent/dns/directory.h"

enum { HOSTS_MAX = 1000 /* for a larger service, each agent returns a different subset */ };

struct host {
    struct selkie_inet address;
    const char *name; /* web-1.node or 0a000005.addr: see directory_name */
    bool is_self;
    struct registration *registration;
    uint32_t rank;    /* see struct directory_member */
    uint16_t port;    /* of the service */
    uint8_t distance; /* 0 is nearest; members at the same distance share the load */
};

struct host_list {
    struct host hosts[HOSTS_MAX];
    size_t count;
    uint32_t highest; /* members with a higher rank do not fit */
    bool all_fail;    /* no instance of the service is passing, so these are the failing instances */
    uint64_t random;  /* state of the random generator; any initial value works */
    uint64_t now_ms;  /* set it before each call */
};

/* Lists the members with this name, nearest first, and in random order at the same distance. For a service, it lists
 * the passing instances, or the failing instances if none is passing. */
void hosts_list(struct host_list *list, const struct directory *directory, const struct directory_entry *entry);

/* Sorts the list into an order that is stable while members and distances do not change. */
void hosts_order(struct host_list *list);

/* Truncates the list, and shuffles members at the same distance again. */
void hosts_keep(struct host_list *list, size_t count);

#endif
