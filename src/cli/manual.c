/* The prefix can be chosen after the build, so the manual is found relative to the running program. */
#define _XOPEN_SOURCE 700 /* for realpath */
#include "cli/manual.h"

#include "cli/memory.h"
#include "cli/other_program.h"

#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool find_beside_program(char directory[PATH_MAX]) {
    char program[PATH_MAX], path[PATH_MAX];
    other_program_find_own_path(program);
    if (program[0] == '\0') {
        return false;
    }
    const int length = snprintf(path, sizeof path, "%s/%s", dirname(program), SELKIE_MANUAL_FROM_PROGRAM);
    return length < (int)sizeof path && realpath(path, directory) != NULL;
}

const char *manual_directory(void) {
    static char directory[PATH_MAX];
    if (directory[0] == '\0' && !find_beside_program(directory)) {
        snprintf(directory, sizeof directory, "%s", SELKIE_MANUAL_INSTALLED_IN);
    }
    return directory;
}

static bool names_page(const char *word) {
    return strncmp(word, "docs/", strlen("docs/")) == 0 || strncmp(word, "lab/docs/", strlen("lab/docs/")) == 0;
}

char *manual_locate(const char *text) {
    char *located = memory_copy("");
    while (*text != '\0') {
        size_t length = strcspn(text, " \n");
        length += strspn(text + length, " \n");
        if (names_page(text)) {
            memory_append(&located, "", manual_directory());
            memory_append(&located, "", "/");
        }
        char *word = memory_copy_part(text, length);
        memory_append(&located, "", word);
        free(word);
        text += length;
    }
    return located;
}
