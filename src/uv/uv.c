/* The life cycle of a selkie_uv handle. */
#include "selkie/uv.h"

#include <stdlib.h>

#include "platform/sockets.h"
#include "uv/inner.h"

int selkie_uv_init(uv_loop_t *loop, selkie_uv *handle) {
    struct selkie_uv_inner *inner = calloc(1, sizeof *inner);
    handle->loop = loop;
    handle->node = NULL;
    handle->inner = inner;
    if (inner == NULL) {
        return UV_ENOMEM;
    }
    inner->handle = handle;
    inner->socket = -1;
    inner->wake_at = NEVER;
    int error = lookups_open(inner);
    if (error != 0) {
        free(inner);
        handle->inner = NULL;
        return error;
    }
    inner->open_handles = 5;
    (void)uv_timer_init(loop, &inner->timer); /* cannot fail */
    (void)uv_timer_init(loop, &inner->address_timer);
    (void)uv_timer_init(loop, &inner->retry);
    (void)uv_idle_init(loop, &inner->soon);
    inner->timer.data = inner->soon.data = inner->address_timer.data = inner->retry.data = inner;
    return 0;
}

const char *selkie_uv_errmsg(const selkie_uv *handle) {
    return handle->inner != NULL ? handle->inner->errmsg : "out of memory or file descriptors";
}

enum selkie_uv_cause selkie_uv_start_cause(const selkie_uv *handle) {
    return handle->inner != NULL ? handle->inner->start_cause : SELKIE_UV_CAUSE_OTHER;
}

uint64_t selkie_uv_snapshot_errors(const selkie_uv *handle) {
    return handle->inner != NULL ? handle->inner->snapshot.errors : 0;
}

int selkie_uv_snapshot_status(const selkie_uv *handle) {
    if (handle->inner == NULL) {
        return 0;
    }
    if (handle->inner->snapshot.is_foreign) {
        return UV_EEXIST;
    }
    return handle->inner->snapshot.busy ? 1 : handle->inner->snapshot.reported;
}

int selkie_uv_revocations_status(const selkie_uv *handle) {
    return handle->inner != NULL ? revocation_file_flush(handle->inner) : 0;
}

int selkie_uv_revocations_poll(const selkie_uv *handle) {
    return handle->inner != NULL ? revocation_file_status(handle->inner) : 0;
}

int selkie_uv_revocations_load(selkie_uv *handle, const char *path) {
    if (handle->node == NULL || (path != NULL && path[0] == '\0')) {
        return UV_EINVAL;
    }
    return revocation_file_apply(handle->inner, path);
}

int selkie_uv_kv_lock_fd(const selkie_uv *handle) {
    return handle->inner != NULL && handle->inner->kv.disk.path != NULL ? handle->inner->kv.disk.lock : -1;
}

struct selkie_inet selkie_uv_bound(const selkie_uv *handle) {
    return handle->inner->bound;
}

void selkie_uv_resolved(selkie_uv *handle, uint32_t lookup, const char *hosts) {
    if (handle->node != NULL) { /* the program's lookup may end after selkie_uv_close */
        lookup_start(handle->inner, lookup, hosts, true);
    }
}

static void on_closed(uv_handle_t *uv_handle) {
    struct selkie_uv_inner *inner = uv_handle->data;
    inner->open_handles--;
    inner_finish_close(inner);
}

void selkie_uv_close(selkie_uv *handle, selkie_uv_close_cb closed) {
    struct selkie_uv_inner *inner = handle->inner;
    (void)revocation_file_flush(inner);
    inner->closing = true;
    inner->closed = closed;
    lookups_close(inner);
    kv_storage_drain(inner);
    selkie_node_free(handle->node);
    handle->node = NULL;
    uv_close((uv_handle_t *)&inner->found, on_closed);
    uv_close((uv_handle_t *)&inner->timer, on_closed);
    uv_close((uv_handle_t *)&inner->soon, on_closed);
    uv_close((uv_handle_t *)&inner->address_timer, on_closed);
    uv_close((uv_handle_t *)&inner->retry, on_closed);
    lan_close(inner, on_closed);
    local_users_close(&inner->users);
    if (inner->socket >= 0) {
        datagrams_uncork(&inner->outgoing); /* this may be a callback of the node */
        uv_close((uv_handle_t *)inner->poll, on_closed);
        socket_close(inner->socket);
    }
}
