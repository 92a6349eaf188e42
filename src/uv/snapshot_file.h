/* The node's snapshot file. Writes run in the background, one at a time. */
#ifndef SELKIE_UV_SNAPSHOT_FILE_H
#define SELKIE_UV_SNAPSHOT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "uv/background.h"
#include "uv/file_content.h"

enum { SNAPSHOT_FILE_MAX = 1 << 20 }; /* a snapshot is much smaller */

struct selkie_uv_inner;

struct snapshot_file {
    char *path; /* NULL: there is no file */
    struct file_writer writer;
    struct file_content writing; /* owned by the writer's thread while `busy` */
    struct file_content next;    /* the next content to write */
    bool busy;
    bool is_foreign;                     /* the path has another file, which is never overwritten */
    int error;                           /* the libuv error of the last write, or 0 */
    uint64_t errors;                     /* number of failed writes */
    bool is_in_place, in_place_reported; /* the last write was in place; see selkie/file.h */
    int reported;                        /* the last logged error, or 0 after a successful write */
};

/* Reads the snapshot of the previous run. The content is empty if there is none. Returns 0 or a libuv error. */
int snapshot_file_load(struct selkie_uv_inner *inner, struct file_content *content);

/* Call one of them at the end of selkie_uv_start: after success, or after failure. */
void snapshot_file_write_next(struct selkie_uv_inner *inner);
void snapshot_file_abandon(struct selkie_uv_inner *inner);

/* Copies the bytes, and writes them asynchronously. */
void snapshot_file_store(struct selkie_uv_inner *inner, const void *bytes, size_t size);

#endif
