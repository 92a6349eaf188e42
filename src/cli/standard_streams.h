/* Sets up standard input, output and error at startup, and flushes them at exit. */
#ifndef SELKIE_CLI_STANDARD_STREAMS_H
#define SELKIE_CLI_STANDARD_STREAMS_H

/* Ensures that no file reuses the descriptor of a closed stream, and that a failed write is an error, not a signal. */
void standard_streams_prepare(void);

/* Flushes pending output. Returns the exit status: `code`, or EXIT_FAILURE (with a message) if a write failed. */
int standard_streams_finish(int code);

#endif
