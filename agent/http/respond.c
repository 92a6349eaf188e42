#include "agent/http/respond.h"

#include "agent/http/slices.h"
#include "cli/memory.h"
#include "selkie/node.h"

#include <stdlib.h>
#include <string.h>

/* ---- Responses ---- */

void respond_with_text(struct http_request *request, unsigned status, struct json_writer *text) {
    json_write_raw(text, "\n"); /* for terminals */
    http_respond(request, status, "application/json", text->bytes, text->size);
}

void respond(struct http_request *request, unsigned status, json_t *object) {
    struct json_writer text = {.is_indented = true};
    json_write_tree(&text, object);
    json_decref(object);
    respond_with_text(request, status, &text);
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
    struct json_writer text; /* what is not yet in the body */
    json_t *items;           /* of the current step */
    bool is_in_object;
};

/* The last byte stays, because the writer tells from it whether the list is still empty. */
static void move_text_to_body(struct json_writer *text, struct http_body *body) {
    http_body_append(body, text->bytes, text->size - 1);
    text->bytes[0] = text->bytes[text->size - 1];
    text->size = 1;
}

static bool write_items(void *context, struct http_body *body) {
    struct list_response *list = context;
    struct json_writer *text = &list->text;
    const bool has_more = list->source.next(list->source.context, list->items);
    for (size_t i = 0; i < json_array_size(list->items); i++) {
        json_write_separator(text);
        json_write_tree(text, json_array_get(list->items, i));
    }
    (void)json_array_clear(list->items);
    if (has_more) {
        move_text_to_body(text, body);
        return true;
    }
    json_write_end(text, ']');
    if (list->is_in_object) {
        json_write_end(text, '}');
    }
    json_write_raw(text, "\n");
    http_body_append(body, text->bytes, text->size);
    return false;
}

static void free_list_response(void *context) {
    struct list_response *list = context;
    list->source.release(list->source.context);
    json_decref(list->items);
    free(list->text.bytes);
    free(list);
}

void respond_list(struct http_request *request, json_t *object, const char *field, struct list_source source) {
    struct list_response *list = memory_zeroed(1, sizeof *list);
    *list = (struct list_response){
        .source = source, .text.is_indented = true, .items = json_array(), .is_in_object = object != NULL};
    if (object != NULL) {
        json_write_begin(&list->text, '{');
        json_write_fields(&list->text, object);
        json_write_name(&list->text, field);
        json_decref(object);
    }
    json_write_begin(&list->text, '[');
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
