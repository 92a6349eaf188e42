#include "agent/supervisor/process_tree.h"

#include "cli/memory.h"
#include "cli/platform/processes.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STOP_MS = 200 };

void process_list_add(struct process_list *list, pid_t process) {
    list->pids = memory_for_one_more(list->pids, list->count, &list->capacity, sizeof *list->pids);
    list->pids[list->count++] = process;
}

bool process_list_has(const struct process_list *list, pid_t process) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->pids[i] == process) {
            return true;
        }
    }
    return false;
}

bool process_is_stopped(pid_t process) {
    struct process_info info;
    return process_table_is_ours() && process_table_find(process, &info) && info.is_stopped;
}

static bool can_run(pid_t process) {
    struct process_info info;
    return process_table_is_ours() && process_table_find(process, &info) && !info.is_stopped && !info.is_zombie;
}

/* A process completes a fork that it has begun before it stops. One that waits for a disk may not stop for long. */
static void freeze(pid_t process) {
    if (kill(process, SIGSTOP) != 0) {
        return;
    }
    for (int ms = 0; ms < STOP_MS && can_run(process); ms++) {
        (void)poll(NULL, 0, 1);
    }
}

/* The kernel knows the children of this process, so the table of another PID namespace can hide one but not add one. */
static bool is_child(pid_t process, pid_t parent) {
    siginfo_t ignored;
    struct process_info info;
    if (parent == getpid()) {
        return waitid(P_PID, (id_t)process, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0;
    }
    return process_table_find(process, &info) && info.parent == parent;
}

struct child_search {
    struct process_list *list;
    pid_t parent;
};

static void add_if_child(void *context, pid_t process) {
    const struct child_search *search = context;
    if (is_child(process, search->parent) && !process_list_has(search->list, process)) {
        process_list_add(search->list, process);
    }
}

static void add_children(struct process_list *list, pid_t parent) {
    process_table_each(add_if_child, &(struct child_search){list, parent});
}

struct process_list process_list_children(void) {
    struct process_list children = {.count = 0};
    add_children(&children, getpid());
    return children;
}

void process_list_add_descendants(struct process_list *list) {
    for (size_t i = 0; i < list->count && process_table_is_ours(); i++) {
        add_children(list, list->pids[i]);
    }
}

struct orphan_search {
    struct process_list *list;
    pid_t owner;
    enum orphans orphans;
};

static void add_if_marked(void *context, pid_t process) {
    const struct orphan_search *search = context;
    const bool is_wanted = search->orphans == ORPHANS_IN_ANY_GROUP || getpgid(process) == getpgrp();
    if (is_wanted && process_has_mark(process, search->owner) && !process_list_has(search->list, process)) {
        process_list_add(search->list, process);
    }
}

/* An orphan can fork and exit before it is frozen, so the search goes on until it finds no more. */
void process_list_freeze_descendants(struct process_list *list, pid_t owner, enum orphans orphans) {
    for (size_t i = 0; i < list->count; i++) {
        freeze(list->pids[i]);
        if (process_table_is_ours()) {
            add_children(list, list->pids[i]);
        }
        if (i + 1 == list->count) {
            process_table_each(add_if_marked, &(struct orphan_search){list, owner, orphans});
        }
    }
}
