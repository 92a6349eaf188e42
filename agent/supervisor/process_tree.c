#include "agent/supervisor/process_tree.h"

#include "cli/memory.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum { KILL_PAUSE_MS = 2 };

void process_list_add(struct process_list *list, const struct process_info *process) {
    list->items = memory_for_one_more(list->items, list->count, &list->capacity, sizeof *list->items);
    list->items[list->count++] = *process;
}

bool process_list_has(const struct process_list *list, pid_t process) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].id == process) {
            return true;
        }
    }
    return false;
}

bool process_is_stopped(pid_t process) {
    struct process_info info;
    return process_table_self() == getpid() && process_table_find(process, &info) && info.is_stopped;
}

bool process_has_children(void) {
    siginfo_t ignored;
    return waitid(P_ALL, 0, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0;
}

static void add_to_table(void *table, const struct process_info *process) {
    process_list_add(table, process);
}

/* Appends the children of `parent`, which is an ID of the table. */
static void add_children(struct process_list *tree, const struct process_list *table, pid_t parent,
                         const struct process_list *except) {
    for (size_t i = 0; i < table->count; i++) {
        const struct process_info *process = &table->items[i];
        if (process->parent == parent && !process_list_has(except, process_table_translate(process->id))) {
            process_list_add(tree, process);
        }
    }
}

struct process_list process_tree_list(const struct tree_filter *filter) {
    struct process_list table = {}, tree = {}, found = {};
    const pid_t self = process_table_self();
    if (self == 0 || !process_has_children()) {
        return found;
    }
    process_table_each(add_to_table, &table);
    add_children(&tree, &table, self, &filter->strangers);
    /* The table is not read atomically, so reused IDs could form a cycle. */
    for (size_t i = 0; i < tree.count && i < table.count; i++) {
        struct process_info process = tree.items[i];
        add_children(&tree, &table, process.id, &(struct process_list){});
        process.id = process_table_translate(process.id);
        process.parent = process_table_translate(process.parent);
        const bool is_in_group = filter->group == 0 || getpgid(process.id) == filter->group;
        if (process.id != 0 && process.id != filter->guard && is_in_group) {
            process_list_add(&found, &process);
        }
    }
    free(table.items);
    free(tree.items);
    return found;
}

/* Parents die first, so that no script goes on to its next command. A process can fork until it gets its signal, so the
 * search repeats. Even a zombie may have forked during the search, but only our own zombies are sure to disappear. */
void process_tree_kill(const struct tree_filter *filter, void (*reap)(void)) {
    for (bool must_repeat = true; must_repeat;) {
        const struct process_list tree = process_tree_list(filter);
        must_repeat = false;
        for (size_t i = 0; i < tree.count; i++) {
            const struct process_info *process = &tree.items[i];
            if (process->is_zombie ? process->parent == getpid() : kill(process->id, SIGKILL) == 0) {
                must_repeat = true;
            }
        }
        free(tree.items);
        if (must_repeat) {
            (void)poll(NULL, 0, KILL_PAUSE_MS);
        }
        reap();
    }
}
