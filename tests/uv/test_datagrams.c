/* Batches of datagrams on loopback: with the kernel's offloads, without them, and when the kernel refuses them. */
#define _DEFAULT_SOURCE
#include "common/skip.h"
#include "uv/inner.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/test.h"

enum { DEADLINE_MS = 30000, FULL = 1232 };

struct end {
    struct selkie_inet address;
    int socket;
    struct send_batch outgoing;
    struct receive_batch incoming;
    size_t read;         /* datagrams of `incoming` */
    unsigned sent, seen; /* datagrams to this end; each is filled with its number */
};

static struct end sender, receiver, older; /* `older` reads without offload, as version 0.2 does */

static void open_end(struct end *end) {
    memset(end, 0, sizeof *end);
    assert_true(selkie_inet_parse(&end->address, "127.0.0.1:0"));
    end->socket = selkie_inet_open(&end->address);
    assert_true(end->socket >= 0);
    if (end != &older) {
        datagrams_init(&end->outgoing, end->socket, AF_INET);
    }
}

static int open_ends(void **state) {
    (void)state;
    open_end(&sender);
    open_end(&receiver);
    open_end(&older);
    return 0;
}

static int close_ends(void **state) {
    (void)state;
    return close(sender.socket) | close(receiver.socket) | close(older.socket);
}

static int send_next(struct end *to, size_t size) {
    unsigned char bytes[1400];
    memset(bytes, (int)++to->sent, size);
    return datagrams_send(&sender.outgoing, &to->address, bytes, size);
}

static void send_many(struct end *to, unsigned count, size_t size) {
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(send_next(to, size), 0);
    }
}

static void await_socket(int socket, short events) {
    assert_int_equal(poll(&(struct pollfd){socket, events, 0}, 1, DEADLINE_MS), 1);
}

static void expect_many(struct end *end, unsigned count, size_t expected_size) {
    unsigned char expected[1400];
    for (size_t size; count > 0; count--) {
        if (end->read == end->incoming.count) {
            await_socket(end->socket, POLLIN);
            assert_true(datagrams_receive(end->socket, &end->incoming));
            assert_true(selkie_inet_same_address(&end->incoming.from, &sender.address));
            end->read = 0;
        }
        const unsigned char *bytes = datagrams_at(&end->incoming, end->read++, &size);
        assert_int_equal(size, expected_size);
        assert_int_equal(memcmp(bytes, memset(expected, (int)++end->seen, size), size), 0);
    }
}

/* The portable build must have neither the offloads nor ICMP errors. Returns false there. */
static bool require(bool is_available, const char *why_not) {
#ifdef SELKIE_PORTABLE
    (void)why_not;
    assert_false(is_available);
#else
    if (!is_available) {
        skip_because(why_not);
    }
#endif
    return is_available;
}

static bool require_offload(void) {
    return require(sender.outgoing.has_offload, "the kernel has no UDP segmentation offload");
}

/* ---- Sockets ---- */

static void check_mixed_datagrams(void) {
    const struct {
        struct end *to;
        unsigned count;
        size_t size;
    } runs[] = {{&receiver, 3, FULL}, {&receiver, 2, 700}, {&receiver, 4, FULL}, {&older, 5, FULL},
                {&older, 1, 10},      {&older, 3, 500},    {&older, 1, 0},       {&receiver, 1, 0},
                {&older, 2, FULL},    {&older, 3, 1400},   {&receiver, 50, 1400}};
    datagrams_cork(&sender.outgoing);
    for (size_t i = 0; i < sizeof runs / sizeof *runs; i++) {
        send_many(runs[i].to, runs[i].count, runs[i].size);
    }
    datagrams_uncork(&sender.outgoing);
    for (size_t i = 0; i < sizeof runs / sizeof *runs; i++) {
        expect_many(runs[i].to, runs[i].count, runs[i].size);
    }
    assert_false(datagrams_receive(receiver.socket, &receiver.incoming));
    assert_false(datagrams_receive(older.socket, &older.incoming));
}

#define SOCKET_TEST(name) TEST_WITH(name, open_ends, close_ends)

SOCKET_TEST(datagrams_keep_their_sizes_and_their_order) {
    check_mixed_datagrams();
}

SOCKET_TEST(all_arrive_on_a_kernel_without_offload) {
    sender.outgoing.has_offload = false;
    check_mixed_datagrams();
}

/* Linux does not segment datagrams without checksums. */
SOCKET_TEST(all_arrive_if_the_kernel_refuses_the_offload) {
    (void)require_offload();
#ifdef SO_NO_CHECK
    assert_int_equal(setsockopt(sender.socket, SOL_SOCKET, SO_NO_CHECK, &(int){1}, sizeof(int)), 0);
#endif
    check_mixed_datagrams();
}

SOCKET_TEST(a_stream_takes_one_call_on_each_side) {
    const bool has_offload = require_offload();
    datagrams_cork(&sender.outgoing);
    send_many(&receiver, 20, FULL);
    datagrams_uncork(&sender.outgoing);
    expect_many(&receiver, 20, FULL);
    assert_int_equal(receiver.incoming.count, has_offload ? 19 : 1); /* the first did not wait */
}

SOCKET_TEST(only_the_middle_of_a_corked_stream_waits) {
    send_many(&receiver, 3, FULL);
    expect_many(&receiver, 3, FULL);
    datagrams_cork(&sender.outgoing);
    send_many(&receiver, 3, 100);
    expect_many(&receiver, 3, 100);
    send_many(&receiver, 3, FULL);
    send_many(&receiver, 1, 900);
    expect_many(&receiver, 3, FULL);
    expect_many(&receiver, 1, 900);
}

/* The error of the refused batch is pending when the next batch is sent. */
SOCKET_TEST(a_refused_batch_is_reported_and_does_not_harm_the_next) {
    struct selkie_inet by;
    const bool has_errors = require(selkie_inet_enable_icmp_errors(sender.socket), "the system reports no ICMP errors");
    send_many(&older, 1, FULL);
    /* A connected socket refuses other senders, and keeps its port from other programs. */
    struct sockaddr_storage other;
    socklen_t size = selkie_inet_to_sockaddr(&receiver.address, AF_INET, &other);
    assert_int_equal(connect(older.socket, (struct sockaddr *)&other, size), 0);
    datagrams_cork(&sender.outgoing);
    send_many(&older, 5, FULL);
    send_many(&receiver, 5, FULL);
    assert_true(selkie_inet_send(sender.socket, &older.address, "", 1));
    if (has_errors) {
        await_socket(sender.socket, 0);
    }
    datagrams_uncork(&sender.outgoing);
    expect_many(&receiver, 5, FULL);
    for (unsigned i = 0; i < 2 && has_errors; i++) {
        await_socket(sender.socket, 0);
        assert_true(selkie_inet_next_icmp_error(sender.socket, &by));
        assert_true(selkie_inet_same_address(&by, &older.address));
    }
}

SOCKET_TEST(an_error_that_lasts_is_reported) {
    datagrams_cork(&sender.outgoing);
    send_many(&receiver, 3, FULL);
    sender.outgoing.socket = -1;
    datagrams_uncork(&sender.outgoing);
    datagrams_cork(&sender.outgoing);
    assert_int_equal(send_next(&receiver, FULL), EBADF);
    assert_int_equal(send_next(&receiver, FULL), EBADF);
}

/* ---- Members ---- */

enum { MESSAGES = 60, MESSAGE_SIZE = 20000 };

static unsigned char content[MESSAGES + MESSAGE_SIZE];
static unsigned received;

static void on_message(void *ctx, const struct selkie_node_message *message) {
    assert_int_equal(message->payload_size, MESSAGE_SIZE);
    assert_int_equal(memcmp(message->payload, content + received, MESSAGE_SIZE), 0);
    if (++received == MESSAGES / 2) {
        selkie_uv_close(ctx, NULL);
    }
}

static void start_member(selkie_uv *member, uv_loop_t *loop, const char *seed) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    struct selkie_host host = {.struct_size = sizeof host, .message = on_message};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .keys = key, .key_count = 1};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .seeds = seed, .node = &node};
    assert_int_equal(selkie_uv_init(loop, member), 0);
    assert_int_equal(selkie_uv_start(member, &options), 0);
}

TEST(a_member_receives_a_stream_and_closes_in_the_middle_of_it) {
    char seed[SELKIE_INET_TEXT_SIZE];
    selkie_uv first, second;
    uv_loop_t loop;
    for (size_t i = 0; i < sizeof content; i++) {
        content[i] = (unsigned char)(i % 251);
    }
    uv_loop_init(&loop);
    start_member(&first, &loop, NULL);
    assert_int_equal(selkie_node_join(first.node, NULL), 0);
    const struct selkie_inet to = selkie_uv_bound(&first);
    start_member(&second, &loop, selkie_inet_format(&to, seed));
    struct selkie_node_message message = {
        .struct_size = sizeof message, .payload = content, .payload_size = MESSAGE_SIZE};
    for (uint64_t sent = 0, begin = selkie_clock_us(); first.node != NULL; uv_run(&loop, UV_RUN_ONCE)) {
        assert_true(selkie_clock_us() - begin < SELKIE_MS(DEADLINE_MS));
        assert_int_equal(second.inner->outgoing.size, 0); /* nothing waits while the loop sleeps */
        while (sent < MESSAGES && selkie_node_send(second.node, &to, &message) == 0) {
            message.payload = content + ++sent;
        }
    }
    selkie_uv_close(&second, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
    assert_int_equal(received, MESSAGES / 2);
}

static uint64_t count_datagrams(const selkie_uv *member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(member->node, &stats);
    return stats.datagrams_received;
}

/* A small `buffer_size` stands for a sender that refills the socket as fast as the member reads. */
SOCKET_TEST(a_stream_does_not_hold_up_the_loop) {
    selkie_uv member;
    uv_loop_t loop;
    uv_loop_init(&loop);
    start_member(&member, &loop, NULL);
    assert_in_range(member.inner->buffer_size, FULL, INT32_MAX);
    member.inner->buffer_size = FULL;
    receiver.address = selkie_uv_bound(&member);
    send_many(&receiver, 20, FULL);
    for (uint64_t count = 0; count < 20; count = count_datagrams(&member)) {
        const uint64_t least = member.inner->awaits_poll ? 0 : 1; /* on a busy machine, a read can outlast its slice */
        await_socket(member.inner->socket, POLLIN);
        uv_run(&loop, UV_RUN_NOWAIT);
        assert_in_range(count_datagrams(&member) - count, least, 6); /* two at each timer, and two when it polls */
    }
    selkie_uv_close(&member, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}
