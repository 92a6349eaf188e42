/* What selkie/thread.h and selkie/uv.h have gained, with real sockets and files. */
#define _POSIX_C_SOURCE 200809L
#include "selkie/thread.h"
#include "selkie/uv.h"

#include "check.h"

#include <string.h>
#include <unistd.h>

#define IS(text, expected) (strcmp((text), (expected)) == 0)
#define LONG_US SELKIE_S(100) /* far more than anything here takes */

static const struct selkie_node_options patient = {
    .struct_size = sizeof patient, .failed_after_us = LONG_US, .kv_size = SELKIE_KV_SIZE_DEFAULT};
static const struct selkie_node_message get = {.struct_size = sizeof get, .name = "get"};
static selkie_thread *first, *second;
static struct selkie_inet first_address;
static char first_text[SELKIE_INET_TEXT_SIZE];

/* Returns the next notification of this kind, and drops others. */
static struct selkie_news *next(selkie_thread *thread, enum selkie_news_kind kind) {
    for (struct selkie_news *news;; selkie_news_free(news)) {
        CHECK((news = selkie_thread_wait(thread, LONG_US)) != NULL);
        if (news->kind == kind)
            return news;
    }
}

static void await_state(selkie_thread *thread, enum selkie_node_state state) {
    for (bool is_there = false; !is_there;) {
        struct selkie_news *news = next(thread, SELKIE_NEWS_STATE);
        is_there = news->state == state;
        selkie_news_free(news);
    }
    CHECK(selkie_thread_get_state(thread) == state);
}

static void start_both(void) {
    char message[SELKIE_THREAD_COMPLAINT_SIZE] = "";
    struct selkie_thread_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .key_file = "missing", .name = "first", .node = &patient,
        .tag_list = {"role=cache", "zone=a"}, .stall_timeout_us = UINT64_MAX, .kv_size = 1 << 20, .kv_path = "kv"};
    CHECK(sizeof options.tag_list / sizeof *options.tag_list == SELKIE_THREAD_TAG_LIST_MAX);
    CHECK(selkie_thread_new(&first, &options, message) == SELKIE_NODE_E_BAD_KEY_FILE && !first && message[0] != '\0');
    options.key_file = "key";
    CHECK(selkie_thread_new(&first, &options, NULL) == 0);
    CHECK(selkie_thread_new(&second, &options, NULL) == SELKIE_NODE_E_BAD_KV_FILE);

    const struct selkie_members *members = selkie_thread_members(first);
    const struct selkie_node_member *member = selkie_members_find_name(members, "first");
    CHECK(member != NULL && IS(selkie_node_tag(member, "zone"), "a") && !selkie_members_find_name(members, "nobody"));
    first_address = member->address;
    CHECK(selkie_members_find(members, &first_address) == member);
    selkie_members_free(members);
    snprintf(first_text, sizeof first_text, "127.0.0.1:%u", (unsigned)selkie_inet_port(&first_address));

    options = (struct selkie_thread_options){
        .struct_size = sizeof options, .bind = first_text, .key_file = "key", .node = &patient};
    CHECK(selkie_thread_new(&second, &options, NULL) == SELKIE_NODE_E_ADDRESS_IN_USE);
    options.bind = "127.0.0.1:0";
    CHECK(selkie_thread_new(&second, &options, NULL) == 0 && selkie_thread_join(second, first_text) == 0);
    await_state(first, SELKIE_NODE_STATE_JOINED);
    await_state(second, SELKIE_NODE_STATE_JOINED);
    for (struct selkie_inet owner; selkie_thread_owners(second, "key", 3, "role=cache", &owner, 1) == 0;)
        selkie_news_free(next(second, SELKIE_NEWS_OWNERS));
}

static struct selkie_news *request(uint64_t *id) {
    CHECK(selkie_thread_request(second, &first_address, &get, LONG_US, id) == 0);
    return next(first, SELKIE_NEWS_REQUEST);
}

static void expect_response(uint64_t id, int error, const char *payload) {
    struct selkie_news *news = next(second, SELKIE_NEWS_RESPONSE);
    CHECK(news->response->request == id && news->response->error == error);
    CHECK(payload == NULL || IS(news->response->payload, payload));
    selkie_news_free(news);
}

static void check_requests_and_messages(void) {
    uint64_t id;
    CHECK(selkie_thread_request_owner(second, "key", 3, "role=cache", &get, LONG_US, &id) == 0);
    struct selkie_news *news = next(first, SELKIE_NEWS_REQUEST);
    CHECK(IS(news->message->key, "key") && selkie_news_respond(news, "value", 5) == 0);
    expect_response(id, 0, "value");
    selkie_news_acknowledge(request(&id));
    expect_response(id, 0, "");
    selkie_news_reject(request(&id), "why");
    expect_response(id, SELKIE_NODE_E_REJECTED, "why");
    selkie_news_free(request(&id));
    expect_response(id, SELKIE_NODE_E_NO_REQUESTS, NULL);

    struct selkie_news *open = request(&id);
    selkie_thread_cancel(second, id);
    expect_response(id, SELKIE_NODE_E_CANCELLED, NULL);
    CHECK((news = next(first, SELKIE_NEWS_CANCELLED))->cancelled == open->message->id);
    selkie_news_free(news);
    selkie_news_free(open);

    CHECK(selkie_thread_send_to_all_among(second, "zone=a", &get) == 0);
    CHECK(selkie_news_respond(news = next(first, SELKIE_NEWS_MESSAGE), "", 0) == SELKIE_NODE_E_INVALID);
    selkie_news_reject(news, NULL);
    CHECK((news = next(second, SELKIE_NEWS_LOST))->error == SELKIE_NODE_E_REJECTED);
    selkie_news_free(news);
    struct selkie_node_stats stats;
    CHECK(selkie_thread_get_stats(second, &stats) == 0 && stats.requests_sent == 5);
}

static struct selkie_node_election await_election(bool is_self, bool must_stop) {
    for (;;) {
        struct selkie_news *news = next(first, SELKIE_NEWS_ELECTION);
        const struct selkie_node_election election = *news->election;
        selkie_news_free(news);
        if (election.is_self == is_self && election.must_stop == must_stop)
            return election;
    }
}

/* Without a quorum there is no lease, which a busy machine could lose. */
static void check_elections(void) {
    const struct selkie_node_election_options options = {
        .struct_size = sizeof options, .name = "db", .service = "db", .stop_timeout_us = UINT64_MAX};
    struct selkie_node_election election;
    CHECK(selkie_thread_set_service(first, "db", 5432, true) == 0 && selkie_thread_join_election(first, &options) == 0);
    const uint64_t term = await_election(true, false).term;
    CHECK(selkie_thread_election(first, "db", &election) && election.is_self && election.term == term);
    CHECK(selkie_thread_transfer_leader(first, "db", NULL) == SELKIE_NODE_E_NOT_CANDIDATE);
    CHECK(selkie_thread_step_down(first, "db", term) == 0 && await_election(true, true).term == term);
    CHECK(selkie_thread_set_candidate(first, "db", false) == 0);
    selkie_thread_confirm_stop(first, "db", term);
    CHECK(await_election(false, false).candidacy == SELKIE_CANDIDACY_SUSPENDED);
    CHECK(selkie_thread_raise_election_term(first, "db", term + 1) == 0 && selkie_thread_leave_election(first, "db") == 0);
    CHECK(selkie_thread_raise_term(first, SELKIE_NODE_TERM_MAX) == SELKIE_NODE_E_INVALID);
}

static struct selkie_kv_entry *next_change(selkie_kv_watch *watch) {
    for (struct selkie_kv_entry *change;; selkie_news_free(next(second, SELKIE_NEWS_KV_CHANGED))) {
        CHECK(selkie_thread_kv_next_change(second, watch, &change) == 0);
        if (change != NULL)
            return change;
    }
}

static void check_store(void) {
    char message[SELKIE_KV_COMPLAINT_SIZE] = "";
    struct selkie_kv_entry *got, entry = {.struct_size = sizeof entry, .key = "", .value = "on", .value_size = 2};
    struct selkie_kv_list *list;
    struct selkie_kv_status status;
    selkie_kv_watch *watch;
    uint64_t id;
    CHECK(selkie_thread_kv_wait_synced(first, LONG_US) == 0 && selkie_thread_kv_watch(second, "flags/", &watch) == 0);
    CHECK(selkie_thread_kv_set(first, &entry, message) == SELKIE_NODE_E_INVALID && message[0] != '\0');
    entry.key = "flags/a";
    CHECK(selkie_thread_kv_set(first, &entry, NULL) == 0 && selkie_thread_kv_wait(first, LONG_US) == 0);
    CHECK(IS((got = next_change(watch))->value, "on"));
    selkie_kv_entry_free(got);
    CHECK(selkie_thread_kv_get(second, "flags/a", &got) == 0 && got != NULL && IS(got->value, "on"));
    selkie_kv_entry_free(got);
    CHECK(selkie_thread_kv_list(second, NULL, &list) == 0 && list->count == 1 && IS(list->entries[0].key, "flags/a"));
    selkie_kv_list_free(list);
    CHECK(selkie_thread_kv_get_status(first, &status) == 0 && status.limit == 1 << 20 && status.file_size > 0);

    CHECK(selkie_thread_kv_delete(first, "flags/a", false) == 0 && selkie_thread_kv_start_wait(first, LONG_US, &id) == 0);
    struct selkie_news *news = next(first, SELKIE_NEWS_KV_WAITED);
    CHECK(news->kv_wait->wait == id && news->kv_wait->error == 0);
    selkie_news_free(news);
    CHECK((got = next_change(watch))->value == NULL && IS(got->key, "flags/a"));
    selkie_kv_entry_free(got);
    CHECK(selkie_thread_kv_get(second, "flags/a", &got) == 0 && got == NULL);
    selkie_thread_kv_unwatch(second, watch);
}

static void check_heartbeat_and_sync(void) {
    const struct selkie_thread_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .key_file = "key", .seeds = first_text, .node = &patient,
        .stall_timeout_us = 10 * SELKIE_THREAD_STALL_TIMEOUT_MIN, .release_when_stalled = true};
    selkie_thread *third;
    CHECK(selkie_thread_new(&third, &options, NULL) == 0);
    selkie_news_free(next(third, SELKIE_NEWS_KV_SYNCED));
    selkie_news_free(next(third, SELKIE_NEWS_HEARTBEAT));
    CHECK(selkie_thread_stop(third, LONG_US) == 0);
}

static void check_uv(void) {
    selkie_uv handle;
    struct selkie_uv_options options = {
        .struct_size = sizeof options, .bind = "127.0.0.1:0", .advertise = "192.0.2.1", .node = &patient};
    CHECK(selkie_uv_init(uv_default_loop(), &handle) == 0 && selkie_uv_start(&handle, &options) == UV_EACCES);
    CHECK(selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_INSECURE);
    options.advertise = NULL;
    options.key_file = "missing";
    CHECK(selkie_uv_start(&handle, &options) < 0 && selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_KEY_FILE);
    options.key_file = "key";
    options.bind = first_text;
    CHECK(selkie_uv_start(&handle, &options) < 0 && selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_BIND);
    options.bind = "127.0.0.1:0";
    options.kv_path = "kv";
    CHECK(selkie_uv_start(&handle, &options) == UV_EBUSY && selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_KV_FILE);
    CHECK(selkie_uv_kv_lock_fd(&handle) == -1);
    options.kv_path = "uv.kv";
    options.snapshot_path = "missing/snapshot";
    options.seeds = first_text;
    CHECK(selkie_uv_start(&handle, &options) == 0 && selkie_uv_start_cause(&handle) == SELKIE_UV_CAUSE_OTHER);
    CHECK(selkie_uv_kv_lock_fd(&handle) >= 0);
    while (selkie_node_get_state(handle.node) != SELKIE_NODE_STATE_JOINED || selkie_uv_snapshot_status(&handle) >= 0)
        CHECK(uv_run(uv_default_loop(), UV_RUN_ONCE) != 0);
    CHECK(selkie_uv_snapshot_status(&handle) == UV_ENOENT && selkie_node_leave(handle.node, LONG_US) == 0);
    while (selkie_node_get_state(handle.node) != SELKIE_NODE_STATE_LEFT)
        CHECK(uv_run(uv_default_loop(), UV_RUN_ONCE) != 0);
    selkie_uv_close(&handle, NULL);
    CHECK(uv_run(uv_default_loop(), UV_RUN_DEFAULT) == 0);
}

static void stop_both(void) {
    CHECK(selkie_thread_set_available(second, false) == 0 && selkie_thread_leave(second, LONG_US) == 0);
    CHECK(selkie_thread_request(second, &first_address, &get, 0, NULL) == SELKIE_NODE_E_LEAVING);
    await_state(second, SELKIE_NODE_STATE_LEFT);
    CHECK(selkie_thread_stop(second, LONG_US) == 0 && selkie_thread_stop(first, LONG_US) == 0);
}

int main(void) {
    char directory[4096];
    FILE *key;
    snprintf(directory, sizeof directory, "%s/selkie-XXXXXX", getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
    CHECK(mkdtemp(directory) != NULL && chdir(directory) == 0);
    CHECK((key = fopen("key", "w")) != NULL && fprintf(key, "%064d\n", 7) == 65 && fclose(key) == 0);
    start_both();
    check_requests_and_messages();
    check_elections();
    check_store();
    check_heartbeat_and_sync();
    check_uv();
    stop_both();
    for (const char *name = "key\0kv\0kv.lock\0uv.kv\0uv.kv.lock\0"; *name != '\0'; name += strlen(name) + 1)
        (void)unlink(name);
    (void)rmdir(directory);
    return 0;
}
