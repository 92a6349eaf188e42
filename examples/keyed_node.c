/* A member that uses the cluster's key file: `keyed_node cluster.key 10.0.0.5 10.0.0.1`. It takes part in key rotation
 * with `selkie keys`, like an agent, and leaves the cluster on SIGTERM or SIGINT. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <signal.h>
#include <stdio.h>

static void print_line(void *member, enum selkie_log_level level, const char *line) {
    (void)member, (void)level;
    fprintf(stderr, "%s\n", line);
}

static void left(void *member, bool heard) {
    (void)heard;
    selkie_uv_close(member, NULL);
}

static void on_signal(uv_signal_t *handle, int number) { /* for SIGTERM and SIGINT */
    const selkie_uv *member = handle->data;
    (void)number;
    if (member->node != NULL) /* another signal can arrive after selkie_uv_close */
        selkie_node_leave(member->node, SELKIE_S(5));
}

static void leave_on_signal(selkie_uv *member, uv_signal_t *handle, int number) {
    uv_signal_init(uv_default_loop(), handle);
    handle->data = member;
    uv_signal_start(handle, on_signal, number);
    uv_unref((uv_handle_t *)handle); /* so that the loop ends with the member */
}

int main(int argc, char **argv) {
    if (argc < 3)
        errx(2, "usage: keyed_node KEY_FILE ADDRESS [SEEDS]");
    struct selkie_host host = {.struct_size = sizeof host, .log = print_line, .left = left};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .name = "keyed"};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .node = &node};
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(&member));
    uv_signal_t terminate, interrupt;
    leave_on_signal(&member, &terminate, SIGTERM);
    leave_on_signal(&member, &interrupt, SIGINT);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
