/* Reads a whole file into memory. It blocks, so on the loop only selkie_uv_start and selkie_uv_kv_merge use it. */
#ifndef SELKIE_UV_FILE_CONTENT_H
#define SELKIE_UV_FILE_CONTENT_H

#include <stddef.h>

struct file_content {
    void *bytes; /* NULL: none */
    size_t size;
};

/* A missing file has no bytes. Returns 0 or a libuv error. The caller frees the bytes, which have space
 * for a final zero. */
int file_content_read(const char *path, size_t size_max, struct file_content *content);

#endif
