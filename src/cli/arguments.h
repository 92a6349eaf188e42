/* The arguments of a command, split into flags and other words.
 *
 * A flag is written `--members 10` or `--members=10`. It may be shortened as long as only one flag begins so. A single
 * dash is accepted, and so are the long dashes that web pages make of two. After `--` there are no more flags. */
#ifndef SELKIE_CLI_ARGUMENTS_H
#define SELKIE_CLI_ARGUMENTS_H

#include "cli/setting_groups.h"

struct argument_flag {
    struct found_setting found;
    const char *value; /* NULL: it takes none */
};

struct argument_word {
    const char *text;
    const char *value_before; /* the value of the flag before it, which may go on here: "--duration 60 s". NULL: none */
};

struct arguments {
    struct argument_flag *flags;
    size_t flag_count, flag_room;
    struct argument_word *words;
    size_t word_count, word_room;
    bool has_literals;    /* `--` was given */
    size_t literal_count; /* how many of the words come after it */
};

/* argv[0] is skipped. The texts of argv must outlive the arguments. Free them after an error, too. */
bool arguments_parse(struct arguments *arguments, const struct setting_groups *groups, int argc, char **argv,
                     struct error *error);

/* The same if the other words are a program with arguments of its own: all that follows it belongs to it. */
bool arguments_parse_before_program(struct arguments *arguments, const struct setting_groups *groups, int argc,
                                    char **argv, struct error *error);

void arguments_free(struct arguments *arguments);

/* Read the values of all flags, in their order. */
bool arguments_read_flags(const struct arguments *arguments, void *values, struct error *error);

/* Prints a warning for each flag that has one value, and is given again with another. */
void arguments_warn_of_overrides(const struct arguments *arguments, const char *command);

#endif
