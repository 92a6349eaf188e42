/* selkie/uv.h: two members meet on one loop, and one leaves. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"

#include "check.h"

#include <string.h>

static selkie_uv first, second;
static bool has_left;
static unsigned met, closed;

static void on_closed(selkie_uv *handle) {
    CHECK(handle->data == &closed && handle->node == NULL);
    closed++;
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    CHECK(strcmp(member->name, ctx == &first ? "second" : "first") == 0);
    met += change == SELKIE_NODE_JOINED;
    if (change == SELKIE_NODE_JOINED && met == 2)
        CHECK(selkie_node_leave(second.node, SELKIE_S(5)) == 0);
    has_left = has_left || (change == SELKIE_NODE_LEFT && ctx == &first);
}

static void left(void *ctx, bool heard) {
    CHECK(heard);
    selkie_uv_close(ctx, on_closed);
    selkie_uv_close(&first, on_closed);
}

static void start(selkie_uv *handle, const char *name, const struct selkie_host *host) {
    struct selkie_node_options node = {.struct_size = sizeof node, .name = name, .host = host};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = "nonsense:x", .node = &node};
    const selkie_uv_close_cb callback = on_closed;
    CHECK(callback != NULL && selkie_uv_init(uv_default_loop(), handle) == 0);
    handle->data = &closed;
    CHECK(selkie_uv_start(handle, &options) < 0 && selkie_uv_complaint(handle)[0] != '\0');
    options.bind = "127.0.0.1:0";
    options.advertise = NULL;
    options.snapshot_path = NULL;
    CHECK(selkie_uv_start(handle, &options) == 0);
    CHECK(handle->node != NULL && handle->loop == uv_default_loop() && SELKIE_UV_PORT == 7946);
}

int main(void) {
    const struct selkie_host watches = {.struct_size = sizeof watches, .changed = changed};
    const struct selkie_host leaves = {.struct_size = sizeof leaves, .changed = changed, .left = left};
    char text[SELKIE_INET_TEXT_SIZE];
    start(&first, "first", &watches);
    start(&second, "second", &leaves);
    const struct selkie_inet bound = selkie_uv_bound(&first);
    CHECK(selkie_node_join(second.node, selkie_inet_format(&bound, text)) == 0);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0);
    CHECK(met == 2 && has_left && closed == 2);
    return 0;
}
