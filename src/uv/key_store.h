/* Reads and updates the key file, and reads the credential file. */
#ifndef SELKIE_UV_KEY_STORE_H
#define SELKIE_UV_KEY_STORE_H

#include "selkie/key_file.h"

enum { SECRET_TEXT_MAX = 16384 }; /* much more than 8 keys or a credential, with comments */

/* What the start of a node has read from these files. */
struct secrets {
    struct selkie_keys keys;
    char credential[SECRET_TEXT_MAX];
};

/* Reads the key file. On failure, returns a libuv error and writes an error message, truncated to `size` bytes. */
int key_store_read(const char *path, struct selkie_keys *keys, char *error_text, size_t size);

/* The same for the credential file. */
int key_store_read_credential(const char *path, char text[SECRET_TEXT_MAX], char *error_text, size_t size);

/* Implements host.store_keys for this file. Returns NULL, or an error message. */
const char *key_store_change(const char *path, const struct selkie_node_key_change *change);

void key_store_wipe(struct secrets *secrets);

#endif
