/* Makes the kernel kill a process or a process group when this process dies, even by SIGKILL. Linux only.
 *
 * A lifeline is a pipe with signal-driven I/O on both ends. Whichever end is closed first, the other end sends SIGKILL.
 * Unlike PR_SET_PDEATHSIG, this reaches a whole group, and still works after a command has dropped its privileges. */
#ifndef SELKIE_AGENT_SUPERVISOR_LIFELINE_H
#define SELKIE_AGENT_SUPERVISOR_LIFELINE_H

#include <stdbool.h>
#include <sys/types.h>

/* All zeros: closed. */
struct lifeline {
    bool is_open;
    int ends[2];
};

/* `target` is as for kill(2). Returns 0 or an errno. */
int lifeline_open(struct lifeline *lifeline, pid_t target);

/* Kills nothing. The lifeline may be closed already. */
void lifeline_close(struct lifeline *lifeline);

/* Closes the copy of a forked process, which would delay the kill until that process exits too. */
void lifeline_close_copy(struct lifeline *lifeline);

#endif
