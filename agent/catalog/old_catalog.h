/* The catalog: all members and service instances of the cluster, for readers that replace their configuration with the
 * answer. It starts with the first call of service_catalog_watch, _read or _unavailable, and costs nothing before. */
#ifndef SELKIE_AGENT_CATALOG_OLD_CATALOG_H
#define SELKIE_AGENT_CATALOG_OLD_CATALOG_H

#include "agent/catalog/instance.h"

#define CATALOG_HELD_TEXT                                                                                              \
    "this member has failed, but so have others and the service has no passing instance left: gossip may be cut"

struct agent;

/* Sorted by service ignoring case, then by the name and address of the member, then by ID. */
struct catalog_instances {
    const struct catalog_instance *const *items;
    size_t count;
};

/* A member that is alive, suspect or failed. A failed member has the data and the instances that it had last. */
struct catalog_member {
    struct selkie_inet address;
    const char *name; /* never empty: a member without a name goes by its address */
    const char *ip;
    const char *tags;        /* as in struct selkie_node_member */
    const char *maintenance; /* the reason; NULL: not in maintenance */
    bool is_self, is_failed;
    struct catalog_instances instances;
};

struct catalog_view {
    const struct catalog_member *const *members; /* sorted by name, then by address */
    size_t member_count;
    struct catalog_instances instances;
    uint64_t version; /* while it stays the same, so do the contents and all pointers */
};

/* Returns why a read of this service (NULL: of any list) may be incomplete and must fail, or NULL. The text is static. */
const char *service_catalog_unavailable(struct agent *agent, const char *service);

/* Brings the catalog up to date, which is cheap if nothing has changed. What the view points to is valid until the
 * next call of this function or service_catalog_unavailable, or until the loop runs: then compare `version`. */
const struct catalog_view *service_catalog_read(struct agent *agent);

/* Returns the instances of a service, whose name is compared without regard to case. */
struct catalog_instances service_catalog_find(const struct catalog_view *view, const char *service);

/* Returns NULL if no member has this name. Prefers a member that has not failed. */
const struct catalog_member *service_catalog_find_member(const struct catalog_view *view, const char *name);

/* The two orders of a view. They read only the service and the ID, and the name and the address of the member. */
int service_catalog_compare_instances(const struct catalog_instance *a, const struct catalog_instance *b);
int service_catalog_compare_members(const struct catalog_member *a, const struct catalog_member *b);

/* Sets the one callback, or removes it (NULL). It is called from the loop, soon after the catalog or its availability
 * may have changed. Call this at the start, so that the catalog has the records of members that fail later. */
void service_catalog_watch(struct agent *agent, void (*changed)(struct agent *agent));

#include "agent/catalog/member_records.h"

#endif
