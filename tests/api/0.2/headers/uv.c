/* selkie/uv.h: a seed that the program finds, and snapshots that cannot be written. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"

#include "check.h"

#include <string.h>

static selkie_uv first, second;
static bool has_joined;

static void on_look_up(void *ctx, uint32_t lookup, const char *name) {
    char text[SELKIE_INET_TEXT_SIZE];
    const struct selkie_inet bound = selkie_uv_bound(&first);
    CHECK(ctx == &second && strcmp(name, "find:first") == 0);
    selkie_uv_found(ctx, lookup, selkie_inet_format(&bound, text));
}

static void on_change(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    (void)member;
    has_joined = has_joined || (ctx == &second && change == SELKIE_NODE_JOINED);
}

static void start(selkie_uv *handle, const char *snapshot_path) {
    const struct selkie_host host = {.struct_size = sizeof host, .look_up = on_look_up, .changed = on_change};
    const struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    const struct selkie_uv_options options = {.struct_size = sizeof options,
                                              .bind = "127.0.0.1:0",
                                              .snapshot_path = snapshot_path,
                                              .node = &node,
                                              .wait_for_address = true};
    CHECK(selkie_uv_init(uv_default_loop(), handle) == 0 && selkie_uv_start(handle, &options) == 0);
}

int main(void) {
    start(&first, "missing/snapshot");
    start(&second, NULL);
    CHECK(selkie_node_join(second.node, "find:first") == 0);
    while (!has_joined || selkie_uv_snapshot_errors(&first) == 0)
        CHECK(uv_run(uv_default_loop(), UV_RUN_ONCE) != 0);
    CHECK(selkie_uv_snapshot_errors(&second) == 0);
    selkie_uv_close(&first, NULL);
    selkie_uv_close(&second, NULL);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0);
    return 0;
}
