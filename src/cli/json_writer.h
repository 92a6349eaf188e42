/* Writes JSON as text, which is several times faster than jansson. */
#ifndef SELKIE_CLI_JSON_WRITER_H
#define SELKIE_CLI_JSON_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* All zeros is an empty text. The owner frees `bytes`. */
struct json_writer {
    char *bytes;
    size_t size, capacity;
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

/* Appends a JSON string. Bytes that are not UTF-8 become U+FFFD. */
void json_write_quoted(struct json_writer *writer, const char *text, size_t length);
void json_write_digits(struct json_writer *writer, uint64_t number);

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

/* Call this before each element of an array or object. It appends a comma, except before the first. */
void json_write_separator(struct json_writer *writer);

#endif
