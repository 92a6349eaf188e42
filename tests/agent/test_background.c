#define _POSIX_C_SOURCE 200809L
/* Work that blocks, beside the loop. */
#include "agent/base/background.h"

#include <pthread.h>
#include <unistd.h>

#include "common/test.h"

struct outcome {
    uv_timer_t other_work;
    pthread_t thread;
    unsigned count;
};

static void note_thread(void *context) {
    struct outcome *outcome = context;
    outcome->thread = pthread_self();
}

static void block(void *context) {
    (void)context;
    pause();
}

static void count_result(void *context) {
    struct outcome *outcome = context;
    outcome->count++;
}

static void end_other_work(void *context) {
    struct outcome *outcome = context;
    count_result(outcome);
    uv_close((uv_handle_t *)&outcome->other_work, NULL);
}

static void do_nothing(uv_timer_t *timer) {
    (void)timer;
}

static void run_until_done(uv_loop_t *loop, const struct outcome *outcome) {
    assert_int_equal(outcome->count, 0);
    assert_int_equal(uv_run(loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(outcome->count, 1);
    assert_false(pthread_equal(outcome->thread, pthread_self()));
    assert_int_equal(uv_loop_close(loop), 0);
}

static void a_loop_waits_for_work_that_must_be_done(void **state) {
    struct outcome outcome = {.thread = pthread_self()};
    uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    background_run(&loop, (struct background_job){note_thread, count_result, &outcome});
    run_until_done(&loop, &outcome);
}

static void a_loop_with_other_work_gets_the_result_once(void **state) {
    struct outcome outcome = {.thread = pthread_self()};
    uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    (void)uv_timer_init(&loop, &outcome.other_work);
    (void)uv_timer_start(&outcome.other_work, do_nothing, 1000, 1000);
    assert_int_equal(background_try(&loop, (struct background_job){note_thread, end_other_work, &outcome}), 0);
    run_until_done(&loop, &outcome);
}

static void a_loop_ends_without_work_that_hangs(void **state) {
    static struct outcome outcome; /* static, like what the thread keeps, which the leak checker sees */
    static uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(background_try(&loop, (struct background_job){block, count_result, &outcome}), 0);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(outcome.count, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_loop_waits_for_work_that_must_be_done),
        cmocka_unit_test(a_loop_with_other_work_gets_the_result_once),
        cmocka_unit_test(a_loop_ends_without_work_that_hangs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
