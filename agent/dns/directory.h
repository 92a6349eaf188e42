/* An index of the members by their DNS names (names.h), so that a query does not scan all members. */
#ifndef SELKIE_AGENT_DNS_DIRECTORY_H
#define SELKIE_AGENT_DNS_DIRECTORY_H

#include "selkie/node.h"

/* Finds the member at an address, as selkie_node_find does. */
typedef bool member_finder(const void *context, const struct selkie_inet *address, struct selkie_node_member *member);

struct directory {
    member_finder *find;
    const void *context;
    uint64_t seed;    /* differs between agents, so that their ranks differ */
    void *entries;    /* struct directory_entry, by name */
    void *registered; /* struct registration, by address */
};

/* A member as of its last change. */
struct registration {
    struct selkie_inet address;
    uint32_t rank; /* see struct directory_member */
    bool is_self;
    struct directory_entry *host; /* the entry of its own name; NULL: that is not a valid host name */
    char *labels;                 /* its names, with the states of services: see struct labels */
    size_t size;
    uint8_t distance; /* for hosts.c, like the following fields */
    bool is_measured;
    uint64_t distance_expires_ms; /* when to recompute the distance */
};

/* One of the members that share a name. */
struct directory_member {
    struct registration *registration;
    uint32_t rank; /* a stable random number; if not all members fit into a response, low ranks are kept */
    uint16_t port; /* of the service with this name; 0: it has none, or this is another name */
    uint8_t state; /* enum selkie_service_state of the service; passing for other names */
};

/* The members that share a name. */
struct directory_entry {
    char *name;
    struct directory_member *members;
    size_t count, capacity;
    uint64_t warned_at_ms; /* when the log last warned that all of them are failing; 0: never */
};

/* Finds a member that is alive or suspect. Returns false if there is none at this address. */
bool directory_get_member(const struct directory *directory, const struct selkie_inet *address,
                          struct selkie_node_member *member);

/* Updates the index for the member at this address, which may have changed. */
void directory_follow(struct directory *directory, const struct selkie_inet *address);

/* Returns NULL if no member has this name. Valid until the next change. */
struct directory_entry *directory_find(const struct directory *directory, const char *name);

/* Returns a unique, valid host name for the member: its own name if that qualifies, otherwise the name made from its
 * address. Valid until the next change. */
const char *directory_name(const struct registration *registration);

/* Removes all members. */
void directory_clear(struct directory *directory);

#endif
