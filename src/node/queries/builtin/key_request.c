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

static void skip_blanks(struct source *source) {
    while (source->at < source->end && *source->at != '\0' && strchr(" \t\r\n", *source->at) != NULL) {
        source->at++;
    }
}

/* Takes this character, which blanks may surround. */
static bool take(struct source *source, char wanted) {
    skip_blanks(source);
    if (source->at == source->end || *source->at != wanted) {
        return false;
    }
    source->at++;
    skip_blanks(source);
    return true;
}

static bool take_text(struct source *source, struct text *text) {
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
    return take(source, '"');
}

/* ---- Fields ---- */

static bool keep(char *to, size_t room, const struct text *value) {
    if (value->size >= room) {
        return false;
    }
    memcpy(to, value->begin, value->size);
    to[value->size] = '\0';
    return true;
}

static bool is_called(const struct text *name, const char *wanted) {
    return name->size == strlen(wanted) && memcmp(name->begin, wanted, name->size) == 0;
}

static bool take_field(struct source *source, struct key_request *request) {
    struct text name, value;
    if (!take_text(source, &name) || !take(source, ':') || !take_text(source, &value)) {
        return false;
    }
    if (is_called(&name, "do")) {
        return keep(request->what, sizeof request->what, &value);
    }
    return !is_called(&name, "key") || keep(request->key, sizeof request->key, &value);
}

bool key_request_read(struct key_request *request, const void *bytes, size_t size) {
    struct source source = {bytes, (const char *)bytes + size};
    *request = (struct key_request){.what = ""};
    if (!take(&source, '{')) {
        return false;
    }
    do {
        if (!take_field(&source, request)) {
            return false;
        }
    } while (take(&source, ','));
    return take(&source, '}') && source.at == source.end && request->what[0] != '\0';
}
