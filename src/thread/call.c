#include "thread/call.h"

#include <stdio.h>

#include "thread/fork.h"
#include "thread/inner.h"

static _Thread_local char missing_right[320]; /* another thread's call replaces that of the node */

const char *selkie_thread_missing_right(void) {
    return missing_right;
}

const char *thread_strerror(const selkie_node *node, int error, char text[SELKIE_ERRMSG_SIZE]) {
    if (error != SELKIE_NODE_E_NOT_ALLOWED) {
        return selkie_node_strerror(error);
    }
    snprintf(text, SELKIE_ERRMSG_SIZE, "the credential lacks the right %s", selkie_node_missing_right(node));
    return text;
}

bool thread_call_is_possible(const selkie_thread *thread) {
    return thread->process == fork_process_id();
}

selkie_node *thread_call_begin(selkie_thread *thread) {
    if (!thread_call_is_possible(thread)) {
        return NULL;
    }
    ticket_lock_acquire(&thread->lock);
    uv_update_time(&thread->loop); /* timers count from the loop's cached time */
    return thread->member.node;
}

int thread_call_end(selkie_thread *thread, int result) {
    if (result == SELKIE_NODE_E_NOT_ALLOWED) {
        snprintf(missing_right, sizeof missing_right, "%s", selkie_node_missing_right(thread->member.node));
    }
    ticket_lock_release(&thread->lock);
    (void)uv_async_send(&thread->wake); /* the call may have set an earlier timer, or queued notifications */
    return result;
}

/* Returns when the node's thread has work, on the loop's clock. */
static uint64_t next_work_ms(const selkie_thread *thread) {
    if (!list_is_empty(&thread->queue.added) || thread->queue.failed > 0) {
        return 0;
    }
    int wait_ms = uv_backend_timeout(&thread->loop);
    return wait_ms < 0 ? UINT64_MAX : uv_now(&thread->loop) + (uint64_t)wait_ms;
}

int thread_call_end_message(selkie_thread *thread, int result) {
    if (next_work_ms(thread) < thread->wakes_at_ms) {
        thread->wakes_at_ms = 0;
        return thread_call_end(thread, result);
    }
    ticket_lock_release(&thread->lock);
    return result;
}
