/* When a node asks who owns a socket, and what it does without an answer. agent/long_other_users has other users. */
#define _DEFAULT_SOURCE
#include "common/skip.h"
#include "selkie/codec.h"
#include "uv/inner.h"

#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/test.h"

static const unsigned char plaintext[] = {SELKIE_CLUSTER_MARK, 0, 0, 0, 0, 0};
static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};

static uv_loop_t loop;
static selkie_uv member;
static char last_line[512];

static void on_log(void *ctx, enum selkie_log_level level, const char *line) {
    (void)ctx, (void)level;
    snprintf(last_line, sizeof last_line, "%s", line);
}

static void start(struct selkie_node_options node) {
    static const struct selkie_host host = {.struct_size = sizeof host, .log = on_log};
#if !defined(__linux__) || defined(SELKIE_PORTABLE)
    skip_because("only Linux reports who owns a socket");
#endif
    node.struct_size = sizeof node;
    node.host = &host;
    const struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0", .node = &node};
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(selkie_uv_init(&loop, &member), 0);
    assert_int_equal(selkie_uv_start(&member, &options), 0);
}

static void stop(void) {
    selkie_uv_close(&member, NULL);
    assert_int_equal(uv_run(&loop, UV_RUN_DEFAULT), 0);
    assert_int_equal(uv_loop_close(&loop), 0);
}

static int open_peer(struct selkie_inet *address) {
    assert_true(selkie_inet_parse(address, "127.0.0.1:0"));
    const int socket = selkie_inet_open(address);
    assert_true(socket >= 0);
    return socket;
}

static bool may_receive(const struct selkie_inet *from) {
    return local_users_may_receive(member.inner, from, plaintext, sizeof plaintext);
}

TEST(the_last_datagrams_of_a_closed_socket_count_only_if_its_owner_was_known) {
    struct selkie_inet known, unknown;
    start((struct selkie_node_options){});
    const int known_socket = open_peer(&known), unknown_socket = open_peer(&unknown);
    assert_true(may_receive(&known));
    close(known_socket);
    close(unknown_socket);
    member.inner->users.peers[0].asked_us = 0; /* the answer has expired */
    assert_true(may_receive(&known));
    assert_false(may_receive(&unknown));
    /* The node needs the ICMP error of a closed port. */
    assert_true(local_users_may_send(member.inner, &unknown, plaintext, sizeof plaintext));
    stop();
}

TEST(more_peers_than_the_table_holds_are_admitted) {
    struct selkie_inet address;
    int sockets[LOCAL_PEERS_MAX + 2];
    start((struct selkie_node_options){});
    for (size_t i = 0; i < sizeof sockets / sizeof *sockets; i++) {
        sockets[i] = open_peer(&address);
        assert_true(may_receive(&address));
    }
    for (size_t i = 0; i < sizeof sockets / sizeof *sockets; i++) {
        close(sockets[i]);
    }
    stop();
}

TEST(a_node_with_a_key_asks_nothing) {
    struct selkie_inet address;
    start((struct selkie_node_options){.keys = key, .key_count = 1});
    close(open_peer(&address));
    assert_true(may_receive(&address)); /* the node itself refuses and counts it */
    assert_int_equal(member.inner->users.state, LOCAL_USERS_CLOSED);
    stop();
}

TEST(a_node_that_cannot_ask_warns_and_admits_everybody) {
    struct selkie_inet address;
    struct rlimit files;
    start((struct selkie_node_options){.keys = key, .key_count = 1});
    close(open_peer(&address));
    assert_int_equal(selkie_node_set_plaintext(member.node, SELKIE_PLAINTEXT_ACCEPT), 0);
    /* Without a free file, the first plaintext datagram cannot open the netlink socket. */
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_max = files.rlim_max}), 0);
    const bool is_admitted = may_receive(&address);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    assert_true(is_admitted);
    assert_non_null(strstr(last_line, "all users of this machine can join"));
    stop();
}
