#define _XOPEN_SOURCE 700 /* for realpath */

#include "agent/base/path.h"

#include "cli/memory.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { LINKS_MAX = 40 };

char *path_with_suffix(const char *path, const char *suffix) {
    const size_t size = strlen(path) + strlen(suffix) + 1;
    char *joined = memory_resize(NULL, size, 1);
    snprintf(joined, size, "%s%s", path, suffix);
    return joined;
}

static const char *file_name(const char *path) {
    const char *slash = strrchr(path, '/');
    return slash != NULL ? slash + 1 : path;
}

/* With its slash, or empty. */
static char *copy_directory(const char *path) {
    return memory_copy_part(path, (size_t)(file_name(path) - path));
}

static char *follow_links(const char *path) {
    char link[PATH_MAX], *target = memory_copy(path);
    ssize_t size;
    for (unsigned i = 0; i < LINKS_MAX && (size = readlink(target, link, sizeof link - 1)) > 0; i++) {
        link[size] = '\0';
        char *directory = copy_directory(target);
        free(target);
        target = path_with_suffix(link[0] == '/' ? "" : directory, link);
        free(directory);
    }
    return target;
}

char *path_resolve(const char *path) {
    char real[PATH_MAX], *target = follow_links(path), *directory = copy_directory(target);
    const bool has_directory = realpath(directory[0] != '\0' ? directory : ".", real) != NULL;
    free(directory);
    if (!has_directory) {
        return target;
    }
    directory = path_with_suffix(real, strcmp(real, "/") != 0 ? "/" : "");
    char *resolved = path_with_suffix(directory, file_name(target));
    free(directory);
    free(target);
    return resolved;
}

bool path_has_suffix(const char *path, const char *suffix) {
    const size_t length = strlen(path);
    return length > strlen(suffix) && strcmp(path + length - strlen(suffix), suffix) == 0;
}

static int is_visible(const struct dirent *entry) {
    return entry->d_name[0] != '.';
}

/* Not alphasort: the order must not depend on the locale. */
static int compare_names(const struct dirent **a, const struct dirent **b) {
    return strcmp((*a)->d_name, (*b)->d_name);
}

int path_list_directory(const char *directory, bool with_hidden, struct text_list *paths) {
    struct dirent **entries;
    const int count = scandir(directory, &entries, with_hidden ? NULL : is_visible, compare_names);
    if (count < 0) {
        return errno;
    }
    for (int i = 0; i < count; i++) {
        char *path = memory_copy(directory);
        memory_append(&path, directory[strlen(directory) - 1] == '/' ? "" : "/", entries[i]->d_name);
        text_list_add(paths, path);
        free(path);
        free(entries[i]);
    }
    free(entries);
    return 0;
}
