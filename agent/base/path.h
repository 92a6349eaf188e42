/* Paths of files that may not exist yet. */
#ifndef SELKIE_AGENT_BASE_PATH_H
#define SELKIE_AGENT_BASE_PATH_H

#include "agent/base/text_list.h"

/* Returns the path of the file that would be written, without symbolic links. If its directory is missing, the result
 * may be relative. The caller frees it. */
char *path_resolve(const char *path);

/* The caller frees the result. */
char *path_with_suffix(const char *path, const char *suffix);

bool path_has_suffix(const char *path, const char *suffix);

/* Appends the paths of the entries of a directory, sorted by name. Returns 0 or an errno. Editors, and Kubernetes in a
 * mounted ConfigMap, keep their own files under hidden names. These include "." and "..". */
int path_list_directory(const char *directory, bool with_hidden, struct text_list *paths);

#endif
