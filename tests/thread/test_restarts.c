/* A node on a thread has notifications instead of callbacks. The program stops it, or leaves, at the notification of
 * each callback, while more are on their way. It then starts again with the same address and files. */
#define _POSIX_C_SOURCE 200809L
#include "stores.h"

#include "common/callbacks.h"
#include "common/scratch.h"

static const struct row {
    enum selkie_thread_notification_kind kind;
    enum callback callback;
} rows[] = {
    {SELKIE_THREAD_NOTIFY_MEMBER, CALLBACK_CHANGED},        {SELKIE_THREAD_NOTIFY_STATE, CALLBACK_STATE_CHANGED},
    {SELKIE_THREAD_NOTIFY_OWNERS, CALLBACK_OWNERS_CHANGED}, {SELKIE_THREAD_NOTIFY_EVENT, CALLBACK_EVENT},
    {SELKIE_THREAD_NOTIFY_QUERY, CALLBACK_QUERY},           {SELKIE_THREAD_NOTIFY_REPLY, CALLBACK_REPLIED},
    {SELKIE_THREAD_NOTIFY_MESSAGE, CALLBACK_MESSAGE},       {SELKIE_THREAD_NOTIFY_LOST, CALLBACK_LOST},
    {SELKIE_THREAD_NOTIFY_REQUEST, CALLBACK_REQUEST},       {SELKIE_THREAD_NOTIFY_RESPONSE, CALLBACK_RESPONSE},
    {SELKIE_THREAD_NOTIFY_CANCELLED, CALLBACK_CANCELLED},   {SELKIE_THREAD_NOTIFY_ELECTION, CALLBACK_ELECTION},
    {SELKIE_THREAD_NOTIFY_KV_CHANGED, CALLBACK_KV_CHANGED}, {SELKIE_THREAD_NOTIFY_KV_SYNCED, CALLBACK_KV_SYNCED},
    {SELKIE_THREAD_NOTIFY_KV_WAITED, CALLBACK_KV_WAITED},
};

enum { STEPS_PER_PROVOCATION = 10 };

#define STEP_US SELKIE_MS(10)

static selkie_thread *subject, *peer;

/* ---- Calls on the nodes ---- */

struct provocation {
    const struct callback_row *row;
    struct selkie_inet other;
};

/* Twice, so that another notification follows the one at which the run ends. */
static int provoke_twice(selkie_node *node, void *ctx) {
    const struct provocation *provocation = ctx;
    (void)provocation->row->provoke(node, &provocation->other);
    return provocation->row->provoke(node, &provocation->other);
}

static void provoke(const struct callback_row *row) {
    struct provocation provocation = {row, inet_of(row->is_by_peer ? subject : peer)};
    if (row->provoke != NULL) {
        (void)selkie_thread_call(row->is_by_peer ? peer : subject, provoke_twice, &provocation);
    }
}

/* Returns the former mark. */
static int advance_mark(selkie_node *node, void *ctx) {
    const unsigned mark = callbacks_read_mark(node);
    (void)ctx;
    return callbacks_write_mark(node, mark + 1) == 0 ? (int)mark : -1;
}

static int knows_run(selkie_node *node, void *identity) {
    return callbacks_knows_run(node, identity);
}

/* ---- Runs ---- */

static void serve_peer(void) {
    for (struct selkie_thread_notification *item; (item = selkie_thread_next(peer)) != NULL;) {
        if (item->kind == SELKIE_THREAD_NOTIFY_MESSAGE) {
            selkie_thread_notification_reject(item, "not wanted");
        } else if (item->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
            (void)selkie_thread_notification_respond(item, "", 0);
        } else {
            selkie_thread_notification_free(item);
        }
    }
}

/* Unhandled messages and requests stay with the program, because the stop has to free them. */
static void put_aside(struct selkie_thread_notification *item) {
    if (item->kind != SELKIE_THREAD_NOTIFY_MESSAGE && item->kind != SELKIE_THREAD_NOTIFY_REQUEST) {
        selkie_thread_notification_free(item);
    }
}

/* Returns true if a notification of this kind has come. */
static bool run_step(enum selkie_thread_notification_kind kind, uint64_t begin) {
    assert_true(selkie_clock_us() - begin < DEADLINE);
    serve_peer();
    struct selkie_thread_notification *item = selkie_thread_wait(subject, STEP_US);
    if (item == NULL) {
        return false;
    }
    const bool is_awaited = item->kind == kind;
    put_aside(item);
    return is_awaited;
}

static void await_notification(const struct row *row) {
    const uint64_t begin = selkie_clock_us();
    for (unsigned step = 0; !run_step(row->kind, begin); step++) {
        if (step % STEPS_PER_PROVOCATION == 0) {
            provoke(&callback_rows[row->callback]);
        }
    }
}

/* Only the snapshot can make the subject join before the mark is read, and a mark from the peer is right too. */
static void start_subject(int expected_mark) {
    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_kv_watch *watch;
    struct selkie_thread_options options = store_options(NULL, "store");
    options.bind = scratch_address();
    options.snapshot_path = "snapshot";
    subject = start_with(&options);
    assert_int_equal(selkie_thread_call(subject, advance_mark, NULL), expected_mark);
    assert_int_equal(selkie_thread_kv_watch(subject, "flag", &watch), 0); /* the stop has to free it */
    assert_int_equal(selkie_thread_join(subject, address_of(peer, seed)), 0);
}

static void leave_subject(void) {
    assert_int_equal(selkie_thread_leave(subject, CALLBACK_TIMEOUT), 0);
    for (const uint64_t begin = selkie_clock_us(); selkie_thread_get_state(subject) != SELKIE_NODE_STATE_LEFT;) {
        (void)run_step(SELKIE_THREAD_NOTIFY_STATE, begin);
    }
}

static void await_join(void) {
    struct selkie_inet identity = inet_of(subject);
    for (const uint64_t begin = selkie_clock_us(); !selkie_thread_call(peer, knows_run, &identity);) {
        (void)run_step(SELKIE_THREAD_NOTIFY_MEMBER, begin);
    }
}

static void run_twice(const struct row *row, bool leaves_first) {
    start_subject(0);
    await_notification(row);
    if (leaves_first) {
        leave_subject();
    }
    (void)selkie_thread_stop(subject, 0);

    start_subject(1);
    await_notification(row);
    await_join();
    (void)selkie_thread_stop(subject, 0);
}

static void end_at_each_notification(bool leaves_first) {
    struct selkie_thread_options options = store_options(NULL, NULL);
    options.kv_standalone = true;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        print_message("%s\n", callback_rows[rows[i].callback].name);
        assert_int_equal(scratch_enter(NULL), 0);
        peer = start_with(&options);
        run_twice(&rows[i], leaves_first);
        (void)selkie_thread_stop(peer, 0);
        assert_int_equal(scratch_leave(NULL), 0);
    }
}

TEST(a_node_can_stop_at_each_notification_and_start_again) {
    end_at_each_notification(false);
}

TEST(a_node_can_leave_at_each_notification_and_start_again) {
    end_at_each_notification(true);
}
