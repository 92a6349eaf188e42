#include "agent/base/kv_entry.h"

#include "agent/base/base64.h"
#include "base/utf8.h"

#include <stdlib.h>
#include <string.h>

/* ---- Keys ---- */

static bool check_key_text(const char *noun, const char *text, struct error *error) {
    size_t size = strlen(text);
    if (size > SELKIE_KV_KEY_MAX) {
        return error_set(error, "the %s has %zu bytes, and the limit is %u", noun, size, SELKIE_KV_KEY_MAX);
    }
    for (size_t at = 0, length; at < size; at += length) {
        uint32_t character;
        length = utf8_take((const unsigned char *)text + at, size - at, &character);
        if (length == 0) {
            return error_set(error, "the %s is not UTF-8", noun);
        }
        if (character < 0x20 || (character >= 0x7f && character < 0xa0)) {
            return error_set(error, "the %s has the control character U+%04X", noun, (unsigned)character);
        }
    }
    return true;
}

bool kv_key_check(const char *key, struct error *error) {
    return *key != '\0' ? check_key_text("key", key, error)
                        : error_set(error, "the key is empty: 1 to %u bytes are expected", SELKIE_KV_KEY_MAX);
}

bool kv_prefix_check(const char *prefix, struct error *error) {
    return check_key_text("prefix", prefix, error);
}

bool kv_key_is_reserved(const char *key) {
    return strncmp(key, SELKIE_KV_RESERVED_PREFIX, strlen(SELKIE_KV_RESERVED_PREFIX)) == 0;
}

bool kv_key_check_writable(const char *key, struct error *error) {
    return kv_key_check(key, error) &&
           (!kv_key_is_reserved(key) ||
            error_set(error, "keys that begin with " SELKIE_KV_RESERVED_PREFIX " are reserved: use another prefix"));
}

static bool has_nul(const json_t *string) {
    return strlen(json_string_value(string)) != json_string_length(string);
}

const char *kv_key_of(const json_t *string, struct error *error) {
    if (!json_is_string(string)) {
        error_set(error, "\"key\" is expected: a string");
        return NULL;
    }
    if (has_nul(string)) {
        error_set(error, "the key has the control character U+0000");
        return NULL;
    }
    const char *key = json_string_value(string);
    return kv_key_check(key, error) ? key : NULL;
}

const char *kv_key_read(const json_t *object, struct error *error) {
    return kv_key_of(json_object_get(object, "key"), error);
}

/* ---- Values ---- */

/* Returns NULL for a field that is null, too. */
static const json_t *given_field(const json_t *object, const char *name) {
    const json_t *field = json_object_get(object, name);
    return json_is_null(field) ? NULL : field;
}

bool kv_value_check_size(size_t size, struct error *error) {
    return size <= SELKIE_KV_VALUE_MAX || error_set(error, "the value exceeds the limit of %u bytes (%u KiB)",
                                                    SELKIE_KV_VALUE_MAX, SELKIE_KV_VALUE_MAX / 1024);
}

void kv_value_put_base64(json_t *object, const void *bytes, size_t size) {
    char *text = base64_encode(bytes, size);
    json_put(object, "value_base64", json_string_nocheck(text));
    free(text);
}

void kv_value_write(struct json_writer *writer, const void *bytes, size_t size) {
    if (json_can_quote(bytes, size)) {
        json_write_name(writer, "value");
        json_write_quoted(writer, bytes, size);
        return;
    }
    char *text = base64_encode(bytes, size);
    json_write_name(writer, "value_base64");
    json_write_string(writer, "", text);
    free(text);
}

bool kv_value_read(struct kv_value *value, const json_t *object, struct error *error) {
    const json_t *text = given_field(object, "value"), *base64 = given_field(object, "value_base64");
    if ((text == NULL) == (base64 == NULL)) {
        return error_set(error, "either \"value\" or \"value_base64\" is expected");
    }
    if (!json_is_string(text != NULL ? text : base64)) {
        return error_set(error, "\"%s\" must be a string, in quotes", text != NULL ? "value" : "value_base64");
    }
    if (text != NULL) {
        value->size = json_string_length(text);
    } else if (has_nul(base64) ||
               !base64_decode(json_string_value(base64), value->bytes, SELKIE_KV_VALUE_MAX, &value->size)) {
        return error_set(error, "\"value_base64\" is not base64");
    }
    if (!kv_value_check_size(value->size, error)) {
        return false;
    }
    if (text != NULL) {
        memcpy(value->bytes, json_string_value(text), value->size);
    }
    value->bytes[value->size] = '\0';
    return true;
}

/* ---- Whole entries ---- */

bool kv_switch_read(bool *is_on, const json_t *object, const char *field, struct error *error) {
    const json_t *value = given_field(object, field);
    *is_on = json_is_true(value);
    return value == NULL || json_is_boolean(value) || error_set(error, "\"%s\" must be true or false", field);
}

/* A TTL of 0 is refused: some mean "never" by it, and others "now". */
static bool read_ttl(uint64_t *ttl_us, const json_t *object, struct error *error) {
    const json_t *ttl = given_field(object, "ttl_s");
    const uint64_t max_s = SELKIE_KV_TTL_MAX / SELKIE_S(1);
    double seconds = json_number_value(ttl);
    *ttl_us = 0;
    if (ttl == NULL) {
        return true;
    }
    if (seconds <= 0 || seconds > (double)max_s) {
        return error_set(error, "\"ttl_s\" must be a number of seconds above 0 and up to %llu, or null for no expiry",
                         (unsigned long long)max_s);
    }
    *ttl_us = seconds < 1e-6 ? 1 : (uint64_t)(seconds * 1e6 + 0.5);
    return true;
}

bool kv_write_read(struct kv_write *write, const json_t *object, struct error *error) {
    write->key = kv_key_read(object, error);
    return write->key != NULL && kv_value_read(&write->value, object, error) &&
           read_ttl(&write->ttl_us, object, error) && kv_switch_read(&write->is_ephemeral, object, "ephemeral", error);
}

bool kv_write_read_exported(struct kv_write *write, json_t *object, struct error *error) {
    static const char *const fields[] = {"key",    "value",  "value_base64", "ttl_s",  "ephemeral",
                                         "member", "author", "endorser",     "orphan", NULL};
    if (!json_is_object(object)) {
        return error_set(error, "an object is expected, such as {\"key\": \"flags/checkout\", \"value\": \"on\"}");
    }
    if (json_object_get(object, "flags") != NULL) { /* its "value" must not pass for text */
        return error_set(error, "this looks like an export of Consul: remove \"flags\", and rename \"value\" to "
                                "\"value_base64\"");
    }
    return json_check_fields(object, fields, error) && kv_write_read(write, object, error);
}

uint64_t kv_entry_cost(const char *key, uint64_t value_size) {
    return SELKIE_KV_ENTRY_COST + strlen(key) + value_size;
}

json_t *kv_describe_skip(const char *key, const char *reason) {
    json_t *skip = json_object();
    json_put(skip, "key", json_string(key));
    json_put(skip, "reason", json_string(reason));
    return skip;
}
