/* From version 0.11 on, a thread reads a request with the time that remains. */
#define _POSIX_C_SOURCE 200809L
#define SELKIE_NO_DEPRECATED
#include "selkie/thread.h"
#include "check.h"

#include <poll.h>

#define LONG_US SELKIE_S(100)
#define SHORT_US SELKIE_MS(10)

static uint64_t timeout_of_next_request(selkie_thread *thread) {
    for (;;) {
        struct selkie_thread_notification *notification = selkie_thread_wait(thread, LONG_US);
        CHECK(notification != NULL);
        if (notification->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
            const uint64_t timeout_us = notification->message->timeout_us;
            selkie_thread_notification_reject(notification, "overloaded");
            return timeout_us;
        }
        selkie_thread_notification_free(notification);
    }
}

int main(void) {
    char error[SELKIE_ERRMSG_SIZE];
    struct selkie_thread_options options = {.struct_size = sizeof options, .bind = "127.0.0.1:0"};
    selkie_thread *thread;
    CHECK(selkie_thread_new(&thread, &options, error) == 0);
    const struct selkie_members *members = selkie_thread_members(thread);
    const struct selkie_inet self = members->list[0].address;
    selkie_members_free(members);

    const struct selkie_node_message request = {.struct_size = sizeof request, .name = "render"};
    CHECK(selkie_thread_request(thread, &self, &request, SHORT_US, NULL) == 0);
    CHECK(selkie_thread_request(thread, &self, &request, LONG_US, NULL) == 0);
    CHECK(poll(NULL, 0, 100) == 0);

    CHECK(timeout_of_next_request(thread) == 1);
    const uint64_t remaining_us = timeout_of_next_request(thread);
    CHECK(remaining_us > 1 && remaining_us < LONG_US - SHORT_US);
    CHECK(selkie_thread_stop(thread, LONG_US) == 0);
    return 0;
}
