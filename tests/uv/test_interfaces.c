/* What the system says about the addresses of this machine. */
#define _POSIX_C_SOURCE 200809L
#include "uv/interfaces.h"

#include "selkie/uv.h"

#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/test.h"

TEST(loopback_has_a_route_but_is_not_listed) {
    struct selkie_inet loopback, source;
    struct local_address *addresses;
    size_t count;
    assert_true(selkie_inet_parse(&loopback, "127.0.0.1:7946"));
    assert_true(interfaces_source(&loopback, &source));
    assert_true(selkie_inet_is_loopback(&source));
    assert_int_equal(interfaces_list(&addresses, &count), 0);
    for (size_t i = 0; i < count; i++) {
        assert_false(selkie_inet_is_loopback(&addresses[i].address));
    }
    free(addresses);
}

/* The node's socket takes the last descriptor, so the system fails as it does where netlink is forbidden. */
TEST(a_start_reports_why_the_system_lists_no_interfaces) {
    const struct selkie_node_options node = {.struct_size = sizeof node, .trusted_network = true};
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "0.0.0.0:0", .node = &node};
    struct rlimit limit;
    uv_loop_t loop;
    selkie_uv handle;
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &handle), 0);
    const int next_descriptor = dup(STDERR_FILENO);
    assert_int_equal(close(next_descriptor), 0);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){(rlim_t)next_descriptor + 1, limit.rlim_max}), 0);
    const int error = selkie_uv_start(&handle, &options);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(error, UV_EMFILE);
    assert_non_null(
        strstr(selkie_uv_errmsg(&handle), "cannot list the interfaces of this machine (too many open files)"));
    selkie_uv_close(&handle, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}
