/* A member with the key file of the cluster: `keyed_node cluster.key 10.0.0.5 10.0.0.1`. `selkie keys` changes its keys as
 * it does those of agents. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/file.h"
#include "selkie/key_file.h"
#include "selkie/node.h"
#include "selkie/uv.h"
#include <err.h>
#include <signal.h>
#include <stdio.h>

enum { TEXT_SIZE = 4096 };

static const char *path; /* of the key file */

static size_t read_text(char text[TEXT_SIZE]) {
    FILE *file = fopen(path, "r");
    size_t size = file != NULL ? fread(text, 1, TEXT_SIZE, file) : 0;
    if (file != NULL)
        fclose(file);
    return size;
}

/* Returns why the keys cannot be stored, or NULL. */
static const char *store_keys(void *member, const struct selkie_node_key_change *change) {
    char text[TEXT_SIZE], changed[TEXT_SIZE + SELKIE_KEYS_TEXT_MORE];
    size_t size = selkie_keys_write(changed, sizeof changed, text, read_text(text), change);
    int error = selkie_file_replace(path, changed, size, NULL);
    (void)member;
    return error != 0 ? uv_strerror(error) : NULL;
}

static void print_line(void *member, enum selkie_log_level level, const char *line) {
    (void)member, (void)level;
    fprintf(stderr, "%s\n", line);
}

/* example: leave */
static void left(void *member, bool heard) {
    (void)heard;
    selkie_uv_close(member, NULL);
}

static void on_signal(uv_signal_t *interrupt, int number) {
    (void)number;
    selkie_node_leave(((selkie_uv *)interrupt->data)->node, SELKIE_S(5));
    uv_close((uv_handle_t *)interrupt, NULL);
}
/* end: leave */

int main(int argc, char **argv) {
    struct selkie_host host = {.struct_size = sizeof host, .log = print_line, .left = left, .store_keys = store_keys};
    struct selkie_node_options node = {.struct_size = sizeof node, .host = &host, .name = "keyed"};
    char text[TEXT_SIZE];
    struct selkie_keys keys;
    selkie_uv member;
    if (argc < 3)
        errx(2, "usage: keyed_node KEY_FILE ADDRESS [SEEDS]");
    path = argv[1];
    if (selkie_keys_read(&keys, text, read_text(text)) != 0)
        errx(1, "%s has no keys: `selkie keygen` makes one", path);
    node.keys = keys.bytes;
    node.key_count = keys.count;
    struct selkie_uv_options options = {.struct_size = sizeof options, .bind = argv[2], .node = &node};
    if (selkie_uv_init(uv_default_loop(), &member) != 0 || selkie_uv_start(&member, &options) != 0)
        errx(1, "%s", selkie_uv_complaint(&member));
    int error = selkie_node_join(member.node, argv[3]);
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
    uv_signal_t interrupt = {.data = &member};
    uv_signal_init(uv_default_loop(), &interrupt);
    uv_signal_start(&interrupt, on_signal, SIGINT);
    return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
