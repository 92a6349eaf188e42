#include "agent/http/respond.h"

#include "agent/http/slices.h"
#include "cli/memory.h"
#include "selkie/node.h"

#include <stdlib.h>
#include <string.h>

/* ---- Responses ---- */

static char *serialize(const json_t *value) {
    char *text = json_dumps(value, JSON_ENCODE_ANY | JSON_INDENT(1) | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(12));
    if (text == NULL) {
        memory_exhausted();
    }
    return text;
}

void respond(struct http_request *request, unsigned status, json_t *object) {
    char *text = serialize(object);
    json_decref(object);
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

void respond_with_warning(struct http_request *request, json_t *object, const char *problem) {
    if (problem != NULL) {
        json_put(object, "warning", json_text(problem));
    }
    respond(request, 200, object);
}

void respond_on_stored(void *request, const char *problem) {
    respond_with_warning(request, json_object(), problem);
}

unsigned status_of(int node_error) {
    if (node_error == SELKIE_NODE_E_NOT_ALLOWED || node_error == SELKIE_NODE_E_REVOKED) {
        return 403;
    }
    bool is_temporary = node_error == SELKIE_NODE_E_BUSY || node_error == SELKIE_NODE_E_LEAVING ||
                        node_error == SELKIE_NODE_E_NO_MEMORY;
    return is_temporary ? 503 : 400;
}

/* ---- Long lists ---- */

struct list_response {
    struct list_source source;
    char *start; /* the text before the first item; NULL: it has been written */
    const char *end;
    json_t *items; /* of the current step */
    bool has_items;
};

static void append_text(struct http_body *body, const char *text) {
    http_body_append(body, text, strlen(text));
}

/* Indents the item by two levels. A newline in its text is never part of a string, where JSON has an escape. */
static void append_item(struct http_body *body, const json_t *item) {
    char *text = serialize(item);
    for (const char *line = text; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        append_text(body, "\n  ");
        http_body_append(body, line, length);
        line += length + (line[length] == '\n');
    }
    free(text);
}

static bool write_items(void *context, struct http_body *body) {
    struct list_response *list = context;
    if (list->start != NULL) {
        append_text(body, list->start);
        free(list->start);
        list->start = NULL;
    }
    bool has_more = list->source.next(list->source.context, list->items);
    for (size_t i = 0; i < json_array_size(list->items); i++) {
        append_text(body, list->has_items ? "," : "");
        append_item(body, json_array_get(list->items, i));
        list->has_items = true;
    }
    (void)json_array_clear(list->items);
    if (!has_more) {
        append_text(body, list->has_items ? "\n " : "");
        append_text(body, list->end);
    }
    return has_more;
}

static void free_list_response(void *context) {
    struct list_response *list = context;
    list->source.release(list->source.context);
    json_decref(list->items);
    free(list->start);
    free(list);
}

void respond_list(struct http_request *request, json_t *object, const char *field, struct list_source source) {
    struct list_response *list = memory_zeroed(1, sizeof *list);
    const char *end = object != NULL ? "]\n}\n" : "]\n";
    if (object != NULL) {
        json_put(object, field, json_array());
    } else {
        object = json_array();
    }
    *list = (struct list_response){.source = source, .start = serialize(object), .end = end, .items = json_array()};
    json_decref(object);
    *strrchr(list->start, ']') = '\0';
    http_respond_in_slices(request, "application/json",
                           (struct http_producer){.step = write_items, .release = free_list_response, .context = list});
}

/* ---- Requests ---- */

static bool is_valid_except_for_nul(const char *text, size_t size) {
    json_t *value = json_loadb(text, size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
    const bool is_valid = value != NULL;
    json_decref(value);
    return is_valid;
}

/* Some programs put a byte-order mark before the text. */
static json_t *parse(const struct http_request *request, struct error *error) {
    static const char mark[] = "\xef\xbb\xbf";
    size_t skipped = request->body_size >= 3 && memcmp(request->body, mark, 3) == 0 ? 3 : 0;
    const char *text = request->body + skipped;
    json_error_t invalid;
    json_t *value = json_loadb(text, request->body_size - skipped, JSON_REJECT_DUPLICATES, &invalid);
    if (text[strspn(text, " \t\r\n")] == '\0') {
        error_set(error, "the body is empty: a JSON object is expected");
    } else if (value == NULL && is_valid_except_for_nul(text, request->body_size - skipped)) {
        error_set(error,
                  "line %d, column %d: a string cannot contain \\u0000: send a binary value of the store as "
                  "\"value_base64\"",
                  invalid.line, invalid.column);
    } else if (value == NULL) {
        error_set(error, "the body is not JSON: line %d, column %d: %s", invalid.line, invalid.column, invalid.text);
    } else if (!json_is_object(value)) {
        error_set(error, "the body is not a JSON object");
        json_decref(value);
        value = NULL;
    }
    return value;
}

json_t *read_object(struct http_request *request, const char *const *fields) {
    struct error error;
    json_t *object = parse(request, &error);
    if (object != NULL && fields != NULL && !json_check_fields(object, fields, &error)) {
        json_decref(object);
        object = NULL;
    }
    if (object == NULL) {
        respond_error(request, 400, error.text);
    }
    return object;
}
