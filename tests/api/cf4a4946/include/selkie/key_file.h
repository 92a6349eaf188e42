/* The text of a key file, as `selkie keygen` prints it and `selkie agent --key` reads it: one key a line, as 64
 * hexadecimal digits. The first key encrypts, and all decrypt. Empty lines and lines that begin with # do not count.
 *
 * These functions have no I/O. Your program reads and writes the file. To start a node with it:
 *
 *     struct selkie_keys keys;
 *     if (selkie_keys_read(&keys, text, size) == 0) {
 *         options.keys = keys.bytes;
 *         options.key_count = keys.count;
 *     }
 */
#ifndef SELKIE_KEY_FILE_H
#define SELKIE_KEY_FILE_H

#include "selkie/node.h"

#ifdef __cplusplus
extern "C" {
#endif

struct selkie_keys {
    unsigned char bytes[SELKIE_KEYS_MAX * SELKIE_KEY_SIZE]; /* one after the other */
    size_t count;
    unsigned line; /* after an error: the number of the line that is wrong, from 1; 0: there is no key */
};

/* Reads the text of a key file. A key that stands there twice counts once. INVALID: a line is not a key, or there is
 * none. TOO_MANY: over SELKIE_KEYS_MAX. After an error only keys->line is set. */
SELKIE_API int selkie_keys_read(struct selkie_keys *keys, const char *text, size_t size) SELKIE_CHECK;

/* Writes the text that the file has after a change of the keys: for host.store_keys. `text` is what the file has now. Its
 * comments stay, and keys that the node does not know. Returns the length of the whole new text, without the final zero.
 * As with snprintf, text that does not fit into `out_size` bytes is cut off; it takes up to SELKIE_KEYS_TEXT_MORE bytes
 * more than `text`. */
#define SELKIE_KEYS_TEXT_MORE (SELKIE_KEYS_MAX * (2 * SELKIE_KEY_SIZE + 1) + 2)
SELKIE_API size_t selkie_keys_write(char *out, size_t out_size, const char *text, size_t size,
                                    const struct selkie_node_key_change *change);

#ifdef __cplusplus
}
#endif
#endif
