/* Splits the command line. Whether a word that starts with a dash is a flag depends on which flags exist: "-5" is a
 * number, and "-page.html" may be a file. */
#include "cli/arguments.h"

#include "cli/memory.h"
#include "cli/plain_text.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Names ---- */

/* Returns the length in bytes of the dashes before the first letter, or 0 if the argument cannot be a flag. */
static size_t dashes_of(const char *argument) {
    const size_t dashes = plain_dashes(argument);
    return isalpha((unsigned char)argument[dashes]) != 0 ? dashes : 0;
}

/* The caller frees the name. */
static char *name_of(const char *argument) {
    char *name = memory_copy(argument + dashes_of(argument));
    name[strcspn(name, "=")] = '\0';
    return name;
}

/* After a single dash the name cannot be abbreviated, except for -h. */
static struct found_setting find_flag(const struct setting_groups *groups, const char *argument) {
    bool has_single_dash = argument[0] == '-' && argument[1] != '-';
    char *name = name_of(argument);
    struct found_setting found = setting_groups_find(groups, has_single_dash && plain_same(name, "h") ? "help" : name);
    if (found.setting == NULL && !has_single_dash) {
        found = setting_groups_find_beginning(groups, name);
    }
    free(name);
    return found;
}

static bool refuse_flag(const struct setting_groups *groups, const char *argument, struct error *error) {
    char *name = name_of(argument), *written = memory_copy(argument);
    written[strcspn(written, "=")] = '\0';
    setting_groups_refuse(groups, name, written, error);
    free(name);
    free(written);
    return false;
}

/* ---- Values ---- */

/* In "--html --json" the value is missing. A word with a single dash may be a file name. */
static bool is_flag(const struct setting_groups *groups, const char *argument) {
    bool has_two_dashes = strncmp(argument, "--", 2) == 0 && (argument[2] == '\0' || dashes_of(argument) > 0);
    return has_two_dashes || (dashes_of(argument) > 0 && find_flag(groups, argument).setting != NULL);
}

/* Returns the value, which follows the name or is the next argument, or NULL. Also accepts "--members = 10". */
static const char *take_value(const struct setting_groups *groups, const char *equals, int argc, char **argv, int *at) {
    if (equals != NULL && equals[1] != '\0') {
        return equals + 1;
    }
    if (equals == NULL && *at + 2 < argc && strcmp(argv[*at + 1], "=") == 0) {
        ++*at;
    }
    return *at + 1 < argc && !is_flag(groups, argv[*at + 1]) ? argv[++*at] : NULL;
}

static bool refuse_empty_value(const struct setting *setting, struct error *error) {
    return error_set(error, "--%s needs a value: %s, not an empty string", setting->name, setting->argument);
}

/* ---- The command line ---- */

static bool take_flag(struct arguments *arguments, const struct setting_groups *groups, int argc, char **argv, int *at,
                      struct error *error) {
    const char *argument = argv[*at], *equals = strchr(argument, '=');
    struct argument_flag flag = {.found = find_flag(groups, argument)};
    if (flag.found.setting == NULL) {
        arguments->has_unknown_flag = true;
        return refuse_flag(groups, argument, error);
    }
    const char *expected = flag.found.setting->argument;
    if (expected == NULL && equals != NULL) {
        return error_set(error, "%s: this flag takes no value", argument);
    }
    if (expected != NULL) {
        flag.value = take_value(groups, equals, argc, argv, at);
    }
    if (expected != NULL && flag.value == NULL && expected[0] != '[') {
        if (*at + 1 < argc) {
            return error_set(error, "--%s needs a value: %s, not %s", flag.found.setting->name, expected,
                             argv[*at + 1]);
        }
        return error_set(error, "--%s needs a value: %s", flag.found.setting->name, expected);
    }
    const bool is_blank = flag.value != NULL && flag.value[plain_blanks(flag.value)] == '\0';
    if (is_blank && strcmp(expected, ARGUMENT_ANY_TEXT) != 0) { /* often an unset shell variable */
        return refuse_empty_value(flag.found.setting, error);
    }
    arguments->flags =
        memory_for_one_more(arguments->flags, arguments->flag_count, &arguments->flag_room, sizeof *arguments->flags);
    arguments->flags[arguments->flag_count++] = flag;
    return true;
}

static void take_word(struct arguments *arguments, const char *text, const char *value_before) {
    arguments->words =
        memory_for_one_more(arguments->words, arguments->word_count, &arguments->word_room, sizeof *arguments->words);
    arguments->words[arguments->word_count++] = (struct argument_word){text, value_before};
}

/* A dash alone is a word: it stands for standard input. */
static bool looks_like_flag(const char *argument) {
    if (dashes_of(argument) > 0) {
        return true;
    }
    return argument[0] == '-' && argument[1] != '\0';
}

/* "--one=" takes the next word as its value. If an unset shell variable left it empty, that word is the program, and
 * the program's first argument would run. */
static bool check_has_own_value(const struct argument_flag *flag, const char *argument, struct error *error) {
    const char *equals = strchr(argument, '=');
    if (equals == NULL || equals[1] != '\0') {
        return true;
    }
    return refuse_empty_value(flag->found.setting, error);
}

static bool parse(struct arguments *arguments, const struct setting_groups *groups, int argc, char **argv,
                  bool word_ends_flags, struct error *error) {
    const char *value_before = NULL;
    bool has_more_flags = true;
    *arguments = (struct arguments){.flag_count = 0};
    for (int at = 1; at < argc; at++) {
        if (has_more_flags && strcmp(argv[at], "--") == 0) {
            has_more_flags = false;
            arguments->has_literals = true;
            arguments->literal_count = (size_t)(argc - at - 1);
            value_before = NULL;
        } else if (!has_more_flags || !looks_like_flag(argv[at])) {
            take_word(arguments, argv[at], value_before);
            if (word_ends_flags) {
                has_more_flags = false;
            }
        } else {
            const char *argument = argv[at];
            if (!take_flag(arguments, groups, argc, argv, &at, error)) {
                return false;
            }
            const struct argument_flag *flag = &arguments->flags[arguments->flag_count - 1];
            if (word_ends_flags && !check_has_own_value(flag, argument, error)) {
                return false;
            }
            value_before = flag->value;
        }
    }
    return true;
}

bool arguments_parse(struct arguments *arguments, const struct setting_groups *groups, int argc, char **argv,
                     struct error *error) {
    return parse(arguments, groups, argc, argv, false, error);
}

bool arguments_parse_before_program(struct arguments *arguments, const struct setting_groups *groups, int argc,
                                    char **argv, struct error *error) {
    return parse(arguments, groups, argc, argv, true, error);
}

void arguments_free(struct arguments *arguments) {
    free(arguments->flags);
    free(arguments->words);
    *arguments = (struct arguments){.flag_count = 0};
}

bool arguments_read_flags(const struct arguments *arguments, void *values, struct error *error) {
    for (size_t i = 0; i < arguments->flag_count; i++) {
        const struct argument_flag *flag = &arguments->flags[i];
        const char *value = flag->value != NULL ? flag->value : "";
        if (!found_setting_read(&flag->found, values, value, error)) {
            error_prefix(error, "--%s%s%s: ", flag->found.setting->name, *value != '\0' ? " " : "", value);
            return false;
        }
    }
    return true;
}

static bool is_overridden(const struct arguments *arguments, size_t index) {
    const struct argument_flag *flag = &arguments->flags[index];
    bool has_one_value = flag->found.setting->size > 0 && flag->value != NULL;
    for (size_t i = index + 1; has_one_value && i < arguments->flag_count; i++) {
        if (arguments->flags[i].found.setting == flag->found.setting) {
            return strcmp(arguments->flags[i].value, flag->value) != 0;
        }
    }
    return false;
}

void arguments_print_warnings(const struct arguments *arguments, const char *command) {
    for (size_t i = 0; i < arguments->flag_count; i++) {
        const char *name = arguments->flags[i].found.setting->name;
        if (is_overridden(arguments, i)) {
            fprintf(stderr, "selkie %s: warning: --%s is overridden by a later --%s\n", command, name, name);
        }
        struct error warning;
        if (!setting_check_unit(arguments->flags[i].found.setting, arguments->flags[i].value, &warning)) {
            fprintf(stderr, "selkie %s: warning: --%s\n", command, warning.text);
        }
    }
}
