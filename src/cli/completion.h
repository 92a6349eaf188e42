/* The choices for the last word of a command line, for the scripts of packaging/completions.
 *
 * A script runs `selkie --complete WORD...` with the words up to the cursor, without their quotes. The last word is the
 * one to complete, and may be empty. Each line of the output is a choice for the whole word, optionally followed by a
 * tab and a description. Any exit status but 0 tells the script to complete a file name instead.
 *
 * The scripts are installed with the program, so this is not a public interface. */
#ifndef SELKIE_CLI_COMPLETION_H
#define SELKIE_CLI_COMPLETION_H

#include "cli/arguments.h"

#define COMPLETION_FLAG "--complete"

enum { COMPLETION_EXIT_FILES = 1 };

enum completion_place {
    COMPLETION_NOWHERE,    /* the words before the last one are not valid */
    COMPLETION_FLAG_NAME,  /* "--sta" */
    COMPLETION_FLAG_VALUE, /* "--status al" or "--status=al" */
    COMPLETION_WORD        /* a positional argument */
};

struct completion {
    enum completion_place place;
    const char *word;           /* the last word */
    const char *typed;          /* the part of it that a choice replaces: what follows "--status=", or else all */
    const struct setting *flag; /* for COMPLETION_FLAG_VALUE */
    struct arguments before;    /* the flags and the words before the last word */
    bool allows_dash;           /* a choice that begins with a dash would not be taken for a flag */
};

/* Returns true if the arguments of a command are "NAME --complete WORD...". */
bool completion_is_requested(int argc, char **argv);

/* Finds out what the last of those arguments is. See `struct command` for `runs_program`. */
void completion_init(struct completion *completion, const struct setting_groups *settings, bool runs_program, int argc,
                     char **argv);
void completion_free(struct completion *completion);

/* Prints the choice if it continues what was typed. `description` may be NULL. */
void completion_offer(const struct completion *completion, const char *choice, const char *description);

/* The same for each choice of a list that ends with NULL. */
void completion_offer_all(const struct completion *completion, const char *const *choices);

/* Offers what the settings declare: the names of the flags, or the values of one flag. Returns the exit status. */
int completion_offer_declared(const struct completion *completion, const struct setting_groups *settings);

#endif
