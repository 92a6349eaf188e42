/* Key files: see selkie/key_file.h. */
#ifndef SELKIE_AGENT_SETTINGS_KEY_FILE_H
#define SELKIE_AGENT_SETTINGS_KEY_FILE_H

#include "cli/error.h"
#include "selkie/node.h"

#include <stdio.h>

struct cluster_keys {
    unsigned char bytes[SELKIE_KEYS_MAX * SELKIE_KEY_SIZE];
    size_t count;
};

bool cluster_keys_have(const struct cluster_keys *keys, const unsigned char *key);

/* Returns the number of keys that both have. */
size_t cluster_keys_count_shared(const struct cluster_keys *a, const struct cluster_keys *b);

/* Returns true if this may be a literal key, as Serf takes it, instead of a path. Such a text must never be logged. */
bool key_file_may_be_key(const char *path);

bool key_file_read(const char *path, struct cluster_keys *keys, struct error *error);

/* The same for the text of a file; `path` is only for errors. */
bool key_file_parse(const char *text, const char *path, struct cluster_keys *keys, struct error *error);

/* Returns the text of the file after a change, with its comments, or NULL. The caller wipes and frees it. */
char *key_file_changed_text(const char *path, const struct selkie_node_key_change *change, struct error *error);

/* Write a line with a new key. Returns false if the system has no random numbers. */
bool key_file_print_new(FILE *out);

#endif
