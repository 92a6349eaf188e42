/* The file of revocations, with one line each. It only grows. Revocations are rare, and the node needs the result at
 * once, so writes block the loop. */
#ifndef SELKIE_UV_REVOCATION_FILE_H
#define SELKIE_UV_REVOCATION_FILE_H

#include "selkie/uv.h"

struct selkie_uv_inner;

struct revocation_file {
    char *path; /* NULL: there is no file */
    int error;  /* the libuv error of a write since which the file lacks lines, or 0 */
    uv_timer_t retry;
};

/* Sets *text to the lines, which the caller frees, or to NULL if the file does not exist. Returns 0 or a libuv
 * error. */
int revocation_file_load(const char *path, char **text);

/* Implements host.revoked. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation);

#endif
