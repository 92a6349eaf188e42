/* Instance records: the description of an instance for which member data is not enough. A record is an ephemeral entry
 * of the store, under selkie/services/NAME/HASH. NAME is in lower case, and HASH is that of the ID. A record does not
 * name its member: it belongs to the owner of the entry. docs/protocol/node.md has the format.
 *
 * If the instance is also in member data, set selkie_node_entry.has_record there. Publish the record first, and
 * withdraw it last. */
#ifndef SELKIE_AGENT_INSTANCES_RECORD_H
#define SELKIE_AGENT_INSTANCES_RECORD_H

#include "agent/instances/check_status.h"
#include "agent/instances/instance.h"
#include "cli/error.h"
#include "cli/json.h"
#include "selkie/node.h"

#define RECORD_PREFIX SELKIE_KV_RESERVED_PREFIX "services/"

enum {
    RECORD_ID_MAX = 255, /* bytes of the ID of an instance */
    RECORD_HOST_MAX = INSTANCE_HOST_SIZE - 1,
    RECORD_ITEMS_MAX = 255,            /* in each list of a record */
    RECORD_KEY_SIZE = 128,             /* of a key in the store */
    MEMBER_RECORDS_MAX = 4096,         /* records of one member. Readers ignore what exceeds these two limits */
    MEMBER_RECORD_BYTES_MAX = 2 << 20, /* of their record_cost */
};

struct record_check {
    const char *id, *name;
    const char *type; /* "tcp", "http", "grpc", "ttl" or "program"; "": not known */
    enum check_status status;
};

struct record_meta {
    const char *key, *value;
};

struct record_address {
    const char *tag, *host;
    uint16_t port;
};

/* All text is UTF-8. For encoding, NULL means "". After decoding, no text is NULL. It is compact, because the
 * catalog has one for each instance in the cluster. */
struct instance_record {
    const char *id; /* never empty: without an ID of its own, that of instance_id_format */
    const char *service;
    const char *host;                /* an IP address without brackets, or a host name; "": the member's address */
    uint16_t port;                   /* 0: none */
    uint16_t weight, warning_weight; /* a `weight` of 0 is decoded as 1 */
    uint16_t tag_count, meta_count, tagged_address_count, check_count;
    bool is_strict : 1, has_tag_override : 1;
    bool is_strict_implied : 1; /* see instance_spec */
    bool is_draining : 1;
    const char *drain_reason;
    const char *const *tags;
    const struct record_meta *meta;
    const struct record_address *tagged_addresses;
    const struct record_check *checks;
};

/* Returns "passing", "warning", "starting" or "critical". */
const char *record_status_name(enum check_status status);

/* Writes the key of a record, and returns `key`. */
const char *record_key(const char *service, const char *id, char key[RECORD_KEY_SIZE]);

bool record_is_entry(const struct selkie_kv_entry *entry);

/* Returns true for a name that a record can have: a DNS label may also have `_` and `.` there. */
bool record_is_service_name(const char *name);

/* Returns the size of the encoding, or 0 if the record is too large. The size depends neither on the status of a check
 * nor on `is_draining`. */
size_t record_encode(const struct instance_record *record, unsigned char bytes[SELKIE_KV_VALUE_MAX]);

/* Returns one allocation, which the caller frees; or NULL if the bytes are invalid or do not belong under this key. */
struct instance_record *record_decode(const char *key, const void *bytes, size_t size);

/* Estimates what a record of `size` bytes costs its readers: short items are much larger in memory and as JSON. */
size_t record_cost(const struct instance_record *record, size_t size);

/* Returns the identity of the instance. It always has a given ID, which may be the default one. */
struct instance_id record_identity(const struct instance_record *record);

/* Returns the worst status of the checks. */
enum check_status record_worst_status(const struct instance_record *record);

/* Returns what a key adds to the digest of its member's records (selkie_node_record_digest). */
uint32_t record_key_digest(const char *key);

/* Returns what a record adds to the state of its member's records (selkie_node_record_state). */
uint32_t record_state_digest(const struct instance_record *record);

#endif
