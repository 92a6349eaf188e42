/* A stream between two members that encrypt, on libuv or on a thread. */
#include "selkie/thread.h"
#include "selkie/uv.h"

#include <err.h>
#include <unistd.h>

#include "stream.h"

enum { SENDS_PER_ITERATION = 1000 }; /* so that the loop reads acks while the send queue fills */

static const unsigned char key[SELKIE_KEY_SIZE] = {201, 7, 99};

static struct selkie_node_message message_of(const struct stream *stream) {
    return (struct selkie_node_message){
        .struct_size = sizeof(struct selkie_node_message), .payload = stream->payload, .payload_size = stream->size};
}

static struct selkie_inet receiver_address(void) {
    struct selkie_inet address;
    if (!selkie_inet_parse(&address, RECEIVER_ADDRESS)) {
        errx(1, "%s is not an address", RECEIVER_ADDRESS);
    }
    return address;
}

/* ---- On libuv ---- */

static selkie_uv member;

static void on_message(void *ctx, const struct selkie_node_message *message) {
    (void)ctx, (void)message;
    stream_count_message();
}

static void fill_send_queue(uv_prepare_t *prepare) {
    const struct selkie_node_message message = message_of(prepare->data);
    static struct selkie_inet to;
    if (selkie_inet_port(&to) == 0) {
        to = receiver_address();
    }
    for (unsigned i = 0; i < SENDS_PER_ITERATION && selkie_node_send(member.node, &to, &message) == 0; i++) {
    }
}

void stream_on_uv(const struct stream *stream) {
    struct selkie_host host = {.struct_size = sizeof host, .message = on_message};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .keys = key, .key_count = 1};
    struct selkie_uv_options options = {.struct_size = sizeof options,
                                        .bind = stream->is_sender ? SENDER_ADDRESS : RECEIVER_ADDRESS,
                                        .seeds = stream->is_sender ? RECEIVER_ADDRESS : SENDER_ADDRESS,
                                        .node = &node};
    uv_prepare_t prepare = {.data = (void *)stream};
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0) {
        errx(1, "%s", selkie_uv_errmsg(&member));
    }
    if (stream->is_sender) {
        uv_prepare_init(uv_default_loop(), &prepare);
        uv_prepare_start(&prepare, fill_send_queue);
    }
    uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}

/* ---- On a thread ---- */

void stream_on_thread(const struct stream *stream) {
    char error[SELKIE_ERRMSG_SIZE];
    const struct selkie_node_message message = message_of(stream);
    const struct selkie_inet to = receiver_address();
    struct selkie_node_options node = {.struct_size = sizeof node, .keys = key, .key_count = 1};
    struct selkie_thread_options options = {.struct_size = sizeof options,
                                            .bind = stream->is_sender ? SENDER_ADDRESS : RECEIVER_ADDRESS,
                                            .seeds = stream->is_sender ? RECEIVER_ADDRESS : SENDER_ADDRESS,
                                            .node = &node};
    selkie_thread *thread;
    if (selkie_thread_new(&thread, &options, error) != 0) {
        errx(1, "%s", error);
    }
    while (stream->is_sender) {
        if (selkie_thread_send(thread, &to, &message) != 0) {
            usleep(1000);
        }
    }
    for (struct selkie_thread_notification *news; (news = selkie_thread_wait(thread, UINT64_MAX)) != NULL;
         selkie_thread_notification_free(news)) {
        if (news->kind == SELKIE_THREAD_NOTIFY_MESSAGE) {
            stream_count_message();
        }
    }
}
