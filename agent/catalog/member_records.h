/* The decoded records of each member, including this one.
 *
 * The store hides the records of a member that fails or restarts. They are kept here until the member leaves or is
 * forgotten, or until the records in the store match the digest in its member data again. */
#ifndef SELKIE_AGENT_CATALOG_MEMBER_RECORDS_H
#define SELKIE_AGENT_CATALOG_MEMBER_RECORDS_H

#include "agent/instances/record.h"
#include "base/list.h"

struct known_record {
    struct instance_record *record; /* NULL: the entry is invalid */
    struct selkie_inet address;     /* with the port. The IP address is unspecified unless the host is one */
    size_t references;

    /* Private. */
    struct selkie_inet owner; /* with the generation */
    size_t cost;
    enum { RECORD_STORED, RECORD_VANISHED, RECORD_KEPT } state;
    uint64_t vanished_ms;
    char key[];
};

struct member_records {
    struct selkie_inet address;
    struct known_record **items; /* sorted by key */
    size_t count;

    /* Private. */
    size_t capacity, cost;
    size_t stored_count;
    uint32_t digest;             /* of the records that are in the store */
    struct list_link stale_link; /* while it has others */
};

/* Returns NULL if the member has no records. Valid until the node or the loop runs. */
const struct member_records *member_records_find(const struct agent *agent, const struct selkie_inet *address);

/* The same for one record, if it is valid. */
const struct instance_record *member_records_find_key(const struct agent *agent, const struct selkie_inet *address,
                                                      const char *key);

/* Gives up a reference that the caller has added. */
void known_record_release(struct known_record *known);

/* Returns true if the store has all the records that the data of this member announces. */
bool member_records_are_complete(const struct agent *agent, const struct selkie_node_member *member);

/* The same for a failed member, whose records are kept outside the store. */
bool member_records_are_all_kept(const struct agent *agent, const struct selkie_node_member *member);

/* Returns true for a live member that the node does not list: with credentials, it hides a member that has restarted
 * until its signed data arrives. */
bool member_is_hidden(const selkie_node *node, const struct selkie_inet *address);

/* Adds a record of a failed member that is no longer in the store. */
void member_records_keep(struct agent *agent, const struct selkie_kv_entry *entry);

/* Calls `changed` whenever the records of a member change. The callback must not call this file. */
enum records_reader { READER_CATALOG, READER_DNS, READER_COUNT };
typedef void member_records_changed(struct agent *agent, const struct selkie_inet *address);
void member_records_subscribe(struct agent *agent, enum records_reader reader, member_records_changed *changed);

/* ---- For the node's callbacks ---- */

void member_records_follow(struct agent *agent, const struct selkie_inet *address);
void member_records_follow_entry(struct agent *agent, const struct selkie_kv_entry *entry);
void service_catalog_follow(struct agent *agent, const struct selkie_inet *address);
void service_catalog_stop(struct agent *agent);
void member_records_stop(struct agent *agent);

#endif
