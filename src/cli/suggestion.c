/* Finds the closest name by edit distance. A prefix of a name also counts as close. */
#include "cli/suggestion.h"

#include "base/minmax.h"

#include <stdio.h>
#include <string.h>

#define NAME_LENGTH_MAX 48u

/* Swapped neighbours are the likelier slip, since all letters are right: "stauts" is nearer to "status" than to
 * "stats". */
enum { SWAP_COST = 2, EDIT_COST = 3 };

/* Returns the optimal string alignment distance. Both names must be at most NAME_LENGTH_MAX bytes long. */
static unsigned edit_distance(const char *a, const char *b) {
    unsigned costs[NAME_LENGTH_MAX + 1][NAME_LENGTH_MAX + 1]; /* from the first i bytes of a to the first j of b */
    const size_t height = strlen(a), width = strlen(b);
    for (unsigned j = 0; j <= width; j++) {
        costs[0][j] = j * EDIT_COST;
    }
    for (unsigned i = 1; i <= height; i++) {
        costs[i][0] = i * EDIT_COST;
        for (unsigned j = 1; j <= width; j++) {
            const unsigned substitution = costs[i - 1][j - 1] + (a[i - 1] != b[j - 1] ? EDIT_COST : 0);
            const unsigned insertion_or_deletion = min_u32(costs[i][j - 1], costs[i - 1][j]) + EDIT_COST;
            costs[i][j] = min_u32(substitution, insertion_or_deletion);
            const bool is_swap = i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1];
            if (is_swap) {
                costs[i][j] = min_u32(costs[i][j], costs[i - 2][j - 2] + SWAP_COST);
            }
        }
    }
    return costs[height][width];
}

bool suggestion_is_within(const char *written, const char *name, unsigned edits) {
    return strlen(written) <= NAME_LENGTH_MAX && strlen(name) <= NAME_LENGTH_MAX &&
           edit_distance(written, name) <= edits * EDIT_COST;
}

struct suggestion suggestion_for(const char *written) {
    const unsigned most_edits = 1 + (unsigned)strlen(written) / 4;
    return (struct suggestion){.written = written, .distance = most_edits * EDIT_COST};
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
