/* A threaded server that needs a quarter of a second for each request, and recovers from a burst:
 * `overload_thread cluster.key 127.0.0.1:7000`. Send it requests with the filter role=renderer. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"
#include <err.h>
#include <time.h>

#define WORK_US SELKIE_MS(250)

static void render(void) { /* stands for the real work */
    nanosleep(&(struct timespec){.tv_nsec = WORK_US * 1000}, NULL);
}

/* example: serve */
static void serve(struct selkie_thread_notification *request) {
    if (request->message->timeout_us < 2 * WORK_US) { /* with a margin, because a late response is wasted too */
        selkie_thread_notification_reject(request, "overloaded");
        return;
    }
    render();
    selkie_thread_notification_respond(request, "done", 4);
}
/* end: serve */

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE];
    if (argc < 3)
        errx(2, "usage: overload_thread KEY_FILE ADDRESS [SEEDS]");
    struct selkie_thread_options options = {.struct_size = sizeof options,
                                            .key_file = argv[1],
                                            .bind = argv[2],
                                            .seeds = argv[3],
                                            .tag_list = {"role=renderer"}};
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);
    struct selkie_thread_notification *notification;
    while ((notification = selkie_thread_wait(cluster, UINT64_MAX)) != NULL) {
        if (notification->kind == SELKIE_THREAD_NOTIFY_LOG)
            warnx("%s", notification->text);
        if (notification->kind == SELKIE_THREAD_NOTIFY_REQUEST)
            serve(notification);
        else
            selkie_thread_notification_free(notification);
    }
}
