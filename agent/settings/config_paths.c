#include "agent/settings/config_paths.h"

#include "cli/memory.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define SUFFIX ".conf"

static void add_file(struct config_paths *paths, const char *path, const struct stat *about, bool is_in_directory) {
    for (size_t i = 0; i < paths->count; i++) {
        if (paths->items[i].device == about->st_dev && paths->items[i].inode == about->st_ino) {
            return;
        }
    }
    paths->items = memory_for_one_more(paths->items, paths->count, &paths->capacity, sizeof *paths->items);
    paths->items[paths->count++] =
        (struct config_path){memory_copy(path), is_in_directory, about->st_dev, about->st_ino};
}

/* ---- Directories ---- */

/* Editors, and Kubernetes in a mounted ConfigMap, keep their own files under hidden names. */
static int is_visible(const struct dirent *entry) {
    return entry->d_name[0] != '.';
}

/* Not alphasort: the order must not depend on the locale. */
static int compare_names(const struct dirent **a, const struct dirent **b) {
    return strcmp((*a)->d_name, (*b)->d_name);
}

static bool has_suffix(const char *path) {
    size_t length = strlen(path);
    return length > strlen(SUFFIX) && strcmp(path + length - strlen(SUFFIX), SUFFIX) == 0;
}

/* Only regular files are read, since a FIFO would block the agent in a reload. */
static bool add_entry(struct config_paths *paths, const char *path, struct origins *origins, struct error *error) {
    struct stat about;
    struct error message;
    bool is_wanted = has_suffix(path);
    if (is_wanted && stat(path, &about) != 0) {
        return error_set(error, "%s: %s", path, strerror(errno));
    }
    if (is_wanted && S_ISREG(about.st_mode)) {
        add_file(paths, path, &about, true);
    } else {
        error_set(&message, "%s is skipped: only files named *" SUFFIX " are read", path);
        origins_add_notice(origins, SELKIE_LOG_WARNING, &message);
    }
    return true;
}

static bool add_directory(struct config_paths *paths, const char *directory, struct origins *origins,
                          struct error *error) {
    struct dirent **entries;
    int count = scandir(directory, &entries, is_visible, compare_names);
    if (count < 0) {
        return error_set(error, "%s: %s", directory, strerror(errno));
    }
    const char *separator = directory[strlen(directory) - 1] == '/' ? "" : "/";
    bool good = true;
    for (int i = 0; i < count; i++) {
        size_t size = strlen(directory) + strlen(entries[i]->d_name) + sizeof "/";
        char *path = memory_resize(NULL, size, 1);
        snprintf(path, size, "%s%s%s", directory, separator, entries[i]->d_name);
        good = good && add_entry(paths, path, origins, error);
        free(path);
        free(entries[i]);
    }
    free(entries);
    return good;
}

/* ---- The list ---- */

bool config_paths_add(struct config_paths *paths, const char *path, struct origins *origins, struct error *error) {
    struct stat about;
    bool is_standard_input = strcmp(path, "-") == 0;
    if ((is_standard_input ? fstat(fileno(stdin), &about) : stat(path, &about)) != 0) {
        return error_set(error, "%s: %s", path, strerror(errno));
    }
    if (S_ISDIR(about.st_mode) && !is_standard_input) {
        return add_directory(paths, path, origins, error);
    }
    add_file(paths, path, &about, false);
    return true;
}

void config_paths_free(struct config_paths *paths) {
    for (size_t i = 0; i < paths->count; i++) {
        free(paths->items[i].text);
    }
    free(paths->items);
    *paths = (struct config_paths){.count = 0};
}
