/* A member with a credential, which prints who sends events: `certified web-1.credential 127.0.0.1:7000`.
 * It may announce itself only with the right event:hello. */
#include "selkie/thread.h"
#include <err.h>
#include <stdio.h>

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE];
    if (argc < 3)
        errx(2, "usage: certified CREDENTIAL_FILE ADDRESS [SEEDS]");
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .credential_file = argv[1], .bind = argv[2], .seeds = argv[3]};
    options.accepts_no_messages = true;
    setvbuf(stdout, NULL, _IOLBF, 0);
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);
    if (selkie_thread_send_event(cluster, "hello", "", 0) == SELKIE_NODE_E_NOT_ALLOWED)
        printf("missing right: %s\n", selkie_thread_missing_right());
    struct selkie_thread_notification *notification;
    while ((notification = selkie_thread_wait(cluster, UINT64_MAX)) != NULL) {
        if (notification->kind == SELKIE_THREAD_NOTIFY_EVENT && notification->event->certified_name != NULL)
            printf("%s from %s\n", notification->event->name, notification->event->certified_name);
        if (notification->kind == SELKIE_THREAD_NOTIFY_LOG)
            warnx("%s", notification->text);
        if (notification->kind == SELKIE_THREAD_NOTIFY_REVOKED)
            printf("%s is revoked\n", notification->revocation->name);
        selkie_thread_notification_free(notification);
    }
}
