#include "agent/instances/instance_options.h"

#include "agent/base/address_text.h"
#include "agent/base/redact.h"
#include "base/panic.h"
#include "cli/memory.h"
#include "cli/suggestion.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

enum { RUNS_MAX = 1000 };

/* ---- Options with a parser of their own ---- */

static bool refuse_repetition(struct error *error) {
    return error_set(error, "it is given twice");
}

static bool set_id(struct instance_spec *spec, const char *value, struct error *error) {
    if (spec->id.given[0] != '\0') {
        return refuse_repetition(error);
    }
    return instance_id_set_given(&spec->id, value, error);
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

static bool set_check_port(struct instance_spec *spec, const char *value, struct error *error) {
    if (spec->check_port != 0) {
        return refuse_repetition(error);
    }
    return address_text_read_port(value, &spec->check_port, error);
}

/* ---- The table ---- */

#define FIELD(type, name) .offset = offsetof(type, name), .size = sizeof(((type *)0)->name)
#define SPEC_FIELD(name) ON_INSTANCE, FIELD(struct instance_spec, name)
#define CHECK_FIELD(name, places) (places), FIELD(struct check_options, name), .is_of_checks = true

/* The file of registrations has the options in this order, so add new rows at the end. */
const struct instance_option instance_options[] = {
    {"id", "id", "ID", "identifies the instance on this machine (NAME:[HOST:]PORT)", OPTION_TEXT, SPEC_FIELD(id.given),
     .is_free_form = true, .set = set_id},
    {"tag", "tags", "TAG", "a tag of the instance: any text, or a label for TAG.NAME.service.selkie; can be repeated",
     OPTION_TAGS, ON_INSTANCE, .is_basic = true, .is_free_form = true, .set = instance_spec_add_tags},
    {"meta", "meta", "KEY=VALUE", "metadata of the instance; can be repeated", OPTION_META, ON_INSTANCE,
     .is_free_form = true, .set = instance_spec_add_meta_pair},
    {"weight", "weight", "N", "the weight in SRV records (1)", OPTION_COUNT, SPEC_FIELD(weight), .is_basic = true,
     .min = 1, .max = UINT16_MAX},
    {"strict", "strict", NULL, "never return an instance of the service that does not pass, or whose member has failed",
     OPTION_SWITCH, SPEC_FIELD(is_strict), .is_basic = true},
    {"check", "check", "KIND",
     "tcp: check that the instance accepts connections; grpc or grpc/SERVICE: ask its gRPC health service", OPTION_TEXT,
     SPEC_FIELD(check_word), .is_basic = true, .set = set_check},
    {"check-path", "check_path", "PATH", "check the instance with an HTTP request for this path", OPTION_TEXT,
     SPEC_FIELD(check_path), .is_basic = true, .is_free_form = true, .set = set_check_path},
    {"check-port", "check_port", "PORT", "the port to check (that of the instance)", OPTION_COUNT,
     SPEC_FIELD(check_port), .is_basic = true, .set = set_check_port},
    {"check-host", "check_host", "NAME", "the Host header of the HTTP check", OPTION_TEXT,
     CHECK_FIELD(host, ON_INSTANCE | ON_CHECK_LINE), .is_basic = true, .suits = check_kind_sends_request,
     .validate = check_validate_host},
    {"check-status", "check_status", "LIST", "the statuses that pass the HTTP check (200-299)", OPTION_TEXT,
     CHECK_FIELD(statuses, ON_ALL), .is_basic = true, .suits = check_kind_judges_status,
     .validate = check_validate_statuses},
    {"check-every", "check_every_s", "TIME", "the interval of the check (the agent's setting)", OPTION_DURATION,
     CHECK_FIELD(every_ms, ON_ALL), .is_basic = true, .min = 100, .named_min = 1000},
    {"check-timeout", "check_timeout_s", "TIME", "the timeout of the check", OPTION_DURATION,
     CHECK_FIELD(timeout_ms, ON_ALL), .is_basic = true, .min = 10},
    {"check-failures", "check_failures", "N", "how many checks in a row must fail", OPTION_COUNT,
     CHECK_FIELD(failures, ON_ALL), .is_basic = true, .min = 1, .max = RUNS_MAX},
    {"check-grace", "check_grace_s", "TIME", "how long failures do not count while the instance is starting",
     OPTION_DURATION, CHECK_FIELD(grace_ms, ON_INSTANCE | ON_CHECK_LINE), .is_basic = true},
    {"check-successes", "check_successes", "N", "how many checks in a row must pass (1)", OPTION_COUNT,
     CHECK_FIELD(successes, ON_ALL), .min = 1, .max = RUNS_MAX},
    {"check-https", "check_https", NULL, "use TLS for the HTTP or gRPC check", OPTION_SWITCH, SPEC_FIELD(uses_https)},
    {"check-verify-tls", "check_verify_tls", "yes|no", "verify the certificate of that check (yes)", OPTION_YES_OR_NO,
     CHECK_FIELD(verify_tls, ON_ALL), .suits = check_kind_sends_request},
    {"check-warning-status", "check_warning_status", "LIST", "the statuses that mean a warning", OPTION_TEXT,
     CHECK_FIELD(warning_statuses, ON_ALL), .suits = check_kind_judges_status, .validate = check_validate_statuses},
    {"check-ttl", "check_ttl_s", "TIME", "a check that fails unless `selkie report` renews it within this time",
     OPTION_DURATION, SPEC_FIELD(check_ttl_ms), .min = 1000},
    {"remove-after", "remove_after_s", "TIME", "deregister the instance when a check has been failing for this time",
     OPTION_DURATION, CHECK_FIELD(remove_after_ms, ON_INSTANCE | ON_NAMED_CHECK), .min = 1000},
    {"check-method", "check_method", "GET|HEAD", "the method of the HTTP check (GET)", OPTION_TEXT,
     CHECK_FIELD(method, ON_CHECK_LINE | ON_NAMED_CHECK), .suits = check_kind_judges_status,
     .validate = check_validate_method},
    {.word = NULL}};

_Static_assert(sizeof instance_options / sizeof *instance_options <= INSTANCE_OPTIONS_MAX, "raise the maximum");

const struct instance_option *instance_option_skip(const struct instance_option *option, unsigned places) {
    while (option->word != NULL && (option->places & places) == 0) {
        option++;
    }
    return option->word != NULL ? option : NULL;
}

/* ---- Values. `field` points to the option's field ---- */

static uint64_t get_number(const struct instance_option *option, const void *field) {
    switch (option->size) {
    case sizeof(bool):
        return *(const bool *)field;
    case sizeof(uint16_t):
        return *(const uint16_t *)field;
    case sizeof(unsigned):
        return *(const unsigned *)field;
    default:
        SELKIE_ASSERT(option->size == sizeof(uint64_t));
        return *(const uint64_t *)field;
    }
}

static void put_number(const struct instance_option *option, void *field, uint64_t number) {
    switch (option->size) {
    case sizeof(uint16_t):
        *(uint16_t *)field = (uint16_t)number;
        break;
    case sizeof(unsigned):
        *(unsigned *)field = (unsigned)number;
        break;
    default:
        SELKIE_ASSERT(option->size == sizeof(uint64_t));
        *(uint64_t *)field = number;
    }
}

static bool is_given(const struct instance_option *option, const void *field) {
    const bool is_text = option->type == OPTION_TEXT || option->type == OPTION_YES_OR_NO;
    return is_text ? *(const char *)field != '\0' : get_number(option, field) != 0;
}

/* The text may become a header of a request, so it must not be able to end its line. */
static bool validate_printable(const char *value, struct error *error) {
    const char *rest = value;
    while (*rest >= ' ' && *rest <= '~') {
        rest++;
    }
    return (rest != value && *rest == '\0') || error_set(error, "printable ASCII text is expected");
}

static bool set_text(const struct instance_option *option, void *field, const char *value, struct error *error) {
    const bool is_valid = option->validate != NULL ? option->validate(value, error) : validate_printable(value, error);
    if (!is_valid) {
        return false;
    }
    if (strlen(value) >= option->size) {
        return error_set(error, "at most %zu characters are expected", option->size - 1);
    }
    memcpy(field, value, strlen(value) + 1);
    return true;
}

static bool set_count(const struct instance_option *option, void *field, const char *value, struct error *error) {
    uint64_t count;
    if (!parse_count(value, option->min, option->max, &count, error)) {
        return false;
    }
    put_number(option, field, count);
    return true;
}

static bool set_duration(const struct instance_option *option, void *field, const char *value, struct error *error) {
    char min[VALUE_TEXT_SIZE];
    uint64_t us;
    if (!parse_duration(value, &us, error)) {
        return false;
    }
    if (us / 1000 < option->min) {
        format_duration(min, option->min * 1000);
        return error_set(error, "%s is too short: at least %s is expected", value, min);
    }
    put_number(option, field, us / 1000);
    return true;
}

static bool set_yes_or_no(const struct instance_option *option, void *field, const char *value, struct error *error) {
    bool is_yes;
    if (!parse_yes_or_no(value, &is_yes, error)) {
        return false;
    }
    return set_text(option, field, is_yes ? "yes" : "no", error);
}

/* The other errors quote the value, which may have run into the query of a path. */
static bool check_no_query(const struct instance_option *option, const char *value, struct error *error) {
    return option->is_free_form || strchr(value, '?') == NULL ||
           error_set(error, "unexpected ? in the value: a space is expected between options");
}

static bool set_field(const struct instance_option *option, void *field, const char *value, struct error *error) {
    if (option->type != OPTION_SWITCH && is_given(option, field)) {
        return refuse_repetition(error);
    }
    switch (option->type) {
    case OPTION_TEXT:
        return set_text(option, field, value, error);
    case OPTION_COUNT:
        return set_count(option, field, value, error);
    case OPTION_DURATION:
        return set_duration(option, field, value, error);
    case OPTION_YES_OR_NO:
        return set_yes_or_no(option, field, value, error);
    case OPTION_SWITCH:
        return parse_yes_or_no(value, field, error);
    case OPTION_TAGS:
    case OPTION_META:
        SELKIE_ASSERT(false); /* their rows have `set` */
    }
    return false;
}

/* ---- On an instance ---- */

static size_t offset_in_spec(const struct instance_option *option) {
    return option->offset + (option->is_of_checks ? offsetof(struct instance_spec, check_options) : 0);
}

const struct instance_option *instance_option_find(const char *word) {
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        if (strcmp(option->word, word) == 0) {
            return option;
        }
    }
    return NULL;
}

/* A mistyped word may contain a secret, so the error shows only as much of it as redact_length allows. */
static bool refuse_unknown_word(const char *word, struct error *error) {
    char *shown = memory_copy_part(word, (size_t)redact_length(word));
    struct suggestion suggestion = suggestion_for(shown);
    INSTANCE_OPTIONS_EACH (option, ON_INSTANCE) {
        suggestion_add(&suggestion, option->word);
    }
    error_set(error, "unknown option \"%s\"", shown);
    (void)suggestion_complete(&suggestion, "", "`selkie help register` lists the options", error);
    free(shown);
    return false;
}

static bool set_on_instance(const struct instance_option *option, struct instance_spec *spec, const char *value,
                            struct error *error) {
    if (!check_no_query(option, value, error)) {
        return false;
    }
    if (option->set != NULL) {
        return option->set(spec, value, error);
    }
    return set_field(option, (char *)spec + offset_in_spec(option), value, error);
}

bool instance_spec_set(struct instance_spec *spec, const char *word, const char *value, struct error *error) {
    const struct instance_option *option = instance_option_find(word);
    if (option == NULL) {
        return refuse_unknown_word(word, error);
    }
    if (value == NULL && option->type != OPTION_SWITCH) {
        return error_set(error, "%s needs a value: %s=VALUE is expected", word, word);
    }
    if (!set_on_instance(option, spec, value != NULL ? value : "yes", error)) {
        error_prefix(error, "%s: ", word);
        return false;
    }
    return true;
}

const char *instance_option_format(const struct instance_option *option, const struct instance_spec *spec,
                                   char text[VALUE_TEXT_SIZE]) {
    const char *field = (const char *)spec + offset_in_spec(option);
    switch (option->type) {
    case OPTION_TEXT:
    case OPTION_YES_OR_NO:
        return field;
    case OPTION_COUNT:
        snprintf(text, VALUE_TEXT_SIZE, "%" PRIu64, get_number(option, field));
        return is_given(option, field) ? text : "";
    case OPTION_DURATION:
        return is_given(option, field) ? format_duration(text, get_number(option, field) * 1000) : "";
    case OPTION_SWITCH:
        return is_given(option, field) ? "yes" : "";
    case OPTION_TAGS:
    case OPTION_META:
        break;
    }
    return "";
}

/* ---- JSON ---- */

bool instance_option_read_seconds(const json_t *value, uint64_t *us) {
    const double number = json_number_value(value) * 1e6;
    const bool is_valid = json_is_number(value) && number >= 0 && number <= (double)DURATION_MAX_US;
    *us = is_valid ? (uint64_t)(number + 0.5) : 0;
    return is_valid;
}

static const char *refuse_type(const char *expected, struct error *error) {
    error_set(error, "%s is expected", expected);
    return NULL;
}

const char *instance_option_from_json(const struct instance_option *option, const json_t *value,
                                      char text[VALUE_TEXT_SIZE], struct error *error) {
    uint64_t us;
    switch (option->type) {
    case OPTION_COUNT:
        snprintf(text, VALUE_TEXT_SIZE, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
        return json_is_integer(value) ? text : refuse_type("a whole number", error);
    case OPTION_DURATION:
        if (!instance_option_read_seconds(value, &us)) {
            return refuse_type("a number of seconds", error);
        }
        return format_duration(text, us);
    case OPTION_YES_OR_NO:
    case OPTION_SWITCH:
        if (!json_is_boolean(value)) {
            return refuse_type("true or false", error);
        }
        return json_is_true(value) ? "yes" : "no";
    case OPTION_TAGS:
        return json_is_string(value) ? json_string_value(value) : refuse_type("a list of strings", error);
    case OPTION_TEXT:
    case OPTION_META:
        break;
    }
    return json_is_string(value) ? json_string_value(value) : refuse_type("a string", error);
}

json_t *instance_option_to_json(const struct instance_option *option, const struct instance_spec *spec) {
    const char *field = (const char *)spec + offset_in_spec(option);
    switch (option->type) {
    case OPTION_TEXT:
        return is_given(option, field) ? json_text(field) : json_null();
    case OPTION_COUNT:
        return is_given(option, field) ? json_count(get_number(option, field)) : json_null();
    case OPTION_DURATION:
        return is_given(option, field) ? json_seconds(get_number(option, field) * 1000) : json_null();
    case OPTION_YES_OR_NO:
        return is_given(option, field) ? json_boolean(strcmp(field, "yes") == 0) : json_null();
    case OPTION_SWITCH:
        return json_boolean(is_given(option, field));
    case OPTION_TAGS:
        return instance_spec_tags(spec);
    case OPTION_META:
        break;
    }
    return NULL;
}

/* ---- On a single check ---- */

static const char *skip_prefix(const char *name, const char *prefix) {
    return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : name;
}

const char *check_option_word(const struct instance_option *option) {
    return skip_prefix(option->word, "check-");
}

const char *check_option_field(const struct instance_option *option) {
    return skip_prefix(option->field, "check_");
}

bool check_option_set(const struct instance_option *option, struct check_options *options, const char *value,
                      struct error *error) {
    SELKIE_ASSERT(option->is_of_checks && option->set == NULL);
    return check_no_query(option, value, error) && set_field(option, (char *)options + option->offset, value, error);
}

bool check_options_set(struct check_options *options, const char *word, const char *value, struct error *error) {
    const char *known[INSTANCE_OPTIONS_MAX] = {NULL};
    size_t count = 0;
    INSTANCE_OPTIONS_EACH (option, ON_CHECK_LINE) {
        if (strcmp(check_option_word(option), word) == 0) {
            return check_option_set(option, options, value, error);
        }
        known[count++] = check_option_word(option);
    }
    return suggestion_refuse("option", word, known, error);
}

void check_option_put_number(const struct instance_option *option, struct check_options *options, uint64_t number) {
    SELKIE_ASSERT(option->is_of_checks);
    put_number(option, (char *)options + option->offset, number);
}

static bool check_has_option(const struct check_options *options, const struct instance_option *option) {
    return option->is_of_checks && is_given(option, (const char *)options + option->offset);
}

void check_options_inherit(struct check_options *options, const struct check_options *defaults) {
    INSTANCE_OPTIONS_EACH (option, ON_ALL) {
        if (check_has_option(defaults, option) && !check_has_option(options, option)) {
            memcpy((char *)options + option->offset, (const char *)defaults + option->offset, option->size);
        }
    }
}

bool check_options_are_empty(const struct check_options *options) {
    INSTANCE_OPTIONS_EACH (option, ON_ALL) {
        if (check_has_option(options, option)) {
            return false;
        }
    }
    return true;
}

const struct instance_option *check_options_find_unsuited(const struct check_options *options, enum check_kind kind) {
    INSTANCE_OPTIONS_EACH (option, ON_ALL) {
        if (option->suits != NULL && check_has_option(options, option) && !option->suits(kind)) {
            return option;
        }
    }
    return NULL;
}
