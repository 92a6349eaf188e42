/* Reads and updates the key file. */
#ifndef SELKIE_UV_KEY_STORE_H
#define SELKIE_UV_KEY_STORE_H

#include "selkie/key_file.h"

/* Reads the file. On failure, returns a libuv error and writes an error message, truncated to `size` bytes. */
int key_store_read(const char *path, struct selkie_keys *keys, char *error_text, size_t size);

/* Implements host.store_keys for this file. Returns NULL, or an error message. */
const char *key_store_change(const char *path, const struct selkie_node_key_change *change);

void key_store_wipe(struct selkie_keys *keys);

#endif
