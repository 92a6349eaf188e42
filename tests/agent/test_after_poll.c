/* A deferred call comes after the loop has served its sockets, and nothing can delay it further. */
#define _POSIX_C_SOURCE 200809L
#include "agent/base/after_poll.h"

#include "common/test.h"

static uv_loop_t loop;
static struct after_poll deferred;
static uv_async_t input; /* the loop learns of it by polling, as of a datagram */
static unsigned call_count, input_count, inputs_before_call;

static void on_call(void *context) {
    (void)context;
    call_count++;
    inputs_before_call = input_count;
}

static void on_input(uv_async_t *handle) {
    (void)handle;
    input_count++;
}

static void run_turns(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
}

static int set_up(void **state) {
    (void)state;
    call_count = 0;
    input_count = 0;
    inputs_before_call = 0;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(uv_async_init(&loop, &input, on_input), 0);
    after_poll_init(&deferred, &loop, on_call, NULL);
    return 0;
}

/* It also starts the call after closing it, as a module does that learns of a change during the shutdown. */
static int tear_down(void **state) {
    (void)state;
    after_poll_close(&deferred);
    after_poll_start(&deferred);
    assert_false(after_poll_is_pending(&deferred));
    uv_close((uv_handle_t *)&input, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    return uv_loop_close(&loop);
}

TEST_WITH(waiting_input_is_served_before_the_call, set_up, tear_down) {
    assert_int_equal(uv_async_send(&input), 0);
    after_poll_start(&deferred);
    run_turns(5);
    assert_int_equal(call_count, 1);
    assert_int_equal(inputs_before_call, 1);
    assert_false(after_poll_is_pending(&deferred));
}

TEST_WITH(a_request_in_every_turn_does_not_prevent_the_calls, set_up, tear_down) {
    for (unsigned turn = 0; turn < 10; turn++) {
        after_poll_start(&deferred);
        run_turns(1);
    }
    assert_int_equal(call_count, 5);
}

TEST_WITH(a_stopped_call_does_not_come, set_up, tear_down) {
    after_poll_start(&deferred);
    run_turns(1);
    assert_true(after_poll_is_pending(&deferred));
    after_poll_stop(&deferred);
    run_turns(5);
    assert_int_equal(call_count, 0);
}
