#include "thread/call.h"

#include "thread/fork.h"
#include "thread/inner.h"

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
