/* Writes files atomically: an interrupted run leaves the old file intact. */
#ifndef SELKIE_CLI_OUTPUT_FILE_H
#define SELKIE_CLI_OUTPUT_FILE_H

#include "cli/error.h"

#include <stddef.h>

/* Checks that a file is writable, without modifying it. Call this before a long run. */
bool output_file_check(const char *path, struct error *error);

bool output_file_write(const char *path, const void *bytes, size_t size, struct error *error);

/* Makes a file private before a secret is printed to it: `>FILE` creates a file that others could read. A file that
 * already has contents keeps its mode. */
void output_file_restrict(int descriptor);

/* Writes all bytes to a descriptor, retrying after short writes. On failure, returns false and sets errno. */
bool write_fully(int descriptor, const void *bytes, size_t size);

#endif
