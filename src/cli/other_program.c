#define _XOPEN_SOURCE 700 /* for realpath */
#include "cli/other_program.h"

#include "cli/platform/processes.h"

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

static const char *started_as = "";

void other_program_record_start(const char *first_argument) {
    started_as = first_argument != NULL ? first_argument : "";
}

/* A program that was started without a slash is in PATH, which other_program_become searches anyway. */
void other_program_find_own_path(char path[PATH_MAX]) {
    process_own_path(path, PATH_MAX);
    if (path[0] == '\0' && strchr(started_as, '/') != NULL && realpath(started_as, path) == NULL) {
        path[0] = '\0';
    }
}

int other_program_become(const char *name, char **argv) {
    char own_path[PATH_MAX], argument[NAME_MAX];
    snprintf(argument, sizeof argument, "%s", name);
    argv[0] = argument;
    other_program_find_own_path(own_path);
    if (own_path[0] != '\0') {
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
