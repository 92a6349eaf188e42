/* Runs the node's writes to the file of the key-value store in the background. The node decides what to write and
 * when, waits for each write before the next, and retries and logs after a failure. */
#ifndef SELKIE_UV_KV_STORAGE_H
#define SELKIE_UV_KV_STORAGE_H

#include "base/list.h"
#include "uv/background.h"
#include "uv/kv_disk.h"

struct selkie_uv_inner;

struct kv_storage {
    struct kv_disk disk; /* the writer's thread changes its descriptions of files while there is a job */
    struct file_writer writer;
    struct list jobs;   /* the first is being written. There are others only while the handle closes */
    bool is_incomplete; /* while closing: a write is missing, so later writes would leave a gap */
};

/* Call one of them at the end of selkie_uv_start: after success, or after failure. */
void kv_storage_run(struct selkie_uv_inner *inner);
void kv_storage_abandon(struct selkie_uv_inner *inner);

/* For host.kv_write. */
void kv_storage_write(void *ctx, const struct selkie_kv_write *write);

/* Queues what the file still lacks. Call it directly before the node is freed. */
void kv_storage_drain(struct selkie_uv_inner *inner);

#endif
