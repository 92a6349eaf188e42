/* The file of revocations, with one line each. It only grows. A thread does all I/O after the start. The node
 * wants the result at once, so the loop waits a moment for it. If the disk is slower, the node asks again later.
 *
 * Processes that share a credential share the file. Each appends the lines that it misses there, so a line may repeat.
 *
 * A file_writer would not do: it reports only through the loop, and cannot start again before the loop has run. */
#ifndef SELKIE_UV_REVOCATION_FILE_H
#define SELKIE_UV_REVOCATION_FILE_H

#include "selkie/node.h"

#include "platform/file_info.h"

struct selkie_uv_inner;

struct revocation_job;

struct revocation_lines {
    char *text; /* NULL: none */
    size_t size, capacity;
};

struct revocation_file {
    char *path;                      /* NULL: there is no file */
    bool is_default;                 /* the program has not chosen the path */
    int error;                       /* the libuv error of the last job, or 0 */
    bool is_in_batch;                /* a batch is the lines up to one without has_more */
    struct revocation_lines pending; /* not on disk yet. The node forgets them if it stops trusting their authority */
    bool is_applying;                /* the node is being given lines that the file has, or that are pending */
    bool must_compare;               /* the file may lack other lines too, so the next job gets all of them */
    struct revocation_job *job;      /* NULL: none is running */
    struct file_info complete;       /* the file when it last had all revocations */
    uint64_t check_after_ms;
};

/* Sets *text to the lines, which the caller frees, or to NULL if the file does not exist. Returns 0 or a libuv
 * error. */
int revocation_file_load(const char *path, char **text);

/* Implements selkie_uv_revocations_load. */
int revocation_file_apply(struct selkie_uv_inner *inner, const char *path);

/* Returns the path of the file beside a credential, which the caller frees, or NULL if memory is short. */
char *revocation_file_default_path(const char *credential_file);

/* Logs what is wrong with the file at the node's start. `read_error` is the result of revocation_file_load. */
void revocation_file_report(const struct selkie_uv_inner *inner, int read_error);

/* If somebody has deleted or changed the file, appends the revocations that it lacks. Returns 0 or a libuv error. */
int revocation_file_status(struct selkie_uv_inner *inner);

/* The same, but waits for the disk however long it takes. */
int revocation_file_flush(struct selkie_uv_inner *inner);

/* Continues after a slow write, and checks the file every few seconds. */
void revocation_file_poll(struct selkie_uv_inner *inner);

/* Implements host.revoked. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation);

#endif
