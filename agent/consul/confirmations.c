#include "agent/consul/confirmations.h"

#include "agent/consul/call.h"
#include "agent/kv/store.h"
#include "cli/memory.h"
#include "selkie/private/kv.h"

#include <stdlib.h>

/* One silent member must not limit every client to four writes per second. So for a while after a slow wait, a write
 * waits only for about as long as healthy members and disks need. */
enum { CONFIRMATION_MS = 250, SLOW_MS = 200, SHORT_CONFIRMATION_MS = 20, SHORT_PERIOD_MS = 5000 };

struct unconfirmed_write {
    struct list_link link;
    struct http_request *request;
    uint64_t wait; /* the node's ID */
    uint64_t began_ms;
};

/* An error of the wait does not undo the write, and may concern an earlier write of another client. So a write gets an
 * error only if neither the file nor another member can take it. */
static void respond_to_write(const struct consul *consul, struct http_request *request) {
    if (kv_keeps_writes_only_in_memory(consul->store)) {
        consul_fail(request, 500, KV_ONLY_IN_MEMORY_TEXT);
        return;
    }
    consul_respond(request, "true");
}

void consul_respond_when_confirmed(struct consul *consul, struct http_request *request) {
    const bool is_short = uv_now(consul->context->loop) < consul->short_confirmations_end_ms;
    const uint64_t timeout_ms = is_short ? SHORT_CONFIRMATION_MS : CONFIRMATION_MS;
    uint64_t wait;
    if (selkie_node_kv_wait_for(consul->context->member->node, SELKIE_KV_WAIT_LIVE, 0, SELKIE_MS(timeout_ms), &wait) !=
        0) {
        respond_to_write(consul, request); /* as after a timeout */
        return;
    }
    struct unconfirmed_write *write = memory_zeroed(1, sizeof *write);
    *write = (struct unconfirmed_write){.request = request, .wait = wait, .began_ms = uv_now(consul->context->loop)};
    list_append(&consul->unconfirmed_writes, &write->link);
}

static void finish_write(struct consul *consul, struct unconfirmed_write *write) {
    list_remove(&consul->unconfirmed_writes, &write->link);
    respond_to_write(consul, write->request);
    free(write);
}

void consul_notify_confirmed(struct consul *consul, const struct selkie_kv_wait_result *result) {
    LIST_EACH (write, &consul->unconfirmed_writes, struct unconfirmed_write, link) {
        if (write->wait != result->wait) {
            continue;
        }
        if (uv_now(consul->context->loop) - write->began_ms >= SLOW_MS) {
            consul->short_confirmations_end_ms = uv_now(consul->context->loop) + SHORT_PERIOD_MS;
        }
        finish_write(consul, write);
        return;
    }
}

void consul_stop_confirmations(struct consul *consul) {
    LIST_EACH_SAFE (write, &consul->unconfirmed_writes, struct unconfirmed_write, link) {
        finish_write(consul, write);
    }
}
