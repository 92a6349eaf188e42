#include "agent/consul/held_reads.h"

#include "agent/http/pending.h"
#include "base/minmax.h"

#include <string.h>

enum {
    START_MS = 25000, /* see hold_read. The catalog waits over 20 s for a member that has crashed meanwhile */
    HELD_REVIEW_MS = 50,
    UNREAD_KEYS_MAX = 256,
    WAITERS_PER_HELD_READ = 4 /* the ratio of their limits */
};

struct held_read {
    struct pending_request pending;
    struct consul_call call;
    const struct consul_read *read;
    uint64_t deadline_ms;
};

/* ---- Keys that could not be read ---- */

static void note_failed_read(const struct consul_call *call, const struct consul_read *read) {
    json_t *keys = call->consul->unread_keys;
    if (read->source != CONSUL_FROM_STORE) {
        return;
    }
    (void)json_object_del(keys, call->name); /* a key that fails again becomes the latest */
    (void)json_object_set_new_nocheck(keys, call->name, json_null());
    if (json_object_size(keys) > UNREAD_KEYS_MAX) {
        (void)json_object_del(keys, json_object_iter_key(json_object_iter(keys)));
    }
}

bool consul_has_failed_kv_read(const struct consul *consul, const char *key) {
    /* The read of a client that has timed out is still held, because its close looks like a half-close. */
    LIST_EACH (held, &consul->held_reads, const struct held_read, pending.link) {
        const bool is_for_key = held->read->source == CONSUL_FROM_STORE && strcmp(held->call.name, key) == 0;
        if (is_for_key && http_client_may_be_gone(held->pending.request)) {
            return true;
        }
    }
    return json_object_get(consul->unread_keys, key) != NULL;
}

/* ---- Holding ---- */

static bool may_hold(const struct consul *consul, const struct consul_read *read, uint64_t deadline_ms) {
    const uint64_t next_review_ms = uv_now(consul->context->loop) + HELD_REVIEW_MS;
    return next_review_ms <= deadline_ms && consul_source_is_starting(consul, read->source);
}

static void review_held_read(struct pending_request *pending, bool is_overdue) {
    const struct held_read *held = (struct held_read *)pending;
    const char *unavailable = consul_prepare_source(&held->call, held->read);
    (void)is_overdue; /* each read has its own deadline */
    if (unavailable == NULL) {
        consul_answer_read(&held->call, held->read, pending_remove(pending));
    } else if (!may_hold(held->call.consul, held->read, held->deadline_ms)) {
        note_failed_read(&held->call, held->read);
        consul_fail_as_unavailable(held->call.consul, pending_remove(pending), unavailable);
    }
}

static void on_held_read_dropped(struct pending_request *pending) {
    const struct held_read *held = (struct held_read *)pending;
    note_failed_read(&held->call, held->read);
}

static void release_held_read(struct pending_request *pending) {
    consul_call_free(&((struct held_read *)pending)->call);
}

/* A start script reads only once, so its read waits for the data. Unlike a blocking read, it is also answered if the
 * client has half-closed its connection, as `nc` does. */
static void hold_read(const struct consul_call *call, const struct consul_read *read, uint64_t deadline_ms) {
    static const struct pending_kind kind = {.size = sizeof(struct held_read),
                                             .review_ms = HELD_REVIEW_MS,
                                             .review = review_held_read,
                                             .release = release_held_read,
                                             .dropped = on_held_read_dropped};
    struct consul *consul = call->consul;
    const size_t capacity = consul->waiting_max / WAITERS_PER_HELD_READ;
    if (list_length(&consul->held_reads) >= capacity) {
        consul->unavailable_reads++; /* this read, or the read that gives way to it */
    }
    if (pending_require_slot(&consul->held_reads, capacity, call->request,
                             "too many reads are waiting for the agent to start: try again later")) {
        struct held_read *held = pending_add_kind(&consul->held_reads, call->request, &kind);
        consul_call_init(&held->call, consul, call->route, call->name, call->request->query);
        held->read = read;
        held->deadline_ms = deadline_ms;
    } else {
        note_failed_read(call, read);
    }
}

void consul_hold_or_fail_read(const struct consul_call *call, const struct consul_read *read, uint64_t wait_ms,
                              const char *unavailable) {
    struct consul *consul = call->consul;
    const uint64_t deadline_ms = min_u64(uv_now(consul->context->loop) + wait_ms, consul->context->start_ms + START_MS);
    if (may_hold(consul, read, deadline_ms)) {
        hold_read(call, read, deadline_ms);
    } else {
        note_failed_read(call, read);
        consul_fail_as_unavailable(consul, call->request, unavailable);
    }
}

void consul_stop_held_reads(struct consul *consul) {
    while (!list_is_empty(&consul->held_reads)) {
        consul_fail(pending_pop(&consul->held_reads), 503, "the agent is stopping");
    }
}
