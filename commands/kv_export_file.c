#include "commands/kv_export_file.h"

#include "agent/base/base64.h"
#include "base/utf8.h"
#include "commands/json_stream.h"

#include <string.h>

#define NOT_AN_EXPORT "this is not an export: {\"entries\": [{\"key\": ..., \"value\": ...}]} is expected"

/* The flags of Consul's semaphores exceed 63 bits, so numbers are read as reals. */
enum { PARSER_FLAGS = JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL };

struct export_reader {
    struct json_stream stream;
    kv_export_on_entry *on_entry;
    void *context;
    size_t count;
    json_t *seen;             /* the number of the entry for each shared key so far */
    bool is_not_base64;       /* a value is no base64, or the file has the field "entries", which only selkie writes */
    bool has_base64_evidence; /* see examine_value */
};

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
static void examine_value(struct export_reader *reader, const char *text) {
    static unsigned char bytes[SELKIE_KV_VALUE_MAX]; /* a value is not longer, and decoding shortens it */
    size_t size;
    if (text == NULL || !base64_decode(text, bytes, sizeof bytes, &size)) {
        reader->is_not_base64 = true;
        return;
    }
    const bool needs_padding = size % 3 != 0;
    if (needs_padding && strchr(text, '=') == NULL) {
        reader->is_not_base64 = true;
    } else if (needs_padding || is_readable_text(bytes, size)) {
        reader->has_base64_evidence = true;
    }
}

/* ---- Entries ---- */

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

static bool record_key(struct export_reader *reader, const char *key, struct error *error) {
    const json_t *earlier = json_object_get(reader->seen, key);
    if (earlier != NULL) {
        return error_set(error, "entry %" JSON_INTEGER_FORMAT " has the same key", json_integer_value(earlier));
    }
    json_put(reader->seen, key, json_count(reader->count));
    return true;
}

static bool deliver_entry(struct export_reader *reader, json_t *entry, struct error *error) {
    struct kv_write write;
    if (!convert_consul_entry(entry, error) || !kv_write_read_exported(&write, entry, error)) {
        return false;
    }
    if (!write.is_ephemeral && !record_key(reader, write.key, error)) {
        return false;
    }
    if (!reader->is_not_base64) {
        examine_value(reader, json_string_value(json_object_get(entry, "value")));
    }
    return reader->on_entry(reader->context, &write, error);
}

static bool accept_entry(struct export_reader *reader, json_t *entry, struct error *error) {
    reader->count++;
    if (deliver_entry(reader, entry, error)) {
        return true;
    }
    struct error ignored;
    const char *key = kv_key_read(entry, &ignored);
    error_prefix(error, "entry %zu%s%s: ", reader->count, key != NULL ? ", key " : "", key != NULL ? key : "");
    return false;
}

/* ---- The file ---- */

static bool read_list_item(struct export_reader *reader, struct error *error) {
    if (!json_stream_skip_blanks(&reader->stream, error)) {
        return false;
    }
    json_auto_t *entry = json_stream_parse(&reader->stream, PARSER_FLAGS | JSON_DECODE_ANY, error);
    return entry != NULL && accept_entry(reader, entry, error) && json_stream_skip_blanks(&reader->stream, error);
}

/* The stream is at the opening bracket. */
static bool read_list(struct export_reader *reader, struct error *error) {
    struct json_stream *stream = &reader->stream;
    stream->at++;
    if (!json_stream_skip_blanks(stream, error)) {
        return false;
    }
    if (*stream->at != ']' && !read_list_item(reader, error)) {
        return false;
    }
    while (*stream->at == ',') {
        stream->at++;
        if (!read_list_item(reader, error)) {
            return false;
        }
    }
    if (*stream->at != ']') {
        return json_stream_refuse(stream, "',' or ']' expected", error);
    }
    stream->at++;
    return true;
}

/* Returns the opening bracket if the text begins with {"entries": [, and otherwise NULL. */
static const char *find_list_of_export(const char *text) {
    static const char *const tokens[] = {"{", "\"entries\"", ":"};
    for (size_t i = 0; i < sizeof tokens / sizeof *tokens; i++) {
        if (strncmp(text, tokens[i], strlen(tokens[i])) != 0) {
            return NULL;
        }
        text += strlen(tokens[i]);
        text += strspn(text, JSON_STREAM_BLANKS);
    }
    return *text == '[' ? text : NULL;
}

/* The stream is at the opening bracket of "entries". */
static bool read_export(struct export_reader *reader, struct error *error) {
    struct json_stream *stream = &reader->stream;
    reader->is_not_base64 = true;
    if (!read_list(reader, error) || !json_stream_skip_blanks(stream, error)) {
        return false;
    }
    if (*stream->at == ',') {
        return error_set(error, NOT_AN_EXPORT);
    }
    if (*stream->at != '}') {
        return json_stream_refuse(stream, "'}' expected", error);
    }
    stream->at++;
    return true;
}

static bool read_outer_value(struct export_reader *reader, struct error *error) {
    struct json_stream *stream = &reader->stream;
    if (*stream->at == '[') {
        return read_list(reader, error);
    }
    const char *list = find_list_of_export(stream->at);
    if (list != NULL) {
        stream->at = list;
        return read_export(reader, error);
    }
    json_auto_t *entry = json_stream_parse(stream, PARSER_FLAGS, error);
    if (entry == NULL) {
        return false;
    }
    if (json_object_get(entry, "key") == NULL) {
        return error_set(error, NOT_AN_EXPORT);
    }
    return accept_entry(reader, entry, error);
}

bool kv_export_read(FILE *in, size_t max_mib, kv_export_on_entry *on_entry, void *context,
                    struct kv_export_summary *summary, struct error *error) {
    struct export_reader reader = {.on_entry = on_entry, .context = context, .seen = json_object()};
    json_stream_init(&reader.stream, in, max_mib);
    bool good = json_stream_skip_blanks(&reader.stream, error);
    summary->is_blank = *reader.stream.at == '\0';
    while (good && *reader.stream.at != '\0') {
        good = read_outer_value(&reader, error) && json_stream_skip_blanks(&reader.stream, error);
    }
    summary->may_be_base64 = !reader.is_not_base64 && reader.has_base64_evidence;
    json_stream_free(&reader.stream);
    json_decref(reader.seen);
    return good;
}
