/* A member in a thread of its own. Start two: `threaded cluster.key 127.0.0.1:7000`, and
 * `threaded cluster.key 127.0.0.1:7001 127.0.0.1:7000`. */
#include "selkie/thread.h"
#include <err.h>
#include <poll.h>
#include <stdio.h>

int main(int argc, char **argv) {
    char complaint[SELKIE_THREAD_COMPLAINT_SIZE];
    if (argc < 3)
        errx(2, "usage: threaded KEY_FILE ADDRESS [SEEDS]");
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3]};
    selkie_thread *cluster = selkie_thread_start(&options, complaint);
    if (cluster == NULL)
        errx(1, "%s", complaint);
    for (struct pollfd news = {selkie_thread_fd(cluster), POLLIN, 0};; poll(&news, 1, -1))
        for (struct selkie_news *item; (item = selkie_thread_next(cluster)) != NULL; selkie_news_free(item))
            puts(item->text);
}
