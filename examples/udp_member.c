/* A cluster member on a UDP socket. Arguments: its own address, and the address of another member. */
#if __has_include("selkie.h")
#include "selkie.h" /* the engine as two files */
#else
#include "selkie/codec.h" /* the installed library */
#include "selkie/inet.h"
#include "selkie/queue.h"
#endif
#include <err.h>
#include <poll.h>
#include <stdio.h>

int main(int argc, char **argv) {
    struct selkie_inet self, seed;
    if (argc != 3)
        errx(2, "expected the addresses of this member and of another, as in 127.0.0.1:7001 127.0.0.1:7000");
    for (int i = 1; i < argc; i++) {
        const char *errmsg = selkie_inet_parse_member(i == 1 ? &self : &seed, argv[i]);
        if (errmsg != NULL)
            errx(2, "%s: %s", argv[i], errmsg);
    }
    selkie_inet_set_generation(&self, selkie_inet_generation_now());
    struct pollfd udp = {selkie_inet_open(&self), POLLIN, 0};
    if (udp.fd < 0)
        err(1, "%s", argv[1]);

    struct selkie_codec codec;
    selkie_codec_packed(&codec, sizeof self);
    struct selkie_options options;
    SELKIE_INIT(&options);
    options.identity = &self;
    options.type = selkie_inet_type();
    options.codec = &codec;
    struct selkie_queue *queue;
    if (!selkie_seed(options.seed) || selkie_queue_new(&queue, NULL, sizeof self, 0) != 0) /* malloc, no limit */
        errx(1, "no entropy or no memory");
    options.runtime = selkie_queue_runtime(queue);
    selkie *engine;
    if (selkie_new(&engine, &options) != 0 || selkie_join(engine, &seed, 1) != 0)
        errx(1, "invalid options or no memory");

    for (;;) {
        const struct selkie_queue_item *item;
        while ((item = selkie_queue_next_due(queue, selkie_clock_us())) != NULL) {
            if (item->kind == SELKIE_QUEUED_TIMER) {
                selkie_handle_timer(engine, &item->timer);
            } else if (item->kind == SELKIE_QUEUED_SEND) {
                selkie_inet_send(udp.fd, (const struct selkie_inet *)item->identity, item->bytes, item->size);
            } else {
                const struct selkie_inet *member = (const struct selkie_inet *)item->notification->member.identity;
                char text[SELKIE_INET_TEXT_SIZE];
                printf("%s %s\n", selkie_notification_name(item->notification->kind), selkie_inet_format(member, text));
            }
        }
        (void)fflush(stdout);
        unsigned char bytes[2048]; /* more than max_packet_size */
        if (poll(&udp, 1, selkie_queue_wait_ms(queue, selkie_clock_us())) > 0)
            selkie_handle_data(engine, bytes, selkie_inet_receive(udp.fd, bytes, sizeof bytes, NULL)); /* 0: ignored */
    }
}
