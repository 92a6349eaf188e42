/* A cache that is sharded across its members. Start two: `cache cluster.key 127.0.0.1:7000` and
 * `cache cluster.key 127.0.0.1:7001 127.0.0.1:7000`. Then type `colour=blue` into one, and `colour` into the other. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CACHES "role=cache"

enum { PUT, MOVE, GET, SLOTS = 65536 };

static struct entry { char *key, *value; } entries[SLOTS]; /* a new entry evicts the entry in its slot */

static struct entry *slot_of(const char *key) {
    unsigned hash = 0;
    while (*key != '\0')
        hash = hash * 31 + (unsigned char)*key++;
    return &entries[hash % SLOTS];
}

static void set_entry(struct entry *entry, char *key, char *value) {
    free(entry->key);
    free(entry->value);
    *entry = (struct entry){key, value};
}

static void ask_owner(selkie_thread *cluster, uint32_t number, const char *key, const char *value) {
    struct selkie_node_message request = {
        .struct_size = sizeof request, .number = number, .payload = value, .payload_size = strlen(value)};
    int error = selkie_thread_request_owner(cluster, key, strlen(key), CACHES, &request, SELKIE_S(15), NULL);
    if (error != 0)
        warnx("%s: %s", key, selkie_node_strerror(error));
}

static void move_entries(selkie_thread *cluster) {
    for (struct entry *entry = entries; entry < entries + SLOTS; entry++)
        if (entry->key != NULL && !selkie_thread_owns(cluster, entry->key, strlen(entry->key), CACHES)) {
            ask_owner(cluster, MOVE, entry->key, entry->value);
            set_entry(entry, NULL, NULL);
        }
}

/* Returns the response. */
static const char *on_request(const struct selkie_node_message *request) {
    struct entry *entry = slot_of(request->key);
    bool is_here = entry->key != NULL && strcmp(entry->key, request->key) == 0;
    if (request->number == PUT || (request->number == MOVE && !is_here)) /* a local entry is newer than a moved one */
        set_entry(entry, strdup(request->key), strdup(request->payload));
    return request->number == GET && is_here ? entry->value : "";
}

static void on_notification(selkie_thread *cluster, struct selkie_thread_notification *notification) {
    if (notification->kind == SELKIE_THREAD_NOTIFY_REQUEST && notification->message->key != NULL) {
        const char *value = on_request(notification->message);
        selkie_thread_notification_respond(notification, value, strlen(value));
        return;
    }
    if (notification->kind != SELKIE_THREAD_NOTIFY_RESPONSE || notification->response->error != 0)
        warnx("%s", notification->text);
    else if (notification->response->number == GET)
        puts(notification->response->payload);
    if (notification->kind == SELKIE_THREAD_NOTIFY_OWNERS)
        move_entries(cluster);
    selkie_thread_notification_free(notification);
}

int main(int argc, char **argv) {
    char error[SELKIE_ERRMSG_SIZE], line[1000];
    if (argc < 3)
        errx(2, "usage: cache KEY_FILE ADDRESS [SEEDS]");
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .tag_list = {CACHES}};
    selkie_thread *cluster;
    if (selkie_thread_new(&cluster, &options, error) != 0)
        errx(1, "%s", error);
    setvbuf(stdin, NULL, _IONBF, 0); /* with buffering, poll would miss the second of two lines */
    struct pollfd files[] = {{selkie_thread_fd(cluster), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    while (poll(files, 2, -1) > 0 && (files[1].revents == 0 || fgets(line, sizeof line, stdin) != NULL)) {
        if (files[1].revents != 0 && strtok(line, "=\n") != NULL) {
            const char *value = strtok(NULL, "\n");
            ask_owner(cluster, value != NULL ? PUT : GET, line, value != NULL ? value : "");
        }
        struct selkie_thread_notification *notification;
        while ((notification = selkie_thread_next(cluster)) != NULL)
            on_notification(cluster, notification);
    }
    if (selkie_thread_set_available(cluster, false) == 0) /* gives up the keys, but can still send */
        move_entries(cluster);
    return selkie_thread_stop(cluster, SELKIE_S(5)) != 0;
}
