/* The entries of an import, in the form in which they are sent. An import sends each entry twice, and JSON trees would
 * take several times the memory and the CPU time. */
#ifndef SELKIE_COMMANDS_KV_IMPORT_ENTRIES_H
#define SELKIE_COMMANDS_KV_IMPORT_ENTRIES_H

#include "agent/base/kv_entry.h"
#include "commands/kv_request.h"

struct import_entry {
    char *key;
    char *json;       /* an object, whose last field is the value */
    size_t head_size; /* of the JSON before that field */
    size_t value_size;
};

/* Starts zeroed. */
struct import_entries {
    struct import_entry *items;
    size_t count, capacity;
};

void import_entries_add(struct import_entries *entries, const struct kv_write *write);
void import_entries_free(struct import_entries *entries);

/* Adds an entry of another list without copying it. Free only the `items` of such a list. */
void import_entries_borrow(struct import_entries *entries, const struct import_entry *entry);

enum import_values {
    IMPORT_ALL_VALUES,
    IMPORT_RESERVED_VALUES /* the other entries get an empty value */
};

/* Writes as many of the entries from *next on as fit into a request, separated by commas, and advances the index.
 * Returns the end of the text. */
char *import_entries_write_batch(char text[KV_BATCH_SIZE_MAX], const struct import_entries *entries,
                                 enum import_values values, size_t *next);

#endif
