#define _POSIX_C_SOURCE 200809L
#include "nodes.h"

#include <poll.h>
#include <string.h>

struct selkie_thread_options options_with(const char *seeds) {
    return (struct selkie_thread_options){
        .struct_size = sizeof(struct selkie_thread_options), .bind = "127.0.0.1:0", .seeds = seeds};
}

selkie_thread *start_with(const struct selkie_thread_options *options) {
    char errmsg[SELKIE_ERRMSG_SIZE] = "";
    selkie_thread *thread;
    int error = selkie_thread_new(&thread, options, errmsg);
    assert_string_equal(errmsg, "");
    assert_int_equal(error, 0);
    return thread;
}

selkie_thread *start(const char *seeds) {
    struct selkie_thread_options options = options_with(seeds);
    return start_with(&options);
}

const char *address_of(selkie_thread *thread, char text[SELKIE_INET_TEXT_SIZE]) {
    const struct selkie_members *members = selkie_thread_members(thread);
    assert_true(members->count > 0 && members->list[0].is_self);
    selkie_inet_format(&members->list[0].address, text);
    selkie_members_free(members);
    return text;
}

struct selkie_thread_notification *await(selkie_thread *thread, enum selkie_thread_notification_kind kind) {
    for (uint64_t begin = selkie_clock_us();;) {
        struct selkie_thread_notification *item = selkie_thread_wait(thread, SELKIE_S(1));
        if (item != NULL && item->kind == kind) {
            return item;
        }
        assert_true(selkie_clock_us() - begin < DEADLINE);
        selkie_thread_notification_free(item);
    }
}

void await_change(selkie_thread *thread, enum selkie_node_change change) {
    for (bool is_over = false; !is_over;) {
        struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_MEMBER);
        is_over = notification->change == change;
        selkie_thread_notification_free(notification);
    }
}

void await_log(selkie_thread *thread, const char *text) {
    for (bool is_found = false; !is_found;) {
        struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_LOG);
        is_found = strstr(notification->text, text) != NULL;
        selkie_thread_notification_free(notification);
    }
}

struct pair start_pair(void) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct pair pair = {.first = start(NULL)};
    pair.second = start(address_of(pair.first, seed));
    await_change(pair.first, SELKIE_NODE_JOINED);
    await_change(pair.second, SELKIE_NODE_JOINED);
    return pair;
}

void stop_pair(struct pair pair) {
    selkie_thread_stop(pair.second, ENOUGH);
    selkie_thread_stop(pair.first, ENOUGH);
}

struct selkie_node_message message_with(const char *name, const char *text) {
    return (struct selkie_node_message){
        .struct_size = sizeof(struct selkie_node_message), .name = name, .payload = text, .payload_size = strlen(text)};
}

struct selkie_inet inet_of(selkie_thread *thread) {
    const struct selkie_members *members = selkie_thread_members(thread);
    struct selkie_inet address = members->list[0].address;
    selkie_members_free(members);
    return address;
}

void send_to(selkie_thread *from, selkie_thread *to, const struct selkie_node_message *message) {
    struct selkie_inet address = inet_of(to);
    uint64_t begin = selkie_clock_us();
    int error = selkie_thread_send(from, &address, message);
    while (error == SELKIE_NODE_E_NO_MESSAGES && selkie_clock_us() - begin < DEADLINE) {
        poll(NULL, 0, 1);
        error = selkie_thread_send(from, &address, message);
    }
    assert_int_equal(error, 0);
}
