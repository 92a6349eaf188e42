#define _POSIX_C_SOURCE 200809L
/* Work that blocks, beside the loop. */
#include "agent/base/background.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/test.h"

/* A loop with other work runs until the result is there. */
struct outcome {
    uv_timer_t other_work;
    unsigned count;
    size_t size;
    char first, last;
};

static void on_done(void *context, const void *result, size_t size) {
    struct outcome *outcome = context;
    const char *bytes = result;
    outcome->count++;
    outcome->size = size;
    outcome->first = size > 0 ? bytes[0] : '\0';
    outcome->last = size > 0 ? bytes[size - 1] : '\0';
    uv_close((uv_handle_t *)&outcome->other_work, NULL);
}

static size_t repeat(const char *text, void *result) {
    size_t size = strcmp(text, "none") == 0 ? 0 : BACKGROUND_RESULT_MAX;
    memset(result, text[0], size);
    return size;
}

static size_t block(const char *text, void *result) {
    (void)text;
    (void)result;
    pause();
    return 0;
}

static void do_nothing(uv_timer_t *timer) {
    (void)timer;
}

static void the_loop_gets_the_whole_result_once(void **state) {
    static const struct {
        const char *text;
        size_t size;
    } cases[] = {{"x", BACKGROUND_RESULT_MAX}, {"none", 0}};
    uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    for (size_t i = 0; i < 2; i++) {
        struct outcome outcome = {.count = 0};
        (void)uv_timer_init(&loop, &outcome.other_work);
        (void)uv_timer_start(&outcome.other_work, do_nothing, 1000, 1000);
        assert_int_equal(background_start(&loop, repeat, cases[i].text, on_done, &outcome), 0);
        assert_int_equal(outcome.count, 0);
        assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
        assert_int_equal(outcome.count, 1);
        assert_int_equal(outcome.size, cases[i].size);
        assert_int_equal(outcome.first, cases[i].size > 0 ? 'x' : '\0');
        assert_int_equal(outcome.last, outcome.first);
    }
    assert_int_equal(uv_loop_close(&loop), 0);
}

static void a_loop_ends_without_work_that_hangs(void **state) {
    static struct outcome outcome; /* static, like what the thread keeps, which the leak checker sees */
    static uv_loop_t loop;
    (void)state;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(background_start(&loop, block, "", on_done, &outcome), 0);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(outcome.count, 0);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_loop_gets_the_whole_result_once),
        cmocka_unit_test(a_loop_ends_without_work_that_hangs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
