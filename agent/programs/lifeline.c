#define _GNU_SOURCE /* F_SETSIG */
#include "agent/programs/lifeline.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

int lifeline_open(struct lifeline *lifeline) {
    int error = uv_pipe(lifeline->ends, 0, 0);
    lifeline->is_open = error == 0;
    return error;
}

/* The agent's read end and the program's are the same open file, so they share these settings. */
void lifeline_attach(const struct lifeline *lifeline, uv_pid_t group) {
#ifdef F_SETSIG
    (void)fcntl(lifeline->ends[0], F_SETOWN, -group);
    (void)fcntl(lifeline->ends[0], F_SETSIG, SIGKILL);
    (void)fcntl(lifeline->ends[0], F_SETFL, O_ASYNC);
#else
    (void)lifeline, (void)group;
#endif
}

void lifeline_close(struct lifeline *lifeline) {
    if (lifeline->is_open) {
        (void)fcntl(lifeline->ends[0], F_SETFL, 0);
        close(lifeline->ends[0]);
        close(lifeline->ends[1]);
        lifeline->is_open = false;
    }
}
