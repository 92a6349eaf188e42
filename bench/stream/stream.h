/* The two ends of a stream of messages. Each runs in a process of its own until it is killed. */
#ifndef SELKIE_BENCH_STREAM_H
#define SELKIE_BENCH_STREAM_H

#include <stdbool.h>
#include <stddef.h>

#define SENDER_ADDRESS stream_address("STREAM_SENDER", "127.0.0.1:7001")
#define RECEIVER_ADDRESS stream_address("STREAM_RECEIVER", "127.0.0.1:7002")

struct stream {
    bool is_sender;
    const void *payload;
    size_t size;
};

/* Returns the address in this environment variable, with which bench/long-lines replaces the usual one. */
const char *stream_address(const char *variable, const char *usual);

void stream_on_uv(const struct stream *stream);
void stream_on_thread(const struct stream *stream);
void stream_on_zeromq(const struct stream *stream);

/* The receiver calls this for each message. */
void stream_count_message(void);

#endif
