#define _GNU_SOURCE /* for base/files.h */
#include "uv/revocation_file.h"

#include "base/files.h"
#include "uv/inner.h"

enum { FILE_MAX = 256 << 20 }; /* several times the revocations of four authorities */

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

/* The node repeats all lines of a batch that has failed. So a failure removes them, and any partial line. */
static int append_line(struct revocation_file *state, const struct selkie_revocation *revocation) {
    const int file = open(state->path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0644);
    if (file < 0) {
        return -errno;
    }
    const off_t size = lseek(file, 0, SEEK_END);
    if (!state->is_in_batch) {
        state->size_before_batch = size;
    }
    int error = size >= 0 ? end_last_line(file, size) : -errno;
    if (error == 0) {
        error = file_write_fully(file, revocation->line, strlen(revocation->line));
    }
    if (error == 0 && !revocation->has_more) {
        error = fsync(file) == 0 ? file_sync_directory(state->path) : -errno;
    }
    if (error != 0 && size >= state->size_before_batch && ftruncate(file, state->size_before_batch) != 0) {
        error = -errno;
    }
    close(file);
    return error;
}

/* Logs only changes, because the disk may stay full for days. */
static void record_result(struct selkie_uv_inner *inner, int error) {
    struct revocation_file *state = &inner->revocations;
    const int former = state->error;
    state->error = error;
    if (error != 0 && error != former) {
        inner_log(inner, SELKIE_LOG_ERROR, "cannot write the revocations to %s: %s; trying again", state->path,
                  uv_strerror(error));
    } else if (error == 0 && former != 0) {
        inner_log(inner, SELKIE_LOG_INFO, "the revocations are written to %s again", state->path);
    }
}

bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation) {
    struct revocation_file *state = &inner->revocations;
    if (!state->is_in_batch || state->batch_error == 0) {
        state->batch_error = append_line(state, revocation);
    }
    state->is_in_batch = revocation->has_more;
    if (!revocation->has_more) {
        record_result(inner, state->batch_error);
    }
    return state->batch_error == 0;
}
