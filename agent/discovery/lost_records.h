/* The records of lost instances, in memory and in the store. Only for the files that implement lost.h. */
#ifndef SELKIE_AGENT_DISCOVERY_LOST_RECORDS_H
#define SELKIE_AGENT_DISCOVERY_LOST_RECORDS_H

#include "agent/discovery/lost.h"

#define LOSS_KEY_PREFIX "selkie/lost/"
#define LOSS_CLAIM_FIELD "replaced_by"
#define LOSS_KEPT_US SELKIE_S(UINT64_C(86400))

enum { LOSS_KEY_SIZE = SELKIE_KV_KEY_MAX + 1 }; /* a long host name is cut off */

/* ---- Keys and records ---- */

const char *loss_format_key(char key[LOSS_KEY_SIZE], const struct selkie_inet *member, const struct instance_id *id);

/* Returns the part of the key after the service, or NULL if the key is not ours. Any member can write any key. */
const char *loss_parse_key(const char *key, char service[SERVICE_NAME_SIZE]);

bool loss_is_key_of_member(const char *key, const char *address);

/* Returns the key by which an instance is recognized after a restart. A program often returns on another port, so its
 * member address gets the port 0. The result is either `lasting` or `key`. */
const char *loss_format_lasting_key(char lasting[LOSS_KEY_SIZE], const selkie_node *node, const char *key);

/* `shown_id` is the ID that the instance had in the API, or NULL if that is unknown. The caller frees the text. */
char *loss_format_record(const selkie_node *node, const struct selkie_node_member *member, const struct instance_id *id,
                         const char *shown_id, const char *cause, bool is_client);

/* Returns true if a parsed record has the fields that readers need. */
bool loss_is_valid(const json_t *record);

bool loss_is_of_client(const struct lost_instances *lost, const struct instance_id *id);

/* A client socket must not end a loss that the operator's instance has announced. `text` may be NULL. */
bool loss_is_protected(const char *text, bool by_client);

struct instance_id loss_identity_of(const struct catalog_instance *instance);

/* Returns true if the record is of a disposable member that is forgotten. */
bool loss_is_left_behind(const selkie_node *node, const char *text, uint64_t age_us);

/* ---- Records in memory ---- */

uint64_t loss_age_of(const struct lost_instances *lost, const json_t *record);
const char *loss_text_of(const json_t *record);
uint64_t loss_generation_of(const json_t *record);

struct loss_record {
    const char *text;
    uint64_t age_us;
    uint64_t generation; /* of the member that has failed; 0: the loss has another cause */
};
void loss_remember(struct lost_instances *lost, const char *key, struct loss_record record);

/* Returns true if there was such a record. */
bool loss_drop(struct lost_instances *lost, const char *key);

/* Returns true if the record is no longer to be reported, although it has not been dropped. */
bool loss_has_ended(const struct lost_instances *lost, const char *key, const json_t *record);

void loss_notify_change(const struct lost_instances *lost);

/* Drops the records of a service that have at least this age. */
void loss_drop_older(struct lost_instances *lost, const char *service, uint64_t age_us);

/* Drops the records in memory that have ended, and the services that have none left. */
void loss_prune_records(const struct lost_instances *lost);

/* ---- Records in the store ---- */

uint64_t loss_age_of_entry(const struct selkie_kv_entry *entry);
bool loss_write_entry(struct lost_instances *lost, const char *key, const char *text, uint64_t ttl_us);

/* Returns true if a value says that its loss has ended. `value` may be NULL. */
bool loss_is_claim(const char *value);

/* Returns true if there was such a loss. A delete of a missing key would be remembered for a month. */
bool loss_delete_entry(struct lost_instances *lost, const char *key);

/* Deletes the entries with the prefix, and returns their number. `address`: only those of this member; NULL: all. */
size_t loss_delete_entries(struct lost_instances *lost, const char *prefix, const char *address, bool by_client);

size_t loss_delete_service(struct lost_instances *lost, const char *name, const char *address, bool by_client);

#endif
