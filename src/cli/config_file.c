/* Splits lines into names and values, and parses them into a command's settings. Typographic characters that word
 * processors substitute for ASCII are accepted around names and values (plain_text.h). */
#include "cli/config_file.h"

#include "cli/memory.h"
#include "cli/plain_text.h"
#include "cli/text_file.h"
#include "cli/utf8.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

/* ---- Values ----
 *
 * Quotes protect spaces, dashes and #. A quote opens only at the start of a word, so "it's" is ordinary text. */

/* ---- Quotes ---- */

/* A quoted string: the offsets of the start and end of its content, and of the text after the closing quote. */
struct quoted {
    size_t begin, end, next; /* next is 0 if there are no quotes, or no closing quote */
};

static struct quoted find_quoted(const char *text) {
    struct quoted quoted = {.next = 0};
    size_t length;
    char quote = plain_at(text, &quoted.begin);
    if (quote != '"' && quote != '\'') {
        return quoted;
    }
    for (quoted.end = quoted.begin; text[quoted.end] != '\0'; quoted.end += length) {
        if (plain_at(text + quoted.end, &length) == quote) {
            quoted.next = quoted.end + length;
            break;
        }
    }
    return quoted;
}

/* Returns true if the entire text is quoted. */
static bool is_quoted(const char *text, const struct quoted *quoted) {
    return quoted->next > 0 && text[quoted->next + plain_blanks(text + quoted->next)] == '\0';
}

char *config_value_unquoted(const char *text) {
    struct quoted quoted = find_quoted(text);
    return is_quoted(text, &quoted) ? memory_copy_part(text + quoted.begin, quoted.end - quoted.begin)
                                    : memory_copy(text);
}

/* ---- Locating the value ---- */

/* Skips one `=` or `:` between name and value. In "listen :7000" the colon is part of the value. */
static const char *skip_sign(const char *after_name) {
    const char *text = after_name + plain_blanks(after_name);
    size_t length;
    char plain = plain_at(text, &length);
    if (plain == '=') {
        return text + length;
    }
    /* After a blank, a colon can begin the value, as in `bind :7946`. */
    if (plain == ':' && (text == after_name || plain_blanks(text + length) > 0)) {
        return text + length;
    }
    return after_name;
}

/* Returns the length of the text, excluding a trailing comment and the spaces before it. `before` is the character that
 * precedes the text. Only string values can contain #, so after any other value # always starts a comment. */
static size_t length_of_value(const char *text, char before, bool is_text) {
    size_t end = 0, length;
    for (size_t at = 0; text[at] != '\0'; at += length) {
        char plain = plain_at(text + at, &length);
        if (plain == '#' && (before == ' ' || !is_text)) {
            break;
        }
        size_t quoted = strchr(" =:,", before) != NULL ? find_quoted(text + at).next : 0;
        length = quoted > 0 ? quoted : length;
        end = plain != ' ' && plain != '\0' ? at + length : end;
        if (quoted > 0) {
            before = ' ';
        } else if (plain != '\0') {
            before = plain;
        }
    }
    return end;
}

/* ---- Values ---- */

/* Returns true for "10 --crash 1@2s". */
static bool has_another_flag(const char *value) {
    char *plain = plain_text(value);
    const char *dashes = strstr(plain, " -");
    size_t length = dashes != NULL ? strspn(dashes + 1, "-") : 0;
    bool has = length > 0 && isalpha((unsigned char)dashes[1 + length]) != 0;
    free(plain);
    return has;
}

static bool take_text(const char *text, char **value, struct error *error) {
    size_t length;
    struct quoted quoted = find_quoted(text);
    char first = plain_at(text, &length);
    *value = config_value_unquoted(text);
    if (first != '"' && first != '\'') {
        return !has_another_flag(text) || error_set(error, "\"%s\": one setting per line is expected", text);
    }
    if (quoted.next == 0) {
        return error_set(error, "the quote before \"%s\" is not closed", text + length);
    }
    const char *rest = text + quoted.next + plain_blanks(text + quoted.next);
    return *rest == '\0' || error_set(error, "\"%s\" follows the closing quote: the end of the line is expected", rest);
}

/* Key and value can be quoted separately (`role = "web"`) or together (`"role = web"`). */
static bool take_pair(const char *text, char **value, struct error *error) {
    struct quoted quoted = find_quoted(text);
    const char *equals = strchr(text + quoted.next, '=');
    char *key = NULL, *content = NULL;
    if (equals == NULL || is_quoted(text, &quoted)) {
        bool good = take_text(text, &content, error);
        *value = plain_pair(content);
        free(content);
        return good;
    }
    char *before = plain_trimmed(text, (size_t)(equals - text));
    bool good = take_text(before, &key, error) && take_text(equals + 1 + plain_blanks(equals + 1), &content, error);
    *value = good ? plain_join_pair(key, content) : NULL;
    free(before);
    free(key);
    free(content);
    return good;
}

/* Quotes in other values are ignored (see plain_value). */
static bool take_plain(const char *text, char **value, struct error *error) {
    *value = config_value_unquoted(text);
    return !has_another_flag(*value) || error_set(error, "\"%s\": one setting per line is expected", *value);
}

/* Quotes and dashes in a program's arguments are preserved for the program. */
static bool take_command(const char *text, char **value, struct error *error) {
    (void)error;
    *value = config_value_unquoted(text);
    return true;
}

typedef bool take(const char *text, char **value, struct error *error);

static take *parser_of(enum setting_kind kind) {
    if (kind == SETTING_COMMAND_FUNCTION) {
        return take_command;
    }
    if (kind == SETTING_PAIR_FUNCTION) {
        return take_pair;
    }
    return kind == SETTING_TEXT || kind == SETTING_TEXT_FUNCTION ? take_text : take_plain;
}

bool config_value_take(const char *after_name, enum setting_kind kind, char **value, struct error *error) {
    take *takes = parser_of(kind);
    const char *text = skip_sign(after_name);
    size_t length = length_of_value(text, text == after_name ? ' ' : '=', takes != take_plain);
    char *written = plain_trimmed(text, length);
    bool good = takes(written, value, error);
    free(written);
    return good;
}

/* ---- Lines ---- */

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
