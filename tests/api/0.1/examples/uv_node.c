/* A member on libuv: `uv_node 127.0.0.1:7000`, and then `uv_node 127.0.0.1:7001 127.0.0.1:7000` to join it. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <signal.h>
#include <stdio.h>

static void changed(void *member, enum selkie_node_change change, const struct selkie_node_member *other) {
    (void)member,
        printf("%s %s\n", selkie_node_change_name(change), selkie_inet_format(&other->address, (char[54]){0}));
}
static void left(void *member, bool heard) {
    (void)heard, selkie_uv_close(member, NULL);
}
static void on_signal(uv_signal_t *signal, int number) {
    (void)number, selkie_node_leave(((selkie_uv *)signal->data)->node, SELKIE_S(5));
    uv_close((uv_handle_t *)signal, NULL);
}
int main(int argc, char **argv) {
    struct selkie_host host = {.struct_size = sizeof host, .changed = changed, .left = left};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = argv[1], .node = &node};
    selkie_uv member;
    if (argc < 2 || selkie_uv_init(uv_default_loop(), &member) != 0)
        errx(1, "usage: uv_node ADDRESS [SEEDS]");
    if (selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_complaint(&member));
    int error = selkie_node_join(member.node, argv[2]);
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    uv_signal_t interrupt = {.data = &member};
    uv_signal_init(uv_default_loop(), &interrupt);
    uv_signal_start(&interrupt, on_signal, SIGINT);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
