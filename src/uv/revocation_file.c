#define _GNU_SOURCE /* for base/files.h */
#include "uv/revocation_file.h"

#include <stdlib.h>

#include "base/files.h"
#include "uv/inner.h"

enum { FILE_MAX = 256 << 20 }; /* several times the revocations of four authorities */
enum { CHECK_INTERVAL_MS = 5000 };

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

void revocation_file_report_damage(const struct selkie_uv_inner *inner) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(inner->handle->node, &stats);
    if (inner->revocations.path != NULL && stats.revocations_ignored > 0) {
        inner_log(inner, SELKIE_LOG_ERROR,
                  "%s has damaged lines: delete them. Other members send the missing revocations, or pass the ledger "
                  "to `selkie revoke --import`",
                  inner->revocations.path);
    }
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
static int append_lines(struct revocation_file *state, const char *lines, bool has_more) {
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
        error = file_write_fully(file, lines, strlen(lines));
    }
    if (error == 0 && !has_more) {
        error = fsync(file) == 0 ? file_sync_directory(state->path) : -errno;
    }
    if (error == 0 && !has_more) {
        (void)fstat(file, &state->complete);
    }
    if (error != 0 && size >= state->size_before_batch && ftruncate(file, state->size_before_batch) != 0) {
        error = -errno;
    }
    close(file);
    return error;
}

/* ---- A file that was deleted or changed ---- */

static bool is_unchanged(const struct revocation_file *state) {
    struct stat now;
    return stat(state->path, &now) == 0 && file_is_same(&now, &state->complete) &&
           now.st_size == state->complete.st_size && now.st_mtime == state->complete.st_mtime;
}

static int compare_lines(const void *a, const void *b) {
    const char *first = *(const char *const *)a, *second = *(const char *const *)b;
    return strncmp(first, second, strcspn(first, "\n") + 1);
}

/* Returns the beginnings of the lines that end with a newline, sorted, or NULL if memory is short. */
static const char **sort_lines(const char *text, size_t *count) {
    *count = 0;
    for (const char *c = text; *c != '\0'; c++) {
        *count += *c == '\n';
    }
    const char **lines = calloc(*count + 1, sizeof *lines);
    for (size_t i = 0; lines != NULL && i < *count; i++) {
        lines[i] = text;
        text = strchr(text, '\n') + 1;
    }
    if (lines != NULL) {
        qsort(lines, *count, sizeof *lines, compare_lines);
    }
    return lines;
}

/* Returns the node's revocations that `text` lacks, or NULL if memory is short. */
static char *list_missing(const selkie_node *node, const char *text) {
    struct selkie_revocation held;
    const char *line = held.line;
    size_t count, size = 1;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(node, &cursor, &held);) {
        size += strlen(line);
    }
    const char **lines = sort_lines(text, &count);
    char *missing = lines != NULL ? calloc(size, 1) : NULL, *end = missing;
    for (struct selkie_cursor cursor = {0}; missing != NULL && selkie_node_next_revocation(node, &cursor, &held);) {
        if (bsearch(&line, lines, count, sizeof *lines, compare_lines) == NULL) {
            end = stpcpy(end, line);
        }
    }
    free(lines);
    return missing;
}

/* The other lines stay: they may be of an authority that will be trusted again, or from another process. */
static int append_missing(struct selkie_uv_inner *inner) {
    struct revocation_file *state = &inner->revocations;
    struct stat before = {0};
    char *text;
    (void)stat(state->path, &before);
    int error = revocation_file_load(state->path, &text);
    if (error != 0) {
        return error;
    }
    char *missing = list_missing(inner->handle->node, text != NULL ? text : "");
    if (missing == NULL) {
        error = UV_ENOMEM;
    } else if (missing[0] != '\0') {
        error = append_lines(state, missing, false);
    } else {
        state->complete = before;
    }
    free(missing);
    free(text);
    return error;
}

/* ---- Storing ---- */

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

void revocation_file_restore(struct selkie_uv_inner *inner) {
    const struct revocation_file *state = &inner->revocations;
    const selkie_node *node = inner->handle->node;
    struct selkie_cursor cursor = {0};
    struct selkie_revocation first;
    if (state->path != NULL && node != NULL && !state->is_in_batch &&
        selkie_node_next_revocation(node, &cursor, &first) && (state->error != 0 || !is_unchanged(state))) {
        record_result(inner, append_missing(inner));
    }
}

void revocation_file_poll(struct selkie_uv_inner *inner) {
    const uint64_t now_ms = uv_now(inner->handle->loop);
    if (now_ms >= inner->revocations.check_after_ms) {
        inner->revocations.check_after_ms = now_ms + CHECK_INTERVAL_MS;
        revocation_file_restore(inner);
    }
}

bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation) {
    struct revocation_file *state = &inner->revocations;
    if (!state->is_in_batch) {
        state->is_comparing = revocation->is_repeat || state->error != 0 || !is_unchanged(state);
        state->batch_error = 0;
    }
    if (!state->is_comparing && state->batch_error == 0) {
        state->batch_error = append_lines(state, revocation->line, revocation->has_more);
    }
    state->is_in_batch = revocation->has_more;
    if (!revocation->has_more) {
        state->batch_error = state->is_comparing ? append_missing(inner) : state->batch_error;
        record_result(inner, state->batch_error);
    }
    return state->batch_error == 0;
}
