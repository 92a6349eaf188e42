/* A wrapper is a selkie command that starts another command and stays: `run --one`, `run --leader` and
 * `register --`. This is their event loop around the supervisor. It forwards signals, and ends as the command did. */
#ifndef SELKIE_AGENT_SUPERVISOR_WRAPPER_H
#define SELKIE_AGENT_SUPERVISOR_WRAPPER_H

#include "agent/supervisor/supervisor.h"
#include "cli/arguments.h"

enum wrapper_kind {
    /* The caller can hardly tell the wrapper from the command. The command stays in the caller's process group, its
     * leftovers stay, and the wrapper stops and dies of the same signals. There are no stop requests. */
    WRAPPER_JOB,
    /* The command has its own process group, which ends with it. In the foreground of a terminal it shares the
     * wrapper's group, because only that group may read the terminal. */
    WRAPPER_SERVICE,
    /* Like a service, but all its descendants end with it. */
    WRAPPER_EXCLUSIVE_SERVICE
};

enum wrapper_event {
    WRAPPER_EXITED,       /* the supervisor has reached its state EXITED */
    WRAPPER_STOP_REQUEST, /* SIGTERM, SIGINT or SIGQUIT has arrived, and has not been forwarded */
    WRAPPER_READABLE,
    WRAPPER_TIMEOUT
};

struct wrapper {
    struct supervisor supervisor;

    /* The remaining fields are private. */
    enum wrapper_kind kind;
    char **words;
    bool is_exit_unreported;
    int start_error;       /* the errno of a failed start, or 0 */
    sigset_t forwarded;    /* the signals that the command has got on behalf of the wrapper */
    int stop_request;      /* the signal of the last request */
    bool has_stop_reached; /* that signal was sent to the command too */
    int asked_suspension;  /* SIGTSTP, SIGTTIN or SIGTTOU, if one has arrived since the last SIGCONT; otherwise 0 */
    unsigned followed_suspensions; /* the suspension_count when the wrapper last stopped with the command */
};

/* The command is in the words from index `first` on. From now on, signals do not end this process. */
void wrapper_init(struct wrapper *wrapper, enum wrapper_kind kind, const struct arguments *arguments, size_t first);

/* Starts the command, with the environment of this process. It can start again after WRAPPER_EXITED. */
bool wrapper_start(struct wrapper *wrapper, struct error *error);

/* Replaces this process with the command, instead of starting it. Returns only on error. */
void wrapper_exec(struct wrapper *wrapper, struct error *error);

/* Forwards signals until the next event, also while no command runs. `file` and `timeout_ms` may be -1. */
enum wrapper_event wrapper_wait(struct wrapper *wrapper, int file, int timeout_ms);

/* Two ways to act on a stop request: pass its signal on to the command, or stop the group as supervisor_stop does. */
void wrapper_forward_stop(struct wrapper *wrapper);
void wrapper_terminate(struct wrapper *wrapper, int grace_ms);

/* The signal that killed the command, or 0. */
int wrapper_fatal_signal(const struct wrapper *wrapper);

/* The command's exit status as a shell reports it, also after a failed start. */
int wrapper_exit_status(const struct wrapper *wrapper);

/* Kills this process with the command's fatal signal, if the kind of wrapper calls for that. Otherwise it returns. */
void wrapper_die_like_command(const struct wrapper *wrapper);

void wrapper_free(struct wrapper *wrapper);

#endif
