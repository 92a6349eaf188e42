/* The table of losses, and its entries in the store. Only for those of lost.h, and runtime/loss_causes.c. */
#ifndef SELKIE_AGENT_DISCOVERY_LOST_RECORDS_H
#define SELKIE_AGENT_DISCOVERY_LOST_RECORDS_H

#include "agent/discovery/lost.h"

#define LOSS_KEY_PREFIX "selkie/lost/"
#define LOSS_COUNT_FIELD "endpoints"
#define LOSS_KEPT_US SELKIE_S(UINT64_C(86400))

enum { LOSS_KEY_SIZE = SELKIE_KV_KEY_MAX + 1 }; /* a long host name is cut off */

struct loss_record {
    const char *text; /* valid until the table or the node changes */
    uint64_t age_us;
    uint64_t generation; /* of the member that has failed; 0: the loss has another cause */
    uint64_t endpoint;   /* see loss_hash_endpoint */
    uint64_t count;      /* the endpoints that the service had just before; 0: not known yet */
    bool is_stored;      /* it is the copy of an entry of the store */
};

const char *loss_format_key(char key[LOSS_KEY_SIZE], const struct selkie_inet *member, const struct instance_id *id);

/* Returns the part of the key after the service, or NULL if the key is not ours. Any member can write any key. */
const char *loss_parse_key(const char *key, char service[SERVICE_NAME_SIZE]);

/* Returns the row of the member in the key of an instance. */
struct selkie_row loss_find_row(const struct lost_instances *lost, const char *key);

/* `shown_id` is the ID that the instance had in the API, or NULL if that is unknown. */
json_t *loss_describe(const selkie_node *node, const struct selkie_node_member *member, const struct instance_id *id,
                      const char *shown_id, const char *cause);

/* Identifies an endpoint within its service. A member goes by its name, or else by its IP address, so that it is the
 * same after it has restarted at another address or port. */
uint64_t loss_hash_endpoint(const char *member_name, const struct selkie_inet *member, const char *default_id);

struct loss_record loss_parse(const char *text, uint64_t age_us);

/* Returns true if a parsed record has the fields that readers need. */
bool loss_is_valid(const json_t *record);

/* `fields` is a value in the object that lost->records has for a service. NULL gives a record without a text. */
struct loss_record loss_read(const struct lost_instances *lost, const json_t *fields);
struct loss_record loss_find(const struct lost_instances *lost, const char *key);

/* The record replaces an earlier one with this key, and keeps the higher number. */
void loss_remember(struct lost_instances *lost, const char *key, struct loss_record record);
void loss_drop(struct lost_instances *lost, const char *key);
void loss_notify_change(struct lost_instances *lost);

/* Drops a loss, and deletes its entry. Returns false if the store refuses that. */
bool loss_end(struct lost_instances *lost, const char *key);

/* Drops the records that are a day old, or whose member is forgotten, or has left after it failed. */
void loss_prune_records(const struct lost_instances *lost);

bool loss_write_entry(struct lost_instances *lost, const char *key, const char *text, uint64_t ttl_us);

/* Marks an entry as that of an instance that is back, and keeps its number and its age. */
void loss_close_entry(struct lost_instances *lost, const char *key, struct loss_record record);
bool loss_is_closed(const char *text);

/* ---- Counting, in lost_counts.c ---- */

struct loss {
    char key[LOSS_KEY_SIZE];
    struct loss_record record;
    struct selkie_row member;
    bool is_present; /* a live member has its endpoint */
    bool is_open;    /* neither the instance nor its failed process is back */
};

struct service_losses {
    struct loss *items; /* the open losses come first, and of those the latest */
    size_t count;
    size_t shown_count;  /* the first items that are reported. 0: all losses of the service are over */
    uint64_t next_count; /* the number for the losses that have none yet */
    uint64_t *endpoints; /* the hashes of the present endpoints, sorted and without duplicates */
    size_t endpoint_count;
    bool has_own_endpoint;
};

/* `service` is in lower case. */
struct service_losses service_losses_collect(const struct lost_instances *lost, const char *service);
bool service_losses_have_endpoint(const struct service_losses *losses, uint64_t endpoint);
void service_losses_free(struct service_losses *losses);

/* An instance that returns from a graceful restart of its member replaces nothing. So this raises the numbers of the
 * losses from the time without it. */
void service_losses_follow_restart(struct lost_instances *lost, const struct catalog_change *change);

/* Returns false while members have yet to arrive. Their instances would later look like replacements. */
bool lost_can_count(const struct lost_instances *lost);

#endif
