#define _GNU_SOURCE /* for the platform layer */

#include "uv/revocation_file.h"

#include <stdlib.h>
#include <string.h>

#include "platform/files.h"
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

static bool is_as_complete(const struct revocation_file *state, const struct file_info *found) {
    return file_is_same(found, &state->complete) && found->size == state->complete.size &&
           found->modified == state->complete.modified;
}

/* An editor or a power failure may have left the last line without its newline. */
static int end_last_line(int file, uint64_t size) {
    char last = '\n';
    size_t count;
    int error = size > 0 ? file_seek(file, size - 1) : 0;
    if (error == 0) {
        error = file_read(file, &last, 1, &count);
    }
    return error != 0 || last == '\n' ? error : file_write(file, "\n", 1);
}

/* Another program may change the file at any time. Unless it has only grown by our lines, the next check compares. */
static void note_appended(struct revocation_file *state, int file, const struct file_info *before, size_t size) {
    struct file_info after;
    if (is_as_complete(state, before) && file_describe(file, &after) == 0 && after.size == before->size + size) {
        state->complete = after;
    } else {
        state->complete = (struct file_info){0};
    }
}

static int finish_batch(const struct revocation_file *state, int file) {
    const int error = file_sync(file);
    return error != 0 ? error : path_sync_directory(state->path);
}

/* The node repeats all lines of a batch that has failed. So a failure removes them, and any partial line. */
static int append_to_open(struct revocation_file *state, int file, const char *lines, bool has_more) {
    struct file_info before;
    int error = file_describe(file, &before);
    if (error != 0) {
        return error;
    }
    if (!state->is_in_batch) {
        state->size_before_batch = before.size;
    }
    error = end_last_line(file, before.size);
    if (error == 0) {
        error = file_write(file, lines, strlen(lines));
    }
    note_appended(state, file, &before, strlen(lines));
    if (error == 0 && !has_more) {
        error = finish_batch(state, file);
    }
    if (error != 0 && before.size >= state->size_before_batch) {
        (void)file_truncate(file, state->size_before_batch);
    }
    return error;
}

static int append_lines(struct revocation_file *state, const char *lines, bool has_more) {
    const int file = file_open(state->path, OPEN_READ | OPEN_WRITE | OPEN_APPEND | OPEN_CREATE | OPEN_PUBLIC);
    if (file < 0) {
        return file;
    }
    const int error = append_to_open(state, file, lines, has_more);
    (void)file_close(file);
    return error;
}

/* ---- A file that was deleted or changed ---- */

static bool is_unchanged(const struct revocation_file *state) {
    struct file_info now;
    return path_describe(state->path, &now) == 0 && is_as_complete(state, &now);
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
            memcpy(end, line, strlen(line) + 1);
            end += strlen(line);
        }
    }
    free(lines);
    return missing;
}

/* The other lines stay: they may be of an authority that will be trusted again, or from another process. */
static int append_missing(struct selkie_uv_inner *inner) {
    struct revocation_file *state = &inner->revocations;
    struct file_info before = {0};
    char *text;
    (void)path_describe(state->path, &before);
    int error = revocation_file_load(state->path, &text);
    if (error != 0) {
        return error;
    }
    char *missing = list_missing(inner->handle->node, text != NULL ? text : "");
    if (missing == NULL) {
        error = UV_ENOMEM;
    } else {
        state->complete = before; /* or it will be, with the missing lines */
        error = missing[0] != '\0' ? append_lines(state, missing, false) : 0;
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
