/* A command that runs under a wrapper, such as `selkie register -- COMMAND`.
 *
 * The command inherits the standard streams. It has its own process group, which is killed when the command exits or
 * the wrapper dies. In the foreground of a terminal it stays in the wrapper's group instead, because only that group
 * may read the terminal; then only the command itself is killed. */
#ifndef SELKIE_AGENT_CLIENT_CHILD_H
#define SELKIE_AGENT_CLIENT_CHILD_H

#include "cli/arguments.h"

#include <sys/types.h>

/* Initialize it with zeros. */
struct child {
    pid_t pid;       /* 0: not running */
    int exit_status; /* as in shells: 128 plus the number of a fatal signal */
    /* The remaining fields are private. */
    bool has_own_group;
    pid_t guard;         /* the process that kills the group if the wrapper dies; 0: none */
    int lifeline;        /* the pipe whose end the guard waits for */
    int terminal_signal; /* the last signal, if the terminal sent it to the command, too; otherwise 0 */
};

enum child_event { CHILD_EXITED, CHILD_SIGNAL, CHILD_READABLE, CHILD_TIMEOUT };

/* Call this once, first. SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1 and SIGUSR2 become events of child_wait. */
void child_catch_signals(void);

/* Starts the command in the words from index `first` on. `environment` lists "KEY=VALUE" to add, and ends with NULL; it
 * may be NULL. On error, exit_status becomes 126 or 127, as in shells. */
bool child_start(struct child *child, const struct arguments *arguments, size_t first, char *const *environment,
                 struct error *error);

/* Waits for the next event, also while no command runs. `file` and `timeout_ms` may be -1. With CHILD_SIGNAL, the
 * wrapper has received the signal *number, and decides when to forward it. */
enum child_event child_wait(struct child *child, int file, int timeout_ms, int *number);

/* Passes a signal on to the command, unless the command has received it from the terminal. */
void child_forward(const struct child *child, int number);

/* Sends a signal to the command and its descendants. */
void child_signal_group(const struct child *child, int number);

/* Returns true for the signals that ask a program to stop. */
bool child_is_stop_signal(int number);

#endif
