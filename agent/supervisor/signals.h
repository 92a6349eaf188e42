/* The signal settings that this process inherited, and the signals that a wrapper or its guard receives. */
#ifndef SELKIE_AGENT_SUPERVISOR_SIGNALS_H
#define SELKIE_AGENT_SUPERVISOR_SIGNALS_H

#include <signal.h>
#include <stdbool.h>
#include <sys/types.h>

enum { LAST_SIGNAL = 128 }; /* FreeBSD has the most */

struct received_signal {
    int number;
    pid_t sender; /* 0: the kernel */
};

/* SIGTERM, SIGINT and SIGQUIT. */
bool signal_is_termination(int number);

/* SIGTSTP, SIGTTIN and SIGTTOU. */
bool signal_is_suspension(int number);

/* Records which signals are ignored and blocked. The program calls this before it changes any. */
void signals_record_inherited(void);
bool signal_was_ignored(int number);

/* These prepare for exec. */
void signals_restore_inherited(void);
void signals_restore_defaults(void);
void signal_restore_default(int number);

/* Queues all signals from now on, also ignored ones: a command may install a handler for them. The exceptions are
 * SIGKILL, SIGSTOP and the signals of a crash. A forked process calls this again to get its own queue. */
bool signals_catch(void);

/* Readable while the queue is not empty. */
int signals_file(void);
bool signals_next(struct received_signal *received);

/* Applies the default action of a signal to this process. That has no effect on process 1. */
void signal_raise_default(int number);

#endif
