/* An index of the members and their instances by key (names.h), so that a query does not scan all members.
 *
 * A member that fails stays in the index for a while, because it may be this agent that is cut off. hosts.c decides
 * whether its listings are used. */
#ifndef SELKIE_AGENT_DNS_DIRECTORY_H
#define SELKIE_AGENT_DNS_DIRECTORY_H

#include "base/list.h"
#include "selkie/node.h"

/* Finds the member at an address, as selkie_node_find does. */
typedef bool member_finder(const void *context, const struct selkie_inet *address, struct selkie_node_member *member);

/* Visits the instances of a member that are not in its data. */
typedef void overflow_visitor(void *visitor, const struct selkie_node_instance *instance);
typedef void overflow_lister(void *context, const struct selkie_node_member *member, overflow_visitor *visit,
                             void *visitor);

struct directory {
    member_finder *find;
    const void *context;
    overflow_lister *list_overflow; /* may be NULL */
    void *overflow_context;
    struct list outdated;  /* members whose overflow has changed */
    uint64_t seed;         /* differs between agents, so that their ranks differ */
    void *entries;         /* struct directory_entry, by key */
    void *members;         /* struct directory_member, by address */
    uint64_t version;      /* rises whenever a listing is added or removed, or the status of a member changes */
    size_t routable_count; /* of the members whose address is not a loopback address */
    size_t silent_count;   /* of the members that are suspect or failed */
    struct list failed;    /* members, in the order of their failures */
    uint64_t now_ms;       /* as of the last directory_expire */
};

/* From best to worst. */
enum listing_state { LISTING_PASSING, LISTING_UNCHECKED, LISTING_FAILING, LISTING_DRAINING };

/* A member or one of its instances, under one key. A member counts as a passing instance without a port. */
struct listing {
    struct directory_member *member;
    struct directory_entry *entry;
    size_t index;               /* in the entry */
    struct selkie_inet address; /* port 0: it has none */
    uint32_t rank;              /* a stable random number; if not all fit into a response, low ranks are kept */
    enum listing_state state;
    uint16_t weight;
    bool is_instance; /* it is listed under the key of its service */
    bool is_strict, has_own_address;
    bool shares_address; /* the member has an instance of the same service at this IP address, with a lower port */
    char *tags;          /* NULL: none */
};

/* A member as of its last change. A failed member has the listings that it had before it failed. */
struct directory_member {
    struct selkie_inet address;
    enum selkie_member_status status; /* never LEFT */
    uint64_t failed_at_ms;
    struct list_link failed_link, outdated_link;
    bool is_self;
    struct directory_entry *host; /* the entry of its own name; NULL: that is not a valid host name */
    struct listing *listings;     /* the first is that of the member under the key of its address */
    size_t count, capacity;
    char *source; /* the name, tags and services from which the listings were made */
    size_t source_size;
    uint8_t distance; /* for hosts.c, like the following fields */
    bool is_measured;
    uint64_t distance_expires_ms; /* when to recompute the distance */
};

enum { ENTRY_SELECTIONS = 32 };

/* The listings that share a key. */
struct directory_entry {
    char *key;
    struct listing **listings;
    size_t count, capacity;
    uint64_t warned_at_ms;         /* when the log last warned that none of them is passing; 0: never */
    struct selection **selections; /* NULL, or ENTRY_SELECTIONS slots: the cache of hosts.h */
};

/* Reads a member from the node. Returns false unless it is alive or suspect. */
bool directory_get_member(const struct directory *directory, const struct selkie_inet *address,
                          struct selkie_node_member *member);

/* Updates the index for the member at this address, which may have changed. Returns true if it is new, or
 * has returned after a failure. */
bool directory_follow(struct directory *directory, const struct selkie_inet *address);

/* Notes that the overflow of a member has changed. directory_follow_outdated then updates all such members. */
void directory_mark_outdated(struct directory *directory, const struct selkie_inet *address);
void directory_follow_outdated(struct directory *directory);

/* Sets the directory's clock, and removes the members that failed at least `keep_ms` ago. */
void directory_expire(struct directory *directory, uint64_t now_ms, uint64_t keep_ms);

/* Updates all failed members, because the node does not report that one of them has been marked as left. */
void directory_follow_failed(struct directory *directory);

/* Returns true if several members are suspect or have recently failed, as they are when gossip is cut. */
bool directory_suspects_partition(const struct directory *directory);

/* Returns NULL if nothing has this key. Valid until the next change. */
struct directory_entry *directory_find(const struct directory *directory, const char *key);

/* Returns the member's only instance of a service, or the member itself if `service` is "". Returns NULL if there is no
 * such member, or it has failed, or it has not exactly one instance. Valid until the next change. */
const struct listing *directory_find_listing(const struct directory *directory, const struct selkie_inet *address,
                                             const char *service);

/* Removes all members. */
void directory_clear(struct directory *directory);

#endif
