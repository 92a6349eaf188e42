/* The files in snapshots/ open whole. An agent of this version wrote each, after this had happened:
 *
 * - It ran at address 1 with the services web, db and mail, and drained web and db.
 * - Members `alive`, `left` and `failed` joined at the addresses 2, 3 and 4, and met the fate that their names say.
 * - After `left` had left, it sent five events, and installed the second key of snapshots/cluster.key.
 *
 * A node with a clock and a network of this program's making shows what it learns from each section. */
#include "check.h"
#include "selkie/key_file.h"
#include "selkie/node.h"

#include <string.h>

#define WRITTEN_MS UINT64_C(1798237055000) /* wall-clock time, shortly after the files were written */
#define GENERATION UINT64_C(1798237022702) /* the writer of each file had at least this one */
#define EVENT_CLOCK 9u

static const char *address_format;
static selkie_node *node;
static uint64_t now_us = SELKIE_S(1000), event_time;
static bool was_asked[5]; /* by the last number of the address */
static char answer[2000];

static size_t read_file(const char *path, char *bytes, size_t capacity) {
    FILE *file = fopen(path, "rb");
    CHECK(file != NULL);
    size_t size = fread(bytes, 1, capacity, file);
    CHECK(size > 0 && size < capacity && fclose(file) == 0);
    return size;
}

static struct selkie_inet address(unsigned number) {
    char text[SELKIE_INET_TEXT_SIZE];
    struct selkie_inet inet;
    snprintf(text, sizeof text, address_format, number);
    CHECK(selkie_inet_parse(&inet, text));
    return inet;
}

static uint64_t now(void *ctx) {
    (void)ctx;
    return now_us;
}

static int on_send(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)ctx, (void)bytes, (void)size;
    CHECK(to->ip[15] < 5);
    was_asked[to->ip[15]] = true;
    return 0;
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    (void)ctx;
    event_time = event->time;
}

static void on_reply(void *ctx, const struct selkie_node_reply *reply) {
    (void)ctx;
    if (reply->kind == SELKIE_REPLY_ANSWER)
        snprintf(answer, sizeof answer, "%.*s", (int)reply->answer_size, (const char *)reply->answer);
}

static void run(uint64_t duration_us) {
    for (uint64_t end = now_us + duration_us; now_us < end; now_us += SELKIE_MS(100))
        selkie_node_wake(node);
}

static void start(const char *path, uint64_t wall_clock_ms) {
    static char snapshot[4096], text[4096];
    const struct selkie_host host = {
        .struct_size = sizeof host, .now = now, .send = on_send, .event = on_event, .replied = on_reply};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .address = address(1)};
    struct selkie_keys keys;
    struct selkie_node_stats stats;
    CHECK(selkie_keys_read(&keys, text, read_file("snapshots/cluster.key", text, sizeof text)) == 0);
    selkie_inet_set_generation(&options.address, wall_clock_ms);
    options.keys = keys.bytes;
    options.key_count = keys.count;
    options.snapshot = snapshot;
    options.snapshot_size = read_file(path, snapshot, sizeof snapshot);
    CHECK(selkie_node_new(&node, &options) == 0);
    selkie_node_get_stats(node, &stats);
    CHECK(stats.snapshots_damaged == 0);
}

static struct selkie_node_member member_at(unsigned number) {
    const struct selkie_inet inet = address(number);
    struct selkie_node_member member;
    CHECK(selkie_node_find(node, &inet, &member));
    return member;
}

static void section_1_raises_the_generation(const char *path) {
    start(path, 1000); /* the clock was set back */
    const struct selkie_node_member self = member_at(1);
    CHECK(selkie_inet_generation(&self.address) > GENERATION);
    selkie_node_free(node);
}

static void section_2_names_members_to_ask(void) {
    memset(was_asked, 0, sizeof was_asked);
    CHECK(selkie_node_join(node, NULL) == 0);
    run(SELKIE_S(60));
    CHECK(was_asked[2] && was_asked[4]);
}

static void section_3_has_the_clock_of_events(void) {
    event_time = 0;
    CHECK(selkie_node_send_event(node, "deploy", "", 0) == 0);
    run(SELKIE_S(10));
    CHECK(event_time > EVENT_CLOCK);
}

/* This is what `selkie keys` asks. The member that left has the first key, and not the second. */
static void section_4_dates_the_keys(void) {
    static const char request[] = "{\"do\":\"list\"}";
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "selkie:keys", .payload = request, .payload_size = sizeof request - 1};
    uint64_t number;
    answer[0] = '\0';
    CHECK(selkie_node_send_query(node, &query, &number) == 0);
    run(SELKIE_S(10));
    const char *away = strstr(answer, "\"name\":\"left\"");
    CHECK(away != NULL && strstr(away, "\"keys\":[0]") != NULL);
}

static void section_5_lists_members_that_do_not_return(void) {
    run(SELKIE_S(300));
    const struct selkie_node_member alive = member_at(2), failed = member_at(4);
    CHECK(alive.status == SELKIE_MEMBER_FAILED && strcmp(alive.name, "alive") == 0);
    CHECK(failed.status == SELKIE_MEMBER_FAILED && strcmp(failed.name, "failed") == 0);
    CHECK(strcmp(selkie_node_tag(&alive, "role"), "web") == 0 && strcmp(selkie_node_tag(&failed, "role"), "db") == 0);
}

static void section_6_keeps_services_draining(void) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_service service;
    unsigned count = 0;
    CHECK(selkie_node_set_service(node, "web", 80, true) == 0 && selkie_node_set_service(node, "db", 5432, true) == 0);
    CHECK(selkie_node_set_service(node, "mail", 25, true) == 0);
    const struct selkie_node_member self = member_at(1);
    for (; selkie_node_next_service(&self, &cursor, &service); count++)
        CHECK((service.state == SELKIE_SERVICE_DRAINING) == (strcmp(service.name, "mail") != 0));
    CHECK(count == 3);
}

static void open_whole(const char *path, const char *format) {
    address_format = format;
    section_1_raises_the_generation(path);
    start(path, WRITTEN_MS);
    section_6_keeps_services_draining();
    section_2_names_members_to_ask();
    section_3_has_the_clock_of_events();
    section_4_dates_the_keys();
    section_5_lists_members_that_do_not_return();
    selkie_node_free(node);
}

int main(void) {
    open_whole("snapshots/ipv4.snapshot", "10.0.0.%u:7946");
    open_whole("snapshots/ipv6.snapshot", "[fd00::%u]:7946");
    return 0;
}
