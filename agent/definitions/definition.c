#include "agent/definitions/definition.h"

#include "agent/instances/instance_options.h"
#include "cli/suggestion.h"

#include <string.h>

/* ---- Reading ---- */

static bool is_given(const json_t *value) {
    return value != NULL && !json_is_null(value);
}

bool definition_read_ttl(const json_t *value, uint64_t *ttl_us, struct error *error) {
    *ttl_us = 0;
    if (!is_given(value)) {
        return true;
    }
    if (!instance_option_read_seconds(value, ttl_us) || *ttl_us < DEFINITION_TTL_MIN_US) {
        return error_set(error, "\"ttl_s\": a number of seconds is expected, from 1 second to 366 days");
    }
    return true;
}

static bool read_value(struct instance_spec *spec, const struct instance_option *option, const json_t *value,
                       struct error *error) {
    char buffer[VALUE_TEXT_SIZE];
    const char *text = instance_option_from_json(option, value, buffer, error);
    if (text == NULL) {
        error_prefix(error, "\"%s\": ", option->field);
        return false;
    }
    if (option->type == OPTION_TAGS && spec->id.given[0] != '\0') {
        return instance_spec_add_tag(spec, text, error);
    }
    return instance_spec_set(spec, option->word, text, error);
}

static bool read_tags(struct instance_spec *spec, const struct instance_option *option, const json_t *tags,
                      struct error *error) {
    if (!json_is_array(tags)) {
        return error_set(error, "\"%s\": a list of strings is expected", option->field);
    }
    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (!read_value(spec, option, json_array_get(tags, i), error)) {
            return false;
        }
    }
    return true;
}

static bool read_meta(struct instance_spec *spec, json_t *meta, struct error *error) {
    const char *key;
    const json_t *value;
    bool good = json_is_object(meta) || error_set(error, "an object of strings is expected");
    json_object_foreach(meta, key, value) {
        good = good && (json_is_string(value) ? instance_spec_add_meta(spec, key, json_string_value(value), error)
                                              : error_set(error, "an object of strings is expected"));
    }
    if (!good) {
        error_prefix(error, "\"meta\": ");
    }
    return good;
}

static bool read_option(struct instance_spec *spec, const struct instance_option *option, json_t *value,
                        struct error *error) {
    if (option->type == OPTION_TAGS) {
        return read_tags(spec, option, value, error);
    }
    if (option->type == OPTION_META) {
        return read_meta(spec, value, error);
    }
    const bool is_implied = json_is_string(value) && strcmp(json_string_value(value), "implied") == 0;
    if (is_implied && strcmp(option->field, "strict") == 0) {
        spec->is_strict = spec->is_strict_implied = true;
        return true;
    }
    return read_value(spec, option, value, error);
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
    if (!check_addresses(json_object_get(object, "tagged_addresses"), error) ||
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

/* There are too many fields to list them in an error. */
static bool check_name(const char *name, struct error *error) {
    static const char *const others[] = {"service",        "ttl_s",  "attached",         "resumed",
                                         "report_loss",    "checks", "tagged_addresses", "tag_override",
                                         "warning_weight", "more"};
    const char *known[sizeof others / sizeof *others + INSTANCE_OPTIONS_MAX];
    size_t count = sizeof others / sizeof *others;
    memcpy((void *)known, (const void *)others, sizeof others);
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        known[count++] = option->field;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(known[i], name) == 0) {
            return true;
        }
    }
    struct suggestion suggestion = suggestion_for(name);
    for (size_t i = 0; i < count; i++) {
        suggestion_add(&suggestion, known[i]);
    }
    error_set(error, "unknown field \"%s\"", name);
    return suggestion_complete(&suggestion, "", "the manual of the HTTP API lists the fields", error);
}

static bool read_spec(struct instance_spec *spec, const json_t *object, enum check_trust trust, struct error *error) {
    const char *service = json_string_value(json_object_get(object, "service"));
    if (service == NULL) {
        return error_set(error, "\"service\" is expected: NAME:PORT or NAME:ADDRESS:PORT, such as \"web:8080\"");
    }
    if (!instance_spec_init(spec, service, error)) {
        return false;
    }
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        json_t *value = json_object_get(object, option->field);
        if (is_given(value) && !read_option(spec, option, value, error)) {
            return false;
        }
    }
    return read_details(spec, object, trust, error) && instance_spec_validate(spec, error);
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

bool definition_read(struct definition *definition, json_t *object, enum check_trust trust, struct error *error) {
    *definition = (struct definition){.ttl_us = 0};
    const bool good = read_definition(definition, object, trust, error);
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

static void put_options(json_t *object, const struct instance_spec *spec, bool are_basic) {
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        if (option->is_basic == are_basic && option->type != OPTION_META) {
            json_put(object, option->field, instance_option_to_json(option, spec));
        }
    }
}

/* The file of registrations has the fields in this order. The metadata is among the details. */
json_t *definition_describe(const struct definition *definition) {
    const struct instance_spec *spec = &definition->spec;
    char id[INSTANCE_ID_SIZE];
    json_t *object = json_object();
    json_put(object, "service", json_text(instance_id_format_endpoint(&spec->id, id)));
    put_options(object, spec, true);
    if (spec->is_strict_implied) {
        json_put(object, "strict", json_text("implied"));
    }
    json_put(object, "ttl_s", definition->ttl_us != 0 ? json_seconds(definition->ttl_us) : json_null());
    json_put(object, "attached", json_boolean(definition->is_attached));
    json_put(object, "resumed", json_boolean(definition->is_resumed));
    json_put(object, "report_loss", json_boolean(definition->reports_loss));
    put_options(object, spec, false);
    json_t *details = json_deep_copy(spec->details);
    (void)json_object_update(object, details);
    json_decref(details);
    return object;
}

json_t *definition_describe_without_nulls(const struct definition *definition) {
    json_t *object = definition_describe(definition), *value;
    const char *name;
    void *next;
    json_object_foreach_safe(object, next, name, value) {
        if (json_is_null(value)) {
            (void)json_object_del(object, name);
        }
    }
    return object;
}
