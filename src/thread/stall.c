#include "thread/stall.h"

#include <stdio.h>

#include "platform/threads.h"
#include "thread/inner.h"

#define DEFAULT_TIMEOUT_US SELKIE_S(10)
#define RECHECK_US SELKIE_MS(100) /* reading does not wake the node's thread, so a stalled program is polled */

enum { HEARTBEATS_PER_TIMEOUT = 4 };

void stall_init(struct stall *stall, uint64_t timeout_us, bool releases) {
    *stall = (struct stall){
        .timeout_us = timeout_us != 0 ? timeout_us : DEFAULT_TIMEOUT_US, .releases = releases, .is_available = true};
}

static int update_availability(selkie_thread *thread) {
    struct stall *stall = &thread->stall;
    bool must_release = !stall->is_available || (stall->releases && stall->state == READER_STALLED);
    if (must_release == stall->is_released) {
        return 0;
    }
    int error = selkie_node_set_available(thread->member.node, !must_release);
    if (error == 0) {
        stall->is_released = must_release;
    }
    return error;
}

int stall_set_available(selkie_thread *thread, bool is_available) {
    bool before = thread->stall.is_available;
    thread->stall.is_available = is_available;
    int error = update_availability(thread);
    if (error != 0) {
        thread->stall.is_available = before;
    }
    return error;
}

/* A program that hangs for good never reads its log from the queue. The write must not block the node: a full stderr
 * may be why the program hangs. */
static void write_to_stderr(const char *line) {
    char text[300];
    snprintf(text, sizeof text, "selkie: %s\n", line);
    stderr_try_write(text);
}

static void report_stall(selkie_thread *thread) {
    char line[200];
    snprintf(line, sizeof line, "the program has not read its notifications for %g s: %s",
             (double)thread->stall.timeout_us / 1e6,
             thread->stall.releases ? "this member gives up its keys and leadership until it does"
                                    : "messages and requests for this member are waiting");
    write_to_stderr(line);
    notifications_add(&thread->queue, notification_new(SELKIE_THREAD_NOTIFY_LOG, SELKIE_LOG_WARNING, line, 0));
}

static void enter_state(struct stall *stall, enum reader_state state, uint64_t now) {
    stall->state = state;
    stall->since_us = now;
}

/* Returns how long the state lasts if the program does nothing. */
static uint64_t duration_of_state(const struct stall *stall) {
    if (stall->state == READER_IDLE) {
        return stall->releases ? stall->timeout_us / HEARTBEATS_PER_TIMEOUT : UINT64_MAX;
    }
    return stall->state == READER_PENDING ? stall->timeout_us : UINT64_MAX;
}

uint64_t stall_check(selkie_thread *thread) {
    struct stall *stall = &thread->stall;
    struct queue_status queue = notifications_status(&thread->queue);
    uint64_t now = selkie_node_now(thread->member.node);
    bool is_pending = stall->releases ? !queue.is_empty : queue.has_messages;
    if (queue.reads != stall->reads || (stall->state == READER_IDLE && is_pending)) {
        if (stall->state == READER_STALLED) {
            notifications_add(&thread->queue, notification_new(SELKIE_THREAD_NOTIFY_LOG, SELKIE_LOG_INFO,
                                                               "the program reads its notifications again", 0));
        }
        stall->reads = queue.reads;
        enter_state(stall, is_pending ? READER_PENDING : READER_IDLE, now);
    } else if (stall->state == READER_PENDING && now - stall->since_us >= duration_of_state(stall)) {
        enter_state(stall, READER_STALLED, now);
        report_stall(thread);
    } else if (stall->state == READER_IDLE && now - stall->since_us >= duration_of_state(stall)) {
        /* A leader can hang while nothing happens in the cluster, so give it something to read. */
        enter_state(stall, READER_PENDING, now);
        notifications_add(&thread->queue,
                          notification_new(SELKIE_THREAD_NOTIFY_HEARTBEAT, SELKIE_LOG_INFO, "heartbeat", 0));
    }
    bool must_retry = update_availability(thread) != 0;
    const bool awaits_read = stall->state == READER_STALLED || (stall->state == READER_PENDING && stall->releases);
    if (must_retry || awaits_read) {
        return RECHECK_US;
    }
    uint64_t duration_us = duration_of_state(stall);
    return duration_us == UINT64_MAX ? UINT64_MAX : duration_us - (now - stall->since_us);
}
