#define _GNU_SOURCE /* for the platform layer */

#include "uv/inner.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "platform/files.h"

void inner_log(const struct selkie_uv_inner *inner, enum selkie_log_level level, const char *format, ...) {
    char line[400];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (inner->log != NULL) {
        inner->log(inner->handle, level, line);
    }
}

void inner_warn_if_public(const struct selkie_uv_inner *inner, const char *path) {
    if (path != NULL && !inner->closing && path_is_public(path)) {
        inner_log(inner, SELKIE_LOG_WARNING, "all users of this machine can read %s: restrict it with chmod 600", path);
    }
}

void inner_finish_close(struct selkie_uv_inner *inner) {
    if (!inner->closing || inner->open_handles > 0 || inner->snapshot.busy || !list_is_empty(&inner->kv.jobs) ||
        !list_is_empty(&inner->merges)) {
        return;
    }
    selkie_uv *handle = inner->handle;
    selkie_uv_close_cb closed = inner->closed;
    free(inner->poll);
    free(inner->key_file);
    free(inner->revocations.path);
    free(inner->revocations.pending.text);
    free(inner->snapshot.path);
    free(inner->snapshot.next.bytes);
    kv_disk_close(&inner->kv.disk);
    free(inner);
    handle->inner = NULL;
    if (closed != NULL) {
        closed(handle);
    }
}
