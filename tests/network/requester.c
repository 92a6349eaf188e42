/* A member on the thread host, for the tests of addresses: requester NAME key|credential FILE SEEDS ADVERTISE
 *
 * It answers requests. For each line of its input, which names a member, it sends that member some requests, and prints
 * how long each took in milliseconds, or "failed". */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "selkie/thread.h"

enum { REQUESTS = 15, PAUSE_MS = 100, TIMEOUT_S = 30, JOIN_TIMEOUT_S = 60 };

static void *answer_requests(void *member) {
    struct selkie_thread_notification *notification;
    while ((notification = selkie_thread_wait(member, UINT64_MAX)) != NULL) {
        if (notification->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
            (void)selkie_thread_notification_respond(notification, "", 0);
        } else {
            selkie_thread_notification_free(notification);
        }
    }
    return NULL;
}

static long long now_ms(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000LL + time.tv_nsec / 1000000;
}

static void pause_briefly(void) {
    nanosleep(&(struct timespec){.tv_nsec = PAUSE_MS * 1000000L}, NULL);
}

static bool wait_until_alive(selkie_thread *member, const char *name, struct selkie_inet *address) {
    for (unsigned i = 0; i < JOIN_TIMEOUT_S * 1000 / PAUSE_MS; i++) {
        const struct selkie_members *members = selkie_thread_members(member);
        const struct selkie_node_member *other = selkie_members_find_name(members, name);
        const bool is_alive = other != NULL && other->status == SELKIE_MEMBER_ALIVE;
        if (is_alive) {
            *address = other->address;
        }
        selkie_members_free(members);
        if (is_alive) {
            return true;
        }
        pause_briefly();
    }
    return false;
}

static bool send_requests(selkie_thread *member, const char *name) {
    const struct selkie_node_message request = {.struct_size = sizeof request, .name = "ping"};
    struct selkie_inet address;
    if (!wait_until_alive(member, name, &address)) {
        return false;
    }
    for (unsigned i = 0; i < REQUESTS; i++) {
        const long long start_ms = now_ms();
        if (selkie_thread_request_sync(member, &address, &request, SELKIE_S(TIMEOUT_S), NULL) != 0) {
            return false;
        }
        printf("%lld ", now_ms() - start_ms);
        pause_briefly();
    }
    return true;
}

static const char *unless_empty(const char *text) {
    return text[0] != '\0' ? text : NULL;
}

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE], name[16];
    selkie_thread *member;
    pthread_t thread;
    if (argc != 6) {
        return 2;
    }
    const bool has_key = strcmp(argv[2], "key") == 0;
    const struct selkie_node_options node = {.struct_size = sizeof node, .cluster = "programs"};
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .name = argv[1],
                                                  .key_file = has_key ? argv[3] : NULL,
                                                  .credential_file = has_key ? NULL : argv[3],
                                                  .node = &node,
                                                  .bind = ":7950",
                                                  .seeds = unless_empty(argv[4]),
                                                  .advertise = unless_empty(argv[5])};
    if (selkie_thread_new(&member, &options, error) != 0) {
        fprintf(stderr, "%s\n", error);
        return 1;
    }
    if (pthread_create(&thread, NULL, answer_requests, member) != 0) {
        return 1;
    }
    while (scanf("%15s", name) == 1) {
        puts(send_requests(member, name) ? "" : "failed");
        fflush(stdout);
    }
    _Exit(0);
}
