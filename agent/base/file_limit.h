/* The agent's limit of open files. */
#ifndef SELKIE_AGENT_BASE_FILE_LIMIT_H
#define SELKIE_AGENT_BASE_FILE_LIMIT_H

/* Raises the soft limit. The usual 1,024 is too low for thousands of checks or waiting readers. */
void file_limit_raise(void);

/* For a forked process: returns to the limit that this process was started with. A program that uses select() relies on
 * it. */
void file_limit_restore(void);

/* Returns the soft limit, which the operator can change at any time. */
unsigned file_limit(void);

#endif
