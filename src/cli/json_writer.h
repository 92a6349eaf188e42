/* Writes JSON as text, which is several times faster than jansson. */
#ifndef SELKIE_CLI_JSON_WRITER_H
#define SELKIE_CLI_JSON_WRITER_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* All zeros is an empty text in ASCII, without white space. The owner frees `bytes`. */
struct json_writer {
    char *bytes; /* not terminated: see json_writer_text */
    size_t size, capacity;
    bool is_indented; /* each element gets a line, and one space per level */
    unsigned depth;   /* of json_write_begin */
    /* Only what JSON requires is escaped, and control characters always as \u000a. The indexes of the Consul-compatible
     * API are hashes of such texts, so this form must be the same in all versions. */
    bool keeps_utf8;
    bool may_fail;         /* otherwise the program exits if memory runs out */
    bool is_out_of_memory; /* bytes are missing */
};

/* Makes room for more bytes. Returns false if memory runs out. */
bool json_writer_grow(struct json_writer *writer, size_t more);

static inline bool json_writer_reserve(struct json_writer *writer, size_t more) {
    return more <= writer->capacity - writer->size || json_writer_grow(writer, more);
}

/* Appends bytes as they are. */
static inline void json_write_bytes(struct json_writer *writer, const void *bytes, size_t size) {
    if (size > 0 && json_writer_reserve(writer, size)) {
        memcpy(writer->bytes + writer->size, bytes, size);
        writer->size += size;
    }
}

static inline void json_write_raw(struct json_writer *writer, const char *text) {
    json_write_bytes(writer, text, strlen(text));
}

/* Returns the text so far, with a terminating NUL. The writer must not have `may_fail`. */
char *json_writer_text(struct json_writer *writer);

/* ---- Values ---- */

/* Returns true for UTF-8 without a NUL, which many JSON parsers cannot handle. */
bool json_can_quote(const void *bytes, size_t size);

/* Appends a JSON string. Bytes that are not UTF-8 become U+FFFD. */
void json_write_quoted(struct json_writer *writer, const char *text, size_t length);
void json_write_digits(struct json_writer *writer, uint64_t number);

/* These append the same values that json_text and json_seconds of json.h return. */
void json_write_text(struct json_writer *writer, const char *text);
void json_write_seconds(struct json_writer *writer, uint64_t us);

/* Appends a value of jansson, with all that it contains. */
void json_write_tree(struct json_writer *writer, const json_t *value);

/* These append `before` as it is, and then a JSON value: json_write_string(writer, "{\"Key\":", key). They are inline, so
 * that the length of `before` is a constant. */
static inline void json_write_string(struct json_writer *writer, const char *before, const char *text) {
    json_write_raw(writer, before);
    json_write_quoted(writer, text, strlen(text));
}

static inline void json_write_number(struct json_writer *writer, const char *before, uint64_t number) {
    json_write_raw(writer, before);
    json_write_digits(writer, number);
}

/* ---- Arrays and objects ---- */

/* These append a bracket or a brace. */
void json_write_begin(struct json_writer *writer, char bracket);
void json_write_end(struct json_writer *writer, char bracket);

/* Call this before each element of an array or object. It appends a comma, except before the first. It and
 * json_write_end tell that from the last byte of the text. */
void json_write_separator(struct json_writer *writer);

/* Begins a field of an object, including the separator. The name needs no escapes. */
static inline void json_write_name(struct json_writer *writer, const char *name) {
    json_write_separator(writer);
    json_write_raw(writer, "\"");
    json_write_raw(writer, name);
    json_write_bytes(writer, "\": ", writer->is_indented ? 3 : 2);
}

/* Appends the fields of an object of jansson, without braces. */
void json_write_fields(struct json_writer *writer, const json_t *object);

#endif
