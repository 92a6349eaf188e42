#include "uv/file_content.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

/* Reads up to `size` bytes. The file may shrink during the read. */
static int read_fully(int file, size_t size, struct file_content *content) {
    content->bytes = malloc(size + 1);
    if (content->bytes == NULL) {
        return UV_ENOMEM;
    }
    ssize_t count = 1;
    while (content->size < size && count > 0) {
        count = read(file, (char *)content->bytes + content->size, size - content->size);
        content->size += count > 0 ? (size_t)count : 0;
    }
    return count < 0 ? -errno : 0;
}

static int read_open(int file, size_t size_max, struct file_content *content) {
    struct stat info;
    if (fstat(file, &info) != 0) {
        return -errno;
    }
    if (!S_ISREG(info.st_mode)) {
        return S_ISDIR(info.st_mode) ? UV_EISDIR : UV_EINVAL;
    }
    return (uint64_t)info.st_size <= size_max ? read_fully(file, (size_t)info.st_size, content) : UV_EFBIG;
}

int file_content_read(const char *path, size_t size_max, struct file_content *content) {
    *content = (struct file_content){NULL, 0};
    int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* do not block on a FIFO */
    if (file < 0) {
        return errno == ENOENT ? 0 : -errno;
    }
    int error = read_open(file, size_max, content);
    close(file);
    if (error != 0) {
        free(content->bytes);
        *content = (struct file_content){NULL, 0};
    }
    return error;
}
