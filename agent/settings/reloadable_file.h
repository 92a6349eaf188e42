/* Reads the files that a reload reads again: settings, keys, the credential and tokens.
 *
 * Any of them can be a pipe, whose writer may have ended long ago. So a file that is not a regular one keeps the
 * contents that it last delivered. That memory belongs to the process, as its pipes do. */
#ifndef SELKIE_AGENT_SETTINGS_RELOADABLE_FILE_H
#define SELKIE_AGENT_SETTINGS_RELOADABLE_FILE_H

#include "agent/base/log.h"
#include "cli/error.h"

/* Like text_file_read. */
char *reloadable_file_read(const char *path, struct error *error);

/* A start waits for the writer of a pipe for as long as it takes. Between these two calls, a read has a timeout. */
void reloadable_files_begin_reload(const struct log *log);
void reloadable_files_end_reload(void);

#endif
