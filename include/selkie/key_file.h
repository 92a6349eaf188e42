/* The format of a key file, as `selkie keygen` prints it and `selkie agent --key` reads it: one key per line, as 64
 * hexadecimal digits. The first key encrypts, and all decrypt. Empty lines and lines that begin with # are ignored.
 * Lines end with LF, CRLF or CR, and each may begin with a UTF-8 byte order mark.
 *
 * These functions do no I/O. Your program reads and writes the file. To start a node with it:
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

/* The keys of a key file. */
struct selkie_keys {
    unsigned char bytes[SELKIE_KEYS_MAX * SELKIE_KEY_SIZE]; /* `count` consecutive keys */
    size_t count;                                           /* the number of keys */
    unsigned line;     /* after an error: the number of the invalid line, from 1; 0: no single line is at fault */
    const char *error; /* after an error: a static message, which quotes nothing of the file */
};

/* Parses a key file. Duplicate keys count once. INVALID: a line is not a key, the file has no key, or it has a zero
 * byte, as UTF-16 does. TOO_MANY: over SELKIE_KEYS_MAX. After an error only keys->line and keys->error are set. */
SELKIE_API int selkie_keys_read(struct selkie_keys *keys, const char *text, size_t size) SELKIE_CHECK;

/* Applies a key change to `text`, the current contents of a key file, for host.store_keys. Comments are preserved, and
 * so are keys that the node does not know. All lines of the result end with LF. Like snprintf, it truncates the result
 * to `out_size` bytes and returns the full length without the final zero. The result is at most SELKIE_KEYS_TEXT_MORE
 * bytes longer than `text`. */
#define SELKIE_KEYS_TEXT_MORE (SELKIE_KEYS_MAX * (2 * SELKIE_KEY_SIZE + 1) + 2)
SELKIE_API size_t selkie_keys_write(char *out, size_t out_size, const char *text, size_t size,
                                    const struct selkie_node_key_change *change);

/* What host.store_keys returns while it writes in the background. The node keeps its keys, and repeats the call every
 * 20 ms until it gets another result, or the request times out. Calls for other requests can come in between. */
#define SELKIE_KEYS_PENDING "the keys are still being written"

#ifdef __cplusplus
}
#endif
#endif
