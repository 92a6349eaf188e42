#include "commands/json_stream.h"

#include "base/minmax.h"
#include "base/text_lines.h"
#include "cli/memory.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

enum { BUFFER_SIZE = 4 * JSON_STREAM_VALUE_MAX };

void json_stream_init(struct json_stream *stream, FILE *in, size_t max_mib) {
    char *buffer = memory_resize(NULL, BUFFER_SIZE + 1, 1);
    buffer[0] = '\0';
    *stream = (struct json_stream){
        .in = in, .max_mib = max_mib, .buffer = buffer, .at = buffer, .end = buffer, .position.line = 1};
}

void json_stream_free(struct json_stream *stream) {
    free(stream->buffer);
}

/* ---- Positions ---- */

static struct json_position position_of(const struct json_stream *stream, const char *place) {
    struct json_position position = stream->position;
    const char *line = stream->buffer;
    for (const char *newline; (newline = memchr(line, '\n', (size_t)(place - line))) != NULL; line = newline + 1) {
        position = (struct json_position){.line = position.line + 1};
    }
    for (; line < place; line++) {
        const bool begins_character = (*line & 0xc0) != 0x80;
        position.column += begins_character;
    }
    return position;
}

static bool refuse_at(struct json_position position, const char *why, size_t length, struct error *error) {
    return error_set(error, "line %" PRIu64 ", column %" PRIu64 ": not valid JSON in UTF-8: %.*s", position.line,
                     position.column, (int)length, why);
}

bool json_stream_refuse(const struct json_stream *stream, const char *why, struct error *error) {
    struct json_position position = position_of(stream, stream->at);
    position.column++;
    return refuse_at(position, why, strlen(why), error);
}

/* ---- Reading ---- */

static bool fill_buffer(struct json_stream *stream, struct error *error) {
    const size_t kept = (size_t)(stream->end - stream->at);
    if (kept > JSON_STREAM_VALUE_MAX || stream->has_read_all) {
        return true;
    }
    stream->position = position_of(stream, stream->at);
    memmove(stream->buffer, stream->at, kept);
    const size_t size = fread(stream->buffer + kept, 1, BUFFER_SIZE - kept, stream->in);
    stream->buffer[kept + size] = '\0';
    stream->at = stream->buffer;
    stream->end = stream->buffer + kept + size;
    stream->has_read_all = kept + size < BUFFER_SIZE;
    stream->read_size += size;
    if (ferror(stream->in)) {
        return error_set(error, "%s", strerror(errno));
    }
    if (memchr(stream->buffer + kept, '\0', size) != NULL) {
        return error_set(error, TEXT_HAS_ZEROS);
    }
    if (stream->read_size > (uint64_t)stream->max_mib << 20) {
        return error_set(error, "a file of over %zu MiB does not fit into the store (--kv-size)", stream->max_mib);
    }
    return true;
}

bool json_stream_skip_blanks(struct json_stream *stream, struct error *error) {
    const size_t mark_size = strlen(BYTE_ORDER_MARK);
    while (fill_buffer(stream, error)) {
        if (*stream->at != '\0' && strchr(JSON_STREAM_BLANKS, *stream->at) != NULL) {
            stream->at++;
        } else if (strncmp(stream->at, BYTE_ORDER_MARK, mark_size) == 0) {
            stream->at += mark_size;
        } else {
            return true;
        }
    }
    return false;
}

json_t *json_stream_parse(struct json_stream *stream, size_t flags, struct error *error) {
    enum { CHARACTER_MAX = 4 }; /* the limit can cut a character, which jansson does not count */
    const size_t unread = (size_t)(stream->end - stream->at), size = min_size(unread, JSON_STREAM_VALUE_MAX);
    json_error_t invalid;
    json_t *value = json_loadb(stream->at, size, flags | JSON_DISABLE_EOF_CHECK, &invalid);
    if (value != NULL) {
        stream->at += invalid.position;
        return value;
    }
    if (size < unread && (size_t)invalid.position + CHARACTER_MAX > size) {
        error_set(error, "line %" PRIu64 ": this is not an export: an entry takes more than 1 MiB",
                  position_of(stream, stream->at).line);
        return NULL;
    }
    /* jansson's message ends with a quote from the text. */
    const char *quote = strstr(invalid.text, " near '");
    refuse_at(position_of(stream, stream->at + invalid.position), invalid.text,
              quote != NULL ? (size_t)(quote - invalid.text) : strlen(invalid.text), error);
    return NULL;
}
