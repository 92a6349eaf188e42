/* Finds processes that are not children of this one. Without the /proc of Linux, it finds none. */
#ifndef SELKIE_AGENT_CLIENT_PROCESS_TREE_H
#define SELKIE_AGENT_CLIENT_PROCESS_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* False also if the process cannot be found. */
bool process_is_stopped(pid_t process);

/* Stops a process and its descendants as far as that is permitted, so that they start no others, and lists them all.
 * Parents come before their children, and the list always has the root. The caller frees it. */
pid_t *process_tree_freeze(pid_t root, size_t *count);

#endif
