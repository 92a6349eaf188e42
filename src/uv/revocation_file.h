/* The file of revocations, with one line each. It only grows. Revocations are rare, and the node needs the result at
 * once, so writes block the loop. */
#ifndef SELKIE_UV_REVOCATION_FILE_H
#define SELKIE_UV_REVOCATION_FILE_H

#include "selkie/node.h"

#include "platform/file_info.h"

struct selkie_uv_inner;

struct revocation_file {
    char *path; /* NULL: there is no file */
    int error;  /* the libuv error of the last batch, or 0. A batch is the lines up to one without has_more */
    bool is_in_batch;
    int batch_error;
    uint64_t size_before_batch;
    bool is_comparing;         /* the file may lack earlier lines, so this batch ends with a comparison */
    struct file_info complete; /* the file when it last had all revocations */
    uint64_t check_after_ms;
};

/* Sets *text to the lines, which the caller frees, or to NULL if the file does not exist. Returns 0 or a libuv
 * error. */
int revocation_file_load(const char *path, char **text);

/* Logs the file and the remedy if the node has found damaged lines at its start. */
void revocation_file_report_damage(const struct selkie_uv_inner *inner);

/* If somebody has deleted or changed the file, appends the revocations that it lacks. */
void revocation_file_restore(struct selkie_uv_inner *inner);

/* The same, but at most every few seconds. */
void revocation_file_poll(struct selkie_uv_inner *inner);

/* Implements host.revoked. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation);

#endif
