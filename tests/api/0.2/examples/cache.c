/* A cache that is spread over its members. Start some, as `cache cluster.key 127.0.0.1:7000` and
 * `cache cluster.key 127.0.0.1:7001 127.0.0.1:7000`. Then type `colour=blue` at one, and `colour` at another. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"
#include <err.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CACHES "role=cache"

enum { PUT, MOVE, GET, ANSWER, PLACES = 65536 };

static struct entry { char *key, *value; } entries[PLACES]; /* a new entry replaces the one in its place */

static struct entry *place_of(const char *key) {
    unsigned hash = 0;
    while (*key != '\0')
        hash = hash * 31 + (unsigned char)*key++;
    return &entries[hash % PLACES];
}

static void forget(struct entry *entry) {
    free(entry->key);
    free(entry->value);
    *entry = (struct entry){NULL, NULL};
}

/* `to` NULL: the owner of the key. */
static void tell(selkie_thread *cluster, const struct selkie_inet *to, uint32_t number, const char *key,
                 const char *value) {
    struct selkie_node_message message = {.struct_size = sizeof message, .number = number, .name = key};
    message.payload = value;
    message.payload_size = strlen(value);
    int error = to != NULL ? selkie_thread_send(cluster, to, &message)
                           : selkie_thread_send_to_owner(cluster, key, strlen(key), CACHES, &message);
    if (error != 0)
        warnx("%s: %s", key, selkie_node_strerror(error));
}

static void on_message(selkie_thread *cluster, const struct selkie_node_message *message) {
    struct entry *entry = place_of(message->name);
    bool is_here = entry->key != NULL && strcmp(entry->key, message->name) == 0;
    if (message->number == ANSWER) {
        printf("%s=%s\n", message->name, (const char *)message->payload);
        fflush(stdout);
    } else if (message->number == GET) {
        tell(cluster, &message->sender, ANSWER, message->name, is_here ? entry->value : "");
    } else if (message->number == PUT || !is_here) { /* what is here is newer than what moves */
        forget(entry);
        *entry = (struct entry){strdup(message->name), strdup(message->payload)};
    }
}

/* Members came or went, so some entries may belong to others now. */
static void move_entries(selkie_thread *cluster) {
    for (struct entry *entry = entries; entry < entries + PLACES; entry++)
        if (entry->key != NULL && !selkie_thread_owns(cluster, entry->key, strlen(entry->key), CACHES)) {
            tell(cluster, NULL, MOVE, entry->key, entry->value);
            forget(entry);
        }
}

static void on_line(selkie_thread *cluster, char *line) {
    line[strcspn(line, "\n")] = '\0';
    char *value = strchr(line, '=');
    if (value != NULL)
        *value++ = '\0';
    tell(cluster, NULL, value != NULL ? PUT : GET, line, value != NULL ? value : "");
}

int main(int argc, char **argv) {
    char complaint[SELKIE_THREAD_COMPLAINT_SIZE], line[1000];
    if (argc < 3)
        errx(2, "usage: cache KEY_FILE ADDRESS [SEEDS]");
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .key_file = argv[1], .bind = argv[2], .seeds = argv[3], .tags = CACHES "\0"};
    selkie_thread *cluster = selkie_thread_start(&options, complaint);
    if (cluster == NULL)
        errx(1, "%s", complaint);
    setvbuf(stdin, NULL, _IONBF, 0); /* or poll does not see the second of two lines */
    struct pollfd files[] = {{selkie_thread_fd(cluster), POLLIN, 0}, {STDIN_FILENO, POLLIN, 0}};
    while (poll(files, 2, -1) > 0) {
        for (struct selkie_news *news; (news = selkie_thread_next(cluster)) != NULL; selkie_news_free(news))
            if (news->kind == SELKIE_NEWS_MESSAGE) {
                on_message(cluster, news->message);
            } else {
                fprintf(stderr, "%s\n", news->text);
                move_entries(cluster);
            }
        if (files[1].revents != 0 && fgets(line, sizeof line, stdin) == NULL)
            break;
        if (files[1].revents != 0)
            on_line(cluster, line);
    }
    selkie_thread_stop(cluster, SELKIE_S(5));
}
