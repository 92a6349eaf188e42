/* A library program that sends and receives all the time, and prints each step as a line for slow_with_rolling_upgrade.py:
 *
 *     worker NAME KEY_FILE SNAPSHOT SEEDS
 *
 * NAME is different in each run. Messages carry the name of their sender, and a number that rises. SIGUSR1 starts the
 * sending, SIGUSR2 ends it, and SIGTERM stops the member. The program uses only the API of the previous release. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"

#include <err.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define WORKERS "role=worker"
#define ROUND_US SELKIE_MS(20)

enum { KEYS = 16, ROUNDS_PER_EVENT = 10, ROUNDS_PER_LARGE_MESSAGE = 25, IDENTITY_TEXT_SIZE = 32 };

static volatile sig_atomic_t is_sending, is_stopping;
static const char *own_name;
static uint32_t last_number;
static unsigned rounds;

static void on_signal(int number) {
    is_sending = number == SIGUSR1;
    is_stopping = is_stopping || number == SIGTERM;
}

static struct selkie_node_message next_message(void) {
    static const char payload[20000];
    return (struct selkie_node_message){.struct_size = sizeof(struct selkie_node_message),
                                        .name = own_name,
                                        .number = ++last_number,
                                        .payload = payload,
                                        .payload_size = rounds % ROUNDS_PER_LARGE_MESSAGE == 0 ? sizeof payload : 100};
}

static void print_result(const char *kind, int error, uint32_t number, const char *receiver) {
    printf("%s %s %" PRIu32 " %s\n", error == 0 ? "sent" : "refused", kind, number,
           error == 0 ? receiver : selkie_node_error_name(error));
}

/* The name of a member would not do: after a restart, others know its former name for a moment. */
static const char *format_identity(const struct selkie_inet *identity, char text[IDENTITY_TEXT_SIZE]) {
    snprintf(text, IDENTITY_TEXT_SIZE, "%u@%" PRIu64, identity->ip[15], selkie_inet_generation(identity));
    return text;
}

static bool is_live_worker(const struct selkie_node_member *member) {
    return member->status <= SELKIE_MEMBER_SUSPECT && selkie_node_tag(member, "role") != NULL;
}

/* Runs inside the node, so that the members do not change between the calls. */
static int send_round(selkie_node *node, void *ctx) {
    const struct selkie_members *members = ctx;
    struct selkie_node_message for_all = next_message();
    int for_all_error = selkie_node_send_to_all(node, &for_all);
    for (size_t i = 1; i < members->count; i++) {
        struct selkie_node_member member;
        if (selkie_node_find(node, &members->list[i].address, &member) && is_live_worker(&member)) {
            struct selkie_node_message message = next_message();
            char receiver[IDENTITY_TEXT_SIZE];
            format_identity(&member.address, receiver);
            print_result("all", for_all_error, for_all.number, receiver);
            print_result("member", selkie_node_send(node, &member.address, &message), message.number, receiver);
        }
    }
    const unsigned key = rounds % KEYS;
    struct selkie_node_message message = next_message();
    print_result("owner", selkie_node_send_to_owner(node, &key, sizeof key, WORKERS, &message), message.number, "-");
    if (++rounds % ROUNDS_PER_EVENT == 0) {
        char name[100];
        snprintf(name, sizeof name, "%s/%" PRIu64, own_name, selkie_inet_generation_now()); /* wall clock, ms */
        print_result("event", selkie_node_send_event(node, name, "", 0), rounds, name);
    }
    return 0;
}

static void print_notification(const struct selkie_thread_notification *notification) {
    if (notification->kind == SELKIE_THREAD_NOTIFY_MESSAGE) {
        printf("message %s %" PRIu32 "\n", notification->message->name, notification->message->number);
    } else if (notification->kind == SELKIE_THREAD_NOTIFY_LOST) {
        printf("lost %" PRIu32 " %s\n", notification->message->number, selkie_node_error_name(notification->error));
    } else if (notification->kind == SELKIE_THREAD_NOTIFY_EVENT) {
        printf("event %s\n", notification->event->name);
    } else if (notification->kind == SELKIE_THREAD_NOTIFY_ELECTION) {
        printf("leader %" PRIu64 "\n", notification->election->term);
    } else {
        printf("log %s\n", notification->text);
    }
}

static void handle_notifications(selkie_thread *thread, uint64_t duration_us) {
    struct pollfd ready = {selkie_thread_fd(thread), POLLIN, 0};
    for (uint64_t end = selkie_clock_us() + duration_us; selkie_clock_us() < end;) {
        (void)poll(&ready, 1, 10);
        for (struct selkie_thread_notification *notification; (notification = selkie_thread_next(thread)) != NULL;
             selkie_thread_notification_acknowledge(notification)) {
            print_notification(notification);
        }
        (void)fflush(stdout);
    }
}

static int has_unfinished_messages(selkie_node *node, void *ctx) {
    struct selkie_node_stats stats;
    (void)ctx;
    selkie_node_get_stats(node, &stats);
    return stats.messages_sent > stats.messages_handled + stats.messages_lost;
}

static void print_own_identity(selkie_thread *thread) {
    char text[IDENTITY_TEXT_SIZE];
    const struct selkie_members *members = selkie_thread_members(thread);
    printf("identity %s\n", format_identity(&members->list[0].address, text));
    selkie_members_free(members);
}

int main(int argc, char **argv) {
    char errmsg[SELKIE_ERRMSG_SIZE];
    const struct sigaction action = {.sa_handler = on_signal};
    if (argc != 5) {
        errx(2, "usage: worker NAME KEY_FILE SNAPSHOT SEEDS");
    }
    own_name = argv[1];
    sigaction(SIGUSR1, &action, NULL);
    sigaction(SIGUSR2, &action, NULL);
    sigaction(SIGTERM, &action, NULL);
    const struct selkie_node_options node = {.struct_size = sizeof node, .replay_events = true};
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .bind = ":7947",
                                                  .name = own_name,
                                                  .key_file = argv[2],
                                                  .snapshot_path = argv[3],
                                                  .seeds = argv[4],
                                                  .tags = WORKERS "\0",
                                                  .node = &node};
    selkie_thread *thread;
    if (selkie_thread_new(&thread, &options, errmsg) != 0) {
        errx(1, "%s", errmsg);
    }
    print_own_identity(thread);
    while (!is_stopping) {
        if (is_sending) {
            const struct selkie_members *members = selkie_thread_members(thread);
            (void)selkie_thread_call(thread, send_round, (void *)members);
            selkie_members_free(members);
        }
        handle_notifications(thread, ROUND_US);
    }
    do { /* notification of lost messages can only be read before the stop */
        handle_notifications(thread, SELKIE_MS(200));
    } while (selkie_thread_call(thread, has_unfinished_messages, NULL));
    selkie_thread_stop(thread, SELKIE_S(10));
    return 0;
}
