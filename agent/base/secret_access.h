/* Who can read a file with a secret. Writers remove the access of others, and leave the group's. Where they cannot, and
 * wherever a secret is only read, a warning is all: images and mounts often have secrets that everybody can read. */
#ifndef SELKIE_AGENT_BASE_SECRET_ACCESS_H
#define SELKIE_AGENT_BASE_SECRET_ACCESS_H

#include "agent/base/log.h"

#include <stdbool.h>

/* Returns true if all users of this machine can read a regular file. */
bool secret_access_is_public(const char *path);

/* Warns if the file is public. Call it for each secret that is read, and after selkie_file_save. A command passes NULL
 * as `log`, for standard error. */
void secret_access_warn(const struct log *log, const char *path);

/* Call it before a command writes a secret to a descriptor, which may also be a pipe or a terminal. */
void secret_access_restrict(int descriptor, const char *name);

#endif
