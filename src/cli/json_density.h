/* jansson needs 80 times the size of a text such as `[{},{},...]`, so files are checked before they are parsed. */
#ifndef SELKIE_CLI_JSON_DENSITY_H
#define SELKIE_CLI_JSON_DENSITY_H

#include <stdbool.h>
#include <stddef.h>

#define JSON_TOO_DENSE_TEXT "it has too many small JSON values"

/* A unit is about 80 bytes of jansson's memory. Each name and each value takes one, and these take more. */
enum { JSON_OBJECT_UNITS = 3, JSON_ARRAY_UNITS = 2 };

/* Returns how many units a text of this size may take. */
size_t json_units_max(size_t size);

/* Returns true if parsing would take over 20 MB more than for the densest valid file of this size. The text need not
 * be valid JSON. */
bool json_is_too_dense(const char *text, size_t size);

#endif
