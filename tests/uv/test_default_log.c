/* A program without host.log, whatever its standard error is. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include "uv/default_log.h"
#include "uv/inner.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/test.h"

enum { DEADLINE_MS = 30000 };

static int original, ends[2]; /* the reader, and standard error */

static int redirect(void **state) {
    (void)state;
    (void)signal(SIGPIPE, SIG_DFL);
    original = dup(STDERR_FILENO);
    return socketpair(AF_UNIX, SOCK_STREAM, 0, ends) == 0 && dup2(ends[1], STDERR_FILENO) >= 0 ? 0 : -1;
}

static int restore(void **state) {
    (void)state;
    const int result = dup2(original, STDERR_FILENO);
    close(original);
    close(ends[0]);
    close(ends[1]);
    return result >= 0 ? 0 : -1;
}

static void expect_output(const char *expected) {
    char text[500] = "";
    assert_int_equal(poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, DEADLINE_MS), 1);
    assert_true(read(ends[0], text, sizeof text - 1) > 0);
    assert_string_equal(text, expected);
}

TEST_WITH(only_warnings_and_errors_go_to_standard_error, redirect, restore) {
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0"};
    uv_loop_t loop;
    selkie_uv member;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &member), 0);
    assert_int_equal(selkie_uv_start(&member, &options), 0);
    inner_log(member.inner, SELKIE_LOG_INFO, "all is well");
    inner_log(member.inner, SELKIE_LOG_WARNING, "a warning");
    expect_output("selkie: a warning\n");
    inner_log(member.inner, SELKIE_LOG_ERROR, "an error");
    expect_output("selkie: an error\n");
    selkie_uv_close(&member, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

/* Such a socket is writable for poll, so only the write finds out. */
TEST_WITH(a_reader_that_has_stopped_causes_no_signal, redirect, restore) {
    sigset_t pending;
    assert_int_equal(shutdown(ends[0], SHUT_RD), 0);
    default_log_write(NULL, SELKIE_LOG_WARNING, "a warning");
    assert_int_equal(sigpending(&pending), 0);
    assert_false(sigismember(&pending, SIGPIPE));
}

TEST_WITH(a_full_standard_error_neither_blocks_nor_gets_other_flags, redirect, restore) {
    static const char bytes[4096];
    const int flags = fcntl(STDERR_FILENO, F_GETFL);
    while (send(STDERR_FILENO, bytes, sizeof bytes, MSG_DONTWAIT) > 0) {
    }
    default_log_write(NULL, SELKIE_LOG_WARNING, "a warning");
    assert_int_equal(fcntl(STDERR_FILENO, F_GETFL), flags);
}

/* A daemon has closed its standard error, and the next file that it opens gets the number 2. */
TEST_WITH(a_descriptor_that_closes_on_exec_is_not_standard_error, redirect, restore) {
    assert_int_equal(fcntl(STDERR_FILENO, F_SETFD, FD_CLOEXEC), 0);
    default_log_write(NULL, SELKIE_LOG_WARNING, "a warning");
    assert_int_equal(poll(&(struct pollfd){ends[0], POLLIN, 0}, 1, 0), 0);
}

int main(void) {
    return tests_run(NULL, NULL);
}
