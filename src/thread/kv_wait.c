/* Waits until the key-value store is synced, and until writes are confirmed. */
#define _GNU_SOURCE /* for the platform layer */

#include "thread/kv.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "platform/system.h"
#include "thread/call.h"
#include "thread/inner.h"
#include "thread/waiters.h"

enum { SYNCED_POLL_MS = 10 };

/* ---- Synced ---- */

void kv_on_synced(void *ctx) {
    selkie_thread *thread = ((selkie_uv *)ctx)->data;
    struct notification *item =
        notification_new(SELKIE_THREAD_NOTIFY_KV_SYNCED, SELKIE_LOG_INFO, "the key-value store is synced", 0);
    if (item != NULL) {
        item->size = 0; /* programs wait for it, and it comes once */
    }
    notifications_add(&thread->queue, item);
}

/* Programs wait for this once, at their start, so polling is good enough. */
int selkie_thread_kv_wait_synced(selkie_thread *thread, uint64_t timeout_us) {
    for (uint64_t start_us = selkie_clock_us();; system_sleep_ms(SYNCED_POLL_MS)) {
        struct selkie_kv_status status;
        int error = selkie_thread_kv_get_status(thread, &status);
        if (error != 0 || status.is_synced) {
            return error;
        }
        enum selkie_node_state state = selkie_thread_get_state(thread);
        if (state == SELKIE_NODE_STATE_LEAVING || state == SELKIE_NODE_STATE_LEFT) {
            return SELKIE_NODE_E_LEAVING;
        }
        if (selkie_clock_us() - start_us >= timeout_us) {
            return SELKIE_NODE_E_TIMEOUT;
        }
    }
}

/* ---- Writes ---- */

void kv_on_waited(void *ctx, const struct selkie_kv_wait_result *result) {
    selkie_thread *thread = ((selkie_uv *)ctx)->data;
    struct waiter *waiter = waiter_remove(&thread->kv.waiters, result->wait);
    if (waiter != NULL) {
        waiter_finish(waiter, result->error, NULL);
        return;
    }
    char text[200];
    size_t missing_size = result->missing_count * sizeof *result->missing;
    snprintf(text, sizeof text, "wait %" PRIu64 " for the key-value store: %s", result->wait,
             result->error == 0 ? "confirmed" : selkie_node_strerror(result->error));
    struct notification *item = notification_new(
        SELKIE_THREAD_NOTIFY_KV_WAITED, result->error == 0 ? SELKIE_LOG_INFO : SELKIE_LOG_WARNING, text, missing_size);
    if (item != NULL) {
        item->kv_wait = *result;
        item->kv_wait.missing = missing_size > 0 ? memcpy(item->bytes, result->missing, missing_size) : NULL;
        item->visible.kv_wait = &item->kv_wait;
    }
    notifications_add(&thread->queue, item);
}

/* The other waits of a thread accept UINT64_MAX too. */
static int start_node_wait(selkie_node *node, uint32_t disks, uint64_t timeout_us, uint64_t *id) {
    return selkie_node_kv_wait_disks(node, disks, timeout_us == UINT64_MAX ? SELKIE_KV_WAIT_TIMEOUT_MAX : timeout_us,
                                     id);
}

int selkie_thread_kv_start_wait_disks(selkie_thread *thread, uint32_t disks, uint64_t timeout_us, uint64_t *id) {
    selkie_node *node;
    int error = kv_call_begin(thread, &node);
    if (error != 0) {
        return error;
    }
    bool is_full = notifications_status(&thread->queue).is_full_of_responses; /* outcomes are never dropped */
    return thread_call_end(thread, is_full ? SELKIE_NODE_E_BUSY : start_node_wait(node, disks, timeout_us, id));
}

int selkie_thread_kv_wait_disks(selkie_thread *thread, uint32_t disks, uint64_t timeout_us) {
    selkie_node *node;
    int error = kv_call_begin(thread, &node);
    if (error != 0) {
        return error;
    }
    struct waiter waiter;
    waiter_add(&thread->kv.waiters, &waiter);
    error = start_node_wait(node, disks, timeout_us, &waiter.id);
    return waiter_block(thread, &thread->kv.waiters, &waiter, error);
}

int selkie_thread_kv_start_wait(selkie_thread *thread, uint64_t timeout_us, uint64_t *id) {
    return selkie_thread_kv_start_wait_disks(thread, 0, timeout_us, id);
}

int selkie_thread_kv_wait(selkie_thread *thread, uint64_t timeout_us) {
    return selkie_thread_kv_wait_disks(thread, 0, timeout_us);
}
