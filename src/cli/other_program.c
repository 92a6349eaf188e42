#include "cli/other_program.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Returns only if the program is not in this directory. */
static void exec_from_directory(const char *directory, char **argv) {
    char path[PATH_MAX];
    if (snprintf(path, sizeof path, "%s/%s", directory, argv[0]) < (int)sizeof path) {
        execv(path, argv);
    }
}

int other_program_become(const char *name, char **argv) {
    char own_path[PATH_MAX] = "", argument[NAME_MAX];
    snprintf(argument, sizeof argument, "%s", name);
    argv[0] = argument;
    if (readlink("/proc/self/exe", own_path, sizeof own_path - 1) > 0) {
        exec_from_directory(dirname(own_path), argv);
    }
    exec_from_directory(SELKIE_INSTALLED_IN, argv);
    execvp(name, argv);
    if (errno == ENOENT) {
        fprintf(stderr, "selkie: this command is the program %s, which is not installed\n", name);
    } else {
        fprintf(stderr, "selkie: %s: %s\n", name, strerror(errno));
    }
    return EXIT_FAILURE;
}
