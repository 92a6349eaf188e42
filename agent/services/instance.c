#include "agent/services/instance.h"

#include "agent/base/redact.h"
#include "agent/settings/address_text.h"
#include "cli/memory.h"
#include "cli/suggestion.h"
#include "cli/value.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BLANKS " \t\r\n"
#define CHECK_PREFIX "check-"
#define LABEL_EXPECTED "a DNS label of up to 63 letters, digits and hyphens is expected"

static bool is_label(const char *text, size_t length) {
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
    return length > 0 && length < SERVICE_NAME_SIZE && strspn(text, allowed) >= length && text[0] != '-' &&
           text[length - 1] != '-';
}

bool service_name_is_valid(const char *name) {
    return is_label(name, strlen(name));
}

const char *service_name_lower(const char *name, char lower[SERVICE_NAME_SIZE]) {
    snprintf(lower, SERVICE_NAME_SIZE, "%s", name);
    for (char *c = lower; *c != '\0'; c++) {
        *c = (char)tolower((unsigned char)*c);
    }
    return lower;
}

/* ---- Identity ---- */

/* Parses PORT or ADDRESS:PORT. */
static bool read_address(struct selkie_inet *address, const char *text, struct error *error) {
    const char *colon = strrchr(text, ':');
    uint16_t port;
    if (!address_text_read_port(colon != NULL ? colon + 1 : text, &port, error)) {
        return false;
    }
    if (colon == NULL) {
        selkie_inet_set_port(address, port);
        return true;
    }
    if (!selkie_inet_parse(address, text)) {
        return error_set(error, "\"%.*s\" is not an IP address, such as 172.17.0.2 or [2001:db8::5]",
                         (int)(colon - text), text);
    }
    return selkie_inet_member_validate(address) == NULL ||
           error_set(error, "clients cannot connect to %.*s: leave the address out to use that of the member",
                     (int)(colon - text), text);
}

bool instance_id_read(struct instance_id *id, const char *text, struct error *error) {
    size_t length = strcspn(text, ":");
    *id = (struct instance_id){.service = ""};
    if (!is_label(text, length)) {
        return error_set(error, "\"%.*s\" is not a service name: " LABEL_EXPECTED, (int)length, text);
    }
    memcpy(id->service, text, length);
    return text[length] == '\0' || read_address(&id->address, text + length + 1, error);
}

struct instance_id instance_id_of(const struct selkie_node_instance *instance) {
    struct instance_id id = {.service = ""};
    snprintf(id.service, sizeof id.service, "%s", instance->service);
    if (instance->has_own_address) {
        memcpy(id.address.ip, instance->address.ip, sizeof id.address.ip);
    }
    selkie_inet_set_port(&id.address, selkie_inet_port(&instance->address));
    return id;
}

const char *instance_id_format(const struct instance_id *id, char text[INSTANCE_ID_SIZE]) {
    char address[SELKIE_INET_TEXT_SIZE];
    unsigned port = selkie_inet_port(&id->address);
    if (port == 0) {
        snprintf(text, INSTANCE_ID_SIZE, "%s", id->service);
    } else if (selkie_inet_is_unspecified(&id->address)) {
        snprintf(text, INSTANCE_ID_SIZE, "%s:%u", id->service, port);
    } else {
        snprintf(text, INSTANCE_ID_SIZE, "%s:%s", id->service, selkie_inet_format(&id->address, address));
    }
    return text;
}

bool instance_id_equal(const struct instance_id *a, const struct instance_id *b) {
    return selkie_inet_same_address(&a->address, &b->address) && strcasecmp(a->service, b->service) == 0;
}

bool instance_is_same(const struct selkie_node_instance *a, const struct selkie_node_instance *b) {
    return selkie_inet_port(&a->address) == selkie_inet_port(&b->address) && a->has_own_address == b->has_own_address &&
           (!a->has_own_address || selkie_inet_same_address(&a->address, &b->address)) &&
           strcasecmp(a->service, b->service) == 0;
}

bool instance_id_selects(const struct instance_id *selector, const struct instance_id *instance) {
    uint16_t port = selkie_inet_port(&selector->address);
    if (!selkie_inet_is_unspecified(&selector->address)) {
        return instance_id_equal(selector, instance);
    }
    return strcasecmp(selector->service, instance->service) == 0 &&
           (port == 0 || port == selkie_inet_port(&instance->address));
}

/* ---- Options ---- */

static bool has_tag(const char *tags, const char *tag, size_t length) {
    for (size_t other; *tags != '\0'; tags += other + (tags[other] == ',')) {
        other = strcspn(tags, ",");
        if (other == length && strncasecmp(tags, tag, length) == 0) {
            return true;
        }
    }
    return false;
}

static bool add_tag(struct instance_spec *spec, const char *tag, size_t length, struct error *error) {
    size_t used = strlen(spec->tags);
    if (!is_label(tag, length)) {
        return error_set(error, "\"%.*s\" is not a tag: " LABEL_EXPECTED, (int)length, tag);
    }
    if (has_tag(spec->tags, tag, length)) {
        return true;
    }
    if (used + (used > 0) + length >= sizeof spec->tags) {
        return error_set(error, "the tags of an instance have at most %zu characters in total", sizeof spec->tags - 1);
    }
    snprintf(spec->tags + used, sizeof spec->tags - used, "%s%.*s", used > 0 ? "," : "", (int)length, tag);
    return true;
}

static bool add_tags(struct instance_spec *spec, const char *tags, struct error *error) {
    for (size_t length;; tags += length + 1) {
        length = strcspn(tags, ",");
        if (!add_tag(spec, tags, length, error)) {
            return false;
        }
        if (tags[length] == '\0') {
            return true;
        }
    }
}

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

/* The value is not quoted in the error: it may be a program with its secrets. */
static bool set_check(struct instance_spec *spec, const char *value, struct error *error) {
    spec->has_tcp_check = true;
    return strcasecmp(value, "tcp") == 0 ||
           error_set(error, "check=tcp is expected, or check-path=/PATH for HTTP. Only the agent's setting `check` can "
                            "run a program");
}

/* Nor is this value: its query may be a secret. */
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
    return true;
}

static bool set_value(struct instance_spec *spec, const char *key, const char *value, struct error *error) {
    if (strcmp(key, "tag") == 0) {
        return add_tags(spec, value, error);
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
        return spec->check_port == 0 ? address_text_read_port(value, &spec->check_port, error)
                                     : refuse_repetition(error);
    }
    return check_options_set(&spec->check_options, key + strlen(CHECK_PREFIX), value, error);
}

static bool check_key(const char *key, struct error *error) {
    static const char *const keys[] = {
        "tag",          "weight",      "strict",        "check",          "check-path",  "check-port", "check-host",
        "check-status", "check-every", "check-timeout", "check-failures", "check-grace", NULL};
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

bool instance_spec_set(struct instance_spec *spec, const char *key, const char *value, struct error *error) {
    if (!check_key(key, error)) {
        return false;
    }
    if (value == NULL && strcmp(key, "strict") != 0) {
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

bool instance_spec_has_check(const struct instance_spec *spec) {
    return spec->has_tcp_check || spec->check_path[0] != '\0';
}

bool instance_spec_validate_with(const struct instance_spec *spec, bool has_check, bool has_http_check,
                                 struct error *error) {
    const struct check_options *options = &spec->check_options;
    bool has_path = spec->check_path[0] != '\0';
    bool has_timing =
        options->every_ms != 0 || options->timeout_ms != 0 || options->failures != 0 || options->grace_ms != 0;
    if (has_path && spec->has_tcp_check) {
        return error_set(error, "check=tcp and check-path cannot be used together");
    }
    if (check_options_need_http(options) && !has_path && !has_http_check) {
        return error_set(error, "check-host and check-status need an HTTP check: add check-path=/PATH");
    }
    if (!instance_spec_has_check(spec) && (spec->check_port != 0 || (has_timing && !has_check))) {
        return error_set(error, "there are options for a check, but no check: add check=tcp or check-path=/PATH");
    }
    return true;
}

bool instance_spec_validate(const struct instance_spec *spec, struct error *error) {
    return instance_spec_validate_with(spec, false, false, error);
}

/* Splits `text` in place. */
static bool read_words(struct instance_spec *spec, char *text, struct error *error) {
    char *rest, *word = strtok_r(text, BLANKS, &rest);
    bool good = instance_spec_init(spec, word != NULL ? word : "", error);
    while (good && (word = strtok_r(NULL, BLANKS, &rest)) != NULL) {
        char *value = strchr(word, '=');
        if (value != NULL) {
            *value++ = '\0';
        }
        good = instance_spec_set(spec, word, value, error);
    }
    return good;
}

bool instance_spec_read_setting(struct instance_spec *spec, const char *words, struct error *error) {
    char *text = memory_copy(words);
    bool good = read_words(spec, text, error) && instance_spec_validate_with(spec, true, true, error);
    free(text);
    return good;
}

bool instance_spec_read(struct instance_spec *spec, const char *words, struct error *error) {
    return instance_spec_read_setting(spec, words, error) && instance_spec_validate(spec, error);
}

/* ---- Formatting ---- */

/* Appends " key=value" to an allocated text, unless the value is empty. */
static void append_text(char **words, const char *key, const char *value) {
    size_t length = strlen(*words), more = strlen(key) + strlen(value) + sizeof " =";
    if (value[0] != '\0') {
        *words = memory_resize(*words, length + more, 1);
        snprintf(*words + length, more, " %s=%s", key, value);
    }
}

static void append_count(char **words, const char *key, unsigned count) {
    char text[VALUE_TEXT_SIZE];
    snprintf(text, sizeof text, "%u", count);
    append_text(words, key, count != 0 ? text : "");
}

static void append_duration(char **words, const char *key, uint64_t ms) {
    char text[VALUE_TEXT_SIZE];
    append_text(words, key, ms != 0 ? format_duration(text, ms * 1000) : "");
}

char *instance_spec_format(const struct instance_spec *spec) {
    const struct check_options *options = &spec->check_options;
    char id[INSTANCE_ID_SIZE], *words = memory_copy(instance_id_format(&spec->id, id));
    append_text(&words, "tag", spec->tags);
    append_count(&words, "weight", spec->weight);
    append_text(&words, "strict", spec->is_strict ? "yes" : "");
    append_text(&words, "check", spec->has_tcp_check ? "tcp" : "");
    append_text(&words, "check-path", spec->check_path);
    append_count(&words, "check-port", spec->check_port);
    append_text(&words, "check-host", options->host);
    append_text(&words, "check-status", options->statuses);
    append_duration(&words, "check-every", options->every_ms);
    append_duration(&words, "check-timeout", options->timeout_ms);
    append_count(&words, "check-failures", options->failures);
    append_duration(&words, "check-grace", options->grace_ms);
    return words;
}
