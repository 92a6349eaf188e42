#include "agent/base/watchdog.h"

#include "agent/base/systemd.h"
#include "cli/memory.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

enum { PINGS_PER_TIMEOUT = 4 /* so that a late or lost ping restarts nothing */ };

struct watchdog {
    uv_timer_t timer;
    int socket; /* stays open: an agent that has run out of descriptors is not hung */
};

static void on_tick(uv_timer_t *timer) {
    const struct watchdog *watchdog = timer->data;
    systemd_send(watchdog->socket, "WATCHDOG=1", MSG_DONTWAIT);
}

struct watchdog *watchdog_start(uv_loop_t *loop) {
    uint64_t period_ms = systemd_watchdog_timeout_us() / 1000 / PINGS_PER_TIMEOUT;
    int socket = period_ms > 0 ? systemd_socket() : -1;
    if (socket < 0) {
        return NULL;
    }
    struct watchdog *watchdog = memory_zeroed(1, sizeof *watchdog);
    watchdog->socket = socket;
    (void)uv_timer_init(loop, &watchdog->timer);
    watchdog->timer.data = watchdog;
    (void)uv_timer_start(&watchdog->timer, on_tick, 0, period_ms);
    return watchdog;
}

static void on_closed(uv_handle_t *timer) {
    struct watchdog *watchdog = timer->data;
    close(watchdog->socket);
    free(watchdog);
}

void watchdog_stop(struct watchdog *watchdog) {
    if (watchdog != NULL) {
        uv_close((uv_handle_t *)&watchdog->timer, on_closed);
    }
}
