/* selkie/thread.h: two members in threads, with every call and every kind of news that they can bring about. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"

#include "check.h"

#include <poll.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TIMEOUT_MS 100000

static selkie_thread *first, *second;
static struct selkie_inet first_address, second_address;

/* Returns the next news of this kind, and drops others. */
static struct selkie_news *next(selkie_thread *thread, enum selkie_news_kind kind) {
    for (struct pollfd ready = {selkie_thread_fd(thread), POLLIN, 0};;) {
        CHECK(poll(&ready, 1, TIMEOUT_MS) == 1);
        for (struct selkie_news *news; (news = selkie_thread_next(thread)) != NULL; selkie_news_free(news)) {
            CHECK(news->text[0] != '\0' && news->level <= SELKIE_LOG_INFO);
            CHECK(news->kind != SELKIE_NEWS_MISSED || news->missed > 0);
            if (news->kind == kind)
                return news;
        }
    }
}

static void await_tag(selkie_thread *thread, const char *key) {
    for (bool is_there = false; !is_there;) {
        struct selkie_news *news = next(thread, SELKIE_NEWS_MEMBER);
        is_there = news->change != SELKIE_NODE_LEFT && selkie_node_tag(news->member, key) != NULL;
        selkie_news_free(news);
    }
}

static struct selkie_inet address_of(selkie_thread *thread) {
    const struct selkie_members *members = selkie_thread_members(thread);
    CHECK(members->count >= 1 && members->list[0].is_self);
    struct selkie_inet address = members->list[0].address;
    selkie_members_free(members);
    return address;
}

static bool is_same(const struct selkie_inet *a, const struct selkie_inet *b) {
    return memcmp(a, b, sizeof *a) == 0;
}

static void start_both(void) {
    char complaint[SELKIE_THREAD_COMPLAINT_SIZE] = "", seed[SELKIE_INET_TEXT_SIZE];
    const struct selkie_node_options node = {.struct_size = sizeof node, .cluster = "api"};
    struct selkie_thread_options options = {.struct_size = sizeof options,
                                            .bind = "127.0.0.1:0",
                                            .advertise = "127.0.0.1",
                                            .snapshot_path = NULL,
                                            .key_file = "missing/cluster.key",
                                            .name = "first",
                                            .tags = "role=cache\0",
                                            .node = &node};
    CHECK(selkie_thread_start(&options, complaint) == NULL && complaint[0] != '\0');
    options.key_file = "snapshots/cluster.key";
    CHECK((first = selkie_thread_start(&options, complaint)) != NULL);
    first_address = address_of(first);
    options.name = "second";
    options.tags = "zone=a\0";
    options.seeds = selkie_inet_format(&first_address, seed);
    CHECK((second = selkie_thread_start(&options, NULL)) != NULL);
    second_address = address_of(second);
    await_tag(first, "zone");
    await_tag(second, "role");
    CHECK(selkie_thread_set_tag(second, "port", "80") == 0);
    await_tag(first, "port");
}

static void events_and_queries(void) {
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "load", .names = "second\0", .timeout_us = SELKIE_MS(TIMEOUT_MS)};
    uint64_t number;
    CHECK(selkie_thread_send_event(first, "deploy", "v2", 2) == 0);
    struct selkie_news *news = next(second, SELKIE_NEWS_EVENT);
    CHECK(strcmp(news->event->name, "deploy") == 0 && strcmp(news->event->payload, "v2") == 0);
    selkie_news_free(news);

    CHECK(selkie_thread_send_query(first, &query, &number) == 0);
    news = next(second, SELKIE_NEWS_QUESTION);
    CHECK(selkie_thread_answer(second, news->question->query, "low", 3) == 0);
    selkie_news_free(news);
    news = next(first, SELKIE_NEWS_REPLY);
    CHECK(news->reply->query == number && news->reply->kind == SELKIE_REPLY_ANSWER && news->reply->answer_size == 3);
    selkie_news_free(news);
}

static void messages_and_owners(void) {
    struct selkie_node_message message = {.struct_size = sizeof message, .name = "work", .number = 1};
    struct selkie_inet owner;
    CHECK(selkie_thread_owners(first, "key", 3, "zone=a", &owner, 1) == 1 && is_same(&owner, &second_address));
    CHECK(selkie_thread_owns(second, "key", 3, "zone=a") && !selkie_thread_owns(first, "key", 3, "zone=a"));
    CHECK(selkie_thread_send(first, &second_address, &message) == 0);
    message.number++;
    CHECK(selkie_thread_send_to_owner(first, "key", 3, "zone=a", &message) == 0);
    message.number++;
    CHECK(selkie_thread_send_to_all(first, &message) == 0);
    for (uint32_t number = 1; number <= 3; number++) {
        struct selkie_news *news = next(second, SELKIE_NEWS_MESSAGE);
        CHECK(news->message->number == number && news->message->is_for_all == (number == 3));
        CHECK(is_same(&news->message->sender, &first_address));
        selkie_news_free(news);
    }
}

static int count_candidates(selkie_node *node, void *ctx) {
    return *(int *)ctx + (int)selkie_node_leader_candidates(node);
}

static void the_leader(void) {
    struct selkie_node_leader leader;
    CHECK(!selkie_thread_leader(first, &leader) && selkie_thread_set_can_lead(second, true, 0) == 0);
    struct selkie_news *news = next(first, SELKIE_NEWS_LEADER);
    CHECK(news->leader != NULL && !news->leader->is_self && is_same(&news->leader->address, &second_address));
    CHECK(selkie_thread_leader(second, &leader) && leader.is_self && leader.term == news->leader->term);
    selkie_news_free(news);
    CHECK(selkie_thread_call(first, count_candidates, &(int){40}) == 41);
}

static void a_child_has_no_member(void) {
    int status;
    pid_t child = fork();
    if (child == 0)
        _exit(selkie_thread_set_tag(first, "a", "b") == SELKIE_NODE_E_FORKED ? 0 : 1);
    CHECK(child > 0 && waitpid(child, &status, 0) == child && status == 0);
}

/* The receiver stops without having asked for the message. */
static void a_lost_message(void) {
    const struct selkie_node_message message = {.struct_size = sizeof message, .name = "late", .number = 4};
    CHECK(selkie_thread_send(first, &second_address, &message) == 0);
    selkie_thread_stop(second, SELKIE_S(2));
    struct selkie_news *news = next(first, SELKIE_NEWS_LOST);
    CHECK(news->message->number == 4 && is_same(news->receiver, &second_address));
    CHECK(news->error == SELKIE_NODE_E_MEMBER_DOWN);
    selkie_news_free(news);
}

int main(void) {
    CHECK(SELKIE_NEWS_LOG == 0 && SELKIE_NEWS_LEADER == 8);
    start_both();
    events_and_queries();
    messages_and_owners();
    the_leader();
    a_child_has_no_member();
    a_lost_message();
    selkie_thread_stop(first, SELKIE_S(2));
    selkie_thread_stop(NULL, 0);
    return 0;
}
