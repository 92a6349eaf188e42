#include "agent/programs/reaper.h"

#include <signal.h>
#include <stdbool.h>
#include <sys/wait.h>
#include <unistd.h>

#define PERIOD_MS 1000

struct search {
    pid_t pid;
    bool is_found;
};

static void compare(uv_handle_t *handle, void *context) {
    struct search *search = context;
    search->is_found = search->is_found || (handle->type == UV_PROCESS && uv_is_active(handle) &&
                                            uv_process_get_pid((uv_process_t *)handle) == search->pid);
}

/* libuv reaps its own children, and must get their exit statuses. */
static bool is_of_libuv(uv_loop_t *loop, pid_t pid) {
    struct search search = {.pid = pid};
    uv_walk(loop, compare, &search);
    return search.is_found;
}

static void reap(uv_timer_t *timer) {
    siginfo_t ended = {0};
    while (waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid != 0 &&
           !is_of_libuv(timer->loop, ended.si_pid)) {
        (void)waitpid(ended.si_pid, NULL, WNOHANG);
        ended.si_pid = 0;
    }
}

void reaper_start(uv_loop_t *loop, uv_timer_t *timer) {
    (void)uv_timer_init(loop, timer);
    if (getpid() == 1) {
        (void)uv_timer_start(timer, reap, PERIOD_MS, PERIOD_MS);
    }
}
