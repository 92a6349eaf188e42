/* Turns the values of --config into the files to read. A directory stands for its *.conf files, sorted by name. */
#ifndef SELKIE_AGENT_SETTINGS_CONFIG_PATHS_H
#define SELKIE_AGENT_SETTINGS_CONFIG_PATHS_H

#include "agent/settings/origins.h"

#include <sys/types.h>

struct config_path {
    char *text;
    bool is_in_directory;
    dev_t device;
    ino_t inode;
};

/* Starts zeroed. */
struct config_paths {
    struct config_path *items;
    size_t count, capacity;
};

/* Appends a file, or the files of a directory. Each entry of the directory that is skipped gets a notice, unless it is
 * hidden. A file that is in the list already is not added again, because each of its handlers would run twice. */
bool config_paths_add(struct config_paths *paths, const char *path, struct origins *origins, struct error *error);

void config_paths_free(struct config_paths *paths);

#endif
