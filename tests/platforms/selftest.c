/* Tells whether the libraries work on this system: see scripts/selftest. Two members on threads form a cluster on
 * loopback. It needs no test framework, and writes its files into the current directory. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#include "selkie/file.h"
#include "selkie/thread.h"

#define DIRECTORY "selftest-\xc3\xa4\xd0\xb6" /* a Latin and a Cyrillic letter, in UTF-8 */
#define KEY_FILE DIRECTORY "/key"
#define STORE DIRECTORY "/store"
#define DEADLINE SELKIE_S(60)

static void check(bool is_true, const char *what) {
    printf("%s %s\n", is_true ? "ok    " : "FAILED", what);
    fflush(stdout);
    if (!is_true) {
        exit(EXIT_FAILURE);
    }
}

static uint64_t now_us(void) {
    return uv_hrtime() / 1000;
}

static uint64_t cpu_us(void) {
    uv_rusage_t usage;
    if (uv_getrusage(&usage) != 0) {
        check(false, "the CPU time can be read");
    }
    return SELKIE_S((uint64_t)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec)) +
           (uint64_t)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

/* Frees the notifications before one of this kind, and returns that. */
static struct selkie_thread_notification *await(selkie_thread *member, enum selkie_thread_notification_kind kind) {
    for (const uint64_t end = now_us() + DEADLINE; now_us() < end;) {
        struct selkie_thread_notification *notification = selkie_thread_wait(member, SELKIE_S(1));
        if (notification != NULL && notification->kind == kind) {
            return notification;
        }
        selkie_thread_notification_free(notification);
    }
    check(false, "a notification arrives within a minute");
    return NULL;
}

static selkie_thread *start(const char *name, const char *seeds, const char *store) {
    char message[SELKIE_ERRMSG_SIZE];
    const struct selkie_thread_options options = {.struct_size = sizeof options,
                                                  .name = name,
                                                  .bind = "127.0.0.1:0",
                                                  .seeds = seeds,
                                                  .key_file = KEY_FILE,
                                                  .kv_size = SELKIE_KV_SIZE_DEFAULT,
                                                  .kv_path = store};
    selkie_thread *member;
    if (selkie_thread_new(&member, &options, message) != 0) {
        check(false, message);
    }
    return member;
}

static struct selkie_inet address_of(selkie_thread *member) {
    const struct selkie_members *members = selkie_thread_members(member);
    const struct selkie_inet address = members->list[0].address;
    selkie_members_free(members);
    return address;
}

static enum selkie_node_change await_change(selkie_thread *member) {
    struct selkie_thread_notification *notification = await(member, SELKIE_THREAD_NOTIFY_MEMBER);
    const enum selkie_node_change change = notification->change;
    selkie_thread_notification_free(notification);
    return change;
}

static void prepare_files(void) {
    static const char key[] = "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\n";
    uv_fs_t request;
    (void)uv_fs_mkdir(NULL, &request, DIRECTORY, 0700, NULL); /* an earlier run may have made it */
    uv_fs_req_cleanup(&request);
    (void)uv_fs_unlink(NULL, &request, STORE, NULL);
    uv_fs_req_cleanup(&request);
    check(selkie_file_replace(KEY_FILE, key, strlen(key), NULL) == 0,
          "a file is written to a path with non-ASCII letters");
}

static bool is_echoed(selkie_thread *requester, selkie_thread *responder, size_t size) {
    static unsigned char payload[60000];
    for (size_t i = 0; i < size; i++) {
        payload[i] = (unsigned char)(i % 251);
    }
    const struct selkie_inet to = address_of(responder);
    const struct selkie_node_message request = {
        .struct_size = sizeof request, .name = "echo", .payload = payload, .payload_size = size};
    if (selkie_thread_request(requester, &to, &request, DEADLINE, NULL) != 0) {
        return false;
    }
    struct selkie_thread_notification *notification = await(responder, SELKIE_THREAD_NOTIFY_REQUEST);
    selkie_thread_notification_respond(notification, notification->message->payload,
                                       notification->message->payload_size);
    notification = await(requester, SELKIE_THREAD_NOTIFY_RESPONSE);
    const struct selkie_node_response *response = notification->response;
    const bool is_same = response->payload_size == size && memcmp(response->payload, payload, size) == 0;
    selkie_thread_notification_free(notification);
    return is_same;
}

/* If a thread's wait for its loop did not work, the thread would either spin, or wake up only for its timers. */
static void check_waiting(selkie_thread *a, selkie_thread *b) {
    uint64_t fastest_us = UINT64_MAX;
    for (const uint64_t end = now_us() + DEADLINE; fastest_us > SELKIE_MS(200) && now_us() < end;) {
        const uint64_t start_us = now_us();
        bool are_echoed = true;
        for (int i = 0; i < 10; i++) {
            are_echoed = are_echoed && is_echoed(a, b, 10);
        }
        fastest_us = are_echoed ? now_us() - start_us : UINT64_MAX;
    }
    check(fastest_us <= SELKIE_MS(200), "a datagram wakes a member at once");
    const uint64_t before_us = cpu_us();
    for (const uint64_t end = now_us() + SELKIE_S(2); now_us() < end;) {
        selkie_thread_notification_free(selkie_thread_wait(a, SELKIE_MS(500)));
    }
    check(cpu_us() - before_us < SELKIE_MS(200), "idle members sleep");
}

static bool is_elected(selkie_thread *leader, selkie_thread *voter) {
    struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "test", .quorum = 2};
    if (selkie_thread_join_election(voter, &options) != 0 || selkie_thread_set_candidate(voter, "test", false) != 0 ||
        selkie_thread_join_election(leader, &options) != 0) {
        return false;
    }
    struct selkie_node_election election;
    while (!selkie_thread_election(leader, "test", &election) || !election.is_self) {
        selkie_thread_notification_free(await(leader, SELKIE_THREAD_NOTIFY_ELECTION));
    }
    return true;
}

/* Line ends and ^Z would be changed in a file that was opened as text. */
static const struct selkie_kv_entry stored = {
    .struct_size = sizeof stored, .key = "test", .value = "a\r\n\x1a\n", .value_size = 5};

static bool has_entry(selkie_thread *member) {
    struct selkie_kv_entry *entry;
    const bool is_same = selkie_thread_kv_get(member, stored.key, &entry) == 0 && entry != NULL &&
                         strcmp(entry->value, stored.value) == 0;
    selkie_kv_entry_free(entry);
    return is_same;
}

int main(void) {
    char seed[32];
    prepare_files();
    selkie_thread *a = start("a", NULL, STORE);
    const struct selkie_inet address = address_of(a);
    snprintf(seed, sizeof seed, "localhost:%u", (unsigned)selkie_inet_port(&address));
    selkie_thread *b = start("b", seed, NULL);
    check(await_change(a) == SELKIE_NODE_JOINED && await_change(b) == SELKIE_NODE_JOINED, "members join by host name");
    check(is_echoed(a, b, 60000), "a request of 60 KB is answered");
    check_waiting(a, b);
    check(is_elected(a, b), "a leader is elected");
    check(selkie_thread_kv_set(b, &stored, NULL) == 0 && selkie_thread_kv_wait(b, DEADLINE) == 0 && has_entry(a),
          "the store is replicated");
    check(selkie_thread_stop(b, DEADLINE) == 0, "a member leaves");
    while (await_change(a) != SELKIE_NODE_LEFT) {
    }
    check(selkie_thread_stop(a, DEADLINE) == 0, "the other member notices that, and stops");
    a = start("a", NULL, STORE);
    check(has_entry(a) && selkie_thread_stop(a, DEADLINE) == 0, "the store outlasts a restart");
    puts("selkie's libraries work on this system");
    return EXIT_SUCCESS;
}
