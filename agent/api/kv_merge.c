/* POST /v1/kv/merge. Merges run in steps, one after the other. A merge goes on if its client disconnects, since half of
 * a file is of no use. */
#include "agent/api/requests.h"
#include "agent/kv/diagnosis.h"
#include "agent/kv/waits.h"
#include "cli/memory.h"

#include <stdlib.h>

enum { PENDING_MERGES_MAX = 64 };

struct merge_request {
    struct http_request *request;
    char *path;
};

static unsigned status_of_merge_error(int uv_error) {
    switch (uv_error) {
    case UV_ENOSPC:
        return 507;
    case UV_EPERM:
        return 403;
    case UV_ECANCELED:
        return 503;
    default:
        return 400;
    }
}

static json_t *describe_merged_store(const struct agent *agent) {
    json_t *result = json_object();
    json_put(result, "entries", json_count(kv_status_of(&agent->kv).entries));
    if (kv_status_of(&agent->kv).orphans > 0) {
        kv_add_warning(result, "the store has orphans, which other members do not get: see `selkie kv endorse`");
    }
    return result;
}

/* The log gets failures too, because the client may be gone. */
static void on_merged(selkie_uv *member, int uv_error, void *context) {
    struct agent *agent = member->data;
    struct merge_request *merge = context;
    if (uv_error != 0) {
        log_write(&agent->options.log, SELKIE_LOG_WARNING, "a merge has failed: %s", selkie_uv_errmsg(member));
        respond_error(merge->request, status_of_merge_error(uv_error), selkie_uv_errmsg(member));
    } else {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "merged %s into the key-value store", merge->path);
        kv_respond_when_in_file(&agent->kv, merge->request, describe_merged_store(agent));
    }
    free(merge->path);
    free(merge);
}

static void start_merge(struct agent *agent, struct http_request *request, const char *path) {
    struct merge_request *merge = memory_zeroed(1, sizeof *merge);
    *merge = (struct merge_request){request, memory_copy(path)};
    http_defer(request);
    const int uv_error = selkie_uv_kv_start_merge(&agent->member, path, on_merged, merge);
    if (uv_error != 0) {
        on_merged(&agent->member, uv_error, merge);
    }
}

/* Returns NULL after responding with an error. The caller frees the path. */
static char *read_merge_path(struct http_request *request) {
    static const char *const fields[] = {"path", NULL};
    json_t *body = read_object(request, fields);
    if (body == NULL) {
        return NULL;
    }
    const char *text = json_text_of(body, "path");
    char *path = text[0] == '/' ? memory_copy(text) : NULL;
    if (path == NULL) {
        respond_error(request, 400, "\"path\" is expected: the absolute path of a store's file");
    }
    json_decref(body);
    return path;
}

/* It does not wait until the store is synced: the merge may be what the store is waiting for. */
void post_kv_merge_file(struct agent *agent, struct http_request *request) {
    char *path = kv_require_store(&agent->kv, request) ? read_merge_path(request) : NULL;
    if (path == NULL) {
        return;
    }
    if (http_count_pending(request) >= PENDING_MERGES_MAX) {
        respond_error(request, 503, "too many merges are waiting: try again later");
    } else {
        start_merge(agent, request, path);
    }
    free(path);
}
