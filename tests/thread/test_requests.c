/* Requests, rejected messages, the life cycle and stalled programs, with nodes in threads. */
#define _POSIX_C_SOURCE 200809L
#include "nodes.h"
#include "thread/inner.h"

#include <poll.h>
#include <string.h>

static void await_state(selkie_thread *thread, enum selkie_node_state state) {
    for (bool is_over = false; !is_over;) {
        struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_STATE);
        is_over = notification->state == state;
        selkie_thread_notification_free(notification);
    }
}

/* Returns when each node knows the other with its tags. */
static struct pair start_joined_pair(struct selkie_thread_options second) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct pair pair = {.first = start(NULL)};
    second.seeds = address_of(pair.first, seed);
    pair.second = start_with(&second);
    await_state(pair.first, SELKIE_NODE_STATE_JOINED);
    await_state(pair.second, SELKIE_NODE_STATE_JOINED);
    return pair;
}

static int key_of_second(struct pair pair) {
    int key = 0;
    while (selkie_thread_owns(pair.first, &key, sizeof key, NULL)) {
        assert_in_range(++key, 0, 1000);
    }
    return key;
}

static uint64_t request_second(struct pair pair, const char *name) {
    const struct selkie_node_message request = message_with(name, "");
    struct selkie_inet to = inet_of(pair.second);
    uint64_t id;
    assert_int_equal(selkie_thread_request(pair.first, &to, &request, DEADLINE, &id), 0);
    return id;
}

static void expect_response(selkie_thread *thread, uint64_t id, int error, const char *payload) {
    struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_RESPONSE);
    assert_int_equal(notification->response->request, id);
    assert_int_equal(notification->response->error, error);
    assert_string_equal(notification->response->payload, payload);
    assert_int_equal(selkie_thread_notification_respond(notification, "", 0), SELKIE_NODE_E_INVALID);
    selkie_thread_notification_free(notification);
}

/* ---- Blocking requests ---- */

enum { CLIENTS = 4, REQUESTS_PER_CLIENT = 50 };

/* Responds with the name of each request, until it is interrupted. */
static void *serve(void *thread) {
    for (bool is_over = false; !is_over;) {
        struct selkie_thread_notification *notification = selkie_thread_wait(thread, UINT64_MAX);
        is_over = notification->kind == SELKIE_THREAD_NOTIFY_INTERRUPTED;
        if (notification->kind != SELKIE_THREAD_NOTIFY_REQUEST) {
            selkie_thread_notification_free(notification);
        } else if (strcmp(notification->message->name, "bad") == 0) {
            selkie_thread_notification_reject(notification, "why");
        } else {
            (void)selkie_thread_notification_respond(notification, notification->message->name,
                                                     strlen(notification->message->name));
        }
    }
    return NULL;
}

struct client {
    pthread_t id;
    selkie_thread *thread;
    char name[2];
    unsigned correct_responses;
};

static void *run_client(void *argument) {
    struct client *client = argument;
    const struct selkie_node_message request = message_with(client->name, "");
    for (int key = 0; key < REQUESTS_PER_CLIENT; key++) {
        struct selkie_thread_notification *notification;
        int error =
            selkie_thread_request_owner_sync(client->thread, &key, sizeof key, NULL, &request, DEADLINE, &notification);
        client->correct_responses += error == 0 && strcmp(notification->response->payload, client->name) == 0;
        selkie_thread_notification_free(notification);
    }
    return NULL;
}

TEST(each_blocked_thread_gets_its_own_response) {
    struct pair pair = start_joined_pair(options_with(NULL));
    struct client clients[CLIENTS];
    pthread_t first_server, second_server;
    assert_int_equal(pthread_create(&first_server, NULL, serve, pair.first), 0);
    assert_int_equal(pthread_create(&second_server, NULL, serve, pair.second), 0);
    for (unsigned i = 0; i < CLIENTS; i++) {
        clients[i] = (struct client){.thread = pair.first, .name = {(char)('a' + i)}};
        assert_int_equal(pthread_create(&clients[i].id, NULL, run_client, &clients[i]), 0);
    }
    for (unsigned i = 0; i < CLIENTS; i++) {
        pthread_join(clients[i].id, NULL);
        assert_int_equal(clients[i].correct_responses, REQUESTS_PER_CLIENT);
    }
    assert_int_equal(selkie_thread_interrupt(pair.first), 0);
    assert_int_equal(selkie_thread_interrupt(pair.second), 0);
    pthread_join(first_server, NULL);
    pthread_join(second_server, NULL);
    stop_pair(pair);
}

TEST(a_blocking_request_returns_its_error) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message request = message_with("bad", "");
    const struct selkie_inet to = inet_of(pair.second);
    struct selkie_thread_notification *notification;
    pthread_t server;
    assert_int_equal(selkie_thread_request_sync(pair.first, &to, &request, 1000, &notification),
                     SELKIE_NODE_E_DEADLINE);
    selkie_thread_notification_free(notification);
    assert_int_equal(selkie_thread_request_owner_sync(pair.first, "", 0, "none", &request, 0, &notification),
                     SELKIE_NODE_E_NO_OWNER);
    assert_null(notification);
    assert_int_equal(pthread_create(&server, NULL, serve, pair.second), 0);
    assert_int_equal(selkie_thread_request_sync(pair.first, &to, &request, DEADLINE, &notification),
                     SELKIE_NODE_E_REJECTED);
    assert_string_equal(notification->response->payload, "why");
    selkie_thread_notification_free(notification);
    assert_int_equal(selkie_thread_request_sync(pair.first, &to, &request, DEADLINE, NULL), SELKIE_NODE_E_REJECTED);
    assert_true(list_is_empty(&pair.first->requesters));
    assert_int_equal(selkie_thread_interrupt(pair.second), 0);
    pthread_join(server, NULL);
    stop_pair(pair);
}

TEST(an_interrupt_passes_a_full_queue) {
    selkie_thread *thread = start(NULL);
    pthread_mutex_lock(&thread->queue.lock);
    thread->queue.size_max = thread->queue.size;
    pthread_mutex_unlock(&thread->queue.lock);
    assert_int_equal(selkie_thread_interrupt(thread), 0);
    selkie_thread_notification_free(await(thread, SELKIE_THREAD_NOTIFY_INTERRUPTED));
    selkie_thread_stop(thread, ENOUGH);
}

/* ---- Requests and messages ---- */

TEST(open_requests_are_answered_in_any_order) {
    static const char too_large[SELKIE_NODE_MESSAGE_MAX + 1];
    struct pair pair = start_joined_pair(options_with(NULL));
    struct selkie_thread_notification *requests[5];
    uint64_t ids[5];
    for (unsigned i = 0; i < 5; i++) {
        ids[i] = request_second(pair, "get");
        requests[i] = await(pair.second, SELKIE_THREAD_NOTIFY_REQUEST);
        assert_memory_equal(requests[i]->text, "request get from 127.0.0.1:", 27);
    }
    assert_int_equal(selkie_thread_notification_respond(requests[4], "value", 5), 0);
    expect_response(pair.first, ids[4], 0, "value");
    selkie_thread_notification_reject(requests[3], "no such user");
    expect_response(pair.first, ids[3], SELKIE_NODE_E_REJECTED, "no such user");
    selkie_thread_notification_acknowledge(requests[2]);
    expect_response(pair.first, ids[2], 0, "");
    selkie_thread_notification_free(requests[1]);
    expect_response(pair.first, ids[1], SELKIE_NODE_E_NO_REQUESTS, "");
    assert_int_equal(selkie_thread_notification_respond(requests[0], too_large, sizeof too_large),
                     SELKIE_NODE_E_MESSAGE_TOO_LARGE);
    expect_response(pair.first, ids[0], SELKIE_NODE_E_REJECTED, "the response exceeds 64 KiB");
    stop_pair(pair);
}

TEST(both_sides_learn_of_a_cancellation) {
    struct pair pair = start_joined_pair(options_with(NULL));
    uint64_t id = request_second(pair, "slow");
    struct selkie_thread_notification *request = await(pair.second, SELKIE_THREAD_NOTIFY_REQUEST);
    selkie_thread_cancel(pair.first, id);
    expect_response(pair.first, id, SELKIE_NODE_E_CANCELLED, "");
    struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_CANCELLED);
    assert_int_equal(notification->cancelled, request->message->id);
    selkie_thread_notification_free(notification);
    selkie_thread_notification_free(request);
    stop_pair(pair);
}

TEST(a_late_reader_gets_all_requests_with_the_time_that_remains) {
    selkie_thread *thread = start(NULL);
    const struct selkie_node_message request = message_with("request", ""), message = message_with("message", "");
    const struct selkie_inet self = inet_of(thread); /* its own requests enter its queue during the call */
    const uint64_t wait_us = SELKIE_MS(20);
    assert_int_equal(selkie_thread_request(thread, &self, &request, wait_us / 2, NULL), 0);
    assert_int_equal(selkie_thread_request(thread, &self, &request, DEADLINE, NULL), 0);
    send_to(thread, thread, &message);
    assert_int_equal(poll(NULL, 0, (int)(wait_us / 1000)), 0);

    struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_REQUEST);
    assert_int_equal(notification->message->timeout_us, 1); /* 0 would make it a message */
    selkie_thread_notification_acknowledge(notification);
    notification = await(thread, SELKIE_THREAD_NOTIFY_REQUEST);
    assert_in_range(notification->message->timeout_us, DEADLINE / 2, DEADLINE - wait_us / 2);
    selkie_thread_notification_acknowledge(notification);
    notification = await(thread, SELKIE_THREAD_NOTIFY_MESSAGE);
    assert_int_equal(notification->message->timeout_us, 0);
    selkie_thread_notification_acknowledge(notification);
    selkie_thread_stop(thread, ENOUGH);
}

TEST(responses_are_never_dropped_but_limit_new_requests) {
    selkie_thread *thread = start(NULL);
    const struct selkie_node_message request = message_with("", "");
    struct selkie_thread_notification *requests[20];
    uint64_t ids[20];
    for (unsigned i = 0; i < 20; i++) {
        assert_int_equal(selkie_thread_request_owner(thread, "key", 3, NULL, &request, DEADLINE, &ids[i]), 0);
        requests[i] = await(thread, SELKIE_THREAD_NOTIFY_REQUEST);
        assert_string_equal(requests[i]->message->key, "key");
    }
    pthread_mutex_lock(&thread->queue.lock);
    thread->queue.size_max = 2000;
    pthread_mutex_unlock(&thread->queue.lock);
    for (unsigned i = 0; i < 20; i++) {
        selkie_thread_notification_acknowledge(requests[i]);
    }
    for (uint64_t begin = selkie_clock_us(); !notifications_status(&thread->queue).is_full_of_responses;) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 1);
    }
    assert_int_equal(selkie_thread_request_owner(thread, "key", 3, NULL, &request, 0, NULL), SELKIE_NODE_E_BUSY);
    for (unsigned i = 0; i < 20; i++) {
        expect_response(thread, ids[i], 0, "");
    }
    assert_int_equal(selkie_thread_request_owner(thread, "key", 3, NULL, &request, 0, NULL), 0);
    selkie_thread_stop(thread, 0);
}

TEST(only_a_rejected_message_is_reported_as_lost) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message good = message_with("good", ""), bad = message_with("bad", "");
    send_to(pair.first, pair.second, &good);
    send_to(pair.first, pair.second, &bad);
    selkie_thread_notification_acknowledge(await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE));
    selkie_thread_notification_reject(await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE), NULL);
    struct selkie_thread_notification *notification = await(pair.first, SELKIE_THREAD_NOTIFY_LOST);
    assert_string_equal(notification->message->name, "bad");
    assert_int_equal(notification->error, SELKIE_NODE_E_REJECTED);
    selkie_thread_notification_free(notification);
    stop_pair(pair);
}

TEST(freeing_rejects_a_message_unless_it_is_for_all_and_warns_once) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message direct = message_with("direct", ""), all = message_with("all", ""),
                                     job = message_with("job", "");
    const int key = key_of_second(pair);
    send_to(pair.first, pair.second, &direct);
    assert_int_equal(selkie_thread_send_to_all(pair.first, &all), 0);
    assert_int_equal(selkie_thread_send_to_owner(pair.first, &key, sizeof key, NULL, &job), 0);
    int messages = 0, warnings = 0;
    for (bool is_drained = false; !is_drained;) {
        struct selkie_thread_notification *next = selkie_thread_wait(pair.second, DEADLINE);
        assert_non_null(next);
        const bool is_last_message = next->kind == SELKIE_THREAD_NOTIFY_MESSAGE && ++messages == 3;
        warnings += strstr(next->text, "_acknowledge") != NULL;
        is_drained = next->kind == SELKIE_THREAD_NOTIFY_INTERRUPTED;
        selkie_thread_notification_free(next);
        if (is_last_message) {
            assert_int_equal(selkie_thread_interrupt(pair.second), 0);
        }
    }
    assert_int_equal(warnings, 1);
    for (int i = 0; i < 2; i++) {
        struct selkie_thread_notification *lost = await(pair.first, SELKIE_THREAD_NOTIFY_LOST);
        assert_string_equal(lost->message->name, i == 0 ? "direct" : "job");
        assert_int_equal(lost->error, SELKIE_NODE_E_REJECTED);
        selkie_thread_notification_free(lost);
    }
    stop_pair(pair);
}

TEST(a_missing_receiver_or_message_is_invalid) {
    selkie_thread *thread = start(NULL);
    const struct selkie_node_message message = message_with("", "");
    assert_int_equal(selkie_thread_request(thread, NULL, &message, 0, NULL), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_request_owner(thread, "key", 3, NULL, NULL, 0, NULL), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_send(thread, NULL, &message), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_send_to_owner(thread, "key", 3, NULL, NULL), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_thread_send_to_all(thread, NULL), SELKIE_NODE_E_INVALID);
    selkie_thread_stop(thread, 0);
}

/* ---- Life cycle ---- */

TEST(stopping_tells_that_a_message_was_rejected_meanwhile) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message message = message_with("bad", "");
    send_to(pair.first, pair.second, &message);
    struct selkie_thread_notification *notification = await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE);
    assert_int_equal(selkie_thread_leave(pair.first, DEADLINE), 0);
    selkie_thread_notification_reject(notification, NULL);
    assert_int_equal(selkie_thread_stop(pair.first, DEADLINE), SELKIE_NODE_E_UNDELIVERED);
    selkie_thread_stop(pair.second, 0);
}

static int join_blocked_seed(selkie_node *node, void *joiner) {
    char seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_member self;
    assert_true(selkie_node_next(node, &(struct selkie_cursor){0}, &self));
    assert_true(selkie_thread_owns(joiner, "key", 3, NULL));
    assert_int_equal(selkie_thread_join(joiner, selkie_inet_format(&self.address, seed)), 0);
    assert_int_equal(selkie_thread_get_state(joiner), SELKIE_NODE_STATE_JOINING);
    assert_false(selkie_thread_owns(joiner, "key", 3, NULL));
    return 0;
}

TEST(a_joining_node_owns_no_keys) {
    const struct selkie_node_options node = {.struct_size = sizeof node, .join_timeout_us = DEADLINE};
    struct selkie_thread_options options = options_with(NULL);
    options.node = &node;
    struct pair pair = {start(NULL), start_with(&options)};
    assert_int_equal(selkie_thread_call(pair.first, join_blocked_seed, pair.second), 0);
    await_state(pair.second, SELKIE_NODE_STATE_JOINED);
    selkie_thread_notification_free(await(pair.second, SELKIE_THREAD_NOTIFY_OWNERS));
    stop_pair(pair);
}

TEST(a_node_that_leaves_still_responds) {
    struct pair pair = start_joined_pair(options_with(NULL));
    uint64_t id = request_second(pair, "slow");
    struct selkie_thread_notification *request = await(pair.second, SELKIE_THREAD_NOTIFY_REQUEST);
    assert_int_equal(selkie_thread_leave(pair.second, DEADLINE), 0);
    await_state(pair.second, SELKIE_NODE_STATE_LEAVING);
    assert_int_equal(selkie_thread_notification_respond(request, "done", 4), 0);
    await_state(pair.second, SELKIE_NODE_STATE_LEFT);
    assert_int_equal(selkie_thread_stop(pair.second, 0), 0);
    expect_response(pair.first, id, 0, "done");
    selkie_thread_stop(pair.first, ENOUGH);
}

TEST(unread_requests_go_to_the_next_owner_without_delaying_the_stop) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message request = message_with("get", "");
    int key = key_of_second(pair);
    uint64_t id, begin = selkie_clock_us();
    assert_int_equal(selkie_thread_request_owner(pair.first, &key, sizeof key, NULL, &request, 4 * DEADLINE, &id), 0);
    while (!notifications_status(&pair.second->queue).has_messages) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 1);
    }
    assert_int_equal(selkie_thread_stop(pair.second, 2 * DEADLINE), 0);
    assert_true(selkie_clock_us() - begin < DEADLINE);
    assert_int_equal(selkie_thread_notification_respond(await(pair.first, SELKIE_THREAD_NOTIFY_REQUEST), "next", 4), 0);
    expect_response(pair.first, id, 0, "next");
    selkie_thread_stop(pair.first, ENOUGH);
}

struct blocked_call {
    pthread_t id;
    selkie_thread *thread;
    struct selkie_inet to;
    int error;
};

static void *block_in_a_request(void *argument) {
    struct blocked_call *call = argument;
    const struct selkie_node_message request = message_with("slow", "");
    call->error = selkie_thread_request_sync(call->thread, &call->to, &request, DEADLINE, NULL);
    return NULL;
}

/* A binding has read jobs and not yet run them. It stops as the rules for a binding in selkie/thread.h say. */
TEST(a_binding_that_stops_leaves_its_unhandled_jobs_to_the_next_owner) {
    enum { JOBS = 5 };
    struct pair pair = start_joined_pair(options_with(NULL));
    const int key = key_of_second(pair);
    struct selkie_node_message job = message_with("job", "");
    for (job.number = 0; job.number < JOBS; job.number++) {
        assert_int_equal(selkie_thread_send_to_owner(pair.first, &key, sizeof key, NULL, &job), 0);
        assert_int_equal(await(pair.second, SELKIE_THREAD_NOTIFY_MESSAGE)->message->number, job.number);
    }
    uint64_t id;
    assert_int_equal(selkie_thread_request_owner(pair.first, &key, sizeof key, NULL, &job, DEADLINE, &id), 0);
    assert_non_null(await(pair.second, SELKIE_THREAD_NOTIFY_REQUEST));

    /* One of its threads waits for a notification, and another for a response that never comes. */
    pthread_t reader;
    struct blocked_call call = {.thread = pair.second, .to = inet_of(pair.first)};
    assert_int_equal(pthread_create(&reader, NULL, serve, pair.second), 0);
    assert_int_equal(pthread_create(&call.id, NULL, block_in_a_request, &call), 0);
    struct selkie_thread_notification *unanswered = await(pair.first, SELKIE_THREAD_NOTIFY_REQUEST);

    assert_int_equal(selkie_thread_leave(pair.second, SELKIE_S(1)), 0);
    assert_int_equal(selkie_thread_interrupt(pair.second), 0);
    pthread_join(reader, NULL);
    pthread_join(call.id, NULL);
    assert_int_equal(call.error, SELKIE_NODE_E_LEAVING);
    assert_int_equal(selkie_thread_stop(pair.second, ENOUGH), SELKIE_NODE_E_UNDELIVERED);

    /* Freeing the jobs would have acknowledged them. */
    for (unsigned jobs = 0; jobs < JOBS + 1;) {
        struct selkie_thread_notification *next = selkie_thread_wait(pair.first, DEADLINE);
        assert_non_null(next);
        if (next->kind == SELKIE_THREAD_NOTIFY_MESSAGE || next->kind == SELKIE_THREAD_NOTIFY_REQUEST) {
            jobs++;
        }
        selkie_thread_notification_acknowledge(next);
    }
    selkie_thread_notification_free(unanswered);
    selkie_thread_stop(pair.first, ENOUGH);
}

TEST(stopping_tells_that_a_message_was_not_delivered) {
    struct pair pair = start_joined_pair(options_with(NULL));
    const struct selkie_node_message message = message_with("never read", "");
    send_to(pair.first, pair.second, &message);
    assert_int_equal(selkie_thread_stop(pair.first, SELKIE_MS(100)), SELKIE_NODE_E_UNDELIVERED);
    selkie_thread_stop(pair.second, SELKIE_MS(100));
}

/* ---- Stalled programs ---- */

static bool is_stalled(selkie_thread *thread) {
    ticket_lock_acquire(&thread->lock);
    bool result = thread->stall.state == READER_STALLED;
    ticket_lock_release(&thread->lock);
    return result;
}

TEST(a_program_that_reads_no_messages_is_logged_and_keeps_its_keys) {
    struct selkie_thread_options options = options_with(NULL);
    const struct selkie_node_message message = message_with("", "");
    options.stall_timeout_us = SELKIE_MS(100);
    struct pair pair = start_joined_pair(options);
    int key = key_of_second(pair);
    send_to(pair.first, pair.second, &message);
    for (uint64_t begin = selkie_clock_us(); !is_stalled(pair.second); poll(NULL, 0, 1)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
    }
    assert_true(selkie_thread_owns(pair.second, &key, sizeof key, NULL));
    await_log(pair.second, "has not read its notifications for 0.1 s");
    await_log(pair.second, "reads its notifications again");
    stop_pair(pair);
}

static bool first_leads(struct pair pair) {
    struct selkie_node_election election;
    return selkie_thread_election(pair.first, "db", &election) && election.is_self;
}

/* Nothing happens in the cluster meanwhile, so only the heartbeat reveals the stall. */
TEST(an_idle_program_that_hangs_gives_up_its_keys_and_leadership) {
    const struct selkie_node_election_options election = {.struct_size = sizeof election, .name = "db", .quorum = 1};
    struct selkie_thread_options options = options_with(NULL);
    uint64_t begin = selkie_clock_us();
    options.stall_timeout_us = SELKIE_S(1);
    options.release_when_stalled = true;
    struct pair pair = start_joined_pair(options);
    assert_int_equal(selkie_thread_join_election(pair.second, &election), 0);
    selkie_thread_notification_free(await(pair.second, SELKIE_THREAD_NOTIFY_ELECTION));
    assert_int_equal(selkie_thread_join_election(pair.first, &election), 0);
    for (unsigned i = 0; i < 2; i++) {
        selkie_thread_notification_free(await(pair.second, SELKIE_THREAD_NOTIFY_HEARTBEAT));
    }
    int key = key_of_second(pair);
    while (!first_leads(pair) || !selkie_thread_owns(pair.first, &key, sizeof key, NULL)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        poll(NULL, 0, 10);
    }
    while (selkie_thread_owns(pair.first, &key, sizeof key, NULL)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        selkie_thread_notification_free(selkie_thread_wait(pair.second, SELKIE_MS(10)));
    }
    stop_pair(pair);
}

static int pause_node(selkie_node *node, void *ctx) {
    (void)node, (void)ctx;
    return poll(NULL, 0, 2000);
}

static bool lists_as_impaired(selkie_thread *observer, selkie_thread *member) {
    const struct selkie_inet address = inet_of(member);
    const struct selkie_members *members = selkie_thread_members(observer);
    const struct selkie_node_member *found = selkie_members_find(members, &address);
    const bool is_impaired = found != NULL && found->is_impaired;
    selkie_members_free(members);
    return is_impaired;
}

TEST(a_node_that_keeps_pausing_is_impaired_and_gives_up_its_keys) {
    struct pair pair = start_joined_pair(options_with(NULL));
    int key = key_of_second(pair);
    for (uint64_t begin = selkie_clock_us(); !lists_as_impaired(pair.second, pair.second); poll(NULL, 0, 100)) {
        assert_true(selkie_clock_us() - begin < DEADLINE);
        assert_int_equal(selkie_thread_call(pair.second, pause_node, NULL), 0);
    }
    await_change(pair.first, SELKIE_NODE_IMPAIRMENT);
    assert_true(lists_as_impaired(pair.first, pair.second));
    assert_true(selkie_thread_owns(pair.first, &key, sizeof key, NULL) || lists_as_impaired(pair.first, pair.first));
    stop_pair(pair);
}

/* ---- Elections ---- */

static struct selkie_node_election await_election(selkie_thread *thread, bool is_self, bool must_stop) {
    for (;;) {
        struct selkie_thread_notification *notification = await(thread, SELKIE_THREAD_NOTIFY_ELECTION);
        struct selkie_node_election election = *notification->election;
        selkie_thread_notification_free(notification);
        if (election.term != 0 && election.is_self == is_self && election.must_stop == must_stop) {
            return election;
        }
    }
}

TEST(a_leader_hands_over_after_its_program_has_confirmed) {
    struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "db", .quorum = 2, .priority = 1, .stop_timeout_us = UINT64_MAX};
    struct pair pair = start_joined_pair(options_with(NULL));
    struct selkie_node_election election;
    assert_false(selkie_thread_election(pair.first, "db", &election));
    assert_int_equal(selkie_thread_join_election(pair.first, &options), 0);
    options.priority = 0;
    assert_int_equal(selkie_thread_join_election(pair.second, &options), 0);
    uint64_t term = await_election(pair.first, true, false).term;
    assert_int_equal(await_election(pair.second, false, false).term, term);
    assert_int_equal(selkie_thread_transfer_leader(pair.second, "db", NULL), 0);
    assert_string_equal(await_election(pair.first, true, true).name, "db");
    assert_true(first_leads(pair));
    selkie_thread_confirm_stop(pair.first, "db", term);
    assert_true(await_election(pair.second, true, false).term > term);
    assert_int_equal(selkie_thread_leave_election(pair.first, "db"), 0);
    assert_int_equal(selkie_thread_set_candidate(pair.first, "db", false), SELKIE_NODE_E_UNKNOWN_ELECTION);
    stop_pair(pair);
}

static bool second_leads_within(struct pair pair, uint64_t us) {
    struct selkie_node_election election;
    for (const uint64_t end = selkie_clock_us() + us; selkie_clock_us() < end; poll(NULL, 0, 5)) {
        if (selkie_thread_election(pair.second, "db", &election) && election.is_self) {
            return true;
        }
    }
    return false;
}

/* The lease is so long that only the program's calls can let the second node lead in time. */
TEST(the_next_leader_waits_until_the_program_has_freed_the_end_of_its_term) {
    enum { TRANSFER, LEAVE_ELECTION, LEAVE_CLUSTER, STOP, END_COUNT };
    struct pair pairs[END_COUNT];
    selkie_thread *witnesses[END_COUNT];
    char seed[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_election election;
    struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "DB", .quorum = 2};
    for (int end = 0; end < END_COUNT; end++) { /* all at once, because a first election takes seconds */
        pairs[end] = start_joined_pair(options_with(NULL));
        witnesses[end] = start(address_of(pairs[end].first, seed));
        selkie_thread *const voters[] = {pairs[end].first, pairs[end].second, witnesses[end]};
        for (int i = 0; i < 3; i++) {
            assert_int_equal(selkie_thread_join_election(voters[i], &options), 0);
            assert_int_equal(selkie_thread_set_candidate(voters[i], "db", i == 0), 0);
        }
    }
    options.lease_us = SELKIE_NODE_LEASE_MAX;
    for (int end = 0; end < END_COUNT; end++) {
        const struct pair pair = pairs[end];
        (void)await_election(pair.first, true, false);
        (void)await_election(pair.second, false, false);
        (void)await_election(witnesses[end], false, false);
        assert_int_equal(selkie_thread_set_candidate(pair.second, "db", true), 0);
        assert_int_equal(selkie_thread_join_election(pair.first, &options), 0);
        assert_int_equal(selkie_thread_join_election(pair.second, &options), 0);
        assert_int_equal(selkie_thread_join_election(witnesses[end], &options), 0);
    }
    for (int end = 0; end < END_COUNT; end++) {
        const struct pair pair = pairs[end];
        do {
            poll(NULL, 0, 5);
            assert_true(selkie_thread_election(pair.first, "db", &election) && election.is_self);
        } while (election.lease_us < SELKIE_S(50) || election.candidates < 2 || election.voters < 3);
        if (end == TRANSFER) {
            assert_int_equal(selkie_thread_transfer_leader(pair.first, "db", NULL), 0);
        } else if (end == LEAVE_ELECTION) {
            assert_int_equal(selkie_thread_leave_election(pair.first, "db"), 0);
        } else if (end == LEAVE_CLUSTER) {
            assert_int_equal(selkie_thread_leave(pair.first, ENOUGH), 0);
        }
        if (end == STOP) {
            selkie_thread_stop(pair.first, ENOUGH);
        } else {
            struct selkie_thread_notification *ended = await(pair.first, SELKIE_THREAD_NOTIFY_ELECTION);
            assert_false(ended->election->is_self);
            assert_false(second_leads_within(pair, SELKIE_MS(500)));
            selkie_thread_notification_free(ended);
        }
        assert_true(second_leads_within(pair, SELKIE_S(30)));
        selkie_thread_stop(end != STOP ? pair.first : NULL, ENOUGH);
        selkie_thread_stop(pair.second, ENOUGH);
        selkie_thread_stop(witnesses[end], ENOUGH);
    }
}

TEST(elections_are_listed_by_name_also_for_a_smaller_struct) {
    struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "jobs", .quorum = 1};
    struct selkie_node_election elections[3];
    struct {
        size_t struct_size;
        char name[sizeof elections[0].name];
    } older[2];
    selkie_thread *thread = start(NULL);
    assert_int_equal(selkie_thread_join_election(thread, &options), 0);
    options.name = "db";
    assert_int_equal(selkie_thread_join_election(thread, &options), 0);
    assert_int_equal(selkie_thread_elections(thread, elections, 1), 1);
    assert_int_equal(selkie_thread_elections(thread, elections, 3), 2);
    assert_string_equal(elections[0].name, "db");
    assert_int_equal(selkie_thread_elections_(thread, (void *)older, 2, sizeof *older), 2);
    assert_string_equal(older[1].name, "jobs");
    selkie_thread_stop(thread, ENOUGH);
}

TEST(the_copy_of_the_leaders_instance_outlives_the_node) {
    const struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "db", .quorum = 1, .service = "sql"};
    struct selkie_node_instance instance = {.struct_size = sizeof instance, .service = "sql", .tags = "a,b"};
    struct selkie_node_instance *copy = &instance;
    selkie_thread *thread = start(NULL);
    selkie_inet_set_port(&instance.address, 5432);
    assert_int_equal(selkie_thread_set_instance(thread, &instance), 0);
    assert_int_equal(selkie_thread_leader_instance(thread, "db", &copy), 0);
    assert_null(copy);
    assert_int_equal(selkie_thread_join_election(thread, &options), 0);
    (void)await_election(thread, true, false);
    assert_int_equal(selkie_thread_leader_instance(thread, "db", &copy), 0);
    selkie_thread_stop(thread, ENOUGH);
    assert_string_equal(copy->service, "sql");
    assert_string_equal(copy->tags, "a,b");
    assert_int_equal(selkie_inet_port(&copy->address), 5432);
    selkie_instance_free(copy);
}
