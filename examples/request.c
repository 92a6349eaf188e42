/* A member on libuv that sends one request to the owner of a key, and prints the response. It has no seeds, so it owns
 * every key itself: `request 127.0.0.1:7000 colour`. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <stdio.h>
#include <string.h>

/* example: requests */
static void on_request(void *ctx, const struct selkie_node_message *request) { /* host.request */
    const selkie_uv *member = ctx;
    selkie_node_respond(member->node, request->id, 0, request->key, request->key_size);
}

static void on_response(void *ctx, const struct selkie_node_response *response) { /* host.response */
    selkie_uv *member = ctx;
    puts(response->error == 0 ? (const char *)response->payload : selkie_node_strerror(response->error));
    selkie_uv_close(member, NULL);
}

static int get(selkie_node *node, const char *key) {
    const struct selkie_node_message request = {.struct_size = sizeof request, .name = "get"};
    return selkie_node_request_owner(node, key, strlen(key), "role=cache", &request, SELKIE_S(1), NULL);
}
/* end: requests */

int main(int argc, char **argv) {
    if (argc != 3)
        errx(2, "usage: request ADDRESS KEY");
    struct selkie_host host = {.struct_size = sizeof host, .request = on_request, .response = on_response};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = argv[1], .node = &node};
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(&member));
    int error = selkie_node_set_tag(member.node, "role", "cache");
    if (error == 0)
        error = get(member.node, argv[2]);
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
