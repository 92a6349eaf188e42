/* Values as text: durations, integers, percentages, byte sizes and booleans. The parse functions accept many spellings.
 * The format functions write exact values, which parse back to the same value. For rounded, human-readable values, see
 * human.h. */
#ifndef SELKIE_CLI_VALUE_H
#define SELKIE_CLI_VALUE_H

#include "cli/error.h"

#include <stddef.h>
#include <stdint.h>

#define VALUE_TEXT_SIZE 32u                      /* buffer size for any formatted value */
#define DURATION_MAX_US UINT64_C(31622400000000) /* 366 days */

/* "500ms", "20 s", "1.5m", "1h30m", "2 hours", up to DURATION_MAX_US. 0 needs no unit. */
bool parse_duration(const char *text, uint64_t *us, struct error *error);

/* The same with another maximum. `expected` completes the error: "... is not a duration ...". */
bool parse_duration_up_to(const char *text, uint64_t max_us, const char *expected, uint64_t *us, struct error *error);

/* An integer from `min` to `max`: "10000", "10,000", "1e4". */
bool parse_count(const char *text, uint64_t min, uint64_t max, uint64_t *count, struct error *error);

/* "2%", "0.05%", "200ppm", from 0 to 100 %, in parts per million. 0 needs no unit. */
bool parse_percentage(const char *text, uint32_t *ppm, struct error *error);

/* "5%", "-2.5%", "300ppm": above -100 %, up to 100 %. */
bool parse_signed_percentage(const char *text, int32_t *ppm, struct error *error);

/* "1400", "20kB" (20,000), "1MB", up to `max`. */
bool parse_bytes(const char *text, uint64_t max, uint64_t *bytes, struct error *error);

/* "yes" or "no"; also true, false, on, off, 1 and 0. */
bool parse_yes_or_no(const char *text, bool *yes, struct error *error);

/* Splits "1..9" or "1-9" in place. Returns the second part, or NULL if the text is not a range. */
char *split_range(char *text);

const char *format_duration(char text[VALUE_TEXT_SIZE], uint64_t us);
const char *format_percentage(char text[VALUE_TEXT_SIZE], int64_t ppm);
const char *format_bytes(char text[VALUE_TEXT_SIZE], uint64_t bytes);

#endif
