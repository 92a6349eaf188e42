#define _POSIX_C_SOURCE 200809L
#include "scratch.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char directory[40];

int scratch_enter(void **state) {
    (void)state;
    snprintf(directory, sizeof directory, "/tmp/selkie-scratch-XXXXXX");
    return mkdtemp(directory) != NULL ? chdir(directory) : -1;
}

int scratch_leave(void **state) {
    (void)state;
    DIR *names = opendir(directory);
    if (names == NULL) {
        return -1;
    }
    for (const struct dirent *name; (name = readdir(names)) != NULL;) {
        (void)unlinkat(dirfd(names), name->d_name, 0);
    }
    (void)closedir(names);
    return chdir("/") == 0 ? rmdir(directory) : -1;
}

const char *scratch_address(void) {
    static char text[40];
    const unsigned id = (unsigned)getpid();
    snprintf(text, sizeof text, "127.%u.%u.%u:20000", 64 | (id >> 16 & 63), id >> 8 & 255, id & 255);
    return text;
}
