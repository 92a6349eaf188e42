/* Runs the command of a job so that its caller can hardly tell it from a command that has replaced this process. Only a
 * parent can learn an exit status, so this process has to stay, as a wrapper.
 *
 * Unlike with child.h, the command stays in the wrapper's process group, and what it leaves behind is left alone. The
 * wrapper forwards signals, and stops or dies of the signal that stopped or killed the command.
 *
 * A third process, the guard, has three duties. It kills the command and its descendants if the wrapper is killed. It
 * continues the stopped wrapper if somebody continues only the command. And it shows whether a signal was sent to the
 * whole group: then the guard has received it, and so has the command, which must not get it twice. */
#ifndef SELKIE_AGENT_CLIENT_JOB_PROCESS_H
#define SELKIE_AGENT_CLIENT_JOB_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

struct job_process {
    char **words;        /* the command; ends with NULL */
    char **command_line; /* of this process; ends with NULL */

    /* Called again and again in the guard, while a process that it may not kill outlives the wrapper. It must pause. */
    void (*on_orphaned)(void *context);
    void *context;

    int status; /* as of waitpid, once the command has exited */

    /* The remaining fields are private. */
    pid_t wrapper, pid, guard;
    int guard_socket;
    bool must_stop;  /* the wrapper has received SIGTSTP, SIGTTIN or SIGTTOU since the last SIGCONT */
    int stop_signal; /* that has stopped the command, until the wrapper has stopped too; 0: none */
};

enum job_process_event { JOB_PROCESS_EXITED, JOB_PROCESS_READABLE, JOB_PROCESS_TIMEOUT };

/* Replaces this process with the command. If that fails, it prints why and returns the exit status, as in shells. */
int job_process_exec(char **words);

/* Returns false if no process can be created. From now on, signals do not end the wrapper. */
bool job_process_start(struct job_process *process);

/* Forwards signals until the next event. `file` and `timeout_ms` may be -1. */
enum job_process_event job_process_wait(struct job_process *process, int file, int timeout_ms);

/* After the command has exited: waits for the file, which may be -1. Returns false after the timeout, and at once after
 * SIGTERM or SIGINT, which set *is_interrupted. */
bool job_process_linger(int file, int timeout_ms, bool *is_interrupted);

/* Dies as the command did, or returns its exit status. */
int job_process_exit(const struct job_process *process);

#endif
