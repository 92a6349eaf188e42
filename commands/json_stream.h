/* Reads the JSON of an export in pieces, with constant memory. The caller takes the signs of the outer lists and objects,
 * and this module parses the values within them. No error quotes the text, which may have secrets. */
#ifndef SELKIE_COMMANDS_JSON_STREAM_H
#define SELKIE_COMMANDS_JSON_STREAM_H

#include "cli/error.h"
#include "cli/json.h"

#include <stdio.h>

#define JSON_STREAM_BLANKS " \t\r\n"

/* The longest value that is parsed at once. Consul's largest values take two thirds of it. */
enum { JSON_STREAM_VALUE_MAX = 1 << 20 };

struct json_position {
    uint64_t line, column; /* the first line is 1, and its first character follows column 0 */
};

struct json_stream {
    FILE *in;
    size_t max_mib;
    uint64_t read_size;
    bool has_read_all;
    char *buffer;
    const char *at, *end;          /* the unread text in the buffer, which is followed by a NUL */
    struct json_position position; /* of the start of the buffer */
};

void json_stream_init(struct json_stream *stream, FILE *in, size_t max_mib);
void json_stream_free(struct json_stream *stream);

/* Skips blanks and byte order marks. `at` then has the rest of the file, or more than JSON_STREAM_VALUE_MAX bytes of
 * it, and the caller may advance it. Returns false if the file is unreadable, is no text, or exceeds `max_mib`. */
bool json_stream_skip_blanks(struct json_stream *stream, struct error *error);

/* Parses the value at `at` with jansson's flags, after json_stream_skip_blanks. Returns NULL after an error. */
json_t *json_stream_parse(struct json_stream *stream, size_t flags, struct error *error);

/* Reports a syntax error at `at`, and returns false. */
bool json_stream_refuse(const struct json_stream *stream, const char *why, struct error *error);

#endif
