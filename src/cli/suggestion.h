/* "Did you mean ...?": finds the known name that is closest to a misspelt name. */
#ifndef SELKIE_CLI_SUGGESTION_H
#define SELKIE_CLI_SUGGESTION_H

#include "cli/error.h"

struct suggestion {
    const char *written; /* what the user typed */
    const char *nearest; /* the closest name so far, or NULL if none is close */
    unsigned distance;   /* maximum cost of the edits for a better match */
};

/* Start with the misspelt name, then add every known name. The strings must outlive the suggestion. */
struct suggestion suggestion_for(const char *written);
void suggestion_add(struct suggestion *suggestion, const char *name);

/* Returns true if so many edits turn one name into the other. Each adds, removes or replaces a letter, or swaps two. */
bool suggestion_is_within(const char *written, const char *name, unsigned edits);

/* Appends ": did you mean --crash?" to an error such as `unknown flag "--crsh"`. `dashes` is printed before the name.
 * If no name is close, appends `otherwise` instead. Always returns false. */
bool suggestion_complete(const struct suggestion *suggestion, const char *dashes, const char *otherwise,
                         struct error *error);

/* Sets the complete error for a name that is not in the NULL-terminated list `names`:
 * `unknown field "tag": did you mean tags?`. Always returns false. */
bool suggestion_refuse(const char *what, const char *name, const char *const *names, struct error *error);

#endif
