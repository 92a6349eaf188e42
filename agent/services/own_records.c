/* Publishes the records of this member (record.h), and their digest in its member data. */
#include "agent/agent_state.h"
#include "agent/base/own_member.h"
#include "agent/base/rights.h"
#include "agent/catalog/catalog.h"
#include "agent/catalog/member_records.h"
#include "agent/instances/record.h"
#include "cli/memory.h"

#include <search.h>
#include <stdlib.h>
#include <string.h>

struct own_record {
    const char *key;
    size_t cost;
    char id[]; /* followed by the key */
};

static int compare_record_keys(const void *a, const void *b) {
    return strcmp(((const struct own_record *)a)->key, ((const struct own_record *)b)->key);
}

static struct own_record *find_own_record(const struct own_records *own, const char *key) {
    void *const *node = tfind(&(struct own_record){.key = key}, &own->by_key, compare_record_keys);
    return node != NULL ? *node : NULL;
}

static struct own_record *add_own_record(struct own_records *own, const char *key, const char *id) {
    const size_t id_size = strlen(id) + 1, key_size = strlen(key) + 1;
    struct own_record *added = memory_zeroed(1, sizeof *added + id_size + key_size);
    memcpy(added->id, id, id_size);
    added->key = memcpy(added->id + id_size, key, key_size);
    if (tsearch(added, &own->by_key, compare_record_keys) == NULL) {
        memory_exhausted();
    }
    own->count++;
    own->digest += record_key_digest(key);
    return added;
}

static void remove_own_record(struct own_records *own, struct own_record *removed) {
    (void)tdelete(removed, &own->by_key, compare_record_keys);
    own->count--;
    own->cost -= removed->cost;
    own->digest -= record_key_digest(removed->key);
    free(removed);
}

void own_records_free(struct own_records *own) {
    while (own->by_key != NULL) {
        remove_own_record(own, *(struct own_record **)own->by_key);
    }
}

/* Only the first digest needs room in member data. Without it, readers cannot tell whether they have all records. */
static void publish_digest(struct agent *agent) {
    const struct selkie_node_member self = own_member(agent->member.node);
    const uint32_t digest = agent->own_records.digest;
    if (selkie_node_record_digest(&self) != digest && selkie_node_set_record_digest(agent->member.node, digest) == 0) {
        member_records_follow(agent, &self.address);
        service_catalog_follow(agent, &self.address);
    }
}

static bool is_stored(const selkie_node *node, const struct selkie_kv_entry *wanted) {
    const struct selkie_inet self = own_member(node).address;
    struct selkie_kv_entry entry = {.key = wanted->key, .is_ephemeral = true};
    memcpy(&entry.member, &self, SELKIE_INET_ADDR_SIZE); /* before all generations of this member */
    return selkie_node_kv_next(node, wanted->key, &entry, &entry) && memcmp(&entry.member, &self, sizeof self) == 0 &&
           entry.value_size == wanted->value_size && memcmp(entry.value, wanted->value, entry.value_size) == 0;
}

/* `before` is what the agent remembers of the record with this key, or NULL. */
static int validate_record(const struct own_records *own, const struct instance_record *record,
                           const struct selkie_kv_entry *entry, const struct own_record *before, struct error *error) {
    if (entry->value_size == 0) {
        error_set(error, "the instance is too large: its description has at most 16 KiB, and %d items in each list",
                  RECORD_ITEMS_MAX);
        return SELKIE_NODE_E_KV_TOO_LARGE;
    }
    struct instance_record *decoded = record_decode(entry->key, entry->value, entry->value_size);
    const bool is_valid = decoded != NULL && (before == NULL || strcmp(before->id, record->id) == 0);
    free(decoded);
    if (!is_valid) {
        error_set(error, "the instance has an invalid name, host or ID, or text that is not UTF-8");
        return SELKIE_NODE_E_INVALID;
    }
    const size_t cost = own->cost - (before != NULL ? before->cost : 0) + record_cost(record, entry->value_size);
    if (cost > MEMBER_RECORD_BYTES_MAX || (before == NULL && own->count >= MEMBER_RECORDS_MAX)) {
        error_set(error, "this member has too many instances: at most %d can have a record, with %d MiB in all",
                  MEMBER_RECORDS_MAX, MEMBER_RECORD_BYTES_MAX >> 20);
        return SELKIE_NODE_E_KV_FULL;
    }
    return 0;
}

static int write_entry(struct agent *agent, const struct selkie_kv_entry *entry, struct error *error) {
    char text[SELKIE_ERRMSG_SIZE];
    selkie_node *node = agent->member.node;
    const int failed = is_stored(node, entry) ? 0 : selkie_node_kv_set(node, entry);
    if (failed != 0) {
        const char *why = failed == SELKIE_NODE_E_KV_FULL ? selkie_node_kv_validate(node, entry, text) : NULL;
        error_set(error, "cannot publish the instance: %s",
                  why != NULL ? why : own_strerror(agent->member.node, failed));
    }
    return failed;
}

static void remember_record(struct agent *agent, const char *key, const char *id, size_t cost) {
    struct own_records *own = &agent->own_records;
    struct own_record *remembered = find_own_record(own, key);
    remembered = remembered != NULL ? remembered : add_own_record(own, key, id);
    own->cost += cost - remembered->cost;
    remembered->cost = cost;
    publish_digest(agent);
}

static int write_record(struct agent *agent, const struct instance_record *record, struct error *error) {
    unsigned char bytes[SELKIE_KV_VALUE_MAX];
    char key[RECORD_KEY_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = record_key(record->service, record->id, key),
                                          .value = bytes,
                                          .value_size = record_encode(record, bytes),
                                          .is_ephemeral = true,
                                          .may_be_reserved = true,
                                          .may_exceed_limit = !agent->services.is_running};
    const struct own_records *own = &agent->own_records;
    int failed = validate_record(own, record, &entry, find_own_record(own, key), error);
    failed = failed != 0 ? failed : write_entry(agent, &entry, error);
    if (failed == 0) {
        remember_record(agent, key, record->id, record_cost(record, entry.value_size));
    }
    return failed;
}

int record_publish(struct agent *agent, const struct instance_record *record, struct error *error) {
    char lower[SERVICE_NAME_SIZE];
    if (!own_rights_require(agent->member.node, "service:", service_name_lower(record->service, lower), error) ||
        !own_rights_require(agent->member.node, "store-read", "", error)) {
        return own_is_revoked(agent->member.node) ? SELKIE_NODE_E_REVOKED : SELKIE_NODE_E_NOT_ALLOWED;
    }
    if (!kv_is_on(&agent->kv)) {
        error_set(error, "the instance needs a record in the key-value store, which is off: set `kv on`");
        return SELKIE_NODE_E_NO_KV;
    }
    const int failed = write_record(agent, record, error);
    const bool lacks_room = failed == SELKIE_NODE_E_KV_FULL || failed == SELKIE_NODE_E_KV_TOO_LARGE;
    if (!lacks_room || record->drain_reason == NULL) {
        return failed;
    }
    struct instance_record shorter = *record;
    shorter.drain_reason = NULL;
    return write_record(agent, &shorter, error);
}

/* If the delete fails, the right to it is gone, and the other members drop the entry themselves. */
void record_withdraw(struct agent *agent, const char *service, const char *id) {
    struct own_records *own = &agent->own_records;
    char key[RECORD_KEY_SIZE];
    struct own_record *before = find_own_record(own, record_key(service, id, key));
    if (before == NULL || strcmp(before->id, id) != 0) {
        return;
    }
    remove_own_record(own, before);
    const int failed = selkie_node_kv_delete_reserved(agent->member.node, key, true);
    if (failed != 0 && failed != SELKIE_NODE_E_LEAVING) {
        log_write(&agent->options.log, SELKIE_LOG_WARNING, "cannot withdraw the record of %s: %s", id,
                  own_strerror(agent->member.node, failed));
    }
    publish_digest(agent);
}
