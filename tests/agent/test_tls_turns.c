/* The order in which handshakes get the CPU. The sockets are not connected, so each stream ends after its first step. */
#define _POSIX_C_SOURCE 200809L
#include "agent/tls/stream.h"
#include "cli/memory.h"

#include "common/test.h"

struct client {
    struct stream *stream;
    unsigned rank; /* 1 for the first that has ended */
};

static unsigned ended_count;

static void on_ended(void *context, const struct tls_failure *failure) {
    struct client *client = context;
    (void)failure;
    client->rank = ++ended_count;
    stream_close(client->stream);
}

static void start_client(uv_loop_t *loop, struct client *client, struct tls_options options) {
    uv_tcp_t *tcp = memory_zeroed(1, sizeof *tcp);
    assert_int_equal(uv_tcp_init(loop, tcp), 0);
    client->stream = stream_new(tcp, &options, (struct stream_observer){.ended = on_ended, .context = client});
    stream_start(client->stream);
}

TEST(a_handshake_that_can_fail_its_check_overtakes_the_optional_ones) {
    enum { OPTIONAL_COUNT = 30 };
    struct client optional[OPTIONAL_COUNT] = {0}, required = {0};
    uv_loop_t *loop = uv_default_loop();
    for (size_t i = 0; i < OPTIONAL_COUNT; i++) {
        start_client(loop, &optional[i], (struct tls_options){.host = "a.test", .is_optional = true});
    }
    start_client(loop, &required, (struct tls_options){.host = "a.test"});
    uv_async_t keeps_loop_alive; /* the thread's jobs do not */
    assert_int_equal(uv_async_init(loop, &keeps_loop_alive, NULL), 0);
    while (ended_count < OPTIONAL_COUNT + 1) {
        (void)uv_run(loop, UV_RUN_ONCE);
    }
    uv_close((uv_handle_t *)&keeps_loop_alive, NULL);
    (void)uv_run(loop, UV_RUN_DEFAULT);
    assert_true(required.rank < OPTIONAL_COUNT / 3); /* a few steps were in the thread's hands already */
}

int main(void) {
    return tests_run(NULL, NULL);
}
