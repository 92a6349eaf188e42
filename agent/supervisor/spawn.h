/* Starts a command in two steps, so that it never runs before its guard and its lifeline exist. */
#ifndef SELKIE_AGENT_SUPERVISOR_SPAWN_H
#define SELKIE_AGENT_SUPERVISOR_SPAWN_H

#include <sys/types.h>

enum process_group {
    GROUP_SHARED,     /* the process group of the parent */
    GROUP_OWN,        /* a new process group */
    GROUP_OWN_SESSION /* a new session, without a terminal and without the signal settings of the parent's caller */
};

struct launch {
    char **words;       /* the program and its arguments; ends with NULL */
    char **environment; /* ends with NULL. NULL: inherited */
    const int *streams; /* standard input, output and error. NULL: inherited */
    int reset_signal;   /* is neither ignored nor blocked, whatever the parent's caller did with it. 0: none */
};

/* A forked process that waits to execute its command. */
struct spawn {
    pid_t pid;
    int gate;   /* the process waits until all copies of this file are closed */
    int report; /* carries the errno of a failed exec */
};

/* All signals must be blocked. Returns 0 or an errno. */
int spawn_fork(struct spawn *spawn, const struct launch *launch, enum process_group group);

/* Lets the process execute its command. Returns 0, or the errno with which that failed. */
int spawn_release(const struct spawn *spawn);

/* Replaces this process with a command. Returns the errno with which that failed. */
int spawn_exec(char **words);

/* The status with which a shell exits if it cannot execute a command. */
int spawn_failure_status(int why);

#endif
