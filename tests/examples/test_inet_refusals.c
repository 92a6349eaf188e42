/* Refused packets, on loopback. */

#include "common/test.h"
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "common/skip.h"
#include "selkie/inet.h"

/* Opens a socket at this address, or skips the test if the machine has no such family. */
static int opened(struct selkie_inet *at, const char *text) {
    assert_true(selkie_inet_parse(at, text));
    int fd = selkie_inet_open(at);
    if (fd < 0) {
        skip_because("this machine has no address of that family");
    }
    return fd;
}

static int hearing(struct selkie_inet *at, const char *text) {
    int fd = opened(at, text);
    if (!selkie_inet_enable_icmp_errors(fd)) {
        skip_because("only Linux tells of refusals");
    }
    return fd;
}

/* An address at which nobody receives any more. */
static struct selkie_inet closed(const char *text) {
    struct selkie_inet at;
    close(opened(&at, text));
    return at;
}

static short await(int fd, short events) {
    struct pollfd socket = {.fd = fd, .events = events};
    assert_int_equal(poll(&socket, 1, 60000), 1);
    return socket.revents;
}

static void assert_quiet(int fd) {
    struct pollfd socket = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&socket, 1, 0), 0);
}

static void assert_is_told(const char *from, const char *to) {
    struct selkie_inet self, nobody = closed(to), by;
    int fd = hearing(&self, from);
    assert_false(selkie_inet_next_icmp_error(fd, &by));
    for (unsigned i = 0; i < 3; i++) {
        assert_true(selkie_inet_send(fd, &nobody, "x", 1));
    }
    assert_true(await(fd, 0) & POLLERR);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(selkie_inet_next_icmp_error(fd, &by));
        assert_memory_equal(&by, &nobody, sizeof by);
    }
    assert_false(selkie_inet_next_icmp_error(fd, &by));
    assert_quiet(fd); /* a loop that polls it can sleep */
    close(fd);
}

TEST(a_sender_is_told_which_address_refused_its_packet) {
    assert_is_told("127.0.0.1:0", "127.0.0.1:0");
}

TEST(a_sender_is_told_over_ipv6) {
    assert_is_told("[::1]:0", "[::1]:0");
}

TEST(a_dual_stack_socket_is_told_over_ipv4) {
    assert_is_told("[::]:0", "127.0.0.1:0");
}

TEST(a_refusal_does_not_fail_the_next_packet) {
    struct selkie_inet self, other, nobody = closed("127.0.0.1:0");
    int fd = hearing(&self, "127.0.0.1:0"), other_fd = opened(&other, "127.0.0.1:0");
    char bytes[8];
    assert_true(selkie_inet_send(fd, &nobody, "x", 1));
    (void)await(fd, 0);
    assert_true(selkie_inet_send(fd, &other, "next", 4));
    (void)await(other_fd, POLLIN);
    assert_int_equal(selkie_inet_receive(other_fd, bytes, sizeof bytes, NULL), 4);
    close(fd);
    close(other_fd);
}

TEST(a_refusal_does_not_hide_a_packet_that_came) {
    struct selkie_inet self, other, nobody = closed("127.0.0.1:0");
    int fd = hearing(&self, "127.0.0.1:0"), other_fd = opened(&other, "127.0.0.1:0");
    char bytes[8];
    assert_true(selkie_inet_send(other_fd, &self, "hello", 5));
    (void)await(fd, POLLIN);
    assert_true(selkie_inet_send(fd, &nobody, "x", 1));
    assert_int_equal(selkie_inet_receive(fd, bytes, sizeof bytes, NULL), 5);
    close(fd);
    close(other_fd);
}

TEST(a_socket_that_did_not_ask_is_not_told) {
    struct selkie_inet self, by, nobody = closed("127.0.0.1:0");
    int fd = opened(&self, "127.0.0.1:0");
    assert_true(selkie_inet_send(fd, &nobody, "x", 1));
    assert_false(selkie_inet_next_icmp_error(fd, &by));
    assert_quiet(fd);
    close(fd);
}
