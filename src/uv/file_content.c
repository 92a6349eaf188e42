#define _GNU_SOURCE /* for the platform layer */

#include "uv/file_content.h"

#include <stdlib.h>
#include <uv.h>

#include "platform/files.h"

static int read_open(int file, size_t size_max, struct file_content *content) {
    struct file_info info;
    const int error = file_describe(file, &info);
    if (error != 0) {
        return error;
    }
    if (info.kind != FILE_KIND_REGULAR) {
        return info.kind == FILE_KIND_DIRECTORY ? UV_EISDIR : UV_EINVAL;
    }
    if (info.size > size_max) {
        return UV_EFBIG;
    }
    content->bytes = malloc((size_t)info.size + 1);
    return content->bytes != NULL ? file_read(file, content->bytes, (size_t)info.size, &content->size) : UV_ENOMEM;
}

int file_content_read(const char *path, size_t size_max, struct file_content *content) {
    *content = (struct file_content){NULL, 0};
    const int file = file_open(path, OPEN_READ);
    if (file < 0) {
        return file == UV_ENOENT ? 0 : file;
    }
    const int error = read_open(file, size_max, content);
    (void)file_close(file);
    if (error != 0) {
        free(content->bytes);
        *content = (struct file_content){NULL, 0};
    }
    return error;
}
