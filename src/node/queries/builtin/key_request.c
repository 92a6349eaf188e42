#include "node/queries/builtin/key_request.h"

#include <string.h>

struct text {
    const char *begin;
    size_t size;
};

struct source {
    const char *at, *end;
};

/* ---- JSON ---- */

static void skip_space(struct source *source) {
    while (source->at < source->end && *source->at != '\0' && strchr(" \t\r\n", *source->at) != NULL) {
        source->at++;
    }
}

/* Consumes this character and the white space around it. */
static bool consume(struct source *source, char wanted) {
    skip_space(source);
    if (source->at == source->end || *source->at != wanted) {
        return false;
    }
    source->at++;
    skip_space(source);
    return true;
}

/* Consumes a JSON string and the white space after it, and points `text` at its content. Returns false if there is no
 * string, or it has a control character or an escape. */
static bool parse_string(struct source *source, struct text *text) {
    if (source->at == source->end || *source->at != '"') {
        return false;
    }
    text->begin = ++source->at;
    while (source->at < source->end && *source->at != '"') {
        if ((unsigned char)*source->at < ' ' || *source->at++ == '\\') {
            return false;
        }
    }
    text->size = (size_t)(source->at - text->begin);
    return consume(source, '"');
}

/* ---- Fields ---- */

static bool copy_value(char *to, size_t capacity, const struct text *value) {
    if (value->size >= capacity) {
        return false;
    }
    memcpy(to, value->begin, value->size);
    to[value->size] = '\0';
    return true;
}

static bool text_equals(const struct text *name, const char *wanted) {
    return name->size == strlen(wanted) && memcmp(name->begin, wanted, name->size) == 0;
}

/* Consumes one "name": "value" pair. Stores "do" and "key" in the request, and ignores other names. Returns false if
 * the pair is malformed, or a stored value is too long. */
static bool parse_field(struct source *source, struct key_request *request) {
    struct text name, value;
    if (!parse_string(source, &name) || !consume(source, ':') || !parse_string(source, &value)) {
        return false;
    }
    if (text_equals(&name, "do")) {
        return copy_value(request->what, sizeof request->what, &value);
    }
    return !text_equals(&name, "key") || copy_value(request->key, sizeof request->key, &value);
}

bool key_request_read(struct key_request *request, const void *bytes, size_t size) {
    struct source source = {bytes, (const char *)bytes + size};
    *request = (struct key_request){.what = ""};
    if (!consume(&source, '{')) {
        return false;
    }
    do {
        if (!parse_field(&source, request)) {
            return false;
        }
    } while (consume(&source, ','));
    return consume(&source, '}') && source.at == source.end && request->what[0] != '\0';
}
