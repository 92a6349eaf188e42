#include "agent/settings/origins.h"

#include "cli/memory.h"
#include "cli/plain_text.h"

#include <stdlib.h>
#include <string.h>

struct origin {
    const struct setting *setting;
    char *value;
    unsigned source, line;
    char *name;
    bool is_overridden;
    size_t next; /* the index of the next live value of its group; 0: none */
    size_t last; /* in the first live value of a group: the index of the last */
};

/* ---- Overriding ---- */

/* What a value does to an earlier value of the same setting. */
enum repetition {
    REPLACES,              /* there is only one value */
    REPLACES_SAME_KEY,     /* KEY=VALUE */
    REPLACES_OTHER_SOURCE, /* a list: the values of one source accumulate */
    REPLACES_SAME_NAME     /* the same for each NAME at the start of the values */
};

static enum repetition repetition_of(const struct setting *setting) {
    /* These lists have a size because they need a restart. */
    const bool is_list = strcmp(setting->name, "http") == 0 || strcmp(setting->name, "consul-api") == 0 ||
                         strcmp(setting->name, "client-socket") == 0;
    if (setting->size > 0 && !is_list) {
        return REPLACES;
    }
    if (setting->kind == SETTING_PAIR_FUNCTION) {
        return REPLACES_SAME_KEY;
    }
    return strcmp(setting->name, "service") == 0 ? REPLACES_SAME_NAME : REPLACES_OTHER_SOURCE;
}

static bool have_same_start(const char *a, const char *b, const char *ends) {
    size_t length = strcspn(a, ends);
    return length == strcspn(b, ends) && strncmp(a, b, length) == 0;
}

/* Only values of the same group can override each other. The caller frees the name. */
static char *name_group(const struct origin *origin) {
    const enum repetition repetition = repetition_of(origin->setting);
    size_t key_length = 0;
    if (repetition == REPLACES_SAME_KEY) {
        key_length = strcspn(origin->value, "=");
    } else if (repetition == REPLACES_SAME_NAME) {
        key_length = strcspn(origin->value, ":");
    }
    const size_t size = strlen(origin->setting->name) + key_length + sizeof " ";
    char *name = memory_resize(NULL, size, 1);
    snprintf(name, size, "%s %.*s", origin->setting->name, (int)key_length, origin->value);
    return name;
}

/* For two values of one group. */
static bool overrides(const struct origin *later, const struct origin *earlier) {
    const enum repetition repetition = repetition_of(later->setting);
    return repetition == REPLACES || repetition == REPLACES_SAME_KEY || later->source != earlier->source;
}

/* "agent.conf:3: " or "SELKIE_HTTP: ". An error about a flag starts with the flag. */
static void prefix_place(const struct origin *origin, struct error *error) {
    if (origin->source == SOURCE_FILE) {
        error_prefix(error, "%s:%u: ", origin->name, origin->line);
    } else if (origin->source == SOURCE_ENVIRONMENT) {
        error_prefix(error, "%s: ", origin->name);
    }
}

/* Overriding another file or source is what drop-in files and flags are for. Within one it is probably a mistake. */
static void report_override(struct origins *origins, const struct origin *later, const struct origin *earlier) {
    const char *name = later->setting->name;
    int key_length = repetition_of(later->setting) == REPLACES_SAME_KEY ? (int)strcspn(later->value, "=") : 0;
    bool is_same_place = later->source == earlier->source && strcmp(later->name, earlier->name) == 0;
    struct error message;
    if (later->source == SOURCE_FILE) {
        error_set(&message, "is overridden by %s:%u", later->name, later->line);
    } else if (later->source == SOURCE_ENVIRONMENT) {
        error_set(&message, "is overridden by %s", is_same_place ? "a later value" : later->name);
    } else {
        error_set(&message, "is overridden by %s --%s", is_same_place ? "a later" : "the flag", name);
    }
    const char *dashes = earlier->source == SOURCE_FLAGS ? "--" : "";
    const char *space = key_length > 0 ? " " : "";
    error_prefix(&message, "%s%s%s%.*s ", dashes, name, space, key_length, later->value);
    prefix_place(earlier, &message);
    origins_add_notice(origins, is_same_place ? SELKIE_LOG_WARNING : SELKIE_LOG_INFO, &message);
}

static void override_group(struct origins *origins, const struct origin *later, size_t first) {
    size_t at = first;
    do {
        struct origin *earlier = &origins->items[at];
        earlier->is_overridden = true;
        if (strcmp(earlier->value, later->value) != 0) {
            report_override(origins, later, earlier);
        }
        at = earlier->next;
    } while (at != 0);
}

/* The live values of a group have one source, so a new value overrides all of them or none. */
static void add_to_group(struct origins *origins, size_t index) {
    struct origin *origin = &origins->items[index];
    char *name = name_group(origin);
    const json_t *group = json_object_get(origins->groups, name);
    const size_t first = (size_t)json_integer_value(group);
    if (group != NULL && !overrides(origin, &origins->items[first])) {
        origins->items[origins->items[first].last].next = index;
        origins->items[first].last = index;
        free(name);
        return;
    }
    if (group != NULL) {
        override_group(origins, origin, first);
    }
    origin->last = index;
    if (origins->groups == NULL) {
        origins->groups = json_object();
    }
    if (json_object_set_new_nocheck(origins->groups, name, json_count(index)) != 0) { /* a flag need not be UTF-8 */
        memory_exhausted();
    }
    free(name);
}

static void warn_of_unit(struct origins *origins, const struct origin *origin) {
    struct error warning;
    if (setting_check_unit(origin->setting, origin->value, &warning)) {
        return;
    }
    error_prefix(&warning, "%s", origin->source == SOURCE_FLAGS ? "--" : "");
    prefix_place(origin, &warning);
    origins_add_notice(origins, SELKIE_LOG_WARNING, &warning);
}

void origins_add(struct origins *origins, const struct setting *setting, const char *value, struct place place) {
    struct origin origin = {.setting = setting,
                            .value = setting->kind == SETTING_PAIR_FUNCTION ? plain_pair(value) : memory_copy(value),
                            .source = place.source,
                            .line = place.line,
                            .name = memory_copy(place.name != NULL ? place.name : "")};
    origins->items = memory_for_one_more(origins->items, origins->count, &origins->capacity, sizeof origin);
    origins->items[origins->count] = origin;
    add_to_group(origins, origins->count++);
    warn_of_unit(origins, &origin);
}

void origins_copy_setting(struct origins *copy, const struct origins *origins, const char *setting) {
    for (size_t i = 0; i < origins->count; i++) {
        struct origin origin = origins->items[i];
        if (!origin.is_overridden && strcmp(origin.setting->name, setting) == 0) {
            origin.value = memory_copy(origin.value);
            origin.name = memory_copy(origin.name);
            copy->items = memory_for_one_more(copy->items, copy->count, &copy->capacity, sizeof origin);
            copy->items[copy->count++] = origin;
        }
    }
}

bool origins_have(const struct origins *origins, const char *setting) {
    for (size_t i = 0; i < origins->count; i++) {
        if (strcmp(origins->items[i].setting->name, setting) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- Notices ---- */

void origins_add_notice(struct origins *origins, enum selkie_log_level level, const struct error *message) {
    origins->notices = memory_for_one_more(origins->notices, origins->notice_count, &origins->notice_capacity,
                                           sizeof *origins->notices);
    origins->notices[origins->notice_count++] = (struct notice){level, *message};
}

void origins_log_notices(const struct origins *origins, const struct log *log) {
    for (size_t i = 0; i < origins->notice_count; i++) {
        log_write(log, origins->notices[i].level, "%s", origins->notices[i].message.text);
    }
}

/* ---- Errors ---- */

static size_t common_length(const char *a, const char *b) {
    size_t length = 0;
    while (a[length] != '\0' && a[length] == b[length]) {
        length++;
    }
    return length;
}

/* How much of a value the text quotes. The end of the value's name counts too, so that "db: ..." does not mean db2. */
static size_t quoted_length(const char *value, const char *text) {
    const size_t length = common_length(value, text);
    return have_same_start(value, text, " \t:=") ? length + 1 : length;
}

/* The libraries name a setting without its dashes: "bind: ...". Among the values of a list, the one that the error
 * quotes most of wins, and then the last one. */
void origins_locate(const struct origins *origins, struct error *error) {
    const char *text = error->text + strspn(error->text, "-"), *rest = text + strcspn(text, " :");
    const struct origin *best = NULL;
    size_t best_length = 0;
    rest += strspn(rest, " :");
    for (size_t i = 0; i < origins->count; i++) {
        const struct origin *origin = &origins->items[i];
        size_t length = quoted_length(origin->value, rest);
        if (!origin->is_overridden && have_same_start(origin->setting->name, text, " :") && length >= best_length) {
            best = origin;
            best_length = length;
        }
    }
    if (best != NULL) {
        prefix_place(best, error);
    }
}

/* The value may have quotes that the suffix lacks. */
void origins_locate_value(const struct origins *origins, const char *setting, const char *suffix, struct error *error) {
    const struct origin *best = NULL;
    for (size_t i = 0; i < origins->count; i++) {
        const struct origin *origin = &origins->items[i];
        bool matches = !origin->is_overridden && strcmp(origin->setting->name, setting) == 0 &&
                       strstr(origin->value, suffix) != NULL;
        if (matches && (best == NULL || strlen(strstr(origin->value, suffix)) < strlen(strstr(best->value, suffix)))) {
            best = origin;
        }
    }
    if (best != NULL) {
        prefix_place(best, error);
    }
}

void origins_append_first_place(const struct origins *origins, const char *setting, const char *word,
                                struct error *error) {
    const struct error before = *error;
    for (size_t i = 0; i < origins->count; i++) {
        const struct origin *origin = &origins->items[i];
        if (origin->source == SOURCE_FILE && strcmp(origin->setting->name, setting) == 0 &&
            have_same_start(origin->value, word, " \t,")) {
            error_set(error, "%s: first in %s:%u", before.text, origin->name, origin->line);
            return;
        }
    }
}

void origins_free(struct origins *origins) {
    for (size_t i = 0; i < origins->count; i++) {
        free(origins->items[i].value);
        free(origins->items[i].name);
    }
    free(origins->items);
    free(origins->notices);
    json_decref(origins->groups);
    *origins = (struct origins){.count = 0};
}
