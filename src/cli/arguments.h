/* A command's arguments, split into flags and positional arguments ("words").
 *
 * A flag is written `--members 10` or `--members=10`, and may be abbreviated to any unique prefix. A single dash is
 * accepted, as are the long dashes that web pages substitute for `--`. Arguments after `--` are never flags. */
#ifndef SELKIE_CLI_ARGUMENTS_H
#define SELKIE_CLI_ARGUMENTS_H

#include "cli/setting_groups.h"

/* The placeholder of a flag whose value may be missing or empty, such as the output of another program. */
#define ARGUMENT_ANY_TEXT "[TEXT]"

struct argument_flag {
    struct found_setting found;
    const char *value; /* NULL if the flag takes no value */
};

struct argument_word {
    const char *text;
    const char
        *value_before; /* the preceding flag's value, which this word may continue ("--duration 60 s"), or NULL */
};

struct arguments {
    struct argument_flag *flags;
    size_t flag_count, flag_room;
    struct argument_word *words;
    size_t word_count, word_room;
    bool has_literals;     /* `--` was given */
    size_t literal_count;  /* number of words after `--` */
    bool has_unknown_flag; /* parsing stopped there */
};

/* Skips argv[0]. The strings in argv must outlive `arguments`. Free `arguments` even after an error. */
bool arguments_parse(struct arguments *arguments, const struct setting_groups *groups, int argc, char **argv,
                     struct error *error);

/* Like arguments_parse, but the first word names a program, and everything after it is that program's arguments.
 * So `--flag= value` is refused. */
bool arguments_parse_before_program(struct arguments *arguments, const struct setting_groups *groups, int argc,
                                    char **argv, struct error *error);

void arguments_free(struct arguments *arguments);

/* Reads the values of all flags, in command-line order. */
bool arguments_read_flags(const struct arguments *arguments, void *values, struct error *error);

/* Prints a warning for each single-valued flag that is repeated with a different value, and for each duration that
 * looks like months. */
void arguments_print_warnings(const struct arguments *arguments, const char *command);

#endif
