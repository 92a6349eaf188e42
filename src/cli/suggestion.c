/* Finds the closest name by edit distance. A prefix of a name also counts as close. */
#include "cli/suggestion.h"

#include "base/minmax.h"

#include <stdio.h>
#include <string.h>

#define NAME_LENGTH_MAX 48u

/* Returns the Levenshtein distance. Both names must be at most NAME_LENGTH_MAX bytes long. */
static unsigned edit_distance(const char *a, const char *b) {
    unsigned row[NAME_LENGTH_MAX + 1];
    size_t width = strlen(b);
    for (unsigned j = 0; j <= width; j++) {
        row[j] = j;
    }
    for (unsigned i = 1; a[i - 1] != '\0'; i++) {
        unsigned diagonal = row[0];
        row[0] = i;
        for (unsigned j = 1; j <= width; j++) {
            unsigned above = row[j];
            unsigned substitution = diagonal + (a[i - 1] != b[j - 1]);
            unsigned insertion_or_deletion = min_u32(row[j - 1], above) + 1;
            row[j] = min_u32(substitution, insertion_or_deletion);
            diagonal = above;
        }
    }
    return row[width];
}

struct suggestion suggestion_for(const char *written) {
    size_t length = strlen(written);
    return (struct suggestion){.written = written, .distance = length < 4 ? 1 : 1 + (unsigned)length / 4};
}

void suggestion_add(struct suggestion *suggestion, const char *name) {
    const char *written = suggestion->written;
    size_t length = strlen(written);
    if (length == 0 || length > NAME_LENGTH_MAX || strlen(name) > NAME_LENGTH_MAX) {
        return;
    }
    unsigned distance = edit_distance(written, name);
    if (distance <= suggestion->distance) {
        suggestion->distance = distance - (distance > 0);
        suggestion->nearest = name;
    } else if (suggestion->nearest == NULL && length >= 3 && strncmp(written, name, length) == 0) {
        suggestion->nearest = name;
    }
}

bool suggestion_complete(const struct suggestion *suggestion, const char *dashes, const char *otherwise,
                         struct error *error) {
    struct error before = *error;
    return suggestion->nearest != NULL
               ? error_set(error, "%s: did you mean %s%s?", before.text, dashes, suggestion->nearest)
               : error_set(error, "%s: %s", before.text, otherwise);
}

bool suggestion_refuse(const char *what, const char *name, const char *const *names, struct error *error) {
    struct suggestion suggestion = suggestion_for(name);
    char all[sizeof error->text] = "there are ";
    for (size_t i = 0; names[i] != NULL; i++) {
        size_t length = strlen(all);
        suggestion_add(&suggestion, names[i]);
        snprintf(all + length, sizeof all - length, "%s%s", i > 0 ? ", " : "", names[i]);
    }
    error_set(error, "unknown %s \"%s\"", what, name);
    return suggestion_complete(&suggestion, "", all, error);
}
