/* Reads text files in UTF-8, with any style of line ending. */
#ifndef SELKIE_CLI_TEXT_FILE_H
#define SELKIE_CLI_TEXT_FILE_H

#include "cli/error.h"

#include <stdio.h>

/* Opens a file for a caller that reads it in pieces. Returns NULL after an error. */
FILE *text_file_open(const char *path, struct error *error);

/* Reads a whole file with "\n" line endings and without byte order marks at the start of a line. The path "-" means
 * standard input. Invalid UTF-8 is left unchanged. Returns NULL if the file is unreadable or is not text. The caller
 * frees the result. */
char *text_file_read(const char *path, struct error *error);

/* Like text_file_read, with another limit than 64 MiB. */
char *text_file_read_large(const char *path, size_t max_mib, struct error *error);

/* Like text_file_read, for a caller that must not hang. A pipe without a writer is empty, and a writer that takes more
 * than 2 seconds is an error. "-" is an ordinary name. */
char *text_file_read_with_timeout(const char *path, struct error *error);

/* Like text_file_read, for an open file. `path` is used only in error messages. */
char *text_file_read_from(FILE *in, const char *path, struct error *error);

#endif
