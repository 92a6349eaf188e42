/* Paths of files that may not exist yet. */
#ifndef SELKIE_AGENT_BASE_PATH_H
#define SELKIE_AGENT_BASE_PATH_H

/* Returns the path of the file that would be written, without symbolic links. If its directory is missing, the result
 * may be relative. The caller frees it. */
char *path_resolve(const char *path);

/* The caller frees the result. */
char *path_with_suffix(const char *path, const char *suffix);

#endif
