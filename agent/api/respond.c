#include "agent/api/respond.h"

#include "cli/memory.h"
#include "cli/suggestion.h"
#include "selkie/node.h"

#include <string.h>

/* ---- Responses ---- */

void respond(struct http_request *request, unsigned status, json_t *object) {
    char *text = json_dumps(object, JSON_INDENT(1) | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(12));
    json_decref(object);
    if (text == NULL) {
        memory_exhausted();
    }
    size_t size = strlen(text);
    text = memory_resize(text, size + 1, 1);
    text[size] = '\n'; /* for terminals */
    http_respond(request, status, "application/json", text, size + 1);
}

void respond_error(struct http_request *request, unsigned status, const char *message) {
    json_t *object = json_object();
    json_put(object, "error", json_text(message));
    respond(request, status, object);
}

unsigned status_of(int node_error) {
    bool is_temporary = node_error == SELKIE_NODE_E_BUSY || node_error == SELKIE_NODE_E_LEAVING ||
                        node_error == SELKIE_NODE_E_NO_MEMORY;
    return is_temporary ? 503 : 400;
}

/* ---- Requests ---- */

/* Some programs put a byte-order mark before the text. */
static json_t *parse(const struct http_request *request, struct error *error) {
    static const char mark[] = "\xef\xbb\xbf";
    size_t skipped = request->body_size >= 3 && memcmp(request->body, mark, 3) == 0 ? 3 : 0;
    const char *text = request->body + skipped;
    json_error_t invalid;
    json_t *value = json_loadb(text, request->body_size - skipped, JSON_REJECT_DUPLICATES, &invalid);
    if (text[strspn(text, " \t\r\n")] == '\0') {
        error_set(error, "the body is empty: a JSON object is expected");
    } else if (value == NULL) {
        error_set(error, "the body is not JSON: line %d, column %d: %s", invalid.line, invalid.column, invalid.text);
    } else if (!json_is_object(value)) {
        error_set(error, "the body is not a JSON object");
        json_decref(value);
        value = NULL;
    }
    return value;
}

static bool check_fields(json_t *object, const char *const *fields, struct error *error) {
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value) {
        size_t i = 0;
        while (fields[i] != NULL && strcmp(fields[i], name) != 0) {
            i++;
        }
        if (fields[i] == NULL) {
            return suggestion_refuse("field", name, fields, error);
        }
    }
    return true;
}

json_t *read_object(struct http_request *request, const char *const *fields) {
    struct error error;
    json_t *object = parse(request, &error);
    if (object != NULL && fields != NULL && !check_fields(object, fields, &error)) {
        json_decref(object);
        object = NULL;
    }
    if (object == NULL) {
        respond_error(request, 400, error.text);
    }
    return object;
}
