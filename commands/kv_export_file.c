#include "commands/kv_export_file.h"

#include "agent/base/base64.h"
#include "agent/base/kv_entry.h"
#include "base/utf8.h"
#include "cli/json_density.h"

#include <string.h>

#define JSON_BLANKS " \t\r\n"

/* jansson's message ends with a quote from the text, which may be a secret. */
static void set_syntax_error(const char *text, const char *start, const json_error_t *invalid, struct error *error) {
    const char *quote = strstr(invalid->text, " near '");
    int line = invalid->line, length = quote != NULL ? (int)(quote - invalid->text) : (int)strlen(invalid->text);
    for (; text < start; text++) {
        line += *text == '\n';
    }
    error_set(error, "line %d, column %d: not valid JSON in UTF-8: %.*s", line, invalid->column, length, invalid->text);
}

static bool collect_entries(json_t *entries, json_t *value, struct error *error) {
    json_t *list = json_object_size(value) == 1 ? json_object_get(value, "entries") : value;
    if (json_is_array(list)) {
        (void)json_array_extend(entries, list);
    } else if (json_object_get(value, "key") != NULL) {
        json_append(entries, json_incref(value));
    } else {
        return error_set(error, "this is not an export: {\"entries\": [{\"key\": ..., \"value\": ...}]} is expected");
    }
    return true;
}

/* *is_export: the file has the field "entries", which only selkie writes. */
static bool parse_values(json_t *entries, const char *text, bool *is_export, struct error *error) {
    const char *at = text + strspn(text, JSON_BLANKS), *end = text + strlen(text);
    if (json_is_too_dense(at, (size_t)(end - at))) {
        return error_set(error, "this is not an export: " JSON_TOO_DENSE_TEXT);
    }
    bool good = at < end || error_set(error, "the file is empty: the output of `selkie kv export` is expected");
    while (good && at < end) {
        json_error_t invalid;
        size_t flags = JSON_DISABLE_EOF_CHECK | JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL;
        flags |= JSON_DECODE_INT_AS_REAL; /* the flags of Consul's semaphores exceed 63 bits */
        json_t *value = json_loadb(at, (size_t)(end - at), flags, &invalid);
        if (value == NULL) {
            set_syntax_error(text, at, &invalid, error);
            return false;
        }
        *is_export = json_object_get(value, "entries") != NULL;
        good = collect_entries(entries, value, error);
        json_decref(value);
        at += invalid.position;
        at += strspn(at, JSON_BLANKS);
    }
    return good;
}

/* An entry of `consul kv export` has "flags", and its "value" is base64. */
static bool convert_consul_entry(json_t *entry, struct error *error) {
    const json_t *flags = json_object_get(entry, "flags");
    json_t *value = json_object_get(entry, "value");
    if (flags == NULL) {
        return true;
    }
    if (!json_is_number(flags) || json_number_value(flags) != 0) {
        return error_set(error, "selkie does not store Consul's flags, so 0 is expected: remove the entry if it is a "
                                "lock, or else set its \"flags\" to 0");
    }
    if (value != NULL) {
        json_put(entry, "value_base64", json_is_null(value) ? json_string("") : json_incref(value));
    }
    (void)json_object_del(entry, "value");
    (void)json_object_del(entry, "flags");
    return true;
}

/* `seen` has the number of the entry for each shared key so far. */
static bool check_entry(json_t *entry, size_t number, json_t *seen, struct error *error) {
    struct kv_write write;
    if (!convert_consul_entry(entry, error) || !kv_write_read_exported(&write, entry, error)) {
        return false;
    }
    if (write.is_ephemeral) {
        return true;
    }
    const json_t *earlier = json_object_get(seen, write.key);
    if (earlier != NULL) {
        return error_set(error, "entry %" JSON_INTEGER_FORMAT " has the same key", json_integer_value(earlier));
    }
    json_put(seen, write.key, json_count(number));
    return true;
}

static bool check_entries(const json_t *entries, struct error *error) {
    json_t *seen = json_object();
    bool good = true;
    for (size_t i = 0; good && i < json_array_size(entries); i++) {
        struct error ignored;
        json_t *entry = json_array_get(entries, i);
        good = check_entry(entry, i + 1, seen, error);
        if (!good) {
            const char *key = kv_key_read(entry, &ignored);
            error_prefix(error, "entry %zu%s%s: ", i + 1, key != NULL ? ", key " : "", key != NULL ? key : "");
        }
    }
    json_decref(seen);
    return good;
}

/* ---- Files of Consul that have lost their "flags" ---- */

static bool is_unreadable_control(uint32_t character) {
    return character < ' ' && character != '\t' && character != '\n' && character != '\r';
}

static bool is_readable_text(const unsigned char *bytes, size_t size) {
    for (size_t at = 0, length; at < size; at += length) {
        uint32_t character;
        length = utf8_take(bytes + at, size - at, &character);
        if (length == 0 || is_unreadable_control(character)) {
            return false;
        }
    }
    return size > 0;
}

/* Words such as "true" and "8080" are valid base64, too. So one value must also have padding, or decode to text. */
static bool has_base64_values(const json_t *entries) {
    static unsigned char bytes[SELKIE_KV_VALUE_MAX]; /* a value is not longer, and decoding shortens it */
    bool has_evidence = false;
    for (size_t i = 0; i < json_array_size(entries); i++) {
        const char *text = json_string_value(json_object_get(json_array_get(entries, i), "value"));
        size_t size;
        if (text == NULL || !base64_decode(text, bytes, sizeof bytes, &size)) {
            return false;
        }
        const bool needs_padding = size % 3 != 0;
        if (needs_padding && strchr(text, '=') == NULL) {
            return false;
        }
        if (needs_padding || is_readable_text(bytes, size)) {
            has_evidence = true;
        }
    }
    return has_evidence;
}

/* ---- The file ---- */

json_t *kv_export_parse(const char *text, bool *may_be_base64, struct error *error) {
    json_t *entries = json_array();
    bool is_export = false;
    if (!parse_values(entries, text, &is_export, error) || !check_entries(entries, error)) {
        json_decref(entries);
        return NULL;
    }
    *may_be_base64 = !is_export && has_base64_values(entries);
    return entries;
}
