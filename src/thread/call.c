#include "thread/call.h"

#include "thread/fork.h"
#include "thread/inner.h"
#include "thread/loop.h"

bool call_is_possible(const selkie_thread *thread) {
    return thread->process == fork_process_id();
}

selkie_node *call_begin(selkie_thread *thread) {
    if (!call_is_possible(thread)) {
        return NULL;
    }
    ticket_lock_acquire(&thread->lock);
    uv_update_time(&thread->loop); /* timers count from the loop's cached time */
    return thread->member.node;
}

int call_end(selkie_thread *thread, int result) {
    ticket_lock_release(&thread->lock);
    (void)uv_async_send(&thread->wake); /* the call may have set an earlier timer, or queued notifications */
    return result;
}

int call_end_message(selkie_thread *thread, int result) {
    bool must_wake = loop_claim_wakeup(thread);
    ticket_lock_release(&thread->lock);
    if (must_wake) {
        (void)uv_async_send(&thread->wake);
    }
    return result;
}
