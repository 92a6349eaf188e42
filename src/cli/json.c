/* jansson returns NULL if it cannot allocate a value, and refuses to add NULL to an object or an array. */
#include "cli/json.h"

#include "cli/json_writer.h"
#include "cli/memory.h"
#include "cli/printable.h"
#include "cli/suggestion.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

void json_put(json_t *object, const char *name, json_t *value) {
    if (json_object_set_new(object, name, value) != 0) {
        memory_exhausted();
    }
}

void json_append(json_t *list, json_t *value) {
    if (json_array_append_new(list, value) != 0) {
        memory_exhausted();
    }
}

json_t *json_text(const char *text) {
    json_t *string = json_string(text);
    if (string == NULL) {
        char *copy = printable_copy(text);
        string = json_string(copy);
        free(copy);
    }
    return string;
}

static json_t *escape_bytes(const unsigned char *bytes, size_t size) {
    char *copy = memory_resize(NULL, size * 4 + 1, 1), *to = copy;
    for (size_t i = 0; i < size; i++) {
        const bool is_printable = bytes[i] >= ' ' && bytes[i] < 0x7f;
        const bool is_shown = is_printable || bytes[i] == '\n' || bytes[i] == '\t';
        to += snprintf(to, 5, is_shown ? "%c" : "\\x%02x", bytes[i]);
    }
    json_t *string = json_string(copy);
    free(copy);
    return string;
}

/* jansson requires UTF-8. If the input is not UTF-8, all its non-ASCII bytes are escaped. Strings that contain a NUL
 * are also escaped, because many JSON parsers cannot handle NUL. */
json_t *json_bytes(const void *bytes, size_t size) {
    const bool has_zero = size > 0 && memchr(bytes, '\0', size) != NULL;
    if (has_zero) {
        return escape_bytes(bytes, size);
    }
    json_t *string = json_stringn(bytes, size); /* fails unless the bytes are UTF-8 */
    return string != NULL ? string : escape_bytes(bytes, size);
}

json_t *json_count(uint64_t count) {
    return json_integer((json_int_t)count);
}

json_t *json_number(double number) {
    return isfinite(number) ? json_real(number) : json_null();
}

json_t *json_seconds(uint64_t us) {
    return us == UINT64_MAX ? json_null() : json_real((double)us / 1e6);
}

json_t *json_text_or_null(const char *text) {
    return text != NULL ? json_text(text) : json_null();
}

bool json_check_fields(json_t *object, const char *const *fields, struct error *error) {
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

const char *json_text_of(const json_t *object, const char *field) {
    const char *text = json_string_value(json_object_get(object, field));
    return text != NULL ? text : "";
}

uint64_t json_count_of(const json_t *object, const char *field) {
    return (uint64_t)json_integer_value(json_object_get(object, field));
}

bool json_flag_of(const json_t *object, const char *field) {
    return json_is_true(json_object_get(object, field));
}

int json_find_text(const json_t *list, const char *text) {
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *item = json_string_value(json_array_get(list, i));
        if (item != NULL && strcmp(item, text) == 0) {
            return (int)i;
        }
    }
    return -1;
}

/* Some callers keep thousands of these texts, so they get no spare capacity. */
static char *finish_text(struct json_writer *writer) {
    return memory_resize(json_writer_text(writer), writer->size + 1, 1);
}

char *json_line(json_t *object) {
    struct json_writer writer = {};
    json_write_tree(&writer, object);
    json_decref(object);
    return finish_text(&writer);
}

char *json_quote(const char *text) {
    struct json_writer writer = {};
    json_write_text(&writer, text);
    return finish_text(&writer);
}

void json_print(FILE *out, json_t *object) {
    json_dumpf(object, out,
               JSON_ENCODE_ANY | JSON_INDENT(1) | JSON_REAL_PRECISION(JSON_DIGITS)); /* main checks standard output */
    fputc('\n', out);
    json_decref(object);
}
