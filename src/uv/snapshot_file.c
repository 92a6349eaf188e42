#include "uv/snapshot_file.h"

#include <stdlib.h>
#include <string.h>

#include "selkie/file.h"
#include "uv/inner.h"

enum { RETRY_MS = 10000 }; /* delay after a failed write */

/* ---- Loading ---- */

/* A damaged snapshot still begins like one (P33.1), or a power failure has left it full of zeros. */
static bool may_be_snapshot(const struct file_content *content) {
    static const char magic[] = "selkie"; /* with its NUL */
    const char *bytes = content->bytes;
    size_t zeros = 0;
    while (zeros < content->size && bytes[zeros] == 0) {
        zeros++;
    }
    return zeros == content->size || (content->size >= sizeof magic && memcmp(bytes, magic, sizeof magic) == 0);
}

int snapshot_file_load(struct selkie_uv_inner *inner, struct file_content *content) {
    struct snapshot_file *file = &inner->snapshot;
    const int error = file_content_read(file->path, SNAPSHOT_FILE_MAX, content);
    if (error != 0 && error != UV_EFBIG) {
        return error;
    }
    file->is_foreign = error == UV_EFBIG || !may_be_snapshot(content);
    if (file->is_foreign) {
        content->size = 0;
        inner_log(inner, SELKIE_LOG_ERROR,
                  "%s is not a snapshot, so it is left as it is, and no snapshot is kept: choose another path, or move "
                  "the file away, and restart",
                  file->path);
    } else if (content->bytes != NULL && content->size == 0) {
        inner_log(inner, SELKIE_LOG_WARNING,
                  "the snapshot %s is empty: the members, drains and maintenance of any earlier run are forgotten",
                  file->path);
    }
    return 0;
}

/* ---- Writing, on the writer's thread ---- */

static void write_snapshot(struct selkie_uv_inner *inner) {
    struct snapshot_file *file = &inner->snapshot;
    file->error = selkie_file_save(file->path, file->writing.bytes, file->writing.size, &file->is_in_place);
}

/* ---- On the loop thread ---- */

static void on_retry(uv_timer_t *timer) {
    snapshot_file_write_next(timer->data);
}

/* Logs only changes, because the disk may stay full for days. */
static void log_result(struct selkie_uv_inner *inner, int error) {
    struct snapshot_file *file = &inner->snapshot;
    if (error != 0 && error != file->reported) {
        inner_log(inner, SELKIE_LOG_ERROR, "cannot write the snapshot %s: %s; trying again every %d s", file->path,
                  uv_strerror(error), RETRY_MS / 1000);
    } else if (error == 0 && file->reported != 0) {
        inner_log(inner, SELKIE_LOG_INFO, "the snapshot %s is written again", file->path);
    }
    file->reported = error;
    if (error == 0 && file->is_in_place && !file->in_place_reported) {
        inner_log(
            inner, SELKIE_LOG_WARNING,
            "the snapshot %s is written in place, because it cannot be renamed over: a power failure can damage it",
            file->path);
        file->in_place_reported = true;
    }
}

/* Schedules a retry with the same content, unless a newer snapshot replaces it. */
static void keep_for_retry(struct selkie_uv_inner *inner) {
    struct snapshot_file *file = &inner->snapshot;
    if (file->next.bytes == NULL) {
        file->next = file->writing;
        file->writing = (struct file_content){NULL, 0};
    }
    (void)uv_timer_start(&inner->retry, on_retry, RETRY_MS, 0);
}

/* A failed write is confirmed too: a full disk must not keep the cluster from electing a leader. */
static void confirm_store(const struct selkie_uv_inner *inner) {
    if (!inner->closing && inner->handle->node != NULL) {
        selkie_node_stored(inner->handle->node);
    }
}

static void on_written(struct selkie_uv_inner *inner) {
    struct snapshot_file *file = &inner->snapshot;
    int error = file->error;
    file->busy = false;
    file->errors += error != 0;
    log_result(inner, error);
    bool was_latest = file->next.bytes == NULL, is_retried = error != 0 && !inner->closing;
    if (is_retried) {
        keep_for_retry(inner);
    }
    free(file->writing.bytes);
    file->writing = (struct file_content){NULL, 0};
    if (!is_retried) {
        snapshot_file_write_next(inner);
    }
    if (was_latest || error != 0) {
        confirm_store(inner);
    }
    inner_finish_close(inner);
}

void snapshot_file_write_next(struct selkie_uv_inner *inner) {
    struct snapshot_file *file = &inner->snapshot;
    if (!inner->has_started || file->busy || file->next.bytes == NULL) {
        return;
    }
    file->writing = file->next;
    file->next = (struct file_content){NULL, 0};
    file->busy = true;
    file_writer_start(&file->writer, inner, write_snapshot, on_written);
}

void snapshot_file_abandon(struct selkie_uv_inner *inner) {
    struct snapshot_file *file = &inner->snapshot;
    free(file->next.bytes);
    file->next = (struct file_content){NULL, 0};
    file->is_foreign = false;
}

void snapshot_file_store(struct selkie_uv_inner *inner, const void *bytes, size_t size) {
    struct snapshot_file *file = &inner->snapshot;
    if (file->is_foreign) {
        file->errors++;
        confirm_store(inner);
        return;
    }
    void *copy = malloc(size);
    if (copy == NULL) {
        inner_log(inner, SELKIE_LOG_ERROR, "cannot write the snapshot %s: out of memory", file->path);
        confirm_store(inner);
        return;
    }
    memcpy(copy, bytes, size);
    free(file->next.bytes);
    file->next = (struct file_content){copy, size};
    snapshot_file_write_next(inner);
}
