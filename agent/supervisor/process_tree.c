#include "agent/supervisor/process_tree.h"

#include "cli/memory.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { STOP_MS = 200, STAT_SIZE = 128 /* enough for the fields up to the parent */ };

struct process_stat {
    char state; /* as in ps */
    pid_t parent;
};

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

/* A /proc of another PID namespace describes strangers. */
static bool is_proc_ours(void) {
    char self[sizeof "4294967295"] = "";
    return readlink("/proc/self", self, sizeof self - 1) > 0 && strtol(self, NULL, 10) == getpid();
}

/* The format is "PID (NAME) STATE PARENT ...", and the name can contain any character. */
static bool read_stat(pid_t process, struct process_stat *stat) {
    char path[sizeof "/proc/-2147483648/stat"], text[STAT_SIZE];
    snprintf(path, sizeof path, "/proc/%d/stat", (int)process);
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return false;
    }
    text[fread(text, 1, sizeof text - 1, file)] = '\0';
    (void)fclose(file);
    const char *name_end = strrchr(text, ')');
    if (name_end == NULL || strlen(name_end) < strlen(") S 1")) {
        return false;
    }
    *stat = (struct process_stat){.state = name_end[2], .parent = (pid_t)strtol(name_end + 3, NULL, 10)};
    return true;
}

bool process_is_stopped(pid_t process) {
    struct process_stat stat;
    return is_proc_ours() && read_stat(process, &stat) && (stat.state == 'T' || stat.state == 't');
}

/* A process completes a fork that it has begun before it stops. One that waits for a disk may not stop for long. */
static void freeze(pid_t process) {
    struct process_stat stat;
    if (kill(process, SIGSTOP) != 0) {
        return;
    }
    for (int ms = 0; ms < STOP_MS && read_stat(process, &stat) && strchr("TtZ", stat.state) == NULL; ms++) {
        (void)poll(NULL, 0, 1);
    }
}

/* The kernel knows the children of this process, so a /proc of another PID namespace can hide one but not add one. */
static bool is_child(pid_t process, pid_t parent) {
    siginfo_t ignored;
    struct process_stat stat;
    if (parent == getpid()) {
        return waitid(P_PID, (id_t)process, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0;
    }
    return read_stat(process, &stat) && stat.parent == parent;
}

static void add_children(struct process_list *list, pid_t parent) {
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(processes)) != NULL;) {
        pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
        if (process > 0 && is_child(process, parent)) {
            process_list_add(list, process);
        }
    }
    (void)closedir(processes);
}

struct process_list process_list_children(void) {
    struct process_list children = {.count = 0};
    add_children(&children, getpid());
    return children;
}

void process_list_add_descendants(struct process_list *list) {
    for (size_t i = 0; i < list->count && is_proc_ours(); i++) {
        add_children(list, list->pids[i]);
    }
}

void process_list_freeze_descendants(struct process_list *list) {
    for (size_t i = 0; i < list->count && is_proc_ours(); i++) {
        freeze(list->pids[i]);
        add_children(list, list->pids[i]);
    }
}
