/* Blanks, dashes and names in UTF-8 text that people have typed or pasted. No function replaces a character. */
#ifndef SELKIE_CLI_PLAIN_TEXT_H
#define SELKIE_CLI_PLAIN_TEXT_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the length in bytes of the first character if it is a blank, and otherwise 0. Blanks are white space, and the
 * invisible characters that come with pasted text. */
size_t plain_blank_length(const char *text);

/* Returns the length in bytes of the leading blanks. */
size_t plain_blanks(const char *text);

/* Returns the length in bytes of the leading hyphens and dashes. Word processors turn `--` into a dash. */
size_t plain_dashes(const char *text);

/* Returns the first `length` bytes, without the blanks at both ends. The caller frees the result. */
char *plain_trimmed(const char *text, size_t length);

/* Trims blanks at both ends and around the first =, so `role = web` becomes `role=web`. The caller frees the result. */
char *plain_pair(const char *text);

/* Returns `key=value`, with both parts unchanged. The caller frees the result. */
char *plain_join_pair(const char *key, const char *value);

/* Compares names, ignoring case and treating `-` and `_` as equal. */
bool plain_same(const char *a, const char *b);
bool plain_begins(const char *name, const char *beginning);

#endif
