/* A member of a cluster. Start two: `member cluster.key 127.0.0.1:7000`, and
 * `member cluster.key 127.0.0.1:7001 127.0.0.1:7000`. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/key_file.h"
#include "selkie/uv.h"
#include <err.h>
#include <stdio.h>

static void changed(void *member, enum selkie_node_change change, const struct selkie_node_member *other) {
    char address[SELKIE_INET_TEXT_SIZE];
    (void)member;
    printf("%s %s\n", selkie_inet_format(&other->address, address), selkie_node_change_name(change));
}

int main(int argc, char **argv) {
    char text[4096];
    struct selkie_keys keys;
    FILE *file = argc > 2 ? fopen(argv[1], "r") : NULL;
    if (file == NULL || selkie_keys_read(&keys, text, fread(text, 1, sizeof text, file)) != 0)
        errx(2, "usage: member KEY_FILE ADDRESS [SEEDS]");
    fclose(file);

    struct selkie_host host = {.struct_size = sizeof host, .changed = changed};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host};
    node.keys = keys.bytes;
    node.key_count = keys.count;
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = argv[2], .node = &node};
    selkie_uv member;
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_complaint(&member));
    if (selkie_node_join(member.node, argv[3]) != 0)
        errx(1, "%s: not a list of hosts", argv[3]);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
