/* A member on poll(2): `node 127.0.0.1:7000`, and then `node 127.0.0.1:7001 127.0.0.1:7000` to join it. */
#include "selkie/node.h"
#include "selkie/schedule.h"
#include <err.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>

static int send_to(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    return selkie_inet_send(*(int *)ctx, to, bytes, size) ? 0 : errno;
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE];
    (void)ctx;
    printf("%s %s\n", selkie_inet_format(&member->address, address), selkie_node_change_name(change));
}

static void print_log(void *ctx, enum selkie_log_level level, const char *line) {
    (void)ctx, (void)level;
    warnx("%s", line);
}

int main(int argc, char **argv) {
    struct selkie_node_options options = {.struct_size = sizeof options};
    struct selkie_inet from;
    selkie_node *node;
    if (argc < 2 || selkie_inet_parse_member(&options.address, argv[1]) != NULL)
        errx(2, "usage: node ADDRESS:PORT [SEEDS]");
    struct pollfd udp = {selkie_inet_open(&options.address), POLLIN, 0};
    struct selkie_host host = {.struct_size = sizeof host,
                               .ctx = &udp.fd,
                               .now = selkie_clock_with_sleep_us,
                               .send = send_to,
                               .changed = changed,
                               .log = print_log};
    selkie_inet_set_generation(&options.address, selkie_inet_generation_now());
    options.host = &host;
    if (udp.fd < 0)
        err(1, "%s", argv[1]);
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie_inet_enable_icmp_errors(udp.fd);
    int error = selkie_node_new(&node, &options);
    if (error != 0 || (error = selkie_node_join(node, argv[2])) != 0)
        errx(1, "%s", selkie_node_strerror(error));
    /* example: loop */
    for (unsigned char bytes[1500];;) {
        poll(&udp, 1, selkie_node_wait_ms(node));
        while (selkie_inet_next_icmp_error(udp.fd, &from))
            selkie_node_unreachable(node, &from);
        for (size_t size; (size = selkie_inet_receive(udp.fd, bytes, sizeof bytes, &from)) > 0;)
            selkie_node_receive(node, &from, bytes, size);
        selkie_node_wake(node);
    }
    /* end: loop */
}
