/* A `selkie` subcommand. Its declaration is the single source of its name and usage: `selkie help`, `--help`, the shell
 * completions and the man page are generated from it. */
#ifndef SELKIE_CLI_COMMAND_H
#define SELKIE_CLI_COMMAND_H

#include "cli/arguments.h"

/* Exit statuses of all commands, besides EXIT_SUCCESS (0) and EXIT_FAILURE (1). See selkie(1). */
enum exit_code {
    EXIT_USAGE = 2,        /* the arguments or a file are invalid; nothing was done */
    EXIT_CHECK_FAILED = 3, /* `selkie sim --checks`: an engine violated the protocol */
    EXIT_NO_AGENT = 4,     /* no agent is reachable */
    EXIT_CANNOT_TELL = 5   /* `selkie kv get` cannot tell whether the key has a value */
};

struct command {
    const char *name;
    const char *summary; /* for `selkie help` */

    /* Runs the command, including `--help`. argv[0] is the command's name. Returns the exit status. */
    int (*main)(const struct command *command, int argc, char **argv);

    /* Used by client_main (commands/client.h). */
    const char *words;          /* positional arguments in the usage line ("HOST..."), or NULL */
    const char *description;    /* help text, as complete lines */
    struct setting_group flags; /* in addition to the flags common to all commands */
    size_t least_words, most_words;
    bool suggests_name;  /* an unexpected word was probably meant as the value of --name */
    bool runs_program;   /* the words are a program and its arguments, which are not parsed as flags */
    bool needs_no_agent; /* it has options, but neither --socket nor --json */
    void *options;       /* set by the flags; starts with a struct client_options. NULL if the only flag is --help */
    /* Optional: may replace the error for an unknown flag. `arguments` has what came before it. */
    void (*explain_unknown_flag)(const struct arguments *arguments, struct error *error);
    int (*run)(void *options, const struct arguments *arguments, struct error *error);
};

#endif
