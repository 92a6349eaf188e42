/* Splits lines into names and values, and parses them into a command's settings. Typographic characters that word
 * processors substitute for ASCII are accepted around names and values (plain_text.h). */
#include "cli/config_file.h"

#include "cli/config_value.h"
#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/text_file.h"
#include "cli/utf8.h"

#include <stdlib.h>
#include <string.h>

static bool is_comment(const char *line) {
    return *line == '#' || *line == ';' || strncmp(line, "//", 2) == 0;
}

/* ---- Lines ---- */

/* Returns the length of the name, including any quotes around it. */
static size_t name_length(const char *line) {
    size_t at = 0;
    for (size_t length; line[at] != '\0'; at += length) {
        char plain = plain_at(line + at, &length);
        if (strchr(" =:#", plain) != NULL && plain != '\0') {
            break;
        }
    }
    return at;
}

/* The caller frees the name. */
static char *copy_name(const char *text, size_t length) {
    char *part = memory_copy_part(text, length), *name = plain_text(part);
    free(part);
    size_t from = strspn(name, "\"'"), to = strlen(name);
    while (to > from && strchr("\"'", name[to - 1]) != NULL) {
        to--;
    }
    memmove(name, name + from, to - from);
    name[to - from] = '\0';
    return name;
}

static bool check_utf8(const char *text, struct error *error) {
    for (size_t length; *text != '\0'; text += length) {
        if (utf8_decode(text, &length) == UTF8_INVALID && length == 1) {
            /* The message omits the line, which may contain a secret. */
            return error_set(error, "this line is not UTF-8: save the file in that encoding");
        }
    }
    return true;
}

/* A line may start with dashes, like a flag or a list item. */
static const char *skip_dashes(const char *line) {
    size_t length = 0;
    do {
        line += length;
        line += plain_blanks(line);
    } while (*line != '\0' && plain_at(line, &length) == '-');
    return line;
}

/* ---- Settings ---- */

/* On error, the result's `setting` is NULL. */
static struct found_setting find_setting(const struct setting_groups *groups, const char *name, struct error *error) {
    struct found_setting found = setting_groups_find(groups, name);
    if (found.setting == NULL) {
        setting_groups_refuse(groups, name, name, error);
    } else if (found.group->only_flags) {
        error_set(error, "%s belongs on the command line, as --%s", name, name);
        found.setting = NULL;
    }
    return found;
}

static bool read_value(const struct found_setting *found, void *values, const char *value, struct error *error) {
    const struct setting *setting = found->setting;
    if (*value == '\0' && setting->argument != NULL) {
        return error_set(error, "%s needs a value: %s", setting->name, setting->argument);
    }
    if (!found_setting_read(found, values, value, error)) {
        error_prefix(error, "%s: ", setting->name);
        return false;
    }
    return true;
}

static bool read_line(const char *line, unsigned number, const struct setting_groups *groups, void *values,
                      const struct config_observer *observer, struct error *error) {
    line = skip_dashes(line);
    if (*line == '\0' || is_comment(line)) {
        return true;
    }
    size_t length = name_length(line);
    char *name = copy_name(line, length), *value = NULL;
    struct found_setting found = {NULL, NULL};
    bool good = check_utf8(name, error) && (found = find_setting(groups, name, error)).setting != NULL &&
                config_value_take(line + length, found.setting->kind, &value, error) && check_utf8(value, error) &&
                read_value(&found, values, value, error);
    if (good && observer != NULL) {
        observer->on_line(observer->context, found.setting, value, number);
    }
    free(name);
    free(value);
    return good;
}

bool config_file_observe(const char *text, const char *path, const struct setting_groups *groups, void *values,
                         const struct config_observer *observer, struct error *error) {
    if (text[plain_blanks(text)] == '\0') {
        return error_set(error, "%s: this file is empty: one setting per line is expected, see `selkie help %s`", path,
                         groups->command);
    }
    bool good = true;
    for (unsigned number = 1; good && *text != '\0'; number++) {
        size_t length = strcspn(text, "\n");
        char *line = memory_copy_part(text, length);
        good = read_line(line, number, groups, values, observer, error);
        free(line);
        if (!good) {
            error_prefix(error, "%s:%u: ", path, number);
        }
        text += length + (text[length] == '\n');
    }
    return good;
}

bool config_file_parse(const char *text, const char *path, const struct setting_groups *groups, void *values,
                       struct error *error) {
    return config_file_observe(text, path, groups, values, NULL, error);
}

bool config_file_read(const char *path, const struct setting_groups *groups, void *values, struct error *error) {
    char *text = text_file_read(path, error);
    bool good = text != NULL && config_file_parse(text, path, groups, values, error);
    free(text);
    return good;
}
