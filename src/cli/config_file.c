/* Splits lines into names and values, and parses them into a command's settings. words.h has the rules for blanks,
 * quotes and comments. */
#include "cli/config_file.h"

#include "base/text_lines.h"
#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/text_file.h"
#include "cli/utf8.h"
#include "cli/words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- Values ---- */

/* Skips one `=` or `:` between name and value. In "listen :7000" the colon is part of the value. */
static const char *skip_sign(const char *after_name) {
    const char *text = after_name + plain_blanks(after_name);
    const bool is_separating_colon = *text == ':' && (text == after_name || plain_blanks(text + 1) > 0);
    return *text == '=' || is_separating_colon ? text + 1 : after_name;
}

/* The caller frees the copy. */
static char *copy_value(const char *after_name) {
    const char *text = skip_sign(after_name);
    /* In `name=#1`, the # is within a word. */
    const char *words = text != after_name && *text == '#' ? text - 1 : text;
    return plain_trimmed(text, (size_t)(words - text) + words_before_comment(words));
}

/* In `name web --bind :7000`, the second setting would become a part of the name. */
static bool check_single_setting(const char *value, struct error *error) {
    struct word word;
    (void)word_next(&value, &word);
    while (word_next(&value, &word)) {
        size_t length = plain_dashes(word.text);
        if (length > 0 && isalpha((unsigned char)word.text[length])) {
            length += strspn(word.text + length, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-");
            return error_set(error, "unexpected \"%.*s\": one setting per line is expected", (int)length, word.text);
        }
    }
    return true;
}

static char *take_text(const char *text, struct error *error) {
    return check_single_setting(text, error) ? words_unquote_text(text, strlen(text), error) : NULL;
}

/* Key and value can be quoted separately (`role = "web"`) or together (`"role = web"`). */
static char *take_pair(const char *text, struct error *error) {
    const char *equals = strchr(text, '=');
    if (equals == NULL || word_is_quoted((struct word){text, strlen(text)})) {
        char *whole = take_text(text, error);
        char *pair = whole != NULL ? plain_pair(whole) : NULL;
        free(whole);
        return pair;
    }
    const char *rest = text;
    struct word first;
    if (word_next(&rest, &first) && rest + plain_blanks(rest) < equals) { /* as in a continued line of `service` */
        error_set(error, "KEY=VALUE is expected: a key with a space needs quotes, and a setting cannot span lines");
        return NULL;
    }
    char *key = words_unquote_text(text, (size_t)(equals - text), error);
    char *value = key != NULL ? take_text(equals + 1, error) : NULL;
    char *pair = value != NULL ? plain_join_pair(key, value) : NULL;
    free(key);
    free(value);
    return pair;
}

char *config_value_unquoted(const char *text) {
    const size_t length = strlen(text);
    return word_is_quoted((struct word){text, length}) ? memory_copy_part(text + 1, length - 2) : memory_copy(text);
}

/* Returns the value as a flag would have it, or NULL after an error. */
static char *take_value(const char *text, enum setting_kind kind, struct error *error) {
    if (kind == SETTING_PAIR_FUNCTION) {
        return take_pair(text, error);
    }
    if (kind == SETTING_TEXT || kind == SETTING_TEXT_FUNCTION) {
        return take_text(text, error);
    }
    const bool has_own_words = kind == SETTING_WORDS_FUNCTION || kind == SETTING_COMMAND_FUNCTION;
    return has_own_words || check_single_setting(text, error) ? config_value_unquoted(text) : NULL;
}

/* ---- Lines ---- */

static bool is_comment(const char *line) {
    return *line == '#' || *line == ';' || strncmp(line, "//", 2) == 0;
}

/* Returns the length of the name, including any quotes around it. */
static size_t name_length(const char *line) {
    size_t length = 0;
    while (strchr("=:", line[length]) == NULL && plain_blank_length(line + length) == 0) {
        length++;
    }
    return length;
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
    line += plain_blanks(line);
    line += plain_dashes(line);
    return line + plain_blanks(line);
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

/* Returns the value that the setting has got, which the caller frees, or NULL after an error. */
static char *read_value(const struct found_setting *found, void *values, const char *written, struct error *error) {
    const struct setting *setting = found->setting;
    char *value = take_value(written, setting->kind, error);
    if (value != NULL && *value == '\0' && setting->argument != NULL) {
        error_set(error, "%s needs a value: %s", setting->name, setting->argument);
    } else if (value == NULL || !found_setting_read(found, values, value, error)) {
        error_prefix(error, "%s: ", setting->name);
    } else {
        return value;
    }
    free(value);
    return NULL;
}

static bool read_line(const char *line, unsigned number, const struct setting_groups *groups, void *values,
                      const struct config_observer *observer, struct error *error) {
    line = skip_dashes(line);
    if (*line == '\0' || is_comment(line)) {
        return true;
    }
    const size_t length = name_length(line);
    char *name = words_unquote_text(line, length, error), *written = copy_value(line + length);
    struct found_setting found = {NULL, NULL};
    if (name != NULL && check_utf8(name, error) && check_utf8(written, error)) {
        found = find_setting(groups, name, error);
    }
    char *value = found.setting != NULL ? read_value(&found, values, written, error) : NULL;
    const bool good = value != NULL;
    if (good && observer != NULL) {
        observer->on_line(observer->context, found.setting, value, number);
    }
    free(name);
    free(written);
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
    const char *end = text + strlen(text);
    unsigned number = 1;
    for (struct text_line found; good && text_next_line(&text, end, &found);) {
        char *line = memory_copy_part(found.begin, (size_t)(found.end - found.begin));
        good = read_line(line, number, groups, values, observer, error);
        free(line);
        if (!good) {
            error_prefix(error, "%s:%u: ", path, number);
        }
        if (text > found.end) { /* an editor shows no new line at a byte order mark */
            number++;
        }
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
