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

/* ---- Freezing a tree ---- */

struct tree_search {
    struct process_list *list;
    pid_t owner;
    enum orphans orphans;
    bool is_table_ours;
    bool has_stopped_more; /* in the current pass */
};

static bool belongs_to_tree(const struct tree_search *search, pid_t process) {
    struct process_info info;
    const bool may_be_orphan = search->orphans == ORPHANS_IN_ANY_GROUP || getpgid(process) == getpgrp();
    if (may_be_orphan && process_has_mark(process, search->owner)) {
        return true;
    }
    return search->is_table_ours && process_table_find(process, &info) && process_list_has(search->list, info.parent);
}

static void stop_if_in_tree(void *context, pid_t process) {
    struct tree_search *search = context;
    if (process_list_has(search->list, process) || !belongs_to_tree(search, process)) {
        return;
    }
    process_list_add(search->list, process);
    if (kill(process, SIGSTOP) == 0) {
        search->has_stopped_more = true;
    }
}

/* Reads the process table once. Returns false if it has stopped no further process. One that may not be stopped does
 * not count, because it could prolong the search forever. */
static bool stop_more(struct tree_search *search) {
    search->has_stopped_more = false;
    process_table_each(stop_if_in_tree, search);
    return search->has_stopped_more;
}

/* A process that waits for a disk may not stop for long, so all processes share one timeout. */
static void wait_until_stopped(const struct process_list *list) {
    int waited_ms = 0;
    for (size_t i = 0; i < list->count; i++) {
        for (; waited_ms < STOP_MS && kill(list->pids[i], 0) == 0 && can_run(list->pids[i]); waited_ms++) {
            (void)poll(NULL, 0, 1);
        }
    }
}

/* A lease may be about to end, so all processes that can be found get their signal before the first wait. A process
 * completes a fork that it has begun before it stops, so only a pass after that wait shows that none is left. */
void process_list_freeze_descendants(struct process_list *list, pid_t owner, enum orphans orphans) {
    struct tree_search search = {
        .list = list, .owner = owner, .orphans = orphans, .is_table_ours = process_table_is_ours()};
    for (size_t i = 0; i < list->count; i++) {
        (void)kill(list->pids[i], SIGSTOP);
    }
    do {
        while (stop_more(&search)) {
        }
        wait_until_stopped(list);
    } while (stop_more(&search));
}
