/* Keys, values and TTLs of the store in JSON, and their limits. The agent and the commands share this file, so that a
 * command refuses what the agent would refuse. No message contains a value. */
#ifndef SELKIE_AGENT_BASE_KV_ENTRY_H
#define SELKIE_AGENT_BASE_KV_ENTRY_H

#include "cli/error.h"
#include "cli/json.h"
#include "cli/json_writer.h"
#include "selkie/kv.h"

enum {
    KV_KEY_SIZE = SELKIE_KV_KEY_MAX + 1,
    KV_BATCH_ENTRIES_MAX = 256 /* per request, so that an import or a delete does not hold up the agent's loop */
};

struct kv_value {
    size_t size;
    char bytes[SELKIE_KV_VALUE_MAX + 1]; /* followed by a NUL */
};

/* An entry that a user wants to write. */
struct kv_write {
    const char *key; /* points into the JSON object */
    uint64_t ttl_us; /* 0: no expiry */
    bool is_ephemeral;
    struct kv_value value;
};

bool kv_key_check(const char *key, struct error *error);
bool kv_prefix_check(const char *prefix, struct error *error); /* like a key, but it may be empty */
bool kv_key_is_reserved(const char *key);
bool kv_key_check_writable(const char *key, struct error *error); /* also refuses a reserved key */
bool kv_value_check_size(size_t size, struct error *error);

/* Returns the key that a JSON string holds, or NULL after an error. */
const char *kv_key_of(const json_t *string, struct error *error);

/* Appends the field "value" for text, or "value_base64" for bytes that are not UTF-8 or that include a NUL. */
void kv_value_write(struct json_writer *writer, const void *bytes, size_t size);

void kv_value_put_base64(json_t *object, const void *bytes, size_t size);

/* These read the fields of an object. A switch that is missing or null is false. */
const char *kv_key_read(const json_t *object, struct error *error); /* NULL after an error */
bool kv_value_read(struct kv_value *value, const json_t *object, struct error *error);
bool kv_switch_read(bool *is_on, const json_t *object, const char *field, struct error *error);
bool kv_write_read(struct kv_write *write, const json_t *object, struct error *error);

/* Like kv_write_read, for an entry of an export or a listing. It refuses unknown fields. */
bool kv_write_read_exported(struct kv_write *write, json_t *object, struct error *error);

/* Returns the bytes that an entry counts against the limit of the store. */
uint64_t kv_entry_cost(const char *key, uint64_t value_size);

/* Describes an entry that an import skips. */
json_t *kv_describe_skip(const char *key, const char *reason);
#define KV_SKIP_EPHEMERAL "an ephemeral entry belongs to its member"

/* For messages of the agent and of the commands. */
#define KV_ORPHAN_RECOVERY_TEXT                                                                                        \
    "on a member with store:*, run `selkie kv merge FILE` with a copy of that member's --kv-file, and then `selkie "   \
    "kv endorse`"

#endif
