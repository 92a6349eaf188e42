/* Sets up standard input, output and error at startup, and flushes them at exit. */
#ifndef SELKIE_CLI_STANDARD_STREAMS_H
#define SELKIE_CLI_STANDARD_STREAMS_H

#include <stdbool.h>

/* Ensures that no file reuses the descriptor of a closed stream, and that a failed write is an error, not a signal. */
void standard_streams_prepare(void);

/* Returns true if a write to standard output has failed. Call it directly after writing: it remembers errno for
 * standard_streams_finish, because stdio does not. */
bool standard_output_has_failed(void);

/* Flushes pending output. Returns the exit status: `code`, or EXIT_FAILURE (with a message) if a write failed. */
int standard_streams_finish(int code);

#endif
