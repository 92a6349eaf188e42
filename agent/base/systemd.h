/* What systemd offers the services that it starts, and wants to know of them. */
#ifndef SELKIE_AGENT_BASE_SYSTEMD_H
#define SELKIE_AGENT_BASE_SYSTEMD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Write the path of a file in a folder that systemd made for the service: RUNTIME_DIRECTORY or STATE_DIRECTORY, see
 * systemd.exec(5). Returns false and changes nothing if there is no such folder, or if the path is too long. */
bool systemd_path(char *path, size_t size, const char *folder_variable, const char *file);

/* Link the agent's socket into RUNTIME_DIRECTORY, unless it is there. Other commands look there for it. */
void systemd_link_socket(const char *path);

/* Returns true if the journal reads standard error. */
bool systemd_reads_log(void);

/* "READY=1", "STOPPING=1": see sd_notify(3). */
void systemd_notify(const char *state);

/* The same in two steps, for a caller that keeps the socket. It is -1 without systemd. `flags`: those of sendto. */
int systemd_socket(void);
void systemd_send(int file, const char *state, int flags);

/* Returns how long systemd waits for "WATCHDOG=1" from this process, or 0: see sd_watchdog_enabled(3). */
uint64_t systemd_watchdog_timeout_us(void);

#endif
