/* A member of the cluster "demo". To try it without agents, start two: `member cluster.key 127.0.0.1:7000`, and
 * `member cluster.key 127.0.0.1:7001 127.0.0.1:7000`. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/uv.h"
#include <err.h>
#include <stdio.h>

static void changed(void *member, enum selkie_node_change change, const struct selkie_node_member *other) {
    char address[SELKIE_INET_TEXT_SIZE];
    (void)member;
    printf("%s %s\n", selkie_inet_format(&other->address, address), selkie_node_change_name(change));
}

int main(int argc, char **argv) {
    if (argc < 3)
        errx(2, "usage: member KEY_FILE ADDRESS [SEEDS]");
    struct selkie_host host = {.struct_size = sizeof host, .changed = changed};
    struct selkie_node_options node = {.struct_size = sizeof node, .cluster = "demo", .host = &host};
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .node = &node};
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_errmsg(&member));
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
