/* The thread's wait for its loop, as systems other than Linux do it. On macOS the loop's descriptor is a kqueue, which
 * poll does not support. */
#define _GNU_SOURCE
#ifndef SELKIE_PORTABLE
#define SELKIE_PORTABLE
#endif
#include <poll.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/select.h>

static inline int poll_of_macos(struct pollfd *files, nfds_t count, int timeout_ms) {
    (void)count, (void)timeout_ms;
    if (files != NULL) {
        files->revents = POLLNVAL;
    }
    return 1;
}
#define poll poll_of_macos
#include "platform/threads.h"

#include "common/skip.h"

enum { TIMEOUT_MS = 20, NEVER_MS = 120000, NS_PER_MS = 1000000 };

static uint64_t time_wait_ms(uv_loop_t *loop, int timeout_ms) {
    const uint64_t start = uv_hrtime();
    loop_wait(loop, timeout_ms);
    return (uv_hrtime() - start) / NS_PER_MS;
}

static void check_wait(int lowest_descriptor) {
    uv_loop_t loop;
    uv_async_t wake;
    assert_int_equal(uv_loop_init(&loop), 0);
    const int moved = fcntl(loop.backend_fd, F_DUPFD_CLOEXEC, lowest_descriptor);
    assert_true(moved >= lowest_descriptor);
    close(loop.backend_fd);
    loop.backend_fd = moved;
    assert_int_equal(uv_async_init(&loop, &wake, NULL), 0);
    (void)uv_run(&loop, UV_RUN_NOWAIT);

    assert_true(time_wait_ms(&loop, TIMEOUT_MS) >= TIMEOUT_MS);
    assert_int_equal(uv_async_send(&wake), 0);
    assert_true(time_wait_ms(&loop, NEVER_MS) < NEVER_MS);
    loop_wait(&loop, -1);

    uv_close((uv_handle_t *)&wake, NULL);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

TEST(the_wait_lasts_until_the_loop_has_an_event) {
    check_wait(0);
}

TEST(the_wait_works_with_a_descriptor_beyond_an_fd_set) {
    enum { DESCRIPTOR = 2 * FD_SETSIZE + 5 };
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    limit.rlim_cur = DESCRIPTOR + 1;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        skip_because("the limit of open files is too low");
    }
    check_wait(DESCRIPTOR);
}
