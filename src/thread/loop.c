#include "thread/loop.h"

#include <limits.h>

#include "base/minmax.h"
#include "platform/threads.h"
#include "thread/complete.h"
#include "thread/fork.h"
#include "thread/inner.h"

#define DISK_RECHECK_US SELKIE_MS(50) /* the end of a write does not wake the loop */
#define DISK_WAIT_MAX_US SELKIE_S(5)

/* The steps of the loop return the microseconds until they are due again, or UINT64_MAX. */

/* A program may rely on the file once it is notified. The loop must not wait for a slow disk, so the notification
 * does. It does not wait for a disk that hangs, because the program may have to lock the revoked member out. */
static uint64_t hold_unwritten_revocations(selkie_thread *thread) {
    if (!notifications_have_revocations(&thread->queue)) {
        return UINT64_MAX;
    }
    const uint64_t now_us = selkie_node_now(thread->member.node);
    if (list_is_empty(&thread->queue.held)) {
        thread->held_until_us = now_us + DISK_WAIT_MAX_US;
    }
    if (now_us < thread->held_until_us && selkie_uv_revocations_poll(&thread->member) == UV_EBUSY) {
        notifications_hold_revocations(&thread->queue);
        return DISK_RECHECK_US;
    }
    notifications_release_revocations(&thread->queue);
    return UINT64_MAX;
}

/* Publishes the member list, and then the notifications. */
static uint64_t publish(selkie_thread *thread) {
    uint64_t wait_us = member_cache_update(&thread->member_cache, thread->member.node);
    if (wait_us > 0) {
        return wait_us;
    }
    wait_us = hold_unwritten_revocations(thread);
    struct list dropped = notifications_publish(&thread->queue);
    LIST_EACH_SAFE (item, &dropped, struct notification, link) {
        complete_unread(item);
    }
    return wait_us;
}

/* While selkie_thread_stop waits, the program reads no notifications. Stops the node when it has left. */
static uint64_t continue_shutdown(selkie_thread *thread) {
    selkie_node *node = thread->member.node;
    for (struct notification *item; (item = notifications_next(&thread->queue)) != NULL;) {
        complete_unread(item);
    }
    uint64_t now = selkie_node_now(node);
    if (selkie_node_get_state(node) != SELKIE_NODE_STATE_LEFT && now < thread->stop_us) {
        return thread->stop_us - now;
    }
    thread->undelivered = selkie_node_undelivered(node);
    loop_close(thread);
    return 0;
}

static uint64_t run_steps(selkie_thread *thread) {
    uint64_t wait_us = publish(thread);
    if (thread->stop_us != UINT64_MAX) {
        return min_u64(wait_us, continue_shutdown(thread));
    }
    wait_us = min_u64(wait_us, stall_check(thread));
    return min_u64(wait_us, publish(thread)); /* what the check has added */
}

/* Returns the shorter of two timeouts, for poll. */
static int poll_timeout(int loop_ms, uint64_t wait_us) {
    uint64_t wait_ms = min_u64(wait_us / 1000 + (wait_us % 1000 != 0), INT_MAX);
    return loop_ms >= 0 && (uint64_t)loop_ms < wait_ms ? loop_ms : (int)wait_ms;
}

/* uv_run would block with the lock held, so we wait for the loop's events ourselves. */
void *loop_run(void *argument) {
    selkie_thread *thread = (selkie_thread *)argument;
    for (bool is_running = true; is_running;) {
        ticket_lock_acquire(&thread->lock);
        is_running = uv_run(&thread->loop, UV_RUN_NOWAIT) != 0;
        uint64_t wait_us = thread->member.node != NULL ? run_steps(thread) : UINT64_MAX;
        int wait_ms = poll_timeout(uv_backend_timeout(&thread->loop), wait_us);
        thread->wakes_at_ms = wait_ms < 0 ? UINT64_MAX : uv_now(&thread->loop) + (uint64_t)wait_ms;
        ticket_lock_release(&thread->lock);
        if (is_running) {
            loop_wait(&thread->loop, wait_ms);
        }
    }
    return NULL;
}

void loop_close(selkie_thread *thread) {
    if (!uv_is_closing((uv_handle_t *)&thread->wake)) {
        uv_close((uv_handle_t *)&thread->wake, NULL);
        notifications_discard(&thread->queue);
        bool is_blocked = fork_block() == 0; /* otherwise the node has never started */
        if (is_blocked) {
            fork_unregister(thread);
        }
        selkie_uv_close(&thread->member, NULL);
        if (is_blocked) {
            fork_unblock();
        }
    }
}
