#include "uv/kv_storage.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "uv/inner.h"

/* A write with a copy of its bytes, because the node may be freed before the write has finished. */
struct kv_job {
    struct list_link link;
    struct kv_disk *disk;
    struct selkie_kv_write write;
    int error;
    char bytes[];
};

static void run_job(struct selkie_uv_inner *inner) {
    struct kv_job *job = LIST_FRONT(&inner->kv.jobs, struct kv_job, link);
    job->error = kv_disk_write(job->disk, &job->write);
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

static void on_job_done(struct selkie_uv_inner *inner);

static void start_job(struct selkie_uv_inner *inner) {
    file_writer_start(&inner->kv.writer, inner, run_job, on_job_done);
}

static void on_job_done(struct selkie_uv_inner *inner) {
    struct kv_storage *file = &inner->kv;
    int error = LIST_FRONT(&file->jobs, struct kv_job, link)->error;
    do {
        free(LIST_POP(&file->jobs, struct kv_job, link));
    } while (error != 0 && !list_is_empty(&file->jobs));
    if (!list_is_empty(&file->jobs)) {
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
    list_append(&file->jobs, &job->link);
    if (inner->has_started && file->jobs.first == &job->link) {
        start_job(inner);
    }
}

void kv_storage_run(struct selkie_uv_inner *inner) {
    if (!list_is_empty(&inner->kv.jobs)) {
        start_job(inner);
    }
}

void kv_storage_abandon(struct selkie_uv_inner *inner) {
    while (!list_is_empty(&inner->kv.jobs)) {
        free(LIST_POP(&inner->kv.jobs, struct kv_job, link));
    }
    kv_disk_close(&inner->kv.disk);
}

void kv_storage_drain(struct selkie_uv_inner *inner) {
    if (inner->kv.disk.path != NULL) {
        selkie_node_kv_drain(inner->handle->node, kv_storage_write, inner->handle);
    }
}
