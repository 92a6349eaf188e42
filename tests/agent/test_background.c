#define _POSIX_C_SOURCE 200809L
/* Work that blocks, beside the loop. */
#include "agent/base/background.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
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

TEST(a_loop_waits_for_work_that_must_be_done) {
    struct outcome outcome = {.thread = pthread_self()};
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    background_run(&loop, (struct background_job){note_thread, count_result, &outcome});
    run_until_done(&loop, &outcome);
}

TEST(a_loop_with_other_work_gets_the_result_once) {
    struct outcome outcome = {.thread = pthread_self()};
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    (void)uv_timer_init(&loop, &outcome.other_work);
    (void)uv_timer_start(&outcome.other_work, do_nothing, 1000, 1000);
    assert_int_equal(background_try(&loop, (struct background_job){note_thread, end_other_work, &outcome}), 0);
    run_until_done(&loop, &outcome);
}

TEST(a_loop_ends_without_work_that_hangs) {
    static struct outcome outcome; /* static, like what the thread keeps, which the leak checker sees */
    static uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(background_try(&loop, (struct background_job){block, count_result, &outcome}), 0);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(outcome.count, 0);
}

struct pair {
    atomic_bool may_write; /* only used as relaxed, which publishes nothing */
    bool is_written;
};

static void skip_work(void *context) {
    (void)context;
}

static void let_other_job_finish(void *context) {
    struct pair *pair = context;
    atomic_store_explicit(&pair->may_write, true, memory_order_relaxed);
    uv_sleep(100);
}

static void write_result(void *context) {
    struct pair *pair = context;
    while (!atomic_load_explicit(&pair->may_write, memory_order_relaxed)) {
        uv_sleep(1);
    }
    pair->is_written = true;
}

static void read_result(void *context) {
    const struct pair *pair = context;
    assert_true(pair->is_written);
}

/* For ThreadSanitizer. The second job finishes while the loop is awake, so no system call publishes its result. */
TEST(a_result_is_published_to_a_loop_that_is_awake) {
    struct pair pair = {.is_written = false};
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    background_run(&loop, (struct background_job){skip_work, let_other_job_finish, &pair});
    background_run(&loop, (struct background_job){write_result, read_result, &pair});
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}
