#include "agent/settings/sources.h"

#include "agent/base/path.h"
#include "agent/base/redact.h"
#include "agent/settings/origins.h"
#include "agent/settings/reloadable_file.h"
#include "cli/config_file.h"
#include "cli/memory.h"
#include "cli/plain_text.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/types.h>

enum { VARIABLE_SIZE = 80 };

/* ---- The files of --config ----
 *
 * Turns the values of --config into the files to read. A directory stands for its *.conf files, sorted by name. */

struct config_path {
    char *text;
    bool is_in_directory;
    dev_t device;
    ino_t inode;
};

/* Starts zeroed. */
struct config_paths {
    struct config_path *items;
    size_t count, capacity;
};

#define SUFFIX ".conf"

static void add_file(struct config_paths *paths, const char *path, const struct stat *about, bool is_in_directory) {
    for (size_t i = 0; i < paths->count; i++) {
        if (paths->items[i].device == about->st_dev && paths->items[i].inode == about->st_ino) {
            return;
        }
    }
    paths->items = memory_for_one_more(paths->items, paths->count, &paths->capacity, sizeof *paths->items);
    paths->items[paths->count++] =
        (struct config_path){memory_copy(path), is_in_directory, about->st_dev, about->st_ino};
}

/* ---- The files of --config: directories ---- */

/* Only regular files are read, since a stray FIFO would block the start. */
static bool add_entry(struct config_paths *paths, const char *path, struct origins *origins, struct error *error) {
    struct stat about;
    struct error message;
    bool is_wanted = path_has_suffix(path, SUFFIX);
    if (is_wanted && stat(path, &about) != 0) {
        return error_set(error, "%s: %s", path, strerror(errno));
    }
    if (is_wanted && S_ISREG(about.st_mode)) {
        add_file(paths, path, &about, true);
    } else {
        error_set(&message, "%s is skipped: only files named *" SUFFIX " are read", path);
        origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
    }
    return true;
}

static bool add_directory(struct config_paths *paths, const char *directory, struct origins *origins,
                          struct error *error) {
    struct text_list entries = {.size = 0};
    const int failed = path_list_directory(directory, false, &entries);
    bool good = failed == 0 || error_set(error, "%s: %s", directory, strerror(failed));
    TEXT_LIST_EACH (path, &entries) {
        good = good && add_entry(paths, path, origins, error);
    }
    text_list_free(&entries);
    return good;
}

/* ---- The files of --config: the list ---- */

/* Appends a file, or the files of a directory. Each entry of the directory that is skipped gets a notice, unless it is
 * hidden. A file that is in the list already is not added again, because each of its handlers would run twice. */
static bool config_paths_add(struct config_paths *paths, const char *path, struct origins *origins,
                             struct error *error) {
    struct stat about;
    bool is_standard_input = strcmp(path, "-") == 0;
    if ((is_standard_input ? fstat(fileno(stdin), &about) : stat(path, &about)) != 0) {
        return error_set(error, "%s: %s", path, strerror(errno));
    }
    if (S_ISDIR(about.st_mode) && !is_standard_input) {
        return add_directory(paths, path, origins, error);
    }
    add_file(paths, path, &about, false);
    return true;
}

static void config_paths_free(struct config_paths *paths) {
    for (size_t i = 0; i < paths->count; i++) {
        free(paths->items[i].text);
    }
    free(paths->items);
    *paths = (struct config_paths){.count = 0};
}

/* ---- The sources ---- */

static bool is_blank(const char *text) {
    return text[plain_blanks(text)] == '\0';
}

/* Docker's --env-file keeps the quotes around a value, and a secret often ends with a line break. These functions
 * refuse such a value instead of cleaning it, because a cluster may already run under the name "prod" with its quotes,
 * or keep its files at such a path. The errors omit the value, which may be a secret. */
static bool check_unquoted(const char *value, struct error *error) {
    const char first = value[plain_blanks(value)];
    if (first == '"' || first == '\'') {
        return error_set(error, "quotes would become part of the value: remove them, or use the flag to keep them");
    }
    return true;
}

static bool check_single_value(const char *value, struct error *error) {
    if (!check_unquoted(value, error)) {
        return false;
    }
    if (path_has_suffix(value, "\n") || path_has_suffix(value, "\r")) {
        return error_set(error, "a line break would become part of the value: remove it");
    }
    char *trimmed = plain_trimmed(value, strlen(value));
    const bool has_blanks = strcmp(trimmed, value) != 0;
    free(trimmed);
    if (has_blanks) {
        return error_set(error, "blanks around the value would become part of it: remove them");
    }
    return true;
}

/* The blanks around keys and values are dropped anyway. */
static bool check_pairs(const char *pairs, struct error *error) {
    while (*pairs != '\0') {
        const size_t length = strcspn(pairs, ",");
        const char *equals = memchr(pairs, '=', length);
        if (!check_unquoted(pairs, error) || (equals != NULL && !check_unquoted(equals + 1, error))) {
            return false;
        }
        pairs += length + (pairs[length] != '\0');
    }
    return true;
}

/* ---- Files ---- */

struct file_being_read {
    struct origins *origins;
    const char *path;
};

static void on_line(void *context, const struct setting *setting, const char *value, unsigned line) {
    const struct file_being_read *file = context;
    origins_add(file->origins, setting, value, (struct place){SOURCE_FILE, file->path, line});
}

/* A file in a directory may be empty, because a template may have no settings for this machine. */
static bool read_file(struct agent_options *options, const struct config_path *path, struct origins *origins,
                      struct error *error) {
    struct file_being_read file = {origins, path->text};
    const struct config_observer observer = {on_line, &file};
    char *text = reloadable_file_read(path->text, error);
    bool good = text != NULL;
    if (good && path->is_in_directory && is_blank(text)) {
        struct error message;
        error_set(&message, "%s is empty", path->text);
        origins_add_notice(origins, SELKIE_LOG_INFO, &message);
    } else if (good) {
        good = config_file_observe(text, path->text, &agent_settings, options, &observer, error);
    }
    if (!good && options->services.repeated[0] != '\0') {
        origins_append_first_place(origins, "service", options->services.repeated, error);
    }
    free(text);
    return good;
}

static bool list_files(struct config_paths *paths, const struct arguments *arguments, struct origins *origins,
                       struct error *error) {
    static const struct error overridden = {.text = "SELKIE_CONFIG is overridden by the flag --config"};
    const char *variable = getenv("SELKIE_CONFIG");
    bool good = true, has_flag = false;
    for (size_t i = 0; good && i < arguments->flag_count; i++) {
        if (strcmp(arguments->flags[i].found.setting->name, "config") == 0) {
            has_flag = true;
            good = config_paths_add(paths, arguments->flags[i].value, origins, error);
        }
    }
    if (!good || variable == NULL || is_blank(variable)) {
        return good;
    }
    if (has_flag) {
        origins_add_notice(origins, SELKIE_LOG_INFO, &overridden);
        return true;
    }
    if (!check_single_value(variable, error)) {
        error_prefix(error, "SELKIE_CONFIG: ");
        return false;
    }
    return config_paths_add(paths, variable, origins, error);
}

static bool read_files(struct agent_options *options, const struct arguments *arguments, struct origins *origins,
                       struct error *error) {
    struct config_paths paths = {.count = 0};
    bool good = list_files(&paths, arguments, origins, error);
    if (!good) {
        error_prefix(error, "--config: ");
    }
    options->source = SOURCE_FILE;
    for (size_t i = 0; good && i < paths.count; i++) {
        good = read_file(options, &paths.items[i], origins, error);
    }
    config_paths_free(&paths);
    return good;
}

/* ---- The environment ---- */

/* "log-level" has the variable SELKIE_LOG_LEVEL. */
static const char *variable_of(const struct setting *setting, char name[VARIABLE_SIZE]) {
    snprintf(name, VARIABLE_SIZE, "SELKIE_%s", setting->name);
    for (char *c = name; *c != '\0'; c++) {
        *c = (char)(*c == '-' ? '_' : toupper((unsigned char)*c));
    }
    return getenv(name);
}

/* A variable holds several tags, each of which can override another. */
static void record_variable(struct origins *origins, const struct setting *setting, const char *value,
                            const char *name) {
    const char *separators = setting->kind == SETTING_PAIR_FUNCTION ? "," : "";
    while (*value != '\0') {
        size_t length = strcspn(value, separators);
        char *item = plain_trimmed(value, length);
        origins_add(origins, setting, item, (struct place){SOURCE_ENVIRONMENT, name, 0});
        free(item);
        value += length + (value[length] != '\0');
    }
}

/* Returns the value as a flag would have it, or NULL after an error. The caller frees the copy. */
static char *copy_variable(const struct setting *setting, const char *value, struct error *error) {
    if (setting->kind == SETTING_TEXT || setting->kind == SETTING_TEXT_FUNCTION) {
        return check_single_value(value, error) ? memory_copy(value) : NULL;
    }
    if (setting->kind == SETTING_PAIR_FUNCTION) {
        return check_pairs(value, error) ? memory_copy(value) : NULL;
    }
    /* Quotes and blanks are never part of a value that consists of words. */
    char *trimmed = plain_trimmed(value, strlen(value)), *text = config_value_unquoted(trimmed);
    free(trimmed);
    return text;
}

/* Empty variables count as not set: the first member of a compose file has nobody to join. */
static bool read_variable(struct agent_options *options, const struct setting *setting, struct origins *origins,
                          struct error *error) {
    char name[VARIABLE_SIZE];
    const char *value = variable_of(setting, name);
    if (value == NULL || is_blank(value)) {
        return true;
    }
    char *text = copy_variable(setting, value, error);
    const bool good = text != NULL && setting_read(setting, options, text, error);
    if (good) {
        record_variable(origins, setting, text, name);
    } else {
        error_prefix(error, "%s: ", name);
    }
    free(text);
    return good;
}

static bool check_removed_variables(struct error *error) {
    char name[VARIABLE_SIZE];
    for (const struct setting *removed = agent_settings.removed; removed->name != NULL; removed++) {
        const char *value = variable_of(removed, name);
        if (value != NULL && !is_blank(value)) {
            return setting_refuse_removed(removed, name, error);
        }
    }
    return true;
}

static bool read_environment(struct agent_options *options, struct origins *origins, struct error *error) {
    bool good = check_removed_variables(error);
    options->source = SOURCE_ENVIRONMENT;
    for (size_t i = 0; i < agent_settings.count; i++) {
        const struct setting_group *group = &agent_settings.groups[i];
        for (const struct setting *setting = group->settings; setting->name != NULL && !group->only_flags; setting++) {
            good = good && read_variable(options, setting, origins, error);
        }
    }
    return good;
}

/* ---- Flags ---- */

/* People give these settings the secret itself instead of its file. */
static bool takes_secret_file(const struct setting *setting) {
    return strcmp(setting->name, "key") == 0 || strcmp(setting->name, "credential") == 0 ||
           strstr(setting->name, "-token") != NULL;
}

/* Like arguments_read_flags, but an error does not repeat a command or URL that may hold a secret. */
static bool read_flags(struct agent_options *options, const struct arguments *arguments, struct origins *origins,
                       struct error *error) {
    options->source = SOURCE_FLAGS;
    for (size_t i = 0; i < arguments->flag_count; i++) {
        const struct argument_flag *flag = &arguments->flags[i];
        const struct setting *setting = flag->found.setting;
        const char *value = flag->value != NULL ? flag->value : "";
        if (!found_setting_read(&flag->found, options, value, error)) {
            bool is_command = setting->kind == SETTING_COMMAND_FUNCTION;
            bool is_secret = is_command ? value[redact_length(value)] != '\0' : strchr(value, '?') != NULL;
            const char *shown = is_secret || takes_secret_file(setting) ? "" : value;
            error_prefix(error, "--%s%s%s: ", setting->name, *shown != '\0' ? " " : "", shown);
            return false;
        }
        if (!flag->found.group->only_flags) {
            origins_add(origins, setting, value, (struct place){.source = SOURCE_FLAGS});
        }
    }
    return true;
}

/* Without quotes, the arguments of a program become words of the agent's command line. They may be secrets. */
static bool refuse_word(const struct arguments *arguments, const struct argument_word *word, struct error *error) {
    for (size_t i = 0; i < arguments->flag_count && word->value_before != NULL; i++) {
        const struct argument_flag *flag = &arguments->flags[i];
        const struct setting *setting = flag->found.setting;
        if (flag->value != word->value_before) {
            continue;
        }
        const bool is_list_of_seeds = strcmp(setting->name, "join") == 0 && seed_command_of(flag->value) == NULL;
        if (setting->kind == SETTING_COMMAND_FUNCTION && !is_list_of_seeds) {
            return error_set(error, "unexpected word after --%s: put a program and its arguments in quotes",
                             setting->name);
        }
        if (takes_secret_file(setting)) {
            return error_set(error, "unexpected word after --%s: one file is expected; seeds need --join",
                             setting->name);
        }
        if (setting->kind == SETTING_WORDS_FUNCTION) {
            return error_set(error, "unexpected word after --%s: quote the value with its options; seeds need --join",
                             setting->name);
        }
        if (strcmp(setting->name, "config") == 0) {
            return error_set(error, "unexpected \"%s\": repeat --config for each file, or give it the directory",
                             word->text);
        }
    }
    return error_set(error, "unexpected \"%s\": did you mean --join %s?", word->text, word->text);
}

bool sources_read(struct agent_options *options, const struct arguments *arguments, struct origins *origins,
                  struct error *error) {
    if (arguments->word_count > 0) {
        return refuse_word(arguments, &arguments->words[0], error);
    }
    return read_files(options, arguments, origins, error) && read_environment(options, origins, error) &&
           read_flags(options, arguments, origins, error);
}
