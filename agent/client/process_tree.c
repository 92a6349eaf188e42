#include "agent/client/process_tree.h"

#include "cli/memory.h"

#include <dirent.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { STOP_MS = 200, STAT_SIZE = 128 /* enough for the fields up to the parent */ };

struct process_stat {
    char state; /* as in ps */
    pid_t parent;
};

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

pid_t *process_tree_freeze(pid_t root, size_t *count) {
    size_t capacity = 0;
    pid_t *tree = memory_for_one_more(NULL, 0, &capacity, sizeof *tree);
    tree[0] = root;
    *count = 1;
    DIR *processes = is_proc_ours() ? opendir("/proc") : NULL;
    if (processes == NULL) {
        return tree;
    }
    for (size_t i = 0; i < *count; i++) {
        freeze(tree[i]);
        rewinddir(processes);
        for (const struct dirent *entry; (entry = readdir(processes)) != NULL;) {
            pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
            struct process_stat stat;
            if (process > 0 && read_stat(process, &stat) && stat.parent == tree[i]) {
                tree = memory_for_one_more(tree, *count, &capacity, sizeof *tree);
                tree[(*count)++] = process;
            }
        }
    }
    (void)closedir(processes);
    return tree;
}
