/* Human-readable values, rounded to three significant digits: `12.4 s`, `1,000`, `38.2 kB`. For exact values, see
 * value.h. NAN is shown as a dash, and a duration of INFINITY as "never". */
#ifndef SELKIE_CLI_HUMAN_H
#define SELKIE_CLI_HUMAN_H

#include <stdint.h>

#define HUMAN_TEXT_SIZE 40u

const char *human_duration(char text[HUMAN_TEXT_SIZE], double us);
const char *human_bytes(char text[HUMAN_TEXT_SIZE], double bytes);
const char *human_number(char text[HUMAN_TEXT_SIZE], double number); /* shows all integer digits */
const char *human_count(char text[HUMAN_TEXT_SIZE], uint64_t count); /* exact, with thousands separators */

#endif
