#include "thread/call.h"

#include <unistd.h>

#include "thread/inner.h"

bool call_is_possible(const selkie_thread *thread) {
    return thread->process == getpid();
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
