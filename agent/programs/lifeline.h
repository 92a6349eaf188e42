/* Kills a process group when the agent dies, even by SIGKILL. Linux only; elsewhere it has no effect.
 *
 * The agent holds the only write end of a pipe, and the program inherits the read end. With signal-driven I/O, the
 * kernel signals the group when the write end closes. Unlike PR_SET_PDEATHSIG, this reaches the program's children, and
 * needs no code between fork and exec, where libuv allows none. */
#ifndef SELKIE_AGENT_PROGRAMS_LIFELINE_H
#define SELKIE_AGENT_PROGRAMS_LIFELINE_H

#include <stdbool.h>
#include <uv.h>

enum { LIFELINE_FILE = 19 /* in the program. Shell scripts use the descriptors up to 9 as they like */ };

/* All zeros: closed. */
struct lifeline {
    bool is_open;
    uv_file ends[2]; /* the program inherits the first */
};

/* Returns 0 or a libuv error. */
int lifeline_open(struct lifeline *lifeline);
void lifeline_attach(const struct lifeline *lifeline, uv_pid_t group);

/* Kills nothing. It may be closed already. */
void lifeline_close(struct lifeline *lifeline);

#endif
