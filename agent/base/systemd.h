/* Integration with systemd: service directories, the journal and notifications. */
#ifndef SELKIE_AGENT_BASE_SYSTEMD_H
#define SELKIE_AGENT_BASE_SYSTEMD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

/* Writes the path of a file in a directory that systemd created for the service: RUNTIME_DIRECTORY or STATE_DIRECTORY,
 * see systemd.exec(5). Returns false and changes nothing if there is no such directory, or if the path is too long. */
bool systemd_path(char *path, size_t size, const char *directory_variable, const char *file);

/* Returns true if systemd runs this machine, and selkie.service is installed. */
bool systemd_has_unit(void);

/* Links the agent's socket into RUNTIME_DIRECTORY, where the other commands look for it, unless it is already there. */
void systemd_link_socket(const char *path);

/* Removes that link if no agent listens behind it. The directory outlasts the agent, and the setting may change. */
void systemd_remove_stale_link(void);

/* Returns true if the journal reads standard error. */
bool systemd_reads_log(void);

/* "READY=1", "STOPPING=1": see sd_notify(3). The state is queued while systemd does not read. */
void systemd_notify(const char *state);

/* ---- The watchdog ----
 *
 * Feeds the watchdog of systemd (WatchdogSec= in systemd.service(5)) from the event loop, so that an agent whose loop
 * hangs is restarted. */

struct watchdog;

/* Returns NULL if systemd does not watch this process. */
struct watchdog *watchdog_start(uv_loop_t *loop);

/* Stops and frees the watchdog. NULL is allowed. */
void watchdog_stop(struct watchdog *watchdog);

#endif
