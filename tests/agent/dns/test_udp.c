/* How many waiting queries one turn of the loop answers, and how much of each it reads. Gossip runs between the
 * turns. */
#define _POSIX_C_SOURCE 200809L
#include "common/test.h"

#include "agent/dns/udp.h"

#include <unistd.h>

enum { QUERIES = 64 };

struct server {
    unsigned answer_ms; /* how long each answer takes */
    unsigned answers;
};

static const struct dns_reply *count_query(void *context, const struct dns_client *client, const void *bytes,
                                           size_t size) {
    static const struct dns_reply silence;
    struct server *server = context;
    (void)client, (void)bytes;
    assert_in_range(size, 1, DNS_QUESTION_MAX);
    if (server->answer_ms > 0) {
        uv_sleep(server->answer_ms);
    }
    server->answers++;
    return &silence;
}

/* The first query is too long for the server's buffer. */
static void send_queries(const struct dns_udp *udp) {
    static const char query[DNS_QUESTION_MAX + 1];
    struct sockaddr_in to;
    socklen_t size = sizeof to;
    const int client = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(getsockname(udp->socket, (struct sockaddr *)&to, &size), 0);
    for (unsigned i = 0; i < QUERIES; i++) {
        const size_t query_size = i == 0 ? sizeof query : 1;
        assert_int_equal(sendto(client, query, query_size, 0, (const struct sockaddr *)&to, size), query_size);
    }
    close(client);
}

static unsigned count_turns(struct server server) {
    struct dns_udp udp = {.asked = count_query, .context = &server};
    struct selkie_inet at;
    uv_loop_t loop;
    assert_true(selkie_inet_parse(&at, "127.0.0.1:0"));
    assert_int_equal(uv_loop_init(&loop), 0);
    assert_int_equal(dns_udp_start(&udp, &loop, &at), 0);
    send_queries(&udp);
    unsigned turns = 0;
    for (; server.answers < QUERIES; turns++) {
        (void)uv_run(&loop, UV_RUN_ONCE);
    }
    dns_udp_stop(&udp);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    return turns;
}

TEST(a_turn_answers_several_queries_but_not_a_whole_flood) {
    assert_in_range(count_turns((struct server){.answer_ms = 0}), QUERIES / 16, QUERIES - 1);
}

TEST(an_expensive_answer_ends_the_turn) {
    assert_true(count_turns((struct server){.answer_ms = 1}) >= QUERIES);
}
