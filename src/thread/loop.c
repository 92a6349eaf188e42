#include "thread/loop.h"

#include <limits.h>
#include <poll.h>

#include "thread/fork.h"
#include "thread/host.h"
#include "thread/inner.h"

/* Publishes the member list, and then the notifications. Returns the milliseconds until it must be retried, or -1. */
static int publish(selkie_thread *thread) {
    uint64_t wait_us =
        thread->member.node != NULL ? member_cache_update(&thread->member_cache, thread->member.node) : 0;
    if (wait_us > 0) {
        return (int)((wait_us + 999) / 1000);
    }
    for (struct notification *dropped = notifications_publish(&thread->queue), *next; dropped != NULL; dropped = next) {
        next = dropped->next;
        host_free_notification(dropped);
    }
    return -1;
}

static bool has_messages_in_flight(const selkie_node *node) {
    struct selkie_node_stats stats = {.struct_size = sizeof stats};
    selkie_node_get_stats(node, &stats);
    return stats.messages_sent != stats.messages_handled + stats.messages_lost;
}

/* Graceful shutdown: leaves when all messages are handled or at leave_us, and then stops the node. Returns the
 * milliseconds until the next step, or -1. */
static int continue_shutdown(selkie_thread *thread) {
    selkie_node *node = thread->member.node;
    if (node == NULL || thread->stop_us == UINT64_MAX) {
        return -1;
    }
    uint64_t now = selkie_node_now(node);
    if (thread->leave_us != UINT64_MAX && (now >= thread->leave_us || !has_messages_in_flight(node))) {
        thread->leave_us = UINT64_MAX;
        (void)selkie_node_leave(node, now < thread->stop_us ? thread->stop_us - now
                                                            : 0); /* fails if the program has already called it */
    }
    if (thread->has_left || now >= thread->stop_us) {
        loop_close(thread);
        return 0;
    }
    uint64_t until = thread->leave_us < thread->stop_us ? thread->leave_us : thread->stop_us;
    uint64_t wait_ms = (until - now + 999) / 1000;
    return wait_ms < INT_MAX ? (int)wait_ms : INT_MAX;
}

static int min_timeout(int a_ms, int b_ms) {
    return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

/* uv_run would block with the lock held, so we poll the loop's file descriptor ourselves. */
void *loop_run(void *argument) {
    selkie_thread *thread = (selkie_thread *)argument;
    struct pollfd events = {uv_backend_fd(&thread->loop), POLLIN, 0};
    for (bool is_running = true; is_running;) {
        ticket_lock_acquire(&thread->lock);
        is_running = uv_run(&thread->loop, UV_RUN_NOWAIT) != 0;
        int wait_ms = min_timeout(publish(thread), continue_shutdown(thread));
        wait_ms = min_timeout(uv_backend_timeout(&thread->loop), wait_ms);
        ticket_lock_release(&thread->lock);
        if (is_running) {
            (void)poll(&events, 1, wait_ms);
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
