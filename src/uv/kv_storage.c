#include "uv/kv_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "uv/file_content.h"
#include "uv/inner.h"

/* A write with a copy of its bytes, because the node may be freed before the write has finished. */
struct kv_job {
    struct kv_job *next;
    struct kv_disk *disk;
    struct selkie_kv_write write;
    int error;
    char bytes[];
};

/* ---- Starting ---- */

static int refuse_file(struct selkie_uv_inner *inner, const char *path, int error, const char *why) {
    inner->start_cause = SELKIE_UV_CAUSE_KV_FILE;
    snprintf(inner->complaint, sizeof inner->complaint, "the store's file %.300s: %s", path, why);
    return error;
}

static bool is_snapshot_file(const struct selkie_uv_inner *inner) {
    struct stat snapshot;
    const struct stat *store = &inner->kv.disk.current;
    return inner->snapshot.path != NULL && stat(inner->snapshot.path, &snapshot) == 0 &&
           snapshot.st_ino == store->st_ino && snapshot.st_dev == store->st_dev;
}

int kv_storage_open(struct selkie_uv_inner *inner, const char *path) {
    int error = kv_disk_open(&inner->kv.disk, path);
    switch (error) {
    case 0:
        return is_snapshot_file(inner) ? refuse_file(inner, path, UV_EINVAL, "it is the snapshot, too: use two files")
                                       : 0;
    case UV_EBUSY:
        return refuse_file(inner, path, error, "another member is using it: give each member its own file");
    case UV_EINVAL:
        return refuse_file(inner, path, error, "expected a regular file");
    case UV_EACCES:
        return refuse_file(inner, path, error, "permission denied: the file and its directory must be writable");
    default:
        return refuse_file(inner, path, error, kv_disk_strerror(error));
    }
}

static int keep_damaged_file(struct selkie_uv_inner *inner, const struct file_content *content) {
    const struct kv_disk *disk = &inner->kv.disk;
    char aside[KV_PATH_SIZE], why[160];
    int error = kv_disk_keep_aside(disk, content->bytes, content->size, aside);
    if (error != 0) {
        snprintf(why, sizeof why, "it is damaged, and cannot be kept aside (%s): move it away", uv_strerror(error));
        return refuse_file(inner, disk->path, error, why);
    }
    inner_log(inner, SELKIE_LOG_ERROR,
              "the store's file is damaged, by the disk, another program or a crash of the machine: only the part "
              "before the damage was loaded, and the rest has to come from other members. The file is kept as %s",
              aside);
    return 0;
}

static int load_content(struct selkie_uv_inner *inner, const struct file_content *content) {
    const struct kv_disk *disk = &inner->kv.disk;
    enum selkie_kv_file state;
    int error = selkie_node_kv_load(inner->handle->node, content->bytes, content->size, &state);
    if (error != 0) {
        return refuse_file(inner, disk->path, error == SELKIE_NODE_E_NO_MEMORY ? UV_ENOMEM : UV_EINVAL,
                           selkie_node_strerror(error));
    }
    if (state == SELKIE_KV_FILE_FOREIGN) {
        kv_disk_remove_lock(disk);
        return refuse_file(inner, disk->path, UV_EINVAL,
                           "it is not the file of a key-value store: choose another path, or move the file away");
    }
    if (state == SELKIE_KV_FILE_NEWER) {
        return refuse_file(inner, disk->path, UV_ENOTSUP,
                           "a later version of selkie wrote it: upgrade, or move the file away");
    }
    error = kv_disk_restrict(disk);
    if (error != 0) {
        inner_log(inner, SELKIE_LOG_WARNING, "cannot give the store's file %s mode 0600: %s", disk->path,
                  uv_strerror(error));
    }
    /* A torn end needs no repair, because the node's first write replaces the file. */
    return state == SELKIE_KV_FILE_DAMAGED ? keep_damaged_file(inner, content) : 0;
}

int kv_storage_load(struct selkie_uv_inner *inner) {
    struct file_content content;
    int error = file_content_read(inner->kv.disk.path, SIZE_MAX / 2, &content);
    if (error != 0) {
        return refuse_file(inner, inner->kv.disk.path, error, uv_strerror(error));
    }
    error = load_content(inner, &content);
    free(content.bytes);
    return error;
}

/* ---- Writing ---- */

static void run_job(uv_work_t *work) {
    struct kv_job *job = ((struct selkie_uv_inner *)work->data)->kv.first;
    job->error = kv_disk_write(job->disk, &job->write);
}

static void remove_job(struct kv_storage *file) {
    struct kv_job *job = file->first;
    file->first = job->next;
    free(job);
}

static void report_failure(struct selkie_uv_inner *inner, int error) {
    char why[300];
    snprintf(why, sizeof why, "%.200s: %s", inner->kv.disk.path, kv_disk_strerror(error));
    if (!inner->closing) {
        selkie_node_kv_written(inner->handle->node, why);
    } else if (!inner->kv.is_incomplete) {
        inner->kv.is_incomplete = true;
        inner_log(inner, SELKIE_LOG_ERROR, "cannot write the store's file %s: it lacks the latest changes", why);
    }
}

static void on_job_done(uv_work_t *work, int status);

static void start_job(struct selkie_uv_inner *inner) {
    inner->kv.work.data = inner;
    (void)uv_queue_work(inner->handle->loop, &inner->kv.work, run_job, on_job_done); /* cannot fail */
}

static void on_job_done(uv_work_t *work, int status) {
    struct selkie_uv_inner *inner = work->data;
    struct kv_storage *file = &inner->kv;
    int error = file->first->error;
    (void)status; /* the work is never cancelled */
    do {
        remove_job(file);
    } while (error != 0 && file->first != NULL);
    if (file->first != NULL) {
        start_job(inner);
    } else if (error != 0) {
        report_failure(inner, error);
    } else if (!inner->closing) {
        selkie_node_kv_written(inner->handle->node, NULL);
    }
    inner_finish_close(inner);
}

void kv_storage_write(void *ctx, const struct selkie_kv_write *write) {
    struct selkie_uv_inner *inner = ((selkie_uv *)ctx)->inner;
    struct kv_storage *file = &inner->kv;
    struct kv_job *job = file->is_incomplete ? NULL : malloc(sizeof *job + write->size);
    if (job == NULL) {
        report_failure(inner, UV_ENOMEM);
        return;
    }
    *job = (struct kv_job){.disk = &file->disk, .write = *write};
    job->write.bytes = write->size > 0 ? memcpy(job->bytes, write->bytes, write->size) : job->bytes;
    *(file->first != NULL ? &file->last->next : &file->first) = job;
    file->last = job;
    if (file->is_running && file->first == job) {
        start_job(inner);
    }
}

void kv_storage_run(struct selkie_uv_inner *inner) {
    inner->kv.is_running = true;
    if (inner->kv.first != NULL) {
        start_job(inner);
    }
}

void kv_storage_abandon(struct selkie_uv_inner *inner) {
    while (inner->kv.first != NULL) {
        remove_job(&inner->kv);
    }
    kv_disk_close(&inner->kv.disk);
}

void kv_storage_drain(struct selkie_uv_inner *inner) {
    if (inner->kv.disk.path != NULL) {
        selkie_node_kv_drain(inner->handle->node, kv_storage_write, inner->handle);
    }
}
