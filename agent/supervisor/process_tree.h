/* Finds the children and descendants of processes. It finds them only on Linux. */
#ifndef SELKIE_AGENT_SUPERVISOR_PROCESS_TREE_H
#define SELKIE_AGENT_SUPERVISOR_PROCESS_TREE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

/* The caller frees `pids`. */
struct process_list {
    pid_t *pids;
    size_t count, capacity;
};

void process_list_add(struct process_list *list, pid_t process);
bool process_list_has(const struct process_list *list, pid_t process);

/* False also if the process cannot be found. */
bool process_is_stopped(pid_t process);

/* Lists the children of this process, including zombies. */
struct process_list process_list_children(void);

/* Appends the descendants of the listed processes. Parents come before their children. */
void process_list_add_descendants(struct process_list *list);

/* Which processes of a command count although their parent has exited. In a terminal, the guard of `register` kills
 * only those that are still in the caller's group. */
enum orphans { ORPHANS_IN_OUR_GROUP, ORPHANS_IN_ANY_GROUP };

/* Appends the descendants of the listed processes, and the orphans that have the mark of `owner`. It stops them all as
 * far as that is permitted, so that none can start another. Parents come first, unless process IDs have wrapped. */
void process_list_freeze_descendants(struct process_list *list, pid_t owner, enum orphans orphans);

#endif
