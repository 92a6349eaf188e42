/* A program on a free port that writes its name into the store, and then runs until it is killed:
 *
 *     disposable NAME KEY_FILE SNAPSHOT SEEDS KEY
 *
 * Without -DDISPOSABLE, it uses only the API of the previous release. */
#include "selkie/thread.h"

#include <err.h>
#include <string.h>
#include <unistd.h>

int main(int argc, char **argv) {
    char message[SELKIE_ERRMSG_SIZE];
    if (argc != 6) {
        errx(2, "usage: disposable NAME KEY_FILE SNAPSHOT SEEDS KEY");
    }
    struct selkie_node_options node = {.struct_size = sizeof node};
#ifdef DISPOSABLE
    node.forget_after_us = SELKIE_S(2);
#endif
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .bind = ":0",
                                                  .name = argv[1],
                                                  .key_file = argv[2],
                                                  .snapshot_path = argv[3],
                                                  .seeds = argv[4],
                                                  .kv_size = SELKIE_KV_SIZE_DEFAULT,
                                                  .node = &node};
    selkie_thread *thread;
    if (selkie_thread_new(&thread, &options, message) != 0) {
        errx(1, "%s", message);
    }
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = argv[5], .value = argv[1], .value_size = strlen(argv[1])};
    const int error = selkie_thread_kv_set(thread, &entry, NULL);
    if (error != 0) {
        errx(1, "%s", selkie_node_strerror(error));
    }
    for (;;) {
        pause();
    }
}
