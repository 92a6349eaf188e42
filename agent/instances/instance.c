/* Builds and validates an instance_spec, the definition of an instance. `tags` has the tags that member data can hold,
 * separated by commas. The JSON object `details` has what only a record can publish. An instance can have one check of
 * its own, which its options define, a TTL check, and further checks, which `check` lines of the settings define. */
#include "agent/instances/instance.h"

#include "agent/base/address_text.h"
#include "agent/base/redact.h"
#include "cli/memory.h"
#include "cli/suggestion.h"
#include "cli/value.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define CHECK_PREFIX "check-"

enum { DURATION_MIN_US = 1000000, META_KEY_MAX = 128 };

/* ---- Tags and metadata ---- */

void instance_spec_put_detail(struct instance_spec *spec, const char *field, json_t *value) {
    if (spec->details == NULL) {
        spec->details = json_object();
    }
    json_put(spec->details, field, value);
}

/* Returns the rest of a list of tags after its first tag, which has this length, and after the comma. */
static const char *skip_tag(const char *tags, size_t length) {
    return tags[length] == ',' ? tags + length + 1 : tags + length;
}

/* Returns all tags, as a list that the caller releases. If the details have tags, that list is complete. */
json_t *instance_spec_tags(const struct instance_spec *spec) {
    json_t *list = json_object_get(spec->details, "tags");
    if (list != NULL) {
        return json_incref(list);
    }
    const char *tags = spec->tags;
    list = json_array();
    while (*tags != '\0') {
        const size_t length = strcspn(tags, ",");
        json_append(list, json_bytes(tags, length));
        tags = skip_tag(tags, length);
    }
    return list;
}

static bool has_tag(const char *tags, const char *tag, size_t length) {
    while (*tags != '\0') {
        const size_t other_length = strcspn(tags, ",");
        if (other_length == length && strncasecmp(tags, tag, length) == 0) {
            return true;
        }
        tags = skip_tag(tags, other_length);
    }
    return false;
}

/* Appends the tag to those for member data. Returns false if it is no DNS label, is a duplicate, or does not fit. */
static bool add_member_data_tag(struct instance_spec *spec, const char *tag) {
    const size_t used = strlen(spec->tags), length = strlen(tag);
    const char *comma = used > 0 ? "," : "";
    if (!service_name_is_valid(tag) || has_tag(spec->tags, tag, length)) {
        return false;
    }
    if (used + strlen(comma) + length >= sizeof spec->tags) {
        return false;
    }
    snprintf(spec->tags + used, sizeof spec->tags - used, "%s%s", comma, tag);
    return true;
}

bool instance_spec_add_tag(struct instance_spec *spec, const char *tag, struct error *error) {
    if (!instance_text_is_valid(tag)) {
        return error_set(error, "a tag must be UTF-8 without control characters");
    }
    /* Once member data cannot hold one of the tags, the details get the list of all tags. If the details have that list
     * already, `all` is that very list, so appending to `all` updates them. */
    json_t *all = instance_spec_tags(spec);
    json_append(all, json_text(tag));
    if (add_member_data_tag(spec, tag)) {
        json_decref(all);
    } else {
        instance_spec_put_detail(spec, "tags", all);
    }
    return true;
}

static bool add_tag_of_list(struct instance_spec *spec, const char *tag, struct error *error) {
    if (!service_name_is_valid(tag)) {
        return error_set(error, "\"%s\" is not a tag: a DNS label of up to 63 letters, digits and hyphens is expected",
                         tag);
    }
    if (has_tag(spec->tags, tag, strlen(tag))) {
        return true;
    }
    return instance_spec_add_tag(spec, tag, error);
}

/* A text of only labels and commas is a list of tags. Any other text is one tag, including its commas. */
static bool add_tags(struct instance_spec *spec, const char *tags, struct error *error) {
    const bool is_list = tags[label_span(tags, ",")] == '\0';
    if (!is_list) {
        return instance_spec_add_tag(spec, tags, error);
    }
    for (;;) {
        const size_t length = strcspn(tags, ",");
        char *tag = memory_copy_part(tags, length);
        const bool is_added = add_tag_of_list(spec, tag, error);
        free(tag);
        if (!is_added) {
            return false;
        }
        if (tags[length] == '\0') {
            return true;
        }
        tags += length + 1;
    }
}

/* The value is not quoted in an error: it may be long, or a secret. */
bool instance_spec_add_meta(struct instance_spec *spec, const char *key, const char *value, struct error *error) {
    if (*key == '\0' || strlen(key) > META_KEY_MAX || key[label_span(key, "_./")] != '\0') {
        return error_set(error, "a key of 1 to %d letters, digits and the characters -_./ is expected", META_KEY_MAX);
    }
    if (!instance_text_is_valid(value)) {
        return error_set(error, "the value of %s must be UTF-8 without control characters", key);
    }
    if (json_object_get(spec->details, "meta") == NULL) {
        instance_spec_put_detail(spec, "meta", json_object());
    }
    json_t *meta = json_object_get(spec->details, "meta");
    if (json_object_get(meta, key) != NULL) {
        return error_set(error, "%s is given twice", key);
    }
    json_put(meta, key, json_text(value));
    return true;
}

static bool add_meta(struct instance_spec *spec, const char *pair, struct error *error) {
    const size_t length = strcspn(pair, "=");
    if (pair[length] != '=') {
        return error_set(error, "KEY=VALUE is expected");
    }
    char *key = memory_copy_part(pair, length);
    const bool good = instance_spec_add_meta(spec, key, pair + length + 1, error);
    free(key);
    return good;
}

/* ---- Options ---- */

static bool refuse_repetition(struct error *error) {
    return error_set(error, "it is given twice");
}

static bool set_weight(struct instance_spec *spec, const char *value, struct error *error) {
    uint64_t weight;
    if (spec->weight != 0) {
        return refuse_repetition(error);
    }
    if (!parse_count(value, 1, UINT16_MAX, &weight, error)) {
        return false;
    }
    spec->weight = (uint16_t)weight;
    return true;
}

static bool set_own_check(struct instance_spec *spec, enum check_kind kind, struct error *error) {
    if (spec->has_own_check && spec->own_check != kind) {
        return error_set(error, "check=tcp, check=grpc and check-path cannot be used together");
    }
    spec->has_own_check = true;
    spec->own_check = kind;
    return true;
}

/* Sets the instance's own check, and `check_word`, the canonical value of the option `check`. Repeating the same value
 * is allowed. `service` is "", or a slash and the name of a gRPC service. */
static bool set_check_word(struct instance_spec *spec, enum check_kind kind, const char *service, struct error *error) {
    char word[sizeof spec->check_word];
    snprintf(word, sizeof word, "%s%s", check_kind_name(kind), service);
    if (!set_own_check(spec, kind, error)) {
        return false;
    }
    if (spec->check_word[0] != '\0' && strcmp(spec->check_word, word) != 0) {
        return refuse_repetition(error);
    }
    memcpy(spec->check_word, word, strlen(word) + 1);
    return true;
}

/* Parses the option `check`. The value is not quoted in the error: it may be a program with its secrets. */
static bool set_check(struct instance_spec *spec, const char *value, struct error *error) {
    if (strcasecmp(value, "tcp") == 0) {
        return set_check_word(spec, CHECK_TCP, "", error);
    }
    if (strcasecmp(value, "grpc") == 0) {
        return set_check_word(spec, CHECK_GRPC, "", error);
    }
    if (strncasecmp(value, "grpc/", strlen("grpc/")) == 0) {
        const char *name = value + strlen("grpc/");
        if (!check_validate_grpc_service(name, strlen(name), error)) {
            return false;
        }
        return set_check_word(spec, CHECK_GRPC, value + strlen("grpc"), error);
    }
    return error_set(error, "check=tcp is expected, or check=grpc[/SERVICE], or check-path=/PATH for HTTP. Only the "
                            "agent's setting `check` can run a program");
}

/* The value is not quoted in an error: its query may be a secret. */
static bool set_check_path(struct instance_spec *spec, const char *value, struct error *error) {
    size_t length = strlen(value);
    if (spec->check_path[0] != '\0') {
        return refuse_repetition(error);
    }
    if (value[0] != '/') {
        return error_set(error, "a path that begins with / is expected, such as /health");
    }
    for (size_t i = 0; i < length; i++) {
        if (value[i] <= ' ' || value[i] > '~' || value[i] == '#') {
            return error_set(error, "the path has a character that must be percent-encoded, such as %%20 for a space");
        }
    }
    if (length >= sizeof spec->check_path) {
        return error_set(error, "at most %zu characters are expected", sizeof spec->check_path - 1);
    }
    memcpy(spec->check_path, value, length + 1);
    return set_own_check(spec, CHECK_HTTP, error);
}

static bool set_duration(uint64_t *ms, const char *value, struct error *error) {
    uint64_t us;
    if (*ms != 0) {
        return refuse_repetition(error);
    }
    if (!parse_duration(value, &us, error)) {
        return false;
    }
    *ms = us / 1000;
    if (us < DURATION_MIN_US) {
        return error_set(error, "%s is too short: at least 1s is expected", value);
    }
    return true;
}

static bool set_value(struct instance_spec *spec, const char *key, const char *value, struct error *error) {
    if (strcmp(key, "tag") == 0) {
        return add_tags(spec, value, error);
    }
    if (strcmp(key, "id") == 0) {
        if (spec->id.given[0] != '\0') {
            return refuse_repetition(error);
        }
        return instance_id_set_given(&spec->id, value, error);
    }
    if (strcmp(key, "meta") == 0) {
        return add_meta(spec, value, error);
    }
    if (strcmp(key, "check-https") == 0) {
        return parse_yes_or_no(value, &spec->uses_https, error);
    }
    if (strcmp(key, "check-ttl") == 0) {
        return set_duration(&spec->check_ttl_ms, value, error);
    }
    if (strcmp(key, "remove-after") == 0) {
        return set_duration(&spec->check_options.remove_after_ms, value, error);
    }
    if (strcmp(key, "weight") == 0) {
        return set_weight(spec, value, error);
    }
    if (strcmp(key, "strict") == 0) {
        return parse_yes_or_no(value, &spec->is_strict, error);
    }
    if (strcmp(key, "check") == 0) {
        return set_check(spec, value, error);
    }
    if (strcmp(key, "check-path") == 0) {
        return set_check_path(spec, value, error);
    }
    if (strcmp(key, "check-port") == 0) {
        if (spec->check_port != 0) {
            return refuse_repetition(error);
        }
        return address_text_read_port(value, &spec->check_port, error);
    }
    /* The caller has validated the key, and all remaining keys are "check-" and an option of a check. */
    return check_options_set(&spec->check_options, key + strlen(CHECK_PREFIX), value, error);
}

/* Refuses an unknown option, and suggests a similar one. A mistyped word may contain a secret, so the error shows only
 * as much of the key as redact_length allows. */
static bool validate_option_name(const char *key, struct error *error) {
    static const char *const keys[] = {"tag",
                                       "weight",
                                       "strict",
                                       "check",
                                       "check-path",
                                       "check-port",
                                       "check-host",
                                       "check-status",
                                       "check-every",
                                       "check-timeout",
                                       "check-failures",
                                       "check-grace",
                                       "id",
                                       "meta",
                                       "check-successes",
                                       "check-https",
                                       "check-verify-tls",
                                       "check-warning-status",
                                       "check-ttl",
                                       "remove-after",
                                       NULL};
    for (const char *const *known = keys; *known != NULL; known++) {
        if (strcmp(key, *known) == 0) {
            return true;
        }
    }
    char *shown = memory_copy_part(key, (size_t)redact_length(key));
    (void)suggestion_refuse("option", shown, keys, error);
    free(shown);
    return false;
}

/* Sets one option. `value` is NULL for a word without "=", which only a switch may be, and then means "yes". */
bool instance_spec_set(struct instance_spec *spec, const char *key, const char *value, struct error *error) {
    if (!validate_option_name(key, error)) {
        return false;
    }
    const bool is_switch = strcmp(key, "strict") == 0 || strcmp(key, "check-https") == 0;
    if (value == NULL && !is_switch) {
        return error_set(error, "%s needs a value: %s=VALUE is expected", key, key);
    }
    if (!set_value(spec, key, value != NULL ? value : "yes", error)) {
        error_prefix(error, "%s: ", key);
        return false;
    }
    return true;
}

/* ---- Descriptions ---- */

bool instance_spec_init(struct instance_spec *spec, const char *id, struct error *error) {
    memset(spec, 0, sizeof *spec);
    if (strchr(id, ':') == NULL) {
        return error_set(error, "\"%s\" has no port: NAME:PORT is expected, as in web:8080", id);
    }
    return instance_id_read(&spec->id, id, error);
}

void instance_spec_free(struct instance_spec *spec) {
    json_decref(spec->details);
    spec->details = NULL;
}

bool instance_spec_uses_curl(const struct instance_spec *spec) {
    return spec->has_own_check && check_kind_uses_curl(spec->own_check, spec->uses_https);
}

bool instance_spec_has_check(const struct instance_spec *spec) {
    return spec->has_own_check || spec->check_ttl_ms != 0 || json_object_get(spec->details, "checks") != NULL;
}

/* Returns true if member data cannot describe the instance alone. Member data cannot express a given ID, some endpoints
 * (such as a host name), the details, or that `strict` was only implied by Consul's format. */
bool instance_spec_needs_record(const struct instance_spec *spec) {
    if (spec->id.given[0] != '\0' || !instance_id_suits_member_data(&spec->id)) {
        return true;
    }
    if (spec->details != NULL || spec->is_strict_implied) {
        return true;
    }
    /* Member data has no status "warning". */
    const bool can_warn = spec->check_ttl_ms != 0 || spec->check_options.warning_statuses[0] != '\0';
    return can_warn;
}

bool instance_spec_is_basic(const struct instance_spec *spec) {
    const struct check_options *options = &spec->check_options;
    return !instance_spec_needs_record(spec) && !spec->uses_https && options->verify_tls[0] == '\0' &&
           options->successes == 0 && options->remove_after_ms == 0;
}

/* Refuses options for HTTP or gRPC requests that no check would use: neither the instance's own check, nor one of its
 * further checks. `further.any_suits_options` says that a single further check can use all the given options. */
static bool validate_request_options(const struct instance_spec *spec, struct further_checks further,
                                     struct error *error) {
    const struct check_options *options = &spec->check_options;
    const bool own_sends_request = spec->has_own_check && check_kind_sends_request(spec->own_check);
    /* check_options_suit returns false if an option is given that this kind of check cannot use. If no own check sends
     * a request, it is asked about TCP, which can use none of these options. */
    const enum check_kind own_kind = own_sends_request ? spec->own_check : CHECK_TCP;
    if (!check_options_suit(options, own_kind) && !further.any_suits_options) {
        return error_set(error, "options of a request or its status, such as check-host and check-status, need an HTTP "
                                "check: add check-path=/PATH");
    }

    /* check-https applies only to the own check. check-verify-tls also applies to the further checks. */
    const bool has_unused_https = spec->uses_https && !own_sends_request;
    const bool has_unused_verify_tls =
        options->verify_tls[0] != '\0' && !spec->uses_https && !further.any_sends_request;
    if (has_unused_https || has_unused_verify_tls) {
        return error_set(error, "an HTTPS check needs both check-https and check-path=/PATH, or check=grpc");
    }
    return true;
}

static bool has_timing_option(const struct check_options *options) {
    return options->every_ms != 0 || options->timeout_ms != 0 || options->failures != 0 || options->grace_ms != 0 ||
           options->successes != 0;
}

/* Returns true if an option for checks is given, but the instance has no check to which it could apply. */
static bool has_option_without_check(const struct instance_spec *spec, struct further_checks further) {
    if (spec->has_own_check) {
        return false;
    }
    if (spec->check_port != 0) {
        return true; /* only the instance's own check uses that port */
    }
    if (further.has_any || json_object_get(spec->details, "checks") != NULL) {
        return false;
    }
    if (has_timing_option(&spec->check_options)) {
        return true; /* the only possible check is a TTL check, which the agent does not run */
    }
    /* remove-after needs a check that can fail, and a TTL check is enough. */
    return spec->check_options.remove_after_ms != 0 && spec->check_ttl_ms == 0;
}

bool instance_spec_validate_with(const struct instance_spec *spec, struct further_checks further, struct error *error) {
    if (!validate_request_options(spec, further, error)) {
        return false;
    }
    if (spec->has_own_check && spec->id.has_no_port && spec->check_port == 0) {
        return error_set(error, "the instance has no port to check: add check-port=PORT");
    }
    if (has_option_without_check(spec, further)) {
        return error_set(error, "there are options for a check, but no check: add check=tcp or check-path=/PATH");
    }
    return true;
}

bool instance_spec_validate(const struct instance_spec *spec, struct error *error) {
    return instance_spec_validate_with(spec, (struct further_checks){.has_any = false}, error);
}
