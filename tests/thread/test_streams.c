/* The shortcuts that keep a stream of messages cheap: no wakeup, no getpid and no printf for each message. */
#define _POSIX_C_SOURCE 200809L
#include "nodes.h"
#include "thread/call.h"
#include "thread/inner.h"

#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- Forks ---- */

static selkie_thread *parents_node;
static int error_in_handler;

static void call_node_in_child(void) {
    const struct selkie_node_message message = message_with("", "");
    error_in_handler = selkie_thread_send_to_all(parents_node, &message);
}

/* This is the first test, so that its handler runs before the library's. */
TEST(a_fork_handler_of_the_program_gets_an_error) {
    int status;
    assert_int_equal(pthread_atfork(NULL, NULL, call_node_in_child), 0);
    parents_node = start(NULL);
    pid_t child = fork();
    if (child == 0) {
        _exit(error_in_handler == SELKIE_NODE_E_FORKED ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    assert_int_equal(selkie_thread_stop(parents_node, ENOUGH), 0);
}

/* ---- Wakeups ---- */

/* The node's timers would hide a missing wakeup, so these tests hold the lock and look at the thread's state. */
static void pretend_sleep(selkie_thread *thread, uint64_t sleep_ms) {
    assert_null(notifications_publish(&thread->queue).first);
    thread->wakes_at_ms = uv_now(&thread->loop) + sleep_ms;
}

static bool empty_call_wakes(selkie_thread *thread) {
    ticket_lock_acquire(&thread->lock);
    (void)thread_call_end_message(thread, 0);
    return thread->wakes_at_ms == 0;
}

static int check_wakeups(selkie_node *node, void *ctx) {
    selkie_thread *thread = ctx;
    const struct selkie_node_message message = message_with("", "");
    const struct selkie_inet self = inet_of(thread);
    const uint64_t timer_ms = (uint64_t)uv_backend_timeout(&thread->loop);
    (void)node;
    pretend_sleep(thread, timer_ms);
    assert_false(empty_call_wakes(thread));
    pretend_sleep(thread, timer_ms + 1);
    assert_true(empty_call_wakes(thread));
    pretend_sleep(thread, 0);
    assert_int_equal(selkie_thread_send(thread, &self, &message), 0);
    assert_int_equal(thread->wakes_at_ms, 0);
    return 0;
}

TEST(the_thread_is_woken_for_an_earlier_timer_or_a_notification) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_call(pair.first, check_wakeups, pair.first), 0);
    stop_pair(pair);
}

/* ---- Texts ---- */

TEST(the_text_of_each_message_names_its_sender) {
    struct pair pair = start_pair();
    selkie_thread *const senders[] = {pair.first, pair.first, pair.second, pair.first};
    const struct selkie_node_message message = message_with("job", "");
    char address[SELKIE_INET_TEXT_SIZE], expected[100];
    for (size_t i = 0; i < sizeof senders / sizeof *senders; i++) {
        send_to(senders[i], pair.second, &message);
        struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE);
        snprintf(expected, sizeof expected, "message job from %s", address_of(senders[i], address));
        assert_string_equal(notification->text, expected);
        selkie_thread_notification_free(notification);
    }
    stop_pair(pair);
}
