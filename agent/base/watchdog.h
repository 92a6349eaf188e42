/* Feeds the watchdog of systemd (WatchdogSec= in systemd.service(5)) from the event loop, so that an agent whose loop
 * hangs is restarted. */
#ifndef SELKIE_AGENT_BASE_WATCHDOG_H
#define SELKIE_AGENT_BASE_WATCHDOG_H

#include <uv.h>

struct watchdog;

/* Returns NULL if systemd does not watch this process. */
struct watchdog *watchdog_start(uv_loop_t *loop);

/* Stops and frees the watchdog. NULL is allowed. */
void watchdog_stop(struct watchdog *watchdog);

#endif
