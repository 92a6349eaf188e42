#define _GNU_SOURCE /* for base/files.h */
#include "uv/revocation_file.h"

#include "base/files.h"
#include "uv/inner.h"

enum {
    FILE_MAX = 256 << 20, /* several times the revocations of four authorities */
    RETRY_MS = 10000
};

int revocation_file_load(const char *path, char **text) {
    struct file_content content;
    const int error = file_content_read(path, FILE_MAX, &content);
    *text = content.bytes;
    if (*text == NULL) {
        return error;
    }
    for (size_t i = 0; i < content.size; i++) {
        if ((*text)[i] == '\0') {
            (*text)[i] = '\n'; /* the zeros of a power failure must not hide the later lines */
        }
    }
    (*text)[content.size] = '\0';
    return 0;
}

/* An editor or a power failure may have left the last line without its newline. */
static int end_last_line(int file, off_t size) {
    char last = '\n';
    if (size > 0 && pread(file, &last, 1, size - 1) < 0) {
        return -errno;
    }
    return last == '\n' ? 0 : file_write_fully(file, "\n", 1);
}

static int write_held(int file, const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation held;
    int error = 0;
    while (error == 0 && selkie_node_next_revocation(node, &cursor, &held)) {
        error = file_write_fully(file, held.line, strlen(held.line));
    }
    return error;
}

/* Appends one line, or with NULL all lines that the node holds. */
static int write_lines(const struct selkie_uv_inner *inner, const char *line, bool must_sync) {
    const char *path = inner->revocations.path;
    const int file = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (file < 0) {
        return -errno;
    }
    const off_t size = lseek(file, 0, SEEK_END);
    int error = size >= 0 ? end_last_line(file, size) : -errno;
    if (error == 0) {
        error = line != NULL ? file_write_fully(file, line, strlen(line)) : write_held(file, inner->handle->node);
    }
    if (error == 0 && must_sync) {
        error = fsync(file) == 0 ? file_sync_directory(path) : -errno;
    }
    if (error != 0 && size >= 0 && ftruncate(file, size) != 0) { /* no partial line stays, and retries add nothing */
        error = -errno;
    }
    close(file);
    return error;
}

static void on_retry(uv_timer_t *timer);

/* Logs only changes, because the disk may stay full for days. */
static void record_result(struct selkie_uv_inner *inner, int error) {
    struct revocation_file *state = &inner->revocations;
    const int former = state->error;
    state->error = error;
    if (error != 0) {
        (void)uv_timer_start(&state->retry, on_retry, RETRY_MS, 0);
    } else {
        (void)uv_timer_stop(&state->retry);
    }
    if (error != 0 && error != former) {
        inner_log(inner, SELKIE_LOG_ERROR, "cannot write the revocations to %s: %s; trying again every %d s",
                  state->path, uv_strerror(error), RETRY_MS / 1000);
    } else if (error == 0 && former != 0) {
        inner_log(inner, SELKIE_LOG_INFO, "the revocations are written to %s again", state->path);
    }
}

static void on_retry(uv_timer_t *timer) {
    record_result(timer->data, write_lines(timer->data, NULL, true));
}

/* After a failed write it is not known which lines the file lacks, so it gets all of them again. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation) {
    const bool lacks_lines = inner->revocations.error != 0;
    if (lacks_lines && revocation->has_more) {
        return true; /* the last call reports the result for all */
    }
    const int error = write_lines(inner, lacks_lines ? NULL : revocation->line, !revocation->has_more);
    record_result(inner, error);
    return error == 0;
}
