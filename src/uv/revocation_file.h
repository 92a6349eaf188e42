/* The file of revocations, with one line each. It only grows. Revocations are rare, and the node needs the result at
 * once, so writes block the loop. */
#ifndef SELKIE_UV_REVOCATION_FILE_H
#define SELKIE_UV_REVOCATION_FILE_H

#include <sys/types.h>

#include "selkie/node.h"

struct selkie_uv_inner;

struct revocation_file {
    char *path; /* NULL: there is no file */
    int error;  /* the libuv error of the last batch, or 0. A batch is the lines up to one without has_more */
    bool is_in_batch;
    int batch_error;
    off_t size_before_batch;
};

/* Sets *text to the lines, which the caller frees, or to NULL if the file does not exist. Returns 0 or a libuv
 * error. */
int revocation_file_load(const char *path, char **text);

/* Implements host.revoked. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation);

#endif
