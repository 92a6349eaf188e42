/* The node's snapshot file. Writes run on libuv's thread pool, one at a time. */
#ifndef SELKIE_UV_SNAPSHOT_FILE_H
#define SELKIE_UV_SNAPSHOT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

struct selkie_uv_inner;

struct snapshot_content {
    void *bytes; /* NULL: none */
    size_t size;
};

struct snapshot_file {
    char *path; /* NULL: there is no file */
    uv_work_t work;
    struct snapshot_content writing; /* owned by the worker thread while `busy` */
    struct snapshot_content next;    /* the next content to write */
    bool busy;
    int error;                           /* the libuv error of the last write, or 0 */
    uint64_t errors;                     /* number of failed writes */
    bool is_in_place, in_place_reported; /* the last write was in place; see selkie/file.h */
    int reported;                        /* the last logged error, or 0 after a successful write */
};

/* Reads the whole file; a missing file counts as empty. Returns 0 or a libuv error. The caller frees the bytes. */
int snapshot_file_read(const char *path, struct snapshot_content *content);

/* Copies the bytes, and writes them asynchronously. */
void snapshot_file_store(struct selkie_uv_inner *inner, const void *bytes, size_t size);

#endif
