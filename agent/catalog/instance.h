/* The instances of one member, merged from its member data and its records. docs/discovery.md has the rules. */
#ifndef SELKIE_AGENT_CATALOG_INSTANCE_H
#define SELKIE_AGENT_CATALOG_INSTANCE_H

#include "agent/instances/record.h"

struct catalog_member;
struct known_record;
struct member_records;

struct catalog_instance {
    /* Without a record, it is made from member data, and has the one check `service:ID`. The status of its checks and
     * `is_draining` already follow member data where that decides. Draining and maintenance are not among the checks. */
    struct instance_record record;
    const char *address;         /* record.host, or else the member's IP address: never empty */
    enum record_status status;   /* the worst of record.checks */
    struct selkie_inet endpoint; /* the port, and record.host if that is an IP address */
    struct known_record *source; /* private to this directory; NULL: it has no record */
    bool has_record;
    bool is_in_member_data;
    bool is_in_dns;  /* it is in member data, or only did not fit */
    bool is_pending; /* its record has not arrived. catalog.h lists it only if it did before, or without a store */

    /* Set by catalog.h. */
    const struct catalog_member *member;
    bool is_held; /* its member has failed, but probably only gossip is cut: report the member as passing for it */
};

/* Sorted by service ignoring case, then by ID. It needs neither the member nor the records to stay as they are. */
struct member_instances {
    struct catalog_instance *items;
    size_t count;

    /* Private. */
    size_t capacity, block_count, block_capacity;
    void **blocks;
};

/* `records` may be NULL. */
struct member_instances member_instances_merge(const struct selkie_node_member *member,
                                               const struct member_records *records);

void member_instances_free(struct member_instances *list);

/* Returns the state as people see it: "passing", "starting", "failing" or "draining". */
const char *catalog_instance_state(const struct catalog_instance *instance, bool is_in_maintenance);

/* Describes an instance as the node would, but without tags. A host name becomes the unspecified address. */
struct selkie_node_instance catalog_instance_for_node(const struct catalog_instance *instance,
                                                      const struct selkie_node_member *member);

/* Writes an IP address without port and brackets, and returns `text`. */
const char *catalog_format_ip(const struct selkie_inet *address, char text[SELKIE_INET_TEXT_SIZE]);

#endif
