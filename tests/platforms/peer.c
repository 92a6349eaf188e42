/* A member for slow_windows.py, on Windows and on Linux: peer NAME SEEDS. It prints its notifications, echoes requests
 * and votes in the election "e". An event with its name tells it what to do: "ask MEMBER" or "leave". */
#include <stdio.h>
#include <string.h>

#include "selkie/thread.h"

#define DIRECTORY "\xc3\xa4\xd0\xb6/" /* a Latin and a Cyrillic letter, in UTF-8 */

static unsigned char payload[60000];

static void ask(selkie_thread *cluster, const char *name) {
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .name = "echo", .payload = payload, .payload_size = sizeof payload};
    const struct selkie_members *members = selkie_thread_members(cluster);
    const struct selkie_node_member *member = selkie_members_find_name(members, name);
    for (int i = 0; i < 10; i++) {
        if (member == NULL || selkie_thread_request(cluster, &member->address, &request, SELKIE_S(60), NULL) != 0) {
            puts("cannot ask");
        }
    }
    selkie_members_free(members);
}

/* Returns false when the member is to leave. */
static bool handle(selkie_thread *cluster, const char *name, struct selkie_thread_notification *notification) {
    bool stays = true;
    puts(notification->text);
    if (notification->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
        const struct selkie_node_message *request = notification->message;
        selkie_thread_notification_respond(notification, request->payload, request->payload_size);
        return true;
    }
    if (notification->kind == SELKIE_THREAD_NOTIFY_RESPONSE && notification->response->payload_size == sizeof payload &&
        memcmp(notification->response->payload, payload, sizeof payload) == 0) {
        puts("echoed");
    }
    if (notification->kind == SELKIE_THREAD_NOTIFY_EVENT && strcmp(notification->event->name, name) == 0) {
        const char *command = notification->event->payload;
        stays = strcmp(command, "leave") != 0;
        if (strncmp(command, "ask ", 4) == 0) {
            ask(cluster, command + 4);
        }
    }
    selkie_thread_notification_free(notification);
    return stays;
}

int main(int argc, char **argv) {
    char message[SELKIE_ERRMSG_SIZE] = "usage: peer NAME SEEDS";
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .name = argv[1],
                                                  .seeds = argv[argc - 1],
                                                  .key_file = DIRECTORY "key",
                                                  .snapshot_path = DIRECTORY "snapshot",
                                                  .kv_size = SELKIE_KV_SIZE_DEFAULT,
                                                  .kv_path = DIRECTORY "store"};
    const struct selkie_node_election_options election = {
        .struct_size = sizeof election, .name = "e", .quorum = 2, .priority = 9};
    selkie_thread *cluster;
    struct selkie_kv_entry *entry;
    setvbuf(stdout, NULL, _IONBF, 0);
    for (size_t i = 0; i < sizeof payload; i++) {
        payload[i] = (unsigned char)(i % 251);
    }
    if (argc != 3 || selkie_thread_new(&cluster, &options, message) != 0) {
        puts(message);
        return 1;
    }
    if (selkie_thread_kv_get(cluster, "binary", &entry) == 0 && entry != NULL) {
        printf("stored: %zu bytes\n", entry->value_size);
        selkie_kv_entry_free(entry);
    }
    const int error = selkie_thread_join_election(cluster, &election);
    for (bool stays = error == 0; stays;) {
        struct selkie_thread_notification *notification = selkie_thread_wait(cluster, UINT64_MAX);
        stays = notification == NULL || handle(cluster, argv[1], notification);
    }
    return selkie_thread_stop(cluster, SELKIE_S(60)) != 0 || error != 0;
}
