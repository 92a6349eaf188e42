/* Prints the feature flags of a cluster, and their changes: `feature_flags cluster.key 127.0.0.1:7000`. A second member
 * sets a flag: `feature_flags cluster.key 127.0.0.1:7001 127.0.0.1:7000 flags/checkout on`. */
#include "selkie/thread.h"
#include <err.h>
#include <stdio.h>
#include <string.h>

static void set_flag(selkie_thread *cluster, const char *key, const char *value) {
    char message[SELKIE_ERRMSG_SIZE];
    struct selkie_kv_entry flag = {.struct_size = sizeof flag, .key = key, .value = value, .value_size = strlen(value)};
    if (selkie_thread_kv_set(cluster, &flag, message) != 0)
        errx(1, "%s", message);
    int error = selkie_thread_kv_wait(cluster, SELKIE_S(30)); /* optional */
    if (error != 0)
        errx(1, "%s", selkie_node_strerror(error));
}

/* Waits for a notification, and then empties the queue. */
static void print_log(selkie_thread *cluster, uint64_t timeout_us) {
    struct selkie_thread_notification *notification = selkie_thread_wait(cluster, timeout_us);
    for (; notification != NULL; notification = selkie_thread_next(cluster)) {
        if (notification->kind == SELKIE_THREAD_NOTIFY_LOG)
            warnx("%s", notification->text);
        selkie_thread_notification_free(notification);
    }
}

static void wait_until_synced(selkie_thread *cluster) {
    for (int seconds = 0; seconds < 30; seconds++) {
        const int error = selkie_thread_kv_wait_synced(cluster, SELKIE_S(1));
        print_log(cluster, 0);
        if (error == 0)
            return;
    }
    errx(1, "the store is not synced after 30 s");
}

static void print_flags(selkie_thread *cluster) {
    selkie_kv_watch *watch;
    struct selkie_kv_entry *flag;
    int error = selkie_thread_kv_watch(cluster, "flags/", &watch);
    while (error == 0) {
        print_log(cluster, UINT64_MAX); /* a change of a flag also ends this wait */
        while ((error = selkie_thread_kv_next_change(cluster, watch, &flag)) == 0 && flag != NULL) {
            if (!flag->is_ephemeral) /* an ephemeral entry can have the key of a flag, but does not replace it */
                printf("%s is %s\n", flag->key, flag->value != NULL ? (const char *)flag->value : "deleted");
            selkie_kv_entry_free(flag);
        }
    }
    errx(1, "%s", selkie_node_strerror(error));
}

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE];
    if (argc != 3 && argc != 4 && argc != 6)
        errx(2, "usage: feature_flags KEY_FILE ADDRESS [SEEDS [KEY VALUE]]");
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3]};
    options.accepts_no_messages = true;
    options.kv_size = SELKIE_KV_SIZE_DEFAULT;
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);
    setvbuf(stdout, NULL, _IOLBF, 0);
    if (argc < 6) {
        print_flags(cluster);
    } else {
        wait_until_synced(cluster);
        set_flag(cluster, argv[4], argv[5]);
    }
    return selkie_thread_stop(cluster, SELKIE_S(5)) != 0;
}
