#include "agent/settings/services.h"

#include "agent/base/text_list.h"
#include "agent/checks/target.h"
#include "agent/settings/options.h"
#include "base/panic.h"
#include "cli/memory.h"
#include "cli/plain_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define BLANKS " \t\r\n"

/* ---- Stored texts ---- */

static const char *next_text(const char *text) {
    return text + strlen(text) + 1;
}

static struct instance_id stored_id(const char *text) {
    struct instance_spec spec;
    struct error ignored; /* the text is canonical */
    (void)instance_spec_read_setting(&spec, text + 1, &ignored);
    instance_spec_free(&spec);
    return spec.id;
}

/* Compares without parsing, since each new instance is compared with all others. */
static bool begins_with(const char *text, const char *word, size_t length, const char *ends) {
    return strncasecmp(text + 1, word, length) == 0 && strchr(ends, text[1 + length]) != NULL;
}

/* Returns NULL if there is none. */
static const char *find_text(const struct service_settings *settings, const struct instance_id *id) {
    char word[INSTANCE_ID_SIZE];
    const size_t length = strlen(instance_id_format(id, word));
    for (const char *text = settings->texts; *text != '\0'; text = next_text(text)) {
        if (id->given[0] == '\0' && !begins_with(text, word, length, " ") && strstr(text, " id=") == NULL) {
            continue;
        }
        const struct instance_id other = stored_id(text);
        if (instance_id_equal(&other, id)) {
            return text;
        }
    }
    return NULL;
}

static void remove_overridden(struct service_settings *settings, const char *service, char source) {
    char *end = settings->texts;
    for (const char *text = settings->texts, *next; *text != '\0'; text = next) {
        next = next_text(text);
        if (text[0] == source || !begins_with(text, service, strlen(service), ":")) {
            memmove(end, text, (size_t)(next - text));
            end += next - text;
        }
    }
    *end = '\0';
}

/* ---- Reading ---- */

static bool store_instance(struct service_settings *settings, const struct instance_spec *spec, char source,
                           struct error *error) {
    char *words = instance_spec_format(spec);
    size_t size = strlen(words) + 2;
    char *text = memory_resize(NULL, size, 1);
    snprintf(text, size, "%c%s", source, words);
    remove_overridden(settings, spec->id.service, source);
    const char *known = find_text(settings, &spec->id);
    bool good;
    if (spec->check_options.remove_after_ms != 0) {
        good = error_set(error, "remove-after is only for registered instances: a reload would bring this one back");
    } else if (known != NULL) {
        const struct instance_id other = stored_id(known);
        char id[INSTANCE_ID_SIZE];
        good = instance_id_same_endpoint(&other, &spec->id) &&
               strcmp(known + strcspn(known, " "), text + strcspn(text, " ")) == 0;
        if (!good) {
            instance_id_format_endpoint(&other, settings->repeated);
            error_set(error, "the instance %s is given twice, with different options",
                      instance_id_format(&spec->id, id));
        }
    } else {
        good = text_list_append(settings->texts, sizeof settings->texts, text) ||
               error_set(error, "the services exceed the limit of %d characters in total", SERVICES_SIZE - 2);
    }
    free(text);
    free(words);
    return good;
}

/* A comma within the value of an option, as in `tag=a,b`, separates instances only if NAME: or a space follows. After a
 * `?`, as in `check-path=/health?a=1,b:2`, it does so only if a space follows. */
static size_t instance_length(const char *text) {
    bool is_in_value = false, is_in_query = false;
    size_t at = 0;
    for (; text[at] != '\0'; at++) {
        if (text[at] == ',') {
            const char *next = text + at + 1;
            bool precedes_name = next[strcspn(next, BLANKS ",:/=")] == ':';
            if (!is_in_value || (precedes_name && !is_in_query) || strchr(BLANKS, *next) != NULL) {
                break;
            }
        }
        is_in_value = text[at] == '=' || (is_in_value && strchr(BLANKS, text[at]) == NULL);
        is_in_query = is_in_value && (is_in_query || text[at] == '?');
    }
    return at;
}

bool service_settings_add(struct service_settings *settings, const char *line, unsigned source, struct error *error) {
    struct instance_spec spec = {.details = NULL};
    char *normal = instance_words_normalize(line);
    const char *text = normal;
    bool good = true;
    SELKIE_ASSERT(source <= 9);
    while (*text != '\0' && good) {
        size_t length = instance_length(text);
        char *words = plain_trimmed(text, length);
        good = *words == '\0' || (instance_spec_read_setting(&spec, words, error) &&
                                  store_instance(settings, &spec, (char)('0' + source), error));
        instance_spec_free(&spec);
        free(words);
        text += length + (text[length] == ',');
    }
    free(normal);
    return good;
}

/* ---- Using ---- */

/* An instance of the same name at the member's address takes precedence. */
static bool read_tags(const struct agent_options *options, struct instance_spec *spec) {
    const char *name = tag_list_find(&options->tags, "service", strlen("service"));
    if (name == NULL || !service_name_is_valid(name)) {
        return false;
    }
    for (const char *text = options->services.texts; *text != '\0'; text = next_text(text)) {
        const struct instance_id id = stored_id(text);
        if (strcasecmp(id.service, name) == 0 && selkie_inet_is_unspecified(&id.address) &&
            instance_id_suits_node(&id)) {
            return false;
        }
    }
    memset(spec, 0, sizeof *spec);
    memcpy(spec->id.service, name, strlen(name) + 1);
    return true;
}

bool service_settings_next_whole(const struct agent_options *options, size_t *cursor, struct instance_spec *spec) {
    struct error ignored; /* the text is canonical */
    if (*cursor == SERVICES_SIZE) {
        return false;
    }
    const char *text = options->services.texts + *cursor;
    if (*text == '\0') {
        *cursor = SERVICES_SIZE;
        return read_tags(options, spec);
    }
    *cursor += strlen(text) + 1;
    return instance_spec_read_setting(spec, text + 1, &ignored);
}

bool service_settings_next(const struct agent_options *options, size_t *cursor, struct instance_spec *spec) {
    const bool is_found = service_settings_next_whole(options, cursor, spec);
    if (is_found) {
        instance_spec_free(spec);
    }
    return is_found;
}

bool service_settings_have(const struct agent_options *options, const struct instance_id *id) {
    struct instance_spec tagged;
    return find_text(&options->services, id) != NULL ||
           (read_tags(options, &tagged) && instance_id_equal(&tagged.id, id));
}

/* A typo in the name would leave the service without a health check. */
static bool check_has_instance(const struct agent_options *options, const char *check, struct error *error) {
    struct instance_spec spec;
    int length = (int)strcspn(check, "=");
    for (size_t cursor = 0; service_settings_next(options, &cursor, &spec);) {
        if (check_is_for(check, &spec.id)) {
            return true;
        }
    }
    bool has_port = memchr(check, ':', (size_t)length) != NULL;
    return error_set(error, "--check %.*s: this member has no such service: add --service %.*s%s", length, check,
                     length, check, has_port ? "" : ":PORT");
}

bool service_settings_need_record(const struct agent_options *options, const struct instance_spec *spec) {
    struct target target;
    struct error ignored; /* the text was validated */
    bool can_warn = false;
    for (const char *check = NULL; (check = check_list_next(&options->checks, &spec->id, check)) != NULL;) {
        (void)target_read(&target, check_target(check), &ignored);
        can_warn = can_warn || target.kind == TARGET_TTL || target.options.warning_statuses[0] != '\0';
    }
    return instance_spec_needs_record(spec) || (can_warn && !instance_id_is_name(&spec->id));
}

static bool check_store(const struct agent_options *options, const struct instance_spec *spec, struct error *error) {
    return options->kv.is_on || !service_settings_need_record(options, spec) ||
           error_set(error, "this instance needs a record in the key-value store, which is off: set `kv on`");
}

static bool check_options_have_checks(const struct agent_options *options, const struct instance_spec *spec,
                                      struct error *error) {
    bool has_check = false, has_http_check = false;
    char id[INSTANCE_ID_SIZE];
    struct target target;
    for (const char *check = NULL; (check = check_list_next(&options->checks, &spec->id, check)) != NULL;) {
        has_check = true;
        has_http_check =
            has_http_check || (target_read(&target, check_target(check), error) && target.kind == TARGET_HTTP);
    }
    if (!instance_spec_validate_with(spec, has_check, has_http_check, error) || !check_store(options, spec, error)) {
        error_prefix(error, "--service %s: ", instance_id_format_endpoint(&spec->id, id));
        return false;
    }
    return true;
}

bool service_settings_check(const struct agent_options *options, struct error *error) {
    struct instance_spec spec;
    bool good = true;
    for (const char *check = options->checks.texts; good && *check != '\0'; check = next_text(check)) {
        good = check_has_instance(options, check, error);
    }
    for (size_t cursor = 0; good && service_settings_next_whole(options, &cursor, &spec);) {
        good = check_options_have_checks(options, &spec, error);
        instance_spec_free(&spec);
    }
    return good;
}
