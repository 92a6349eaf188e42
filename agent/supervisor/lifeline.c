#define _GNU_SOURCE /* F_SETSIG */
#include "agent/supervisor/lifeline.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>
#include <uv.h>

static void arm(int end, pid_t target) {
#ifdef F_SETSIG
    (void)fcntl(end, F_SETOWN, target);
    (void)fcntl(end, F_SETSIG, SIGKILL);
    (void)fcntl(end, F_SETFL, O_ASYNC);
#else
    (void)end, (void)target;
#endif
}

int lifeline_open(struct lifeline *lifeline, pid_t target) {
    int error = uv_pipe(lifeline->ends, 0, 0);
    if (error != 0) {
        return -error;
    }
    lifeline->is_open = true;
    arm(lifeline->ends[0], target);
    arm(lifeline->ends[1], target);
    return 0;
}

void lifeline_close(struct lifeline *lifeline) {
    if (lifeline->is_open) {
        (void)fcntl(lifeline->ends[0], F_SETFL, 0);
        (void)fcntl(lifeline->ends[1], F_SETFL, 0);
    }
    lifeline_close_copy(lifeline);
}

void lifeline_close_copy(struct lifeline *lifeline) {
    if (lifeline->is_open) {
        close(lifeline->ends[0]);
        close(lifeline->ends[1]);
        lifeline->is_open = false;
    }
}
