/* Nodes in threads, on loopback. */
#define _POSIX_C_SOURCE 200809L
#include "nodes.h"
#include "thread/inner.h"

#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* ---- Members ---- */

TEST(members_find_each_other_and_leave) {
    char seed[SELKIE_INET_TEXT_SIZE], text[100];
    selkie_thread *first = start(NULL);
    struct selkie_thread_options options = options_with(address_of(first, seed));
    options.name = "second";
    options.tags = "role=cache\0";
    options.tag_list[0] = "port=80";
    selkie_thread *second = start_with(&options);

    struct selkie_thread_notification *notification = await(first, SELKIE_THREAD_NOTIFY_MEMBER);
    assert_int_equal(notification->change, SELKIE_NODE_JOINED);
    snprintf(text, sizeof text, "%s%s joined", notification->member->name[0] != '\0' ? "second at " : "",
             address_of(second, seed));
    assert_string_equal(notification->text, text);
    selkie_thread_notification_free(notification);

    const struct selkie_members *members = selkie_thread_members(second);
    assert_string_equal(members->list[0].name, "second");
    assert_string_equal(selkie_node_tag(&members->list[0], "port"), "80");
    selkie_thread_stop(second, ENOUGH);
    await_change(first, SELKIE_NODE_LEFT);
    assert_int_equal(members->list[0].status, SELKIE_MEMBER_ALIVE); /* the list never changes, and outlives the node */
    selkie_members_free(members);

    members = selkie_thread_members(first); /* the list reflects the notification */
    assert_int_equal(members->count, 2);
    assert_int_equal(members->list[1].status, SELKIE_MEMBER_LEFT);
    selkie_members_free(members);
    selkie_thread_stop(first, ENOUGH);
}

TEST(a_tag_that_is_set_reaches_the_others) {
    struct pair pair = start_pair();
    const char *role = NULL;
    assert_int_equal(selkie_thread_set_tag(pair.first, "role", "cache"), 0);
    assert_int_equal(selkie_thread_set_tag(pair.first, "=", ""), SELKIE_NODE_E_INVALID);
    while (role == NULL) {
        struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_MEMBER);
        role = selkie_node_tag(notification->member, "role");
        assert_true(role == NULL || strcmp(role, "cache") == 0);
        selkie_thread_notification_free(notification);
    }
    stop_pair(pair);
}

static int set_endpoint(selkie_node *node, void *unused) {
    (void)unused;
    return selkie_node_set_tags(node, "host=a\0port=80\0");
}

TEST(each_list_of_peers_is_a_new_copy_with_the_changes_so_far) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_call(pair.second, set_endpoint, NULL), 0);
    await_change(pair.first, SELKIE_NODE_UPDATED);
    const struct selkie_members *before = selkie_thread_peers(pair.first);
    selkie_thread_stop(pair.second, ENOUGH);
    await_change(pair.first, SELKIE_NODE_LEFT);
    const struct selkie_members *after = selkie_thread_peers(pair.first);
    selkie_thread_stop(pair.first, ENOUGH);

    assert_int_equal(before->count, 1);
    assert_string_equal(selkie_node_tag(&before->list[0], "host"), "a");
    assert_string_equal(selkie_node_tag(&before->list[0], "port"), "80");
    assert_int_equal(after->count, 0);
    selkie_members_free(before);
    selkie_members_free(after);
}

TEST(a_node_can_join_later_and_find_members) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_thread_options options = options_with(NULL);
    struct selkie_node_stats stats;
    options.name = "twin";
    selkie_thread *older = start_with(&options);
    struct selkie_inet older_address = inet_of(older), unknown = older_address;
    while (selkie_inet_generation_now() <= selkie_inet_generation(&older_address)) {
        poll(NULL, 0, 1);
    }
    selkie_thread *newer = start_with(&options);
    assert_int_equal(selkie_thread_join(older, "a:b"), SELKIE_NODE_E_BAD_SEED);
    assert_int_equal(selkie_thread_join(older, address_of(newer, seed)), 0);
    await_change(older, SELKIE_NODE_NAME_TAKEN);

    const struct selkie_members *members = selkie_thread_members(older);
    selkie_inet_set_port(&unknown, 1);
    assert_ptr_equal(selkie_members_find(members, &older_address), &members->list[0]);
    assert_null(selkie_members_find(members, &unknown));
    assert_ptr_equal(selkie_members_find_name(members, "twin"), &members->list[1]);
    assert_null(selkie_members_find_name(members, "twi"));
    selkie_members_free(members);

    selkie_thread_stop(newer, ENOUGH);
    await_change(older, SELKIE_NODE_LEFT);
    members = selkie_thread_members(older);
    assert_ptr_equal(selkie_members_find_name(members, "twin"), &members->list[0]);
    selkie_members_free(members);
    assert_int_equal(selkie_thread_get_stats(older, &stats), 0);
    assert_true(stats.datagrams_received > 0);
    selkie_thread_stop(older, ENOUGH);
}

TEST(waiting_ends_at_the_timeout) {
    selkie_thread *thread = start(NULL);
    for (bool is_idle = false; !is_idle;) {
        uint64_t begin = selkie_clock_us();
        struct selkie_thread_notification *notification = selkie_thread_wait(thread, SELKIE_MS(50));
        is_idle = notification == NULL;
        assert_true(!is_idle || selkie_clock_us() - begin >= SELKIE_MS(50));
        selkie_thread_notification_free(notification);
    }
    selkie_thread_stop(thread, ENOUGH);
}

/* ---- Events and queries ---- */

/* After many earlier events, the nodes are busy for a while. */
static void send_event(selkie_thread *thread, const char *name) {
    uint64_t begin = selkie_clock_us();
    int error = selkie_thread_send_event(thread, name, "", 0);
    while (error == SELKIE_NODE_E_BUSY && selkie_clock_us() - begin < DEADLINE) {
        poll(NULL, 0, 1);
        error = selkie_thread_send_event(thread, name, "", 0);
    }
    assert_int_equal(error, 0);
}

TEST(events_reach_all) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_send_event(pair.first, "deploy", "1\0002", 3), 0);
    for (unsigned i = 0; i < 2; i++) {
        struct selkie_thread_notification *notification =
            await(i == 0 ? pair.first : pair.second, SELKIE_THREAD_NOTIFY_EVENT);
        assert_string_equal(notification->event->name, "deploy");
        assert_int_equal(notification->event->payload_size, 3);
        assert_memory_equal(notification->event->payload, "1\0002", 4); /* including the final zero */
        assert_memory_equal(notification->text, "event deploy from 127.0.0.1:", 28);
        selkie_thread_notification_free(notification);
    }
    stop_pair(pair);
}

/* Both nodes are queried. The second answers, and the first only frees the notification. */
TEST(queries_are_answered_or_end_soon) {
    struct pair pair = start_pair();
    struct selkie_node_query query = {.struct_size = sizeof query, .name = "load", .timeout_us = SELKIE_S(3600)};
    unsigned replies[SELKIE_REPLY_END + 1] = {0};
    uint64_t number;
    assert_int_equal(selkie_thread_send_query(pair.first, &query, &number), 0);
    struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_QUERY);
    assert_string_equal(notification->query->name, "load");
    assert_int_equal(selkie_thread_answer(pair.second, notification->query->query, "0.5", 3), 0);
    selkie_thread_notification_free(notification);
    selkie_thread_notification_free(await(pair.first, SELKIE_THREAD_NOTIFY_QUERY));
    while (replies[SELKIE_REPLY_END] == 0) {
        notification = await(pair.first, SELKIE_THREAD_NOTIFY_REPLY);
        assert_int_equal(notification->reply->query, number);
        replies[notification->reply->kind]++;
        if (notification->reply->kind == SELKIE_REPLY_ANSWER) {
            assert_int_equal(notification->reply->answer_size, 3);
            assert_memory_equal(notification->reply->answer, "0.5", 3);
        }
        selkie_thread_notification_free(notification);
    }
    assert_int_equal(replies[SELKIE_REPLY_ANSWER], 1);
    assert_int_equal(replies[SELKIE_REPLY_NONE], 1);
    stop_pair(pair);
}

/* ---- Messages and owners ---- */

static int count_handled(selkie_node *node, void *ctx) {
    struct selkie_node_stats stats = {.struct_size = sizeof stats};
    (void)ctx;
    selkie_node_get_stats(node, &stats);
    return (int)stats.messages_handled;
}

TEST(a_message_is_confirmed_when_the_program_acknowledges_it) {
    struct pair pair = start_pair();
    struct selkie_node_message message = message_with("put", "1\0002");
    uint64_t begin = selkie_clock_us();
    message.payload_size = 3;
    for (message.number = 0; message.number < 3; message.number++) {
        send_to(pair.first, pair.second, &message);
    }
    assert_int_equal(selkie_thread_send_to_all(pair.first, &message), 0);
    for (uint32_t i = 0; i <= 3; i++) {
        struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE);
        assert_string_equal(notification->message->name, "put");
        assert_int_equal(notification->message->number, i);
        assert_int_equal(notification->message->is_for_all, i == 3);
        assert_int_equal(notification->message->payload_size, 3);
        assert_memory_equal(notification->message->payload, "1\0002", 4); /* including the final zero */
        assert_memory_equal(notification->text, "message put from 127.0.0.1:", 27);
        assert_true(selkie_thread_call(pair.first, count_handled, NULL) <= (int)i);
        selkie_thread_notification_acknowledge(notification);
    }
    while (selkie_thread_call(pair.first, count_handled, NULL) != 4) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 1);
    }
    stop_pair(pair);
}

TEST(each_key_belongs_to_one_node) {
    struct pair pair = start_pair();
    struct selkie_inet owners[3];
    for (char key[] = "a"; key[0] <= 'z'; key[0]++) {
        const struct selkie_node_message message = message_with(key, "");
        uint64_t begin = selkie_clock_us();
        while (selkie_thread_owns(pair.first, key, 1, NULL) == selkie_thread_owns(pair.second, key, 1, NULL)) {
            assert_true(selkie_clock_us() - begin < DEADLINE); /* until each knows that the other accepts messages */
            poll(NULL, 0, 1);
        }
        selkie_thread *owner = selkie_thread_owns(pair.first, key, 1, NULL) ? pair.first : pair.second;
        struct selkie_inet address = inet_of(owner);
        assert_int_equal(selkie_thread_owners(pair.first, key, 1, NULL, owners, 3), 2);
        assert_true(selkie_inet_same_address(&owners[0], &address));
        assert_int_equal(selkie_thread_send_to_owner(pair.second, key, 1, NULL, &message), 0);
        struct selkie_thread_notification *notification = await(owner, SELKIE_THREAD_NOTIFY_MESSAGE);
        assert_string_equal(notification->message->name, key);
        selkie_thread_notification_free(notification);
    }
    assert_false(selkie_thread_owns(pair.first, "a", 1, "role=cache"));
    stop_pair(pair);
}

/* Both nodes are notified, and read the same. */
static void await_leader(struct pair pair, const selkie_thread *leader) {
    selkie_thread *const threads[] = {pair.first, pair.second};
    for (unsigned i = 0; i < 2; i++) {
        struct selkie_thread_notification *notification = await(threads[i], SELKIE_THREAD_NOTIFY_ELECTION);
        const struct selkie_node_election *told = notification->election;
        struct selkie_node_election asked;
        assert_int_not_equal(told->term, 0);
        assert_int_equal(told->is_self, threads[i] == leader);
        assert_true(selkie_thread_election(threads[i], "db", &asked));
        assert_true(asked.term == told->term && asked.is_self == told->is_self);
        selkie_thread_notification_free(notification);
    }
}

TEST(both_nodes_learn_the_leader) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "db", .quorum = 1};
    struct pair pair = start_pair();
    struct selkie_node_election election;
    assert_false(selkie_thread_election(pair.first, "db", &election));
    assert_int_equal(selkie_thread_join_election(pair.second, &options), 0);
    await_leader(pair, pair.second);
    assert_int_equal(selkie_thread_leave_election(pair.second, "db"), 0);
    struct selkie_thread_notification *notification = await(pair.first, SELKIE_THREAD_NOTIFY_ELECTION);
    assert_int_equal(notification->election->term, 0);
    assert_non_null(strstr(notification->text, "no leader"));
    selkie_thread_notification_free(notification);
    assert_false(selkie_thread_election(pair.second, "db", &election));
    stop_pair(pair);
}

static void *count_messages_until_the_other_leaves(void *thread) {
    uintptr_t count = 0;
    for (bool is_over = false; !is_over;) {
        struct pollfd readable = {selkie_thread_fd(thread), POLLIN, 0};
        struct selkie_thread_notification *notification = selkie_thread_next(thread);
        if (notification == NULL) {
            poll(&readable, 1, 1000);
            continue;
        }
        count += notification->kind == SELKIE_THREAD_NOTIFY_MESSAGE;
        is_over = notification->kind == SELKIE_THREAD_NOTIFY_MEMBER && notification->change == SELKIE_NODE_LEFT;
        selkie_thread_notification_free(notification);
    }
    return (void *)count;
}

TEST(a_node_stops_after_its_messages_arrived) {
    static char text[SELKIE_NODE_MESSAGE_MAX];
    struct pair pair = start_pair();
    pthread_t reader;
    void *count;
    memset(text, 'x', sizeof text - 1);
    const struct selkie_node_message message = message_with("", text);
    for (unsigned i = 0; i < 50; i++) {
        send_to(pair.first, pair.second, &message);
    }
    assert_int_equal(pthread_create(&reader, NULL, count_messages_until_the_other_leaves, pair.second), 0);
    selkie_thread_stop(pair.first, DEADLINE);
    pthread_join(reader, &count);
    assert_int_equal((uintptr_t)count, 50);
    selkie_thread_stop(pair.second, ENOUGH);
}

/* The program of the first node stops without asking for the messages that it sent to its own keys. */
TEST(a_node_that_stops_hands_its_own_messages_over) {
    struct pair pair = start_pair();
    const struct selkie_node_message message = message_with("put", "x");
    pthread_t reader;
    void *count;
    for (int key = 0; key < 100; key++) {
        assert_int_equal(selkie_thread_send_to_owner(pair.first, &key, sizeof key, NULL, &message), 0);
    }
    assert_int_equal(pthread_create(&reader, NULL, count_messages_until_the_other_leaves, pair.second), 0);
    selkie_thread_stop(pair.first, DEADLINE);
    pthread_join(reader, &count);
    assert_int_equal((uintptr_t)count, 100);
    selkie_thread_stop(pair.second, ENOUGH);
}

TEST(notifications_of_messages_count_towards_the_limit) {
    const struct selkie_node_options node = {.struct_size = sizeof node, .max_incoming_bytes = 1 << 20};
    struct selkie_thread_options options = options_with(NULL);
    const struct selkie_node_message message = message_with("", "");
    size_t count = 0;
    options.node = &node;
    selkie_thread *thread = start_with(&options);
    const struct selkie_inet self = inet_of(thread);
    while (selkie_thread_send(thread, &self, &message) == 0) {
        count++;
    }
    assert_in_range(count, 1000, node.max_incoming_bytes / sizeof(struct notification));
    selkie_thread_stop(thread, ENOUGH);
}

TEST(the_text_of_a_message_cuts_a_long_name_between_characters) {
    char name[1 + 2 * 200 + 1] = "x";
    selkie_thread *thread = start(NULL);
    for (unsigned i = 0; i < 200; i++) {
        strcat(name, "\xc3\xa4");
    }
    const struct selkie_node_message message = message_with(name, "");
    send_to(thread, thread, &message);
    struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_MESSAGE);
    assert_string_equal(notification->message->name, name);
    assert_non_null(strstr(notification->text, "\xc3\xa4 from 127.0.0.1:"));
    selkie_thread_notification_free(notification);
    selkie_thread_stop(thread, ENOUGH);
}

/* ---- A blocked program ---- */

static int count_received(selkie_node *node, void *ctx) {
    struct selkie_node_stats stats = {.struct_size = sizeof stats};
    (void)ctx;
    selkie_node_get_stats(node, &stats);
    return (int)stats.messages_received;
}

/* Waits until the node has delivered this many messages. The thread publishes them before it releases the lock. */
static void await_received(selkie_thread *thread, int count) {
    uint64_t begin = selkie_clock_us();
    while (selkie_thread_call(thread, count_received, NULL) != count) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 1);
    }
}

/* When a receiver ends, all that waited for it is reported at once. */
TEST(a_burst_of_lost_messages_is_reported_in_full) {
    enum { COUNT = 200 };
    struct pair pair = start_pair();
    const struct selkie_node_message message = message_with("put", "never handled");
    const struct selkie_inet second = inet_of(pair.second);
    for (unsigned i = 0; i < COUNT; i++) {
        send_to(pair.first, pair.second, &message);
    }
    pthread_mutex_lock(&pair.first->queue.lock);
    pair.first->queue.size_max = 20000; /* less than the reports take */
    pthread_mutex_unlock(&pair.first->queue.lock);
    selkie_thread_stop(pair.second, ENOUGH);
    for (unsigned i = 0; i < COUNT; i++) {
        struct selkie_thread_notification *notification = await(pair.first, SELKIE_THREAD_NOTIFY_LOST);
        assert_string_equal(notification->message->name, "put");
        assert_string_equal(notification->message->payload, "never handled");
        assert_true(selkie_inet_same_address(notification->receiver, &second));
        assert_int_equal(notification->error, SELKIE_NODE_E_MEMBER_DOWN);
        selkie_thread_notification_free(notification);
    }
    selkie_thread_stop(pair.first, ENOUGH);
}

/* The program of the second node reads no notifications until some are dropped. */
TEST(a_program_that_reads_no_notifications_stays_a_member) {
    struct pair pair = start_pair();
    uint64_t missed = 0, events = 0, begin = selkie_clock_us();
    pthread_mutex_lock(&pair.second->queue.lock);
    pair.second->queue.size_max = 20000; /* for a quick test */
    pthread_mutex_unlock(&pair.second->queue.lock);
    while (missed == 0) {
        int error = selkie_thread_send_event(pair.first, "tick", "", 0);
        assert_true(error == 0 || error == SELKIE_NODE_E_BUSY);
        events += error == 0;
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 1);
        pthread_mutex_lock(&pair.second->queue.lock);
        missed = pair.second->queue.missed;
        assert_true(pair.second->queue.size <= 20000);
        pthread_mutex_unlock(&pair.second->queue.lock);
    }
    const struct selkie_node_message message = message_with("", "never missing");
    send_to(pair.first, pair.second, &message);
    await_received(pair.second, 1); /* while other notifications are dropped */
    struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_MISSED);
    assert_in_range(notification->missed, missed, events);
    assert_non_null(strstr(notification->text, " notifications were dropped"));
    selkie_thread_notification_free(notification);
    selkie_thread_notification_free(await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE));
    while ((notification = selkie_thread_next(pair.first)) != NULL) {
        assert_true(notification->kind != SELKIE_THREAD_NOTIFY_MEMBER || notification->change != SELKIE_NODE_FAILED);
        selkie_thread_notification_free(notification);
    }
    send_event(pair.second, "awake"); /* now it gets notifications again */
    selkie_thread_notification_free(await(pair.second, SELKIE_THREAD_NOTIFY_EVENT));
    stop_pair(pair);
}

/* ---- Calls ---- */

static int count_members(selkie_node *node, void *thread) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    int count = 0;
    while (selkie_node_next(node, &cursor, &member)) {
        count++;
    }
    assert_int_equal(selkie_thread_set_tag(thread, "counted", "yes"), 0); /* from inside a call, too */
    return count;
}

TEST(calls_return_what_the_function_returns) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_call(pair.first, count_members, pair.first), 2);
    stop_pair(pair);
}

static int leave(selkie_node *node, void *ctx) {
    (void)ctx;
    return selkie_node_leave(node, UINT64_MAX);
}

TEST(a_program_may_leave_before_it_stops) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_call(pair.second, leave, NULL), 0);
    await_change(pair.first, SELKIE_NODE_LEFT);
    assert_int_equal(selkie_thread_set_tag(pair.second, "a", "b"), SELKIE_NODE_E_LEAVING);
    stop_pair(pair);
}

/* The first node is blocked, so it does not acknowledge that the second node leaves. */
static int stop_unheard(selkie_node *node, void *second) {
    (void)node;
    assert_int_equal(selkie_thread_call(second, leave, NULL), 0);
    selkie_thread_stop(second, SELKIE_MS(100));
    return 7;
}

TEST(stopping_takes_no_longer_than_allowed) {
    struct pair pair = start_pair();
    assert_int_equal(selkie_thread_call(pair.first, stop_unheard, pair.second), 7);
    selkie_thread_stop(pair.first, ENOUGH);
}

/* ---- Many threads ---- */

struct crowd {
    selkie_thread *thread;
    unsigned char is_over; /* atomic */
};

static void *use_everything(void *ctx) {
    struct crowd *crowd = ctx;
    for (unsigned i = 0; !__atomic_load_n(&crowd->is_over, __ATOMIC_ACQUIRE); i++) {
        char value[20];
        snprintf(value, sizeof value, "%u", i);
        assert_int_equal(selkie_thread_set_tag(crowd->thread, "i", value), 0);
        int error = selkie_thread_send_event(crowd->thread, "i", value, strlen(value));
        assert_true(error == 0 || error == SELKIE_NODE_E_BUSY);
        const struct selkie_members *members = selkie_thread_members(crowd->thread);
        assert_true(members->list[0].is_self);
        selkie_members_free(selkie_thread_peers(crowd->thread));
        selkie_members_free(members);
        selkie_thread_notification_free(selkie_thread_next(crowd->thread));
    }
    return NULL;
}

/* The node is not starved: it sees a member join and leave meanwhile. */
TEST(all_calls_work_in_many_threads_at_once) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct pair pair = start_pair();
    struct crowd crowd = {pair.second, 0};
    pthread_t threads[4];
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, use_everything, &crowd), 0);
    }
    selkie_thread *third = start(address_of(pair.second, seed));
    await_change(pair.first, SELKIE_NODE_JOINED);
    selkie_thread_stop(third, ENOUGH);
    await_change(pair.first, SELKIE_NODE_LEFT);
    __atomic_store_n(&crowd.is_over, 1, __ATOMIC_RELEASE);
    for (unsigned i = 0; i < 4; i++) {
        pthread_join(threads[i], NULL);
    }
    stop_pair(pair);
}

TEST(nodes_can_start_and_stop_a_thousand_times) {
    int before = dup(0);
    close(before);
    for (unsigned i = 0; i < 1000; i++) {
        selkie_thread_stop(start(NULL), ENOUGH);
    }
    int after = dup(0); /* the lowest number that is free: no file was left open */
    close(after);
    assert_int_equal(after, before);
}

/* ---- Processes and signals ---- */

/* On macOS and FreeBSD, a child does not inherit the loop's kqueue, so that number may belong to another file. */
#ifdef SELKIE_PORTABLE
static const bool child_inherits_loop = false;
#else
static const bool child_inherits_loop = true;
#endif

/* The port of the node is free for another program when the parent ends, because the fork closes the child's copy. */
static void in_the_child(selkie_thread *thread) {
    bool is_correct = selkie_thread_set_tag(thread, "a", "b") == SELKIE_NODE_E_FORKED &&
                      selkie_thread_next(thread) == NULL && selkie_thread_fd(thread) == -1 &&
                      !selkie_thread_owns(thread, "a", 1, NULL);
    const struct selkie_members *members = selkie_thread_members(thread);
    char metrics[] = "unchanged";
    struct selkie_node_election election;
    is_correct &= members->count == 0;
    is_correct &= selkie_thread_peers(thread)->count == 0;
    is_correct &= selkie_thread_metrics(thread, metrics, sizeof metrics) == 0 && metrics[0] == '\0';
    is_correct &= selkie_thread_elections(thread, &election, 1) == 0;
    selkie_members_free(members);
    is_correct &= selkie_thread_wait(thread, UINT64_MAX) == NULL && fcntl(thread->socket, F_GETFD) == -1;
    int reused = dup2(STDIN_FILENO, thread->socket);
    const int loop_file = uv_backend_fd(&thread->loop);
    selkie_thread_stop(thread, ENOUGH);
    is_correct &= fcntl(reused, F_GETFD) != -1;
    const bool is_loop_file_closed = fcntl(loop_file, F_GETFD) == -1;
    is_correct &= is_loop_file_closed == child_inherits_loop;
    _exit(is_correct ? 0 : 1);
}

TEST(a_child_gets_errors_and_the_parent_stays_a_member) {
    struct pair pair = start_pair();
    struct crowd crowd = {pair.second, 0};
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, use_everything, &crowd), 0); /* locks are taken while we fork */
    for (unsigned i = 0; i < 20; i++) {
        int status;
        pid_t child = fork();
        if (child == 0) {
            in_the_child(pair.second);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_int_equal(status, 0);
    }
    __atomic_store_n(&crowd.is_over, 1, __ATOMIC_RELEASE);
    pthread_join(thread, NULL);
    send_event(pair.first, "still here");
    for (bool is_here = false; !is_here;) {
        struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_EVENT);
        is_here = strcmp(notification->event->name, "still here") == 0;
        selkie_thread_notification_free(notification);
    }
    stop_pair(pair);
}

static pthread_t signalled;
static volatile sig_atomic_t signals;

static void on_signal(int number) {
    (void)number;
    signals++;
    signalled = pthread_self();
}

/* While this thread blocks the signal, the process keeps it, although the node has a thread. */
TEST(signals_do_not_reach_the_node) {
    sigset_t set, before;
    selkie_thread *thread = start(NULL);
    signal(SIGUSR1, on_signal);
    sigemptyset(&set);
    sigaddset(&set, SIGUSR1);
    pthread_sigmask(SIG_BLOCK, &set, &before);
    assert_false(sigismember(&before, SIGUSR1)); /* the start has restored it */
    kill(getpid(), SIGUSR1);
    assert_int_equal(selkie_thread_set_tag(thread, "a", "b"), 0);
    assert_int_equal(signals, 0);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    assert_int_equal(signals, 1);
    assert_true(pthread_equal(signalled, pthread_self()));
    selkie_thread_stop(thread, ENOUGH);
}
