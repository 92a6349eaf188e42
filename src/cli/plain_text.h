/* Replaces the typographic characters that word processors, web pages and keyboards produce with plain equivalents: a
 * dash with a hyphen, curly quotes with straight quotes, a non-breaking space with a space. Strings are UTF-8. */
#ifndef SELKIE_CLI_PLAIN_TEXT_H
#define SELKIE_CLI_PLAIN_TEXT_H

#include <stdbool.h>
#include <stddef.h>

#define PLAIN_MAX 4u /* maximum length of a plain form, in bytes */

/* Writes the plain form of the first character of `text`: "-" for a dash, ".." for an ellipsis, "" for an invisible
 * character, and otherwise the character itself. Returns the character's length in bytes in `text`, which must not be
 * empty. */
size_t plain_character(const char *text, char plain[PLAIN_MAX + 1]);

/* Returns the first byte of the first character's plain form, or 0 for an invisible character or at the end of the
 * text. Sets *length to the character's length in bytes in `text`. */
char plain_at(const char *text, size_t *length);

/* Returns the length in bytes of the leading white space and invisible characters. */
size_t plain_blanks(const char *text);

/* Returns the text in plain characters, without leading or trailing spaces. The caller frees the result. */
char *plain_text(const char *text);

/* Returns the first `length` bytes, trimmed of spaces and invisible characters. The caller frees the result. */
char *plain_trimmed(const char *text, size_t length);

/* Trims spaces at both ends and around the first =, so `role = web` becomes `role=web`. The caller frees the result. */
char *plain_pair(const char *text);

/* Returns `key=value`, with both parts unchanged. The caller frees the result. */
char *plain_join_pair(const char *key, const char *value);

/* Like plain_text, for a value such as `10@20s,for=5s`. Also removes quotes, and spaces around `@ , = :`, ranges and
 * signs. A space stays after a comma that ends the query of a URL. The caller frees the result. */
char *plain_value(const char *text);

/* Compares names, ignoring case and treating `-` and `_` as equal. */
bool plain_same(const char *a, const char *b);
bool plain_begins(const char *name, const char *beginning);

#endif
