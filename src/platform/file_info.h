/* What the system knows of a file (files.h). */
#ifndef SELKIE_PLATFORM_FILE_INFO_H
#define SELKIE_PLATFORM_FILE_INFO_H

#include <stdbool.h>
#include <stdint.h>

enum file_kind { FILE_KIND_OTHER, FILE_KIND_REGULAR, FILE_KIND_DIRECTORY };

struct file_info {
    enum file_kind kind;
    uint64_t device, inode;
    uint64_t size;
    uint64_t link_count;
    int64_t modified;            /* in the system's unit */
    uint32_t owner, group, mode; /* 0 on Windows */
};

static inline bool file_is_same(const struct file_info *a, const struct file_info *b) {
    return a->inode == b->inode && a->device == b->device;
}

#endif
