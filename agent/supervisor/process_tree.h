/* Finds and kills the descendants of this process. It finds them only on Linux. */
#ifndef SELKIE_AGENT_SUPERVISOR_PROCESS_TREE_H
#define SELKIE_AGENT_SUPERVISOR_PROCESS_TREE_H

#include "cli/platform/processes.h"

/* The caller frees `items`. */
struct process_list {
    struct process_info *items;
    size_t count, capacity;
};

void process_list_add(struct process_list *list, const struct process_info *process);
bool process_list_has(const struct process_list *list, pid_t process);

/* False also if the process cannot be found. */
bool process_is_stopped(pid_t process);

/* Zombies count. */
bool process_has_children(void);

struct tree_filter {
    struct process_list strangers; /* children that are left out, with their descendants */
    pid_t guard;                   /* a child that is left out, without its descendants. 0: none */
    pid_t group;                   /* 0: all process groups */
};

/* Lists the descendants, including zombies. Parents come before their children. */
struct process_list process_tree_list(const struct tree_filter *filter);

/* Kills the descendants, as far as that is permitted, and waits until they have exited. This process must be a
 * subreaper, and `reap` must reap its children. */
void process_tree_kill(const struct tree_filter *filter, void (*reap)(void));

#endif
