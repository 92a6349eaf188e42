#include "agent/definitions/definition.h"

#include "cli/suggestion.h"
#include "cli/value.h"

#include <inttypes.h>
#include <string.h>

enum field_type { FIELD_TEXT, FIELD_TEXTS, FIELD_COUNT, FIELD_SECONDS, FIELD_SWITCH };

/* The fields that stand for options of an instance. None of the options can name a program. */
static const struct field {
    const char *name, *option;
    enum field_type type;
} fields[] = {{"id", "id", FIELD_TEXT},
              {"tags", "tag", FIELD_TEXTS},
              {"weight", "weight", FIELD_COUNT},
              {"strict", "strict", FIELD_SWITCH},
              {"check", "check", FIELD_TEXT},
              {"check_path", "check-path", FIELD_TEXT},
              {"check_port", "check-port", FIELD_COUNT},
              {"check_host", "check-host", FIELD_TEXT},
              {"check_status", "check-status", FIELD_TEXT},
              {"check_every_s", "check-every", FIELD_SECONDS},
              {"check_timeout_s", "check-timeout", FIELD_SECONDS},
              {"check_failures", "check-failures", FIELD_COUNT},
              {"check_grace_s", "check-grace", FIELD_SECONDS},
              {"check_successes", "check-successes", FIELD_COUNT},
              {"check_https", "check-https", FIELD_SWITCH},
              {"check_verify_tls", "check-verify-tls", FIELD_SWITCH},
              {"check_warning_status", "check-warning-status", FIELD_TEXT},
              {"check_ttl_s", "check-ttl", FIELD_SECONDS},
              {"remove_after_s", "remove-after", FIELD_SECONDS}};
enum { FIELDS_SIZE = sizeof fields / sizeof *fields };

/* ---- Reading ---- */

static bool is_given(const json_t *value) {
    return value != NULL && !json_is_null(value);
}

static bool read_seconds(const json_t *value, uint64_t *us) {
    double number = json_number_value(value) * 1e6;
    bool is_valid = json_is_number(value) && number >= 0 && number <= (double)DURATION_MAX_US;
    *us = is_valid ? (uint64_t)(number + 0.5) : 0;
    return is_valid;
}

bool definition_read_ttl(const json_t *value, uint64_t *ttl_us, struct error *error) {
    *ttl_us = 0;
    if (!is_given(value)) {
        return true;
    }
    if (!read_seconds(value, ttl_us) || *ttl_us < DEFINITION_TTL_MIN_US) {
        return error_set(error, "\"ttl_s\": a number of seconds is expected, from 1 second to 366 days");
    }
    return true;
}

/* Returns the value as the option would have it in the settings, or NULL if the value has another type. */
static const char *format_value(char text[VALUE_TEXT_SIZE], enum field_type type, const json_t *value) {
    uint64_t us;
    switch (type) {
    case FIELD_COUNT:
        snprintf(text, VALUE_TEXT_SIZE, "%" PRId64, (int64_t)json_integer_value(value));
        return json_is_integer(value) ? text : NULL;
    case FIELD_SECONDS:
        return read_seconds(value, &us) ? format_duration(text, us) : NULL;
    case FIELD_SWITCH:
        if (json_is_true(value)) {
            return "yes";
        }
        return json_is_false(value) ? "no" : NULL;
    case FIELD_TEXT:
    case FIELD_TEXTS:
    default:
        return json_string_value(value);
    }
}

static bool refuse_type(const struct field *field, struct error *error) {
    static const char *const expected[] = {[FIELD_TEXT] = "a string",
                                           [FIELD_TEXTS] = "a list of strings",
                                           [FIELD_COUNT] = "a whole number",
                                           [FIELD_SECONDS] = "a number of seconds",
                                           [FIELD_SWITCH] = "true or false"};
    return error_set(error, "\"%s\": %s is expected", field->name, expected[field->type]);
}

static bool read_value(struct instance_spec *spec, const struct field *field, const json_t *value,
                       struct error *error) {
    char buffer[VALUE_TEXT_SIZE];
    const char *text = format_value(buffer, field->type, value);
    if (text != NULL && field->type == FIELD_TEXTS && spec->id.given[0] != '\0') {
        return instance_spec_add_tag(spec, text, error);
    }
    return text != NULL ? instance_spec_set(spec, field->option, text, error) : refuse_type(field, error);
}

static bool read_field(struct instance_spec *spec, const struct field *field, const json_t *value,
                       struct error *error) {
    if (strcmp(field->name, "strict") == 0 && json_is_string(value) &&
        strcmp(json_string_value(value), "implied") == 0) {
        spec->is_strict = spec->is_strict_implied = true;
        return true;
    }
    if (field->type != FIELD_TEXTS) {
        return read_value(spec, field, value, error);
    }
    bool good = json_is_array(value) || refuse_type(field, error);
    for (size_t i = 0; good && i < json_array_size(value); i++) {
        good = read_value(spec, field, json_array_get(value, i), error);
    }
    return good;
}

/* ---- Reading: details ---- */

static bool read_switch(const json_t *object, const char *name, bool *is_on, struct error *error) {
    const json_t *value = json_object_get(object, name);
    *is_on = json_is_true(value);
    return !is_given(value) || json_is_boolean(value) || error_set(error, "\"%s\": true or false is expected", name);
}

static bool is_u16(const json_t *value) {
    return json_is_integer(value) && json_integer_value(value) >= 0 && json_integer_value(value) <= UINT16_MAX;
}

static bool read_meta(struct instance_spec *spec, json_t *meta, struct error *error) {
    const char *key;
    const json_t *value;
    bool good = !is_given(meta) || json_is_object(meta) || error_set(error, "an object of strings is expected");
    json_object_foreach(meta, key, value) {
        good = good && (json_is_string(value) ? instance_spec_add_meta(spec, key, json_string_value(value), error)
                                              : error_set(error, "an object of strings is expected"));
    }
    if (!good) {
        error_prefix(error, "\"meta\": ");
    }
    return good;
}

static bool check_addresses(json_t *addresses, struct error *error) {
    const char *tag;
    const json_t *value;
    bool good = !is_given(addresses) || json_is_object(addresses);
    json_object_foreach(addresses, tag, value) {
        good = good && instance_text_is_valid(tag) && json_object_size(value) == 2 &&
               json_is_string(json_object_get(value, "address")) &&
               instance_text_is_valid(json_text_of(value, "address")) && is_u16(json_object_get(value, "port"));
    }
    return good || error_set(error, "\"tagged_addresses\": an object is expected, such as "
                                    "{\"lan\": {\"address\": \"10.0.0.5\", \"port\": 80}}");
}

/* These fields stay JSON. Empty values count as absent, so that they need no record. */
static bool read_details(struct instance_spec *spec, const json_t *object, enum check_trust trust,
                         struct error *error) {
    static const char *const names[] = {"checks", "tagged_addresses", "tag_override", "warning_weight"};
    const json_t *weight = json_object_get(object, "warning_weight");
    bool has_override;
    if (is_given(weight) && !is_u16(weight)) {
        return error_set(error, "\"warning_weight\": a whole number from 0 to 65535 is expected");
    }
    if (!read_meta(spec, json_object_get(object, "meta"), error) ||
        !check_addresses(json_object_get(object, "tagged_addresses"), error) ||
        !read_switch(object, "tag_override", &has_override, error) ||
        !named_checks_validate(json_object_get(object, "checks"), trust, error)) {
        return false;
    }
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        const json_t *value = json_object_get(object, names[i]);
        if (json_is_true(value) || json_is_integer(value) || json_array_size(value) + json_object_size(value) > 0) {
            instance_spec_put_detail(spec, names[i], json_deep_copy(value));
        }
    }
    return true;
}

/* ---- Reading: the whole ---- */

static bool check_name(const char *name, struct error *error) {
    enum { OTHERS = 11 };
    const char *known[OTHERS + FIELDS_SIZE + 1] = {"service",      "ttl_s",          "attached", "resumed",
                                                   "report_loss",  "meta",           "checks",   "tagged_addresses",
                                                   "tag_override", "warning_weight", "more"};
    for (size_t i = 0; i < FIELDS_SIZE; i++) {
        known[OTHERS + i] = fields[i].name;
    }
    for (size_t i = 0; known[i] != NULL; i++) {
        if (strcmp(known[i], name) == 0) {
            return true;
        }
    }
    return suggestion_refuse("field", name, known, error);
}

static bool read_spec(struct instance_spec *spec, const json_t *object, enum check_trust trust, struct error *error) {
    const char *service = json_string_value(json_object_get(object, "service"));
    if (service == NULL) {
        return error_set(error, "\"service\" is expected: NAME:PORT or NAME:ADDRESS:PORT, such as \"web:8080\"");
    }
    bool good = instance_spec_init(spec, service, error);
    for (size_t i = 0; good && i < FIELDS_SIZE; i++) {
        const json_t *value = json_object_get(object, fields[i].name);
        good = !is_given(value) || read_field(spec, &fields[i], value, error);
    }
    return good && read_details(spec, object, trust, error) && instance_spec_validate(spec, error);
}

static bool read_definition(struct definition *definition, json_t *object, enum check_trust trust,
                            struct error *error) {
    const char *name;
    json_t *value;
    json_object_foreach(object, name, value) {
        if (!check_name(name, error)) {
            return false;
        }
    }
    if (!read_spec(&definition->spec, object, trust, error)) {
        return false;
    }
    const bool has_valid_switches = read_switch(object, "attached", &definition->is_attached, error) &&
                                    read_switch(object, "resumed", &definition->is_resumed, error) &&
                                    read_switch(object, "more", &definition->has_more, error) &&
                                    read_switch(object, "report_loss", &definition->reports_loss, error);
    if (!has_valid_switches) {
        return false;
    }
    if (definition->reports_loss && !definition->is_attached) {
        return error_set(error, "\"report_loss\" needs \"attached\"");
    }
    if (!definition_read_ttl(json_object_get(object, "ttl_s"), &definition->ttl_us, error)) {
        return false;
    }
    if (definition->is_attached && definition->ttl_us != 0) {
        return error_set(error, "\"ttl_s\" and \"attached\" cannot be used together");
    }
    return true;
}

bool definition_read(struct definition *definition, json_t *object, struct error *error) {
    *definition = (struct definition){.ttl_us = 0};
    const bool good = read_definition(definition, object, TRUST_OF_CLIENTS, error);
    if (!good) {
        instance_spec_free(&definition->spec);
    }
    return good;
}

/* ---- Reading: files ---- */

static bool claim_check_ids(json_t *owners, const json_t *object, struct error *error) {
    const json_t *checks = json_object_get(object, "checks");
    const char *service_id = json_text_of(object, "id");
    for (size_t i = 0; i < json_array_size(checks); i++) {
        const char *id = json_text_of(json_array_get(checks, i), "id"), *owner = json_text_of(owners, id);
        if (owner[0] != '\0' && strcmp(owner, service_id) != 0) {
            return error_set(error, "%s and %s both have a check with the ID \"%s\"", owner, service_id, id);
        }
        json_put(owners, id, json_text(service_id));
    }
    return true;
}

static bool check_size(const struct instance_spec *spec, struct error *error) {
    if (!instance_spec_fits_record(spec)) {
        return error_set(error, "%s is too large: an instance has at most 16 KiB, and 255 items in each list",
                         spec->id.given);
    }
    return true;
}

bool definition_read_from_file(struct definition *definition, json_t *object, enum check_trust trust,
                               json_t *check_owners, struct error *error) {
    *definition = (struct definition){.ttl_us = 0};
    const bool good = read_definition(definition, object, trust, error) &&
                      claim_check_ids(check_owners, object, error) && check_size(&definition->spec, error);
    if (!good) {
        instance_spec_free(&definition->spec);
    }
    return good;
}

/* ---- Describing ---- */

static void put_text(json_t *object, const char *name, const char *text) {
    json_put(object, name, text[0] != '\0' ? json_text(text) : json_null());
}

static void put_count(json_t *object, const char *name, uint64_t count) {
    json_put(object, name, count != 0 ? json_count(count) : json_null());
}

static void put_seconds(json_t *object, const char *name, uint64_t us) {
    json_put(object, name, us != 0 ? json_seconds(us) : json_null());
}

static void put_extensions(json_t *object, const struct instance_spec *spec) {
    const struct check_options *check = &spec->check_options;
    json_t *details = json_deep_copy(spec->details);
    put_text(object, "id", spec->id.given);
    put_count(object, "check_successes", check->successes);
    json_put(object, "check_https", json_boolean(spec->uses_https));
    json_put(object, "check_verify_tls",
             check->verify_tls[0] != '\0' ? json_boolean(strcmp(check->verify_tls, "yes") == 0) : json_null());
    put_text(object, "check_warning_status", check->warning_statuses);
    put_seconds(object, "check_ttl_s", spec->check_ttl_ms * 1000);
    put_seconds(object, "remove_after_s", check->remove_after_ms * 1000);
    (void)json_object_update(object, details);
    json_decref(details);
}

json_t *definition_describe(const struct definition *definition) {
    const struct instance_spec *spec = &definition->spec;
    const struct check_options *check = &spec->check_options;
    char id[INSTANCE_ID_SIZE];
    json_t *object = json_object();
    put_text(object, "service", instance_id_format_endpoint(&spec->id, id));
    json_put(object, "tags", instance_spec_tags(spec));
    put_count(object, "weight", spec->weight);
    json_put(object, "strict", spec->is_strict_implied ? json_text("implied") : json_boolean(spec->is_strict));
    put_text(object, "check", spec->check_word);
    put_text(object, "check_path", spec->check_path);
    put_count(object, "check_port", spec->check_port);
    put_text(object, "check_host", check->host);
    put_text(object, "check_status", check->statuses);
    put_seconds(object, "check_every_s", check->every_ms * 1000);
    put_seconds(object, "check_timeout_s", check->timeout_ms * 1000);
    put_count(object, "check_failures", check->failures);
    put_seconds(object, "check_grace_s", check->grace_ms * 1000);
    put_seconds(object, "ttl_s", definition->ttl_us);
    json_put(object, "attached", json_boolean(definition->is_attached));
    json_put(object, "resumed", json_boolean(definition->is_resumed));
    json_put(object, "report_loss", json_boolean(definition->reports_loss));
    put_extensions(object, spec);
    return object;
}
