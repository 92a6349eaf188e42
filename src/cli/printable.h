/* Sanitises text from users and the network for a terminal or a log. Control characters could alter the display, and
 * directional marks could reverse the text. */
#ifndef SELKIE_CLI_PRINTABLE_H
#define SELKIE_CLI_PRINTABLE_H

#include <stddef.h>

/* Copies a string, replacing unprintable characters with escapes such as \n, \x1b and \u{202e}, and bytes that are not
 * UTF-8 with escapes such as \xff. The caller frees the copy. */
char *printable_copy(const char *text);

/* Prints `before` and the escaped text to standard output, or nothing if the text is empty. */
void printable_print(const char *before, const char *text);

#endif
