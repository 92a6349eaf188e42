#include "agent/client/kill_timer.h"

#ifdef __linux__

#include <errno.h>
#include <signal.h>
#include <string.h>

bool kill_timer_init(struct kill_timer *timer, struct error *error) {
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    if (timer_create(CLOCK_BOOTTIME, &event, &timer->timer) != 0) {
        return error_set(error, "cannot supervise a command: %s", strerror(errno));
    }
    return true;
}

void kill_timer_free(struct kill_timer *timer) {
    (void)timer_delete(timer->timer);
}

void kill_timer_set(const struct kill_timer *timer, uint64_t deadline_us) {
    const struct itimerspec time = {
        .it_value = {.tv_sec = (time_t)(deadline_us / 1000000), .tv_nsec = (long)(deadline_us % 1000000 * 1000)}};
    (void)timer_settime(timer->timer, TIMER_ABSTIME, &time, NULL);
}

#else

bool kill_timer_init(struct kill_timer *timer, struct error *error) {
    (void)timer;
    return error_set(error, "--leader is only supported on Linux");
}

void kill_timer_free(struct kill_timer *timer) {
    (void)timer;
}

void kill_timer_set(const struct kill_timer *timer, uint64_t deadline_us) {
    (void)timer, (void)deadline_us;
}

#endif
