/* JSON output for `--json`, using jansson. The program exits if memory runs out, so callers have no errors to
 * handle. */
#ifndef SELKIE_CLI_JSON_H
#define SELKIE_CLI_JSON_H

#include "cli/error.h"

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum { JSON_DIGITS = 12 }; /* significant digits: microsecond precision for durations of up to a day */

/* Both functions take ownership of the value. */
void json_put(json_t *object, const char *name, json_t *value);
void json_append(json_t *list, json_t *value);

/* Bytes that are not UTF-8 are escaped: `\xff`. */
json_t *json_text(const char *text);

/* The same, but NULL becomes null. */
json_t *json_text_or_null(const char *text);

/* Like json_text, for bytes that may include NULs. */
json_t *json_bytes(const void *bytes, size_t size);

json_t *json_count(uint64_t count);
json_t *json_number(double number); /* null if the number is not finite */
json_t *json_seconds(uint64_t us);  /* null for UINT64_MAX, which stands for "never" */

/* These read a field. They return "", 0 or false if the field is missing or has another type. */
const char *json_text_of(const json_t *object, const char *field);
uint64_t json_count_of(const json_t *object, const char *field);
bool json_flag_of(const json_t *object, const char *field);

/* Returns the index of the first string in the list that equals the text, or -1. */
int json_find_text(const json_t *list, const char *text);

/* Returns false, and suggests a name, if the object has a field that is not in the list, which ends with NULL. */
bool json_check_fields(json_t *object, const char *const *fields, struct error *error);

/* Serialises the object as one line, without a newline. Frees the object; the caller frees the result. */
char *json_line(json_t *object);

/* Returns the same as json_line(json_text(text)), at less cost. */
char *json_quote(const char *text);

/* Prints the object and a newline, and frees the object. */
void json_print(FILE *out, json_t *object);

#endif
