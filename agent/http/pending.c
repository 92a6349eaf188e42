#include "agent/http/pending.h"

#include "agent/http/respond.h"
#include "cli/memory.h"

#include <stdlib.h>

/* ---- Removing ---- */

static void free_pending(uv_handle_t *timer) {
    struct pending_request *pending = timer->data;
    if (pending->kind->release != NULL) {
        pending->kind->release(pending);
    }
    free(pending);
}

struct http_request *pending_remove(struct pending_request *pending) {
    list_remove(pending->list, &pending->link);
    http_watch_client(pending->request, NULL, NULL);
    uv_close((uv_handle_t *)&pending->timer, free_pending);
    return pending->request;
}

struct http_request *pending_pop(struct list *list) {
    return list_is_empty(list) ? NULL : pending_remove(LIST_FRONT(list, struct pending_request, link));
}

void pending_refuse_all(struct list *list, unsigned status, const char *message) {
    while (!list_is_empty(list)) {
        respond_error(pending_pop(list), status, message);
    }
}

static bool is_useless(const struct pending_request *pending) {
    return !pending->kind->outlives_client && http_request_is_abandoned(pending->request);
}

static void drop_request(struct pending_request *pending, const char *reason) {
    http_refuse(pending_remove(pending), 503, reason);
    if (pending->kind->dropped != NULL) {
        pending->kind->dropped(pending);
    }
}

/* The response only releases the request. */
static void on_client_gone(void *context) {
    struct pending_request *pending = context;
    if (is_useless(pending)) {
        drop_request(pending, "the client has gone");
    }
}

/* ---- Adding ---- */

bool pending_require_slot(struct list *list, size_t capacity, struct http_request *request, const char *refusal) {
    if (list_length(list) < capacity) {
        return true;
    }
    LIST_EACH (pending, list, struct pending_request, link) {
        if (!pending->kind->outlives_client && http_client_may_be_gone(pending->request)) {
            drop_request(pending, refusal);
            return true;
        }
    }
    http_refuse(request, 503, refusal);
    return false;
}

static void on_timer(uv_timer_t *timer) {
    struct pending_request *pending = timer->data;
    if (is_useless(pending)) {
        on_client_gone(pending);
    } else {
        pending->kind->review(pending, uv_now(timer->loop) >= pending->deadline_ms);
    }
}

void pending_review_soon(struct pending_request *pending) {
    (void)uv_timer_start(&pending->timer, on_timer, 0, pending->kind->review_ms);
}

void *pending_add_kind(struct list *list, struct http_request *request, const struct pending_kind *kind) {
    uv_loop_t *loop = http_request_server(request)->loop;
    struct pending_request *pending = memory_zeroed(1, kind->size);
    *pending = (struct pending_request){
        .kind = kind, .request = request, .list = list, .deadline_ms = uv_now(loop) + kind->timeout_ms};
    list_append(list, &pending->link);
    (void)uv_timer_init(loop, &pending->timer);
    pending->timer.data = pending;
    if (is_useless(pending)) {
        pending_review_soon(pending); /* the client went before the request had its turn */
    } else if (kind->review != NULL) {
        (void)uv_timer_start(&pending->timer, on_timer, kind->review_ms, kind->review_ms);
    }
    http_watch_client(request, on_client_gone, pending);
    http_defer(request);
    return pending;
}

void pending_add(struct list *list, struct http_request *request) {
    static const struct pending_kind plain = {.size = sizeof(struct pending_request)};
    (void)pending_add_kind(list, request, &plain);
}
