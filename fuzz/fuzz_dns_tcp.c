/* Fuzzes the framing of DNS over TCP. However the stream is cut into pieces, the responder gets each message whole and
 * in order, up to the first that is empty or too long. The first byte of the input is the size of the pieces. */
#include <stdbool.h>
#include <sys/socket.h>

#include "agent/dns/tcp.h"
#include "fuzz/input.h"
#include "fuzz/loopback.h"

enum { STREAM_MAX = 8192 /* so that the socket buffers hold all answers */ };

/* The reference parser. Returns NULL if no valid message follows. */
static const uint8_t *next_message(struct input *stream, size_t *size) {
    bool has_prefix = stream->left >= 2;
    *size = input_u16(stream);
    return has_prefix && *size <= DNS_QUESTION_MAX && *size <= stream->left ? input_bytes(stream, size) : NULL;
}

static const struct dns_reply *on_query(void *context, const struct dns_client *client, const void *bytes,
                                        size_t size) {
    static struct dns_reply reply;
    struct input *expected = context;
    size_t expected_size;
    const uint8_t *message = next_message(expected, &expected_size);
    FUZZ_MUST(client->uses_tcp && client->is_local);
    FUZZ_MUST(message != NULL && size == expected_size && memcmp(bytes, message, size) == 0);
    reply.size = size > 0 ? 1 : 0;
    if (size == 0) { /* no answer, which ends the connection */
        expected->left = 0;
    }
    return &reply;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size) {
    struct input input = {bytes, size < STREAM_MAX ? size : STREAM_MAX};
    size_t piece_max = 1 + input_u8(&input);
    struct input expected = input;
    uv_loop_t loop;
    struct dns_tcp tcp = {.asked = on_query, .context = &expected, .loop = &loop};
    FUZZ_MUST(uv_loop_init(&loop) == 0);
    int client = loopback_connect();
    dns_tcp_serve(&tcp, loopback_accept());
    while (input.left > 0) {
        size_t piece_size = piece_max;
        const uint8_t *piece = input_bytes(&input, &piece_size);
        (void)send(client, piece, piece_size, MSG_NOSIGNAL); /* fails once the agent has disconnected */
        (void)uv_run(&loop, UV_RUN_NOWAIT);
    }
    (void)shutdown(client, SHUT_WR);
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    FUZZ_MUST(list_is_empty(&tcp.connections) && uv_loop_close(&loop) == 0);
    FUZZ_MUST(next_message(&expected, &size) == NULL);
    loopback_close(client);
    return 0;
}
