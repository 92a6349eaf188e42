#include "agent/definitions/fields.h"

#include "agent/base/lower_case.h"
#include "cli/suggestion.h"
#include "cli/value.h"

#include <ctype.h>
#include <string.h>

enum { EMPTY_DEPTH_MAX = 4, MISSPELLING_EDITS = 2 };

bool consul_field_name_is(const char *written, const char *name) {
    for (;; written++, name++) {
        written += strspn(written, "_");
        name += strspn(name, "_");
        if (*name == '\0' || tolower((unsigned char)*written) != *name) {
            return *written == *name;
        }
    }
}

json_t *consul_unwrap_block(json_t *value) {
    json_t *first = json_array_get(value, 0);
    return json_array_size(value) == 1 && json_is_object(first) ? first : value;
}

/* Go clients send the zero values of all fields, also of nested structs down to `depth`. */
static bool is_empty(json_t *value, unsigned depth) {
    const char *name;
    json_t *member;
    value = consul_unwrap_block(value);
    json_object_foreach(value, name, member) {
        member = consul_unwrap_block(member);
        const bool asks_for_sidecar = json_is_object(member) && consul_field_name_is(name, "sidecar_service");
        if (depth == 0 || asks_for_sidecar || !is_empty(member, depth - 1)) {
            return false;
        }
    }
    return !json_is_true(value) && json_array_size(value) == 0 && json_string_length(value) == 0 &&
           json_number_value(value) == 0;
}

static json_t *refuse_value(const char *expected, struct error *error) {
    error_set(error, "%s is expected", expected);
    return NULL;
}

/* Templates also write "8080" and 8080.0. */
static json_t *read_count(const json_t *value, struct error *error) {
    const double number = json_number_value(value);
    uint64_t count = number > 0 && number <= INT32_MAX ? (uint64_t)number : 0;
    const bool is_valid = json_is_string(value) ? parse_count(json_string_value(value), 0, INT32_MAX, &count, error)
                                                : count > 0 && (double)count == number;
    return is_valid ? json_count(count) : refuse_value("a whole number", error);
}

/* Consul takes a number for nanoseconds. A small number is surely meant otherwise. */
static json_t *read_duration(const json_t *value, struct error *error) {
    const double ns = json_number_value(value);
    uint64_t us;
    if (json_is_string(value)) {
        return parse_duration(json_string_value(value), &us, error) ? json_seconds(us) : NULL;
    }
    return ns >= 1e6 ? json_number(ns / 1e9) : refuse_value("a duration such as \"10s\"", error);
}

static json_t *read_objects(json_t *value, struct error *error) {
    if (json_is_object(value)) {
        json_t *list = json_array();
        json_append(list, json_incref(value));
        return list;
    }
    return json_is_array(value) ? json_incref(value) : refuse_value("an object or a list of objects", error);
}

static json_t *convert_value(const struct consul_field *field, json_t *value, struct error *error) {
    switch (field->type) {
    case CONSUL_TEXT:
        return json_is_string(value) ? json_incref(value) : refuse_value("a string", error);
    case CONSUL_COUNT:
        return read_count(value, error);
    case CONSUL_DURATION:
        return read_duration(value, error);
    case CONSUL_SWITCH:
        return json_is_true(value) ? json_true() : refuse_value("true or false", error);
    case CONSUL_OBJECT:
        value = consul_unwrap_block(value);
        return json_is_object(value) ? json_incref(value) : refuse_value("an object", error);
    case CONSUL_LIST:
        return json_is_array(value) ? json_incref(value) : refuse_value("a list", error);
    case CONSUL_OBJECTS:
        return read_objects(value, error);
    case CONSUL_IGNORED:
        return json_null();
    case CONSUL_REFUSED:
    default:
        error_set(error, "%s", field->refusal);
        return NULL;
    }
}

static bool refuse_unknown_field(const char *name, const struct consul_field *fields, struct error *error) {
    char lower[64] = "";
    lower_case_copy(lower, name, strnlen(name, sizeof lower - 1));
    struct suggestion suggestion = suggestion_for(lower);
    for (; fields->name != NULL; fields++) {
        suggestion_add(&suggestion, fields->name);
    }
    error_set(error, "unknown field \"%s\"", name);
    return suggestion_complete(&suggestion, "", "selkie does not support it", error);
}

static int refusal_code(const struct consul_field *fields, const struct consul_field *refused) {
    int i = 0;
    while (fields[i].refusal == NULL || strcmp(fields[i].refusal, refused->refusal) != 0) {
        i++;
    }
    return i + 1;
}

static bool add_field(json_t *result, const struct consul_field *fields, const char *name, json_t *value,
                      struct error *error) {
    const struct consul_field *field = fields;
    while (field->name != NULL && !consul_field_name_is(name, field->name)) {
        field++;
    }
    const bool is_supported = field->name != NULL && field->type != CONSUL_REFUSED;
    if (is_empty(value, is_supported ? 0 : EMPTY_DEPTH_MAX)) {
        return true;
    }
    if (field->name == NULL) {
        return refuse_unknown_field(name, fields, error);
    }
    if (json_object_get(result, field->name) != NULL) {
        return error_set(error, "\"%s\" is given twice", field->name);
    }
    json_t *converted = convert_value(field, value, error);
    if (converted == NULL) {
        error_prefix(error, "\"%s\": ", name);
        error->code = field->refusal == NULL ? 0 : refusal_code(fields, field);
        return false;
    }
    if (!is_empty(converted, 0)) { /* as "0s" is */
        json_put(result, field->name, json_incref(converted));
    }
    json_decref(converted);
    return true;
}

json_t *consul_fields_read(json_t *object, const struct consul_field *fields, struct error *error) {
    const char *name;
    json_t *value;
    if (!json_is_object(object)) {
        return refuse_value("an object", error);
    }
    json_t *result = json_object();
    json_object_foreach(object, name, value) {
        if (!add_field(result, fields, name, value, error)) {
            json_decref(result);
            return NULL;
        }
    }
    return result;
}

static bool is_block_or_blocks(const json_t *value) {
    for (size_t i = 0; i < json_array_size(value); i++) {
        if (!json_is_object(json_array_get(value, i))) {
            return false;
        }
    }
    return json_is_object(value) || json_array_size(value) > 0;
}

const char *consul_find_misspelt_section(const char *key, const json_t *value) {
    static const char *const sections[] = {"service", "services", "check", "checks"};
    char plain[sizeof "services" + MISSPELLING_EDITS + 1] = ""; /* a key that fills it is too long to match */
    for (size_t length = 0; *key != '\0' && length + 1 < sizeof plain; key++) {
        if (*key != '_') {
            plain[length++] = (char)tolower((unsigned char)*key);
        }
    }
    for (size_t i = 0; i < sizeof sections / sizeof *sections; i++) {
        if (is_block_or_blocks(value) && suggestion_is_within(plain, sections[i], MISSPELLING_EDITS)) {
            return sections[i];
        }
    }
    return NULL;
}
