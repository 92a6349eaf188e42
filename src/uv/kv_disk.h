/* The system calls for the file of the key-value store. They block. Functions that return int return 0 or a libuv
 * error. */
#ifndef SELKIE_UV_KV_DISK_H
#define SELKIE_UV_KV_DISK_H

#include "selkie/node.h"

#include "platform/file_info.h"
#include "uv/file_content.h"

enum { KV_PATH_SIZE = 4096, KV_COPIES_MAX = 1000 };

struct kv_disk {
    char *path;               /* absolute, and without symbolic links. NULL: not open */
    int lock;                 /* of PATH.lock. The file itself cannot hold the lock, because rewrites replace it */
    struct file_info current; /* the file, as it was after the latest write */
    struct file_info rewrite; /* the same for PATH.new, while a rewrite is in progress */
};

/* Creates an empty file if there is none, and locks it. UV_EBUSY: another node has the lock. */
int kv_disk_open(struct kv_disk *disk, const char *path);
void kv_disk_close(struct kv_disk *disk);

/* For a file that turns out not to be ours: leaves no lock file next to it. */
void kv_disk_remove_lock(const struct kv_disk *disk);

/* Removes the access of others if it can, because values may be secrets. */
void kv_disk_restrict(const struct kv_disk *disk);

/* Writes the path of a copy of the file. Copies with the same suffix count from 1 to KV_COPIES_MAX. */
void kv_disk_copy_path(const struct kv_disk *disk, const char *suffix, unsigned number, char path[KV_PATH_SIZE]);

/* Keeps the file, which has this content, under the first such path that is free, and writes that path to `copy`. */
int kv_disk_keep_copy(const struct kv_disk *disk, const struct file_content *content, const char *suffix,
                      char copy[KV_PATH_SIZE]);

/* Carries out a write of the node. */
int kv_disk_write(struct kv_disk *disk, const struct selkie_kv_write *write);

/* Describes an error of kv_disk_write. */
const char *kv_disk_strerror(int error);

#endif
