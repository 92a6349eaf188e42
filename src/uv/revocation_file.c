#define _GNU_SOURCE /* for the platform layer */

#include "uv/revocation_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "platform/files.h"
#include "uv/background.h"
#include "uv/inner.h"

enum { FILE_MAX = 256 << 20 }; /* several times the revocations of four authorities */
enum { CHECK_INTERVAL_MS = 5000 };

#define DEFAULT_SUFFIX ".revocations"
#define WAIT_NS UINT64_C(50000000)

/* Belongs to its thread until is_done. */
struct revocation_job {
    const char *path;
    char *lines;         /* NULL: it only checks the file */
    size_t pending_size; /* how many bytes of the pending lines these include */
    bool has_all;        /* these are all revocations, of which the file may have some */
    struct file_info complete;
    bool needs_all; /* the file has changed, so nothing was written */
    int error;
    pthread_t thread;
    bool has_thread, is_done;
    uv_mutex_t mutex;
    uv_cond_t done;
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

/* ---- The start ---- */

static void copy_directory(char directory[PLATFORM_PATH_SIZE], const char *path) {
    snprintf(directory, PLATFORM_PATH_SIZE, "%.*s.", (int)path_directory_length(path), path);
}

/* The path is absolute if possible, because the program may change its directory. A symbolic link to the credential is
 * not followed: its target changes with each new credential. */
char *revocation_file_default_path(const char *credential_file) {
    char directory[PLATFORM_PATH_SIZE];
    uv_fs_t request;
    copy_directory(directory, credential_file);
    const char *start = uv_fs_realpath(NULL, &request, directory, NULL) == 0 ? request.ptr : directory;
    const char *name = credential_file + path_directory_length(credential_file);
    const size_t size = strlen(start) + strlen(name) + sizeof "/" DEFAULT_SUFFIX;
    char *path = malloc(size);
    if (path != NULL) {
        snprintf(path, size, "%s/%s" DEFAULT_SUFFIX, start, name);
    }
    uv_fs_req_cleanup(&request);
    return path;
}

static int check_access(const char *path, int rights) {
    uv_fs_t request;
    const int error = uv_fs_access(NULL, &request, path, rights, NULL);
    uv_fs_req_cleanup(&request);
    return error;
}

static int check_writable(const char *path) {
    char directory[PLATFORM_PATH_SIZE];
    const int error = check_access(path, W_OK);
    copy_directory(directory, path);
    return error == UV_ENOENT ? check_access(directory, W_OK) : error;
}

/* A credential is often mounted read-only. The operator must learn that before the first revocation. */
static void warn_of_unusable_default(const struct selkie_uv_inner *inner, int read_error) {
    const int error = read_error != 0 ? read_error : check_writable(inner->revocations.path);
    if (error != 0) {
        inner_log(inner, SELKIE_LOG_WARNING,
                  "cannot keep revocations in %s: %s. A restart will lose them until another member sends them: "
                  "choose a file for revocations in a writable directory",
                  inner->revocations.path, uv_strerror(error));
    }
}

void revocation_file_report(const struct selkie_uv_inner *inner, int read_error) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(inner->handle->node, &stats);
    if (inner->revocations.is_default) {
        warn_of_unusable_default(inner, read_error);
    }
    if (!inner->closing && inner->revocations.path != NULL && stats.revocations_ignored > 0) {
        inner_log(inner, SELKIE_LOG_ERROR,
                  "%s has damaged lines: delete them. Other members send the missing revocations, or pass the ledger "
                  "to `selkie revoke --import`",
                  inner->revocations.path);
    }
}

/* ---- Appending, on the thread of a job ---- */

static bool is_as_complete(const struct revocation_job *job, const struct file_info *found) {
    return file_is_same(found, &job->complete) && found->size == job->complete.size &&
           found->modified == job->complete.modified;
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
static void note_appended(struct revocation_job *job, int file, const struct file_info *before, size_t size) {
    struct file_info after;
    if (is_as_complete(job, before) && file_describe(file, &after) == 0 && after.size == before->size + size) {
        job->complete = after;
    } else {
        job->complete = (struct file_info){0};
    }
}

static int finish_batch(const struct revocation_job *job, int file) {
    const int error = file_sync(file);
    return error != 0 ? error : path_sync_directory(job->path);
}

/* The node repeats all lines of a batch that has failed. So a failure removes them, and any partial line. */
static int append_to_open(struct revocation_job *job, int file, const char *lines) {
    struct file_info before;
    int error = file_describe(file, &before);
    if (error != 0) {
        return error;
    }
    error = end_last_line(file, before.size);
    if (error == 0) {
        error = file_write(file, lines, strlen(lines));
    }
    note_appended(job, file, &before, strlen(lines));
    if (error == 0) {
        error = finish_batch(job, file);
    }
    if (error != 0) {
        (void)file_truncate(file, before.size);
    }
    return error;
}

static int append_lines(struct revocation_job *job, const char *lines) {
    const int file = file_open(job->path, OPEN_READ | OPEN_WRITE | OPEN_APPEND | OPEN_CREATE | OPEN_PUBLIC);
    if (file < 0) {
        return file;
    }
    const int error = append_to_open(job, file, lines);
    (void)file_close(file);
    return error;
}

/* ---- A file that was deleted or changed ---- */

static bool is_unchanged(const struct revocation_job *job) {
    struct file_info now;
    return path_describe(job->path, &now) == 0 && is_as_complete(job, &now);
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

/* Removes the lines that `text` has from `lines`. Returns false if memory is short. */
static bool keep_missing(char *lines, const char *text) {
    size_t count;
    const char **present = sort_lines(text, &count);
    if (present == NULL) {
        return false;
    }
    char *end = lines;
    for (const char *line = lines; *line != '\0';) {
        const size_t size = strcspn(line, "\n") + 1;
        if (bsearch(&line, present, count, sizeof *present, compare_lines) == NULL) {
            memmove(end, line, size);
            end += size;
        }
        line += size;
    }
    *end = '\0';
    free(present);
    return true;
}

/* The other lines stay: they may be of an authority that will be trusted again, or from another process. */
static int append_missing(struct revocation_job *job) {
    char *text;
    (void)path_describe(job->path, &job->complete); /* it will be complete with the missing lines */
    const int error = revocation_file_load(job->path, &text);
    if (error != 0) {
        return error;
    }
    const bool had_memory = keep_missing(job->lines, text != NULL ? text : "");
    free(text);
    if (!had_memory) {
        return UV_ENOMEM;
    }
    if (job->lines[0] == '\0') {
        return 0; /* the file has all lines already */
    }
    return append_lines(job, job->lines);
}

static void *run_revocation_job(void *argument) {
    struct revocation_job *job = argument;
    job->needs_all = !job->has_all && !is_unchanged(job);
    if (!job->needs_all && job->lines != NULL) {
        job->error = job->has_all ? append_missing(job) : append_lines(job, job->lines);
    }
    uv_mutex_lock(&job->mutex);
    job->is_done = true;
    uv_cond_signal(&job->done);
    uv_mutex_unlock(&job->mutex);
    return NULL;
}

/* ---- Jobs, on the loop thread ---- */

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

static bool add_revocation_lines(struct revocation_lines *lines, const char *text) {
    const size_t size = strlen(text), needed = lines->size + size + 1;
    if (needed > lines->capacity) {
        char *grown = realloc(lines->text, 2 * needed);
        if (grown == NULL) {
            return false;
        }
        lines->text = grown;
        lines->capacity = 2 * needed;
    }
    memcpy(lines->text + lines->size, text, size + 1);
    lines->size += size;
    return true;
}

static void remove_first_lines(struct revocation_lines *lines, size_t size) {
    if (size == lines->size) {
        free(lines->text);
        *lines = (struct revocation_lines){0};
        return;
    }
    lines->size -= size;
    memmove(lines->text, lines->text + size, lines->size + 1);
}

static bool list_revocations(struct revocation_lines *lines, const selkie_node *node) {
    struct selkie_revocation held;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_revocation(node, &cursor, &held);) {
        if (!add_revocation_lines(lines, held.line)) {
            return false;
        }
    }
    return true;
}

/* Removes the lines that `other` has. Returns false if memory is short. */
static bool subtract_lines(struct revocation_lines *lines, const struct revocation_lines *other) {
    if (lines->text == NULL || other->text == NULL) {
        return true;
    }
    const bool good = keep_missing(lines->text, other->text);
    lines->size = strlen(lines->text);
    return good;
}

/* Lists the pending lines, and with `has_all` also the others that the node holds. Returns false if memory is short. */
static bool list_job_lines(const struct selkie_uv_inner *inner, bool has_all, struct revocation_lines *lines) {
    const struct revocation_lines *pending = &inner->revocations.pending;
    if (has_all && !list_revocations(lines, inner->handle->node)) {
        return false;
    }
    if (pending->text == NULL) {
        return true;
    }
    return subtract_lines(lines, pending) && add_revocation_lines(lines, pending->text);
}

static struct revocation_job *new_revocation_job(void) {
    struct revocation_job *job = calloc(1, sizeof *job);
    if (job != NULL && uv_mutex_init(&job->mutex) == 0) {
        if (uv_cond_init(&job->done) == 0) {
            return job;
        }
        uv_mutex_destroy(&job->mutex);
    }
    free(job);
    return NULL;
}

static void start_revocation_job(struct selkie_uv_inner *inner) {
    struct revocation_file *state = &inner->revocations;
    const bool has_all = state->must_compare || state->error != 0;
    struct revocation_lines lines = {0};
    struct revocation_job *job = list_job_lines(inner, has_all, &lines) ? new_revocation_job() : NULL;
    state->job = job;
    state->must_compare = false;
    if (job == NULL) {
        free(lines.text);
        record_result(inner, UV_ENOMEM);
        return;
    }
    job->path = state->path;
    job->lines = lines.text;
    job->pending_size = state->pending.size;
    job->has_all = has_all;
    job->complete = state->complete;
    job->has_thread = background_thread_start(&job->thread, run_revocation_job, job) == 0;
    if (!job->has_thread) {
        (void)run_revocation_job(job);
    }
}

static bool wait_for_revocation_job(struct revocation_job *job, uint64_t deadline_ns) {
    uv_mutex_lock(&job->mutex);
    for (uint64_t now_ns; !job->is_done && (now_ns = uv_hrtime()) < deadline_ns;) {
        (void)uv_cond_timedwait(&job->done, &job->mutex, deadline_ns == NEVER ? WAIT_NS : deadline_ns - now_ns);
    }
    const bool is_done = job->is_done;
    uv_mutex_unlock(&job->mutex);
    return is_done;
}

/* Returns false if a job is still running at the deadline. */
static bool finish_revocation_job(struct selkie_uv_inner *inner, uint64_t deadline_ns) {
    struct revocation_file *state = &inner->revocations;
    struct revocation_job *job = state->job;
    if (job == NULL || !wait_for_revocation_job(job, deadline_ns)) {
        return job == NULL;
    }
    if (job->has_thread) {
        (void)pthread_join(job->thread, NULL);
    }
    state->job = NULL;
    state->complete = job->complete;
    state->must_compare = state->must_compare || job->needs_all;
    if (job->error == 0 && !job->needs_all) {
        remove_first_lines(&state->pending, job->pending_size);
    }
    record_result(inner, job->error);
    uv_cond_destroy(&job->done);
    uv_mutex_destroy(&job->mutex);
    free(job->lines);
    free(job);
    return true;
}

/* ---- Storing ---- */

static bool has_unwritten_lines(const struct revocation_file *state) {
    const bool job_has_lines = state->job != NULL && state->job->lines != NULL;
    return state->pending.text != NULL || state->must_compare || job_has_lines;
}

/* A failed write is retried only by the next check, because it would fail again at once. */
static bool is_write_due(const struct revocation_file *state) {
    return state->error == 0 && has_unwritten_lines(state);
}

/* `checks`: also looks at the file if nothing is known to be missing. A job that was slow is not waited for again. */
static void update_revocation_file(struct selkie_uv_inner *inner, bool checks, uint64_t deadline_ns) {
    bool is_idle = finish_revocation_job(inner, 0);
    for (; is_idle && (checks || is_write_due(&inner->revocations)); checks = false) {
        start_revocation_job(inner);
        is_idle = finish_revocation_job(inner, deadline_ns);
    }
}

static bool needs_revocation_file(const struct selkie_uv_inner *inner) {
    struct selkie_cursor cursor = {0};
    struct selkie_revocation first;
    if (inner->revocations.path == NULL || inner->handle->node == NULL) {
        return false;
    }
    return inner->revocations.pending.text != NULL || selkie_node_next_revocation(inner->handle->node, &cursor, &first);
}

int revocation_file_status(struct selkie_uv_inner *inner) {
    const struct revocation_file *state = &inner->revocations;
    if (!state->is_in_batch) {
        update_revocation_file(inner, needs_revocation_file(inner), uv_hrtime() + WAIT_NS);
    }
    return is_write_due(state) ? UV_EBUSY : state->error;
}

int revocation_file_flush(struct selkie_uv_inner *inner) {
    (void)finish_revocation_job(inner, NEVER);
    update_revocation_file(inner, needs_revocation_file(inner), NEVER);
    return inner->revocations.error;
}

void revocation_file_poll(struct selkie_uv_inner *inner) {
    const uint64_t now_ms = uv_now(inner->handle->loop);
    if (now_ms >= inner->revocations.check_after_ms) {
        inner->revocations.check_after_ms = now_ms + CHECK_INTERVAL_MS;
        (void)revocation_file_status(inner);
    } else {
        update_revocation_file(inner, false, 0);
    }
}

/* A repeated line is on disk or pending, or the next job compares. */
bool revocation_file_store(struct selkie_uv_inner *inner, const struct selkie_revocation *revocation) {
    struct revocation_file *state = &inner->revocations;
    const bool is_new = !revocation->is_repeat && !state->is_applying;
    if (is_new && !add_revocation_lines(&state->pending, revocation->line)) {
        state->must_compare = true;
    }
    state->is_in_batch = revocation->has_more;
    if (revocation->has_more) {
        return true;
    }
    if (!state->is_applying) {
        update_revocation_file(inner, state->error != 0, uv_hrtime() + WAIT_NS);
    }
    return state->error == 0 && !has_unwritten_lines(state);
}

/* ---- Applying the file to a running node ---- */

/* Line by line, because a damaged line fails the whole call. A callback may close the handle. */
static int apply_lines(struct selkie_uv_inner *inner, char *text) {
    for (char *end; !inner->closing && (end = strchr(text, '\n')) != NULL; text = end + 1) {
        *end = '\0';
        /* Other errors mean that the line is damaged, or that its authority is not trusted. */
        if (selkie_node_revoke(inner->handle->node, text) == SELKIE_NODE_E_NO_MEMORY) {
            return UV_ENOMEM;
        }
    }
    return 0;
}

/* Lists the lines of the file's text, and the pending ones. Returns false if memory is short. */
static bool list_kept_lines(const struct revocation_file *state, const char *text, struct revocation_lines *lines) {
    if (text != NULL && !add_revocation_lines(lines, text)) {
        return false;
    }
    if (!add_revocation_lines(lines, "\n")) { /* the last line may lack it */
        return false;
    }
    return state->pending.text == NULL || add_revocation_lines(lines, state->pending.text);
}

/* The node sends each line that it is given to all members, so those that it holds are left out. */
static int apply_missing_lines(struct selkie_uv_inner *inner, const char *text) {
    struct revocation_file *state = &inner->revocations;
    struct revocation_lines kept = {0}, held = {0};
    int error = UV_ENOMEM;
    if (list_kept_lines(state, text, &kept) && list_revocations(&held, inner->handle->node) &&
        subtract_lines(&kept, &held)) {
        state->is_applying = true;
        error = apply_lines(inner, kept.text);
        state->is_applying = false;
    }
    free(kept.text);
    free(held.text);
    return error;
}

static int adopt_path(struct selkie_uv_inner *inner, const char *path) {
    struct revocation_file *state = &inner->revocations;
    if (path == NULL) {
        return state->path != NULL ? 0 : UV_EINVAL;
    }
    if (state->path != NULL && !state->is_default) {
        return strcmp(state->path, path) == 0 ? 0 : UV_EINVAL;
    }
    char *copy = strdup(path);
    if (copy == NULL) {
        return UV_ENOMEM;
    }
    (void)finish_revocation_job(inner, NEVER); /* it uses the default path */
    free(state->path);
    state->path = copy;
    state->is_default = false;
    return 0;
}

int revocation_file_apply(struct selkie_uv_inner *inner, const char *path) {
    struct revocation_file *state = &inner->revocations;
    int error = adopt_path(inner, path);
    if (error != 0) {
        return error;
    }
    char *text;
    const int read_error = revocation_file_load(state->path, &text);
    error = apply_missing_lines(inner, text); /* also without the file, for the pending lines */
    free(text);
    if (needs_revocation_file(inner)) {
        state->must_compare = true; /* the node may hold lines from before it had the file */
        update_revocation_file(inner, true, uv_hrtime() + WAIT_NS);
    }
    error = error != 0 ? error : read_error;
    if (error != 0 && !inner->closing) {
        inner_log(inner, SELKIE_LOG_WARNING,
                  "cannot read the revocations in %s: %s. They are missing until another member sends them",
                  state->path, uv_strerror(error));
    }
    return error;
}
