/* The UDP half of selkie/inet.h, on loopback: it is here because it needs sockets, which the tests of parts do not. */

#include "common/test.h"
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

#include "common/skip.h"
#include "selkie/inet.h"

static struct selkie_inet parsed(const char *text) {
    struct selkie_inet inet;
    assert_true(selkie_inet_parse(&inet, text));
    return inet;
}

static int opened(struct selkie_inet *at) {
    int fd = selkie_inet_open(at);
    if (fd < 0) {
        skip_because("this machine has no address of that family");
    }
    return fd;
}

static void await_packet(int fd) {
    struct pollfd readable = {.fd = fd, .events = POLLIN};
    assert_int_equal(poll(&readable, 1, 60000), 1);
}

/* From one to the other, and the source is as it should be. */
static void assert_delivers(int from, const struct selkie_inet *source, int to, const struct selkie_inet *destination) {
    char bytes[64];
    struct selkie_inet heard;
    assert_true(selkie_inet_send(from, destination, "a packet", 8));
    await_packet(to);
    assert_int_equal(selkie_inet_receive(to, bytes, sizeof bytes, &heard), 8);
    assert_memory_equal(bytes, "a packet", 8);
    assert_memory_equal(&heard, source, sizeof heard);
}

TEST(port_0_takes_a_free_one_and_tells_which) {
    struct selkie_inet at = parsed("127.0.0.1:0"), other = at;
    selkie_inet_set_generation(&at, 7);
    int fd = opened(&at), other_fd = opened(&other);
    assert_int_not_equal(selkie_inet_port(&at), 0);
    assert_int_not_equal(selkie_inet_port(&at), selkie_inet_port(&other));
    assert_true(selkie_inet_generation(&at) == 7);
    close(fd);
    close(other_fd);
}

TEST(a_port_in_use_is_refused) {
    struct selkie_inet at = parsed("127.0.0.1:0");
    int fd = opened(&at);
    struct selkie_inet before = at;
    assert_int_equal(selkie_inet_open(&at), -1);
    assert_int_equal(errno, EADDRINUSE);
    assert_memory_equal(&at, &before, sizeof at);
    close(fd);
}

TEST(the_socket_does_not_block_and_is_not_inherited) {
    struct selkie_inet at = parsed("127.0.0.1:0");
    int fd = opened(&at);
    assert_true(fcntl(fd, F_GETFL) & O_NONBLOCK);
    assert_true(fcntl(fd, F_GETFD) & FD_CLOEXEC);
    close(fd);
}

TEST(packets_go_both_ways_over_ipv4) {
    struct selkie_inet a = parsed("127.0.0.1:0"), b = a;
    int a_fd = opened(&a), b_fd = opened(&b);
    assert_delivers(a_fd, &a, b_fd, &b);
    assert_delivers(b_fd, &b, a_fd, &a);
    close(a_fd);
    close(b_fd);
}

TEST(a_dual_stack_socket_speaks_with_both) {
    struct selkie_inet dual = parsed("[::]:0"), v4 = parsed("127.0.0.1:0"), v6 = parsed("[::1]:0");
    int dual_fd = opened(&dual), v4_fd = opened(&v4), v6_fd = opened(&v6);
    struct selkie_inet dual_v4 = parsed("127.0.0.1:0"), dual_v6 = parsed("[::1]:0");
    selkie_inet_set_port(&dual_v4, selkie_inet_port(&dual));
    selkie_inet_set_port(&dual_v6, selkie_inet_port(&dual));
    assert_delivers(v4_fd, &v4, dual_fd, &dual_v4);
    assert_delivers(dual_fd, &dual_v4, v4_fd, &v4);
    assert_delivers(v6_fd, &v6, dual_fd, &dual_v6);
    assert_delivers(dual_fd, &dual_v6, v6_fd, &v6);
    close(dual_fd);
    close(v4_fd);
    close(v6_fd);
}

TEST(an_ipv4_socket_does_not_send_to_ipv6) {
    struct selkie_inet v4 = parsed("127.0.0.1:0"), v6 = parsed("[::1]:9");
    int fd = opened(&v4);
    assert_false(selkie_inet_send(fd, &v6, "x", 1));
    assert_int_equal(errno, EAFNOSUPPORT);
    close(fd);
}

TEST(a_socket_without_a_packet_receives_nothing) {
    struct selkie_inet at = parsed("127.0.0.1:0"), from, untouched;
    memset(&untouched, 0xaa, sizeof untouched);
    from = untouched;
    char bytes[8];
    int fd = opened(&at);
    assert_int_equal(selkie_inet_receive(fd, bytes, sizeof bytes, &from), 0);
    assert_memory_equal(&from, &untouched, sizeof from);
    close(fd);
}

TEST(the_source_address_is_optional) {
    struct selkie_inet at = parsed("127.0.0.1:0");
    char bytes[8];
    int fd = opened(&at);
    assert_true(selkie_inet_send(fd, &at, "0123456789", 10));
    await_packet(fd);
    assert_int_equal(selkie_inet_receive(fd, bytes, sizeof bytes, NULL), sizeof bytes);
    assert_memory_equal(bytes, "01234567", sizeof bytes);
    close(fd);
}
