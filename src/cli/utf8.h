/* UTF-8 encoding and decoding. */
#ifndef SELKIE_CLI_UTF8_H
#define SELKIE_CLI_UTF8_H

#include <stddef.h>
#include <stdint.h>

#define UTF8_MOST 4u                  /* maximum bytes per character */
#define UTF8_INVALID UINT32_C(0xfffd) /* represents a byte that is not part of a valid character */

/* Decodes the character at `text`, which must not be empty, and sets *length to its length in bytes. For an invalid
 * byte, returns UTF8_INVALID with a length of 1. */
uint32_t utf8_decode(const char *text, size_t *length);

/* Returns the length of the longest prefix of at most `max_length` bytes that splits no character, as for "%.*s". */
int utf8_prefix_length(const char *text, int max_length);

/* Encodes a character, and returns its length in bytes. */
size_t utf8_write(char bytes[UTF8_MOST], uint32_t character);

#endif
