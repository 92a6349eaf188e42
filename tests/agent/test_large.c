/* Responses that are produced in time slices: on their own, and from an agent with hundreds of members. No test depends on
 * the speed of the machine: steps that take a whole slice force the loop to run in between. */
#define _POSIX_C_SOURCE 200809L
#include "agent/api/api.h"
#include "agent/api/election_cursor.h"
#include "agent/http/respond.h"
#include "agent/http/slices.h"
#include "agent/jobs/job_store.h"
#include "common/crowd.h"
#include "served.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/seed.h"
#include "common/test.h"

enum { MEMBERS = 300, ITEMS = 5 };

static struct served served;
static struct crowd crowd;
static char response[1 << 20];

/* ---- Clients ---- */

static void run_once(void) {
    (void)uv_run(&served.agent.loop, UV_RUN_NOWAIT);
}

static int send_request(const char *method, const char *path, const char *body) {
    int client = served_connect(&served);
    assert_true(dprintf(client, "%s %s HTTP/1.1\r\nContent-Length: %zu\r\n\r\n%s", method, path, strlen(body), body) >
                0);
    return client;
}

/* Calls `meanwhile`, if not NULL, after each iteration of the loop. Returns the body. */
static const char *read_response(int client, void (*meanwhile)(void)) {
    size_t size = 0;
    for (ssize_t got = -1; got != 0; size += got > 0 ? (size_t)got : 0) {
        run_once();
        if (meanwhile != NULL) {
            meanwhile();
        }
        got = read(client, response + size, sizeof response - 1 - size);
        assert_true(got >= 0 || errno == EAGAIN);
    }
    close(client);
    response[size] = '\0';
    assert_non_null(strstr(response, "\r\n\r\n"));
    return strstr(response, "\r\n\r\n") + 4;
}

static const char *get(const char *path) {
    return read_response(send_request("GET", path, ""), NULL);
}

static size_t content_length(void) {
    return strtoul(strstr(response, "Content-Length: ") + strlen("Content-Length: "), NULL, 10);
}

static size_t count(const char *text, const char *what) {
    size_t found = 0, length = strlen(what);
    for (; *text != '\0'; text++) {
        found += *text == *what && strncmp(text, what, length) == 0;
    }
    return found;
}

/* ---- A slow list ---- */

static unsigned steps, releases;

static json_t *make_item(unsigned number) {
    static char padding[HTTP_BLOCK_SIZE / 2]; /* so that the body has several blocks */
    memset(padding, 'x', sizeof padding - 1);
    return json_pack("{si ss s[] s{s[f]} ss}", "n", number, "text", "a\n]\xc3\xa4", "none", "in", "side", 0.1, "x",
                     padding);
}

static bool list_slowly(void *context, json_t *items) {
    unsigned *number = context;
    for (uint64_t end = uv_hrtime() + 1000000; uv_hrtime() < end;) {
    }
    steps++;
    json_append(items, make_item(*number));
    return ++*number < ITEMS;
}

static void release_list(void *number) {
    releases++;
    free(number);
}

static void handle_slowly(void *agent, struct http_request *request) {
    if (strcmp(request->path, "/slow") == 0) {
        respond_list(request, json_pack("{s[i]}", "first", 1), "items",
                     (struct list_source){list_slowly, release_list, calloc(1, sizeof(unsigned))});
    } else if (strcmp(request->path, "/step") == 0) {
        unsigned number = 0;
        json_t *items = json_array();
        (void)list_slowly(&number, items);
        respond(request, 200, items);
    } else {
        api_handle(agent, request);
    }
}

static int set_up(void **state) {
    (void)state;
    served_init_with_store(&served, SELKIE_KV_SIZE_DEFAULT);
    served.agent.server.handler = handle_slowly;
    steps = releases = 0;
    return 0;
}

static int tear_down(void **state) {
    (void)state;
    served_free(&served);
    return 0;
}

#define FIXTURE_TEST(name) TEST_WITH(name, set_up, tear_down)

FIXTURE_TEST(a_list_has_the_same_bytes_as_a_whole_object) {
    json_t *items = json_array();
    for (unsigned i = 0; i < ITEMS; i++) {
        json_append(items, make_item(i));
    }
    json_t *whole = json_pack("{s[i] so}", "first", 1, "items", items);
    char *expected = json_dumps(whole, JSON_INDENT(1) | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(12));
    size_t size = strlen(expected);
    const char *body = get("/slow");
    assert_memory_equal(body, expected, size);
    assert_string_equal(body + size, "\n");
    assert_int_equal(content_length(), size + 1);
    assert_string_equal(read_response(send_request("HEAD", "/slow", ""), NULL), "");
    assert_int_equal(content_length(), size + 1);
    assert_string_equal(get("/v1/members?name=nobody"), "{\n \"members\": []\n}\n");
    assert_int_equal(releases, 2);
    free(expected);
    json_decref(whole);
}

FIXTURE_TEST(many_requests_share_one_slice_per_iteration) {
    int clients[8];
    for (size_t i = 0; i < 8; i++) {
        clients[i] = send_request("GET", "/slow", "");
    }
    while (releases < 8) {
        unsigned before = steps;
        run_once();
        assert_in_range(steps - before, 0, 2); /* the queue's turn, and a new request if the queue is empty */
    }
    for (size_t i = 0; i < 8; i++) {
        assert_int_equal(count(read_response(clients[i], NULL), "\"n\""), ITEMS);
    }
}

FIXTURE_TEST(the_work_ends_when_the_client_leaves) {
    int client = send_request("GET", "/slow", "");
    while (steps == 0) {
        run_once();
    }
    close(client);
    while (releases == 0) {
        run_once();
    }
    assert_in_range(steps, 1, ITEMS - 1);
}

FIXTURE_TEST(a_stopping_agent_refuses_what_is_unfinished) {
    int client = send_request("GET", "/slow", "");
    while (steps == 0) {
        run_once();
    }
    assert_int_equal(selkie_node_leave(served.agent.member.node, SELKIE_S(1)), 0); /* it is alone, and stops at once */
    served.agent.context.is_leaving = true;
    assert_string_equal(read_response(client, NULL), "{\"error\": \"the agent is stopping\"}\n");
    assert_int_equal(steps, 1);
    assert_int_equal(releases, 1);
}

/* ---- Bursts ---- */

/* All arrive in one iteration of the loop, in which the first uses up the budget. */
static void send_burst(int *clients, unsigned client_count) {
    for (unsigned i = 0; i < client_count; i++) {
        clients[i] = served_connect(&served);
        run_once();
    }
    for (unsigned i = 0; i < client_count; i++) {
        assert_true(dprintf(clients[i], "GET /step HTTP/1.1\r\n\r\n") > 0);
    }
    run_once();
    assert_int_equal(steps, 1);
}

FIXTURE_TEST(a_burst_is_spread_over_iterations_also_if_its_clients_leave) {
    int clients[4];
    send_burst(clients, 4);
    for (unsigned i = 0; i < 4; i++) {
        close(clients[i]);
    }
    for (unsigned expected = 2; expected <= 4; expected++) {
        run_once();
        assert_int_equal(steps, expected);
    }
}

FIXTURE_TEST(a_stopping_agent_refuses_the_rest_of_a_burst) {
    int clients[3];
    size_t refused = 0;
    send_burst(clients, 3);
    assert_int_equal(selkie_node_leave(served.agent.member.node, SELKIE_S(1)), 0);
    served.agent.context.is_leaving = true;
    for (unsigned i = 0; i < 3; i++) {
        refused += count(read_response(clients[i], NULL), "the agent is stopping");
    }
    assert_int_equal(refused, 2);
}

static unsigned slices;

static void count_slice(void) {
    slices += !list_is_empty(&served.agent.server.productions);
}

FIXTURE_TEST(all_jobs_are_listed_in_slices) {
    char name[16];
    struct error error;
    for (unsigned i = 0; i < JOBS_MAX; i++) {
        snprintf(name, sizeof name, "job %u", i);
        assert_true(job_store_define(&served.agent.jobs, &(struct job_definition){.name = name}, &error));
    }
    assert_int_equal(count(read_response(send_request("GET", "/v1/jobs", ""), count_slice), "never-ran"), JOBS_MAX);
    assert_true(slices > 0);
    const char *metrics = get("/v1/metrics");
    assert_int_equal(count(metrics, "selkie_job_failing{"), JOBS_MAX);
    assert_int_equal(count(metrics, "# TYPE selkie_job_"), 6);
}

/* ---- Changes between slices ---- */

static unsigned logged;

static void log_line(void) {
    char text[20];
    snprintf(text, sizeof text, "line %u.", logged++);
    api_publish_log_line(&served.agent, "2026-01-31T12:00:00.123Z",
                         &(struct log_line){.level = SELKIE_LOG_INFO, .message = text});
}

/* The slow list makes the monitor wait for its turn, while the history is overwritten. */
FIXTURE_TEST(a_stream_has_no_gap_between_its_history_and_live_lines) {
    char last[20];
    size_t size = 0;
    for (logged = 0; logged < RING_RECORDS;) {
        log_line();
    }
    int slow = send_request("GET", "/slow", "");
    int client = send_request("POST", "/v1/monitor", "{\"last\": 2000, \"follow\": true}");
    while (list_is_empty(&served.agent.monitors) || !list_is_empty(&served.agent.server.productions)) {
        run_once();
        log_line();
    }
    snprintf(last, sizeof last, "line %u.", logged - 1);
    for (response[0] = '\0'; strstr(response, last) == NULL; response[size] = '\0') {
        run_once();
        ssize_t got = read(client, response + size, sizeof response - 1 - size);
        size += got > 0 ? (size_t)got : 0;
    }
    char *at = strstr(response, "\"line ");
    unsigned long first = strtoul(at + 6, NULL, 10), next = first;
    for (; at != NULL; at = strstr(at + 1, "\"line ")) {
        assert_int_equal(strtoul(at + 6, NULL, 10), next++);
    }
    assert_in_range(next - first, RING_RECORDS, logged);
    close(client);
    close(slow);
}

static void send_to_crowd(const struct selkie_inet *to, const void *bytes, size_t size) {
    crowd_send(&crowd, to, bytes, size);
}

static void pass_one_ms(void) {
    crowd_run(&crowd, SELKIE_MS(1));
}

/* Each new election comes first in the node's list, and shifts the others. */
static void join_election(void) {
    static unsigned joined;
    char name[10];
    snprintf(name, sizeof name, "a%u", 9 - joined);
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = name, .quorum = 2};
    assert_int_equal(selkie_node_join_election(crowd.hub, &options), 0);
    joined++;
}

static void check_elections(void) {
    struct election_cursor cursor = {0};
    struct selkie_node_election election;
    for (unsigned i = 0; i < crowd.elections; i++) {
        char name[20];
        snprintf(name, sizeof name, "shard-%03u", i);
        assert_true(election_cursor_next(crowd.hub, &cursor, &election));
        assert_string_equal(election.name, name);
        join_election();
    }
    assert_false(election_cursor_next(crowd.hub, &cursor, &election));
    assert_int_equal(count(get("/v1/elections"), "\"voters\": 1,"), 2 * crowd.elections);
    assert_int_equal(count(get("/v1/metrics"), "\nselkie_election_voters{"), 2 * crowd.elections);
}

static unsigned forced;

static void force_one_to_leave(void) {
    if (!list_is_empty(&served.agent.server.productions) && forced < 10) {
        assert_int_equal(selkie_node_leave(crowd.members[29 * forced++].node, SELKIE_S(1)), 0);
        crowd_run(&crowd, SELKIE_MS(5));
    }
}

FIXTURE_TEST(each_member_is_listed_once_while_others_change) {
    crowd = (struct crowd){.hub = served.agent.member.node, .now = served.now, .seed = shifted_seed(0), .elections = 3};
    served.clock = &crowd.now;
    served.send = send_to_crowd;
    crowd_form(&crowd, MEMBERS);
    check_elections();
    assert_int_equal(count(get("/v1/services"), "\"member\": \"web-"), MEMBERS);
    assert_int_equal(count(get("/v1/metrics"), "\nselkie_member_status{name=\"web-"), MEMBERS);
    assert_int_equal(count(get("/v1/why?member=10.1.1.7"), "\"members\": [\n  {\n   \"name\": \"web-00256\""), 1);
    const char *body = read_response(send_request("GET", "/v1/reachability", ""), pass_one_ms);
    assert_int_equal(count(body, "\"reachable\": true"), MEMBERS);

    int slow = send_request("GET", "/slow", "");
    body = read_response(send_request("GET", "/v1/members?tag=role=cache", ""), force_one_to_leave);
    json_t *list = json_loads(body, 0, NULL), *names = json_object(), *member;
    size_t i;
    json_array_foreach(json_object_get(list, "members"), i, member) {
        json_put(names, json_string_value(json_object_get(member, "name")), json_null());
    }
    assert_int_equal(i, MEMBERS);
    assert_int_equal(json_object_size(names), MEMBERS);
    assert_in_range(count(body, "\"status\": \"left\""), 1, forced);
    json_decref(list);
    json_decref(names);
    close(slow);
    served.now = crowd.now;
    served.clock = &served.now;
    served.send = NULL;
    crowd_free(&crowd);
}

/* Memory that malloc has collected from many responses returns in one long call of `free`. */
TEST(a_sent_block_returns_to_the_system_at_once) {
    static const char bytes[3 * HTTP_BLOCK_SIZE];
    struct http_body body = {0};
    http_body_append(&body, bytes, sizeof bytes);
    char *second = (char *)body.blocks.first->next;
    char *page = second - (uintptr_t)second % (uintptr_t)sysconf(_SC_PAGESIZE);
    http_body_drop_block(&body);
    assert_int_equal(msync(page, 1, MS_ASYNC), 0);
    http_body_drop_block(&body);
    assert_int_equal(msync(page, 1, MS_ASYNC), -1);
    http_body_free(&body);
}

int main(void) {
    (void)signal(SIGPIPE, SIG_IGN);
    return tests_run(NULL, NULL);
}
