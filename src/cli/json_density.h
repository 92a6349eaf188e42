/* jansson needs 80 times the size of a text such as `[{},{},...]`, so files are checked before they are parsed. */
#ifndef SELKIE_CLI_JSON_DENSITY_H
#define SELKIE_CLI_JSON_DENSITY_H

#include <stdbool.h>
#include <stddef.h>

#define JSON_TOO_DENSE_TEXT "it has too many small JSON values"

/* Returns true if parsing would take over 20 MB more than for the densest valid file of this size. The text need not
 * be valid JSON. */
bool json_is_too_dense(const char *text, size_t size);

#endif
