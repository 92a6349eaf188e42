/* selkie/node.h: three nodes live through all that can happen to them, with a network and a clock of this program's
 * making. */
#include "selkie/node.h"

#include "check.h"

#include <string.h>

enum { A, B, C, NODES, DATAGRAMS = 4096, SNAPSHOT = 65536, STEP_MS = 10 };

struct place {
    struct selkie_host host;
    struct selkie_inet address;
    selkie_node *node; /* NULL: it does not run */
    bool silent;       /* it does not answer queries */
    bool heard, is_gone;
    unsigned changes[SELKIE_NODE_CHANGE_COUNT], answered, replies[4];
    char event[64], answer[64], last_left[64];
    uint64_t event_time, wake_us;
    unsigned char snapshot[SNAPSHOT];
    size_t snapshot_size;
};

static struct place places[NODES];
static struct {
    struct selkie_inet from, to;
    unsigned char bytes[1500];
    size_t size;
} datagrams[DATAGRAMS];
static unsigned first_datagram, next_datagram;
static uint64_t now_us = SELKIE_S(1000);
static const unsigned char keys[3][SELKIE_KEY_SIZE] = {{1, 2, 3}, {4, 5, 6}, {7, 8, 9}};

/* ---- 1 Errors, and the names of all that has one ---- */

static void texts(void) {
    static const struct {
        int error, value;
        const char *name;
    } errors[] = {
        {SELKIE_NODE_E_INVALID, -1, "INVALID"},
        {SELKIE_NODE_E_NO_MEMORY, -2, "NO_MEMORY"},
        {SELKIE_NODE_E_NO_ENTROPY, -3, "NO_ENTROPY"},
        {SELKIE_NODE_E_BAD_SEED, -4, "BAD_SEED"},
        {SELKIE_NODE_E_TOO_MANY, -5, "TOO_MANY"},
        {SELKIE_NODE_E_NO_LOOKUP, -6, "NO_LOOKUP"},
        {SELKIE_NODE_E_LEAVING, -7, "LEAVING"},
        {SELKIE_NODE_E_INSECURE, -8, "INSECURE"},
        {SELKIE_NODE_E_UNKNOWN_KEY, -9, "UNKNOWN_KEY"},
        {SELKIE_NODE_E_KEY_IN_USE, -10, "KEY_IN_USE"},
        {SELKIE_NODE_E_TOO_LARGE, -11, "TOO_LARGE"},
        {SELKIE_NODE_E_UNKNOWN_MEMBER, -12, "UNKNOWN_MEMBER"},
        {SELKIE_NODE_E_EVENT_TOO_LARGE, -13, "EVENT_TOO_LARGE"},
        {SELKIE_NODE_E_BUSY, -14, "BUSY"},
        {SELKIE_NODE_E_UNKNOWN_QUERY, -15, "UNKNOWN_QUERY"},
    };
    for (size_t i = 0; i < sizeof errors / sizeof *errors; i++) {
        CHECK(errors[i].error == errors[i].value);
        CHECK(strcmp(selkie_node_error_name(errors[i].error), errors[i].name) == 0);
        CHECK(selkie_node_strerror(errors[i].error)[0] != '\0');
    }
    int listed = 0;
#define SELKIE_X(name, value, text) listed += SELKIE_NODE_E_##name == (value);
    SELKIE_NODE_ERRORS(SELKIE_X)
#undef SELKIE_X
    CHECK(listed >= 15 && SELKIE_NODE_OK == 0);

    static const char *const changes[] = {"joined",    "restarted", "updated", "name-taken", "suspected",
                                          "recovered", "left",      "failed",  "forgotten"};
    enum selkie_node_change last = SELKIE_NODE_FORGOTTEN;
    CHECK(last == 8 && SELKIE_NODE_CHANGE_COUNT > 8 && SELKIE_NODE_JOINED == 0);
    for (enum selkie_node_change i = SELKIE_NODE_JOINED; i <= last; i++)
        CHECK(strcmp(selkie_node_change_name(i), changes[i]) == 0);
    CHECK(strcmp(selkie_member_status_name(SELKIE_MEMBER_ALIVE), "alive") == 0);
    CHECK(strcmp(selkie_member_status_name(SELKIE_MEMBER_SUSPECT), "suspect") == 0);
    CHECK(strcmp(selkie_member_status_name(SELKIE_MEMBER_LEFT), "left") == 0);
    CHECK(strcmp(selkie_member_status_name(SELKIE_MEMBER_FAILED), "failed") == 0);
}

/* ---- 3 Host ---- */

static uint64_t now(void *ctx) {
    (void)ctx;
    return now_us;
}

static int send_to(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct place *place = ctx;
    unsigned at = next_datagram++ % DATAGRAMS;
    CHECK(size <= sizeof datagrams[at].bytes);
    datagrams[at].from = place->address;
    datagrams[at].to = *to;
    datagrams[at].size = size;
    memcpy(datagrams[at].bytes, bytes, size);
    return 0;
}

static void wake_at(void *ctx, uint64_t time_us) {
    ((struct place *)ctx)->wake_us = time_us;
}

static void look_up(void *ctx, uint32_t lookup, const char *name) {
    const struct place *place = ctx;
    CHECK(strcmp(name, "first.example") == 0);
    selkie_node_found(place->node, lookup, &places[A].address, 1);
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    struct place *place = ctx;
    CHECK(member->struct_size > 0 && member->name != NULL && member->tags != NULL && !member->is_self);
    if (change < SELKIE_NODE_CHANGE_COUNT)
        place->changes[change]++;
    if (change == SELKIE_NODE_LEFT)
        snprintf(place->last_left, sizeof place->last_left, "%s", member->name);
}

static void left(void *ctx, bool heard) {
    struct place *place = ctx;
    place->is_gone = true;
    place->heard = heard;
}

static void store(void *ctx, const void *snapshot, size_t size) {
    struct place *place = ctx;
    CHECK(size <= SNAPSHOT);
    memcpy(place->snapshot, snapshot, size);
    place->snapshot_size = size;
}

static void log_line(void *ctx, enum selkie_log_level level, const char *line) {
    CHECK(level == SELKIE_LOG_ERROR || level == SELKIE_LOG_WARNING || level == SELKIE_LOG_INFO);
    CHECK(ctx != NULL && line[0] != '\0' && strchr(line, '\n') == NULL);
}

static void fill_random(void *ctx, void *bytes, size_t size) {
    static uint64_t state = 88172645463325252u;
    unsigned char *next = bytes;
    (void)ctx;
    for (size_t i = 0; i < size; i++) {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        next[i] = (unsigned char)(state >> 24);
    }
}

static void answered(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    ((struct place *)ctx)->answered += selkie_inet_port(address) == 7946 && round_trip_us < SELKIE_S(1);
}

static void event(void *ctx, const struct selkie_node_event *given) {
    struct place *place = ctx;
    CHECK(given->struct_size > 0 && selkie_inet_generation(&given->sender) > 0 && given->time > 0);
    CHECK(((const char *)given->payload)[given->payload_size] == '\0');
    snprintf(place->event, sizeof place->event, "%s %s", given->name, (const char *)given->payload);
    place->event_time = given->time;
}

static void asked(void *ctx, const struct selkie_node_question *question) {
    struct place *place = ctx;
    CHECK(question->struct_size > 0 && question->timeout_us > 0 && question->time > 0);
    CHECK(strcmp(question->name, "load") == 0 && question->payload_size == 3);
    CHECK(selkie_inet_port(&question->sender) == 7946);
    if (place->silent)
        return;
    const char *answer = place == &places[C] ? NULL : question->payload;
    CHECK(selkie_node_answer(place->node, question->query, answer, answer != NULL ? 3 : 0) == 0);
    CHECK(selkie_node_answer(place->node, question->query, "late", 4) == SELKIE_NODE_E_UNKNOWN_QUERY);
}

static uint64_t query_number;

static void replied(void *ctx, const struct selkie_node_reply *reply) {
    struct place *place = ctx;
    const enum selkie_reply_kind kind = reply->kind;
    CHECK(reply->struct_size > 0 && reply->query == query_number && kind <= SELKIE_REPLY_END);
    if (kind == SELKIE_REPLY_ANSWER) {
        CHECK(reply->answer_size == 3 && selkie_inet_port(&reply->member) == 7946);
        memcpy(place->answer, reply->answer, 3);
    }
    place->replies[kind]++;
}

/* ---- 4 Life, 5 Input ---- */

static void start(unsigned number, const char *name) {
    struct place *place = &places[number];
    place->host = (struct selkie_host){.struct_size = sizeof place->host,
                                       .ctx = place,
                                       .now = now,
                                       .send = send_to,
                                       .wake_at = wake_at,
                                       .look_up = look_up,
                                       .changed = changed,
                                       .left = left,
                                       .store = store,
                                       .log = log_line,
                                       .random = fill_random,
                                       .answered = answered,
                                       .event = event,
                                       .asked = asked,
                                       .replied = replied};
    struct selkie_config config;
    struct selkie_node_options options = {.struct_size = sizeof options,
                                          .host = &place->host,
                                          .name = name,
                                          .cluster = "api",
                                          .snapshot = place->snapshot,
                                          .snapshot_size = place->snapshot_size,
                                          .keys = keys[0],
                                          .key_count = 1,
                                          .clear = SELKIE_CLEAR_REFUSE,
                                          .trusted_network = true,
                                          .config = &config,
                                          .max_datagram_size = 1232,
                                          .max_members = 100,
                                          .allocator = NULL,
                                          .seed_port = 7946,
                                          .replay_events = true};
    char text[SELKIE_INET_TEXT_SIZE];
    selkie_config_lan(&config, NODES);
    snprintf(text, sizeof text, "10.0.0.%u:7946", number + 1);
    CHECK(selkie_node_options_complaint(&options) != NULL); /* there is no address yet */
    CHECK(selkie_inet_parse(&options.address, text));
    selkie_inet_set_generation(&options.address, now_us / 1000);
    place->address = options.address;
    place->is_gone = false;
    CHECK(selkie_node_options_complaint(&options) == NULL);
    CHECK(selkie_node_new(&place->node, &options) == 0);
}

static void stop(unsigned number) {
    selkie_node_free(places[number].node);
    places[number].node = NULL;
}

static void deliver(void) {
    for (; first_datagram < next_datagram; first_datagram++) {
        unsigned at = first_datagram % DATAGRAMS;
        for (struct place *place = places; place < places + NODES; place++)
            if (place->node != NULL && selkie_inet_same_address(&place->address, &datagrams[at].to))
                selkie_node_receive(place->node, &datagrams[at].from, datagrams[at].bytes, datagrams[at].size);
    }
}

static void pass(unsigned ms) {
    for (unsigned passed = 0; passed < ms; passed += STEP_MS) {
        now_us += SELKIE_MS(STEP_MS);
        deliver();
        for (struct place *place = places; place < places + NODES; place++) {
            if (place->node == NULL)
                continue;
            if (place->wake_us <= now_us)
                selkie_node_wake(place->node);
            CHECK(selkie_node_wait_ms(place->node) >= -1);
        }
    }
}

#define UNTIL(holds)                                                                                                   \
    for (unsigned waited = 0; !(holds); waited++) {                                                                    \
        CHECK(waited < 1200);                                                                                          \
        pass(100);                                                                                                     \
    }

/* ---- 6 Inspection ---- */

/* The status that one node sees at the address of another, or -1. */
static int status_of(unsigned observer, unsigned about) {
    struct selkie_node_member member = {.struct_size = sizeof member};
    return selkie_node_find(places[observer].node, &places[about].address, &member) ? (int)member.status : -1;
}

static bool all_know_all(void) {
    for (unsigned observer = A; observer < NODES; observer++)
        for (unsigned about = A; about < NODES; about++)
            if (status_of(observer, about) != SELKIE_MEMBER_ALIVE)
                return false;
    return true;
}

static void members_are_listed(void) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member = {.struct_size = sizeof member};
    unsigned count = 0;
    while (selkie_node_next(places[A].node, &cursor, &member)) {
        CHECK(member.struct_size == sizeof member && member.is_self == (count == 0) && !member.has_accuser);
        CHECK(count > 0 || (strcmp(member.name, "a") == 0 && strcmp(selkie_node_tag(&member, "role"), "web") == 0));
        CHECK(selkie_node_tag(&member, "no-such-tag") == NULL);
        CHECK(member.round_trip_us < SELKIE_S(1) && selkie_inet_port(&member.accuser) == 0);
        count++;
    }
    CHECK(count == NODES);
}

/* ---- What happens ---- */

static void they_join(void) {
    start(A, "a");
    start(B, "b");
    start(C, "c");
    CHECK(selkie_node_set_tag(places[A].node, "role", "web") == 0);
    CHECK(selkie_node_set_tag(places[A].node, "a=b", "web") == SELKIE_NODE_E_INVALID);
    CHECK(selkie_node_join(places[A].node, NULL) == 0);
    CHECK(selkie_node_join(places[B].node, "first.example, 10.0.0.3:7946") == 0);
    CHECK(selkie_node_join(places[C].node, "::::") == SELKIE_NODE_E_BAD_SEED && SELKIE_NODE_SEEDS_MAX >= 64);
    CHECK(selkie_node_join(places[C].node, "10.0.0.1") == 0);
    UNTIL(all_know_all());
    UNTIL(places[A].changes[SELKIE_NODE_JOINED] == 2);
    members_are_listed();
    CHECK(selkie_node_set_tag(places[B].node, "zone", "a") == 0);
    UNTIL(places[A].changes[SELKIE_NODE_UPDATED] > 0);
}

static void they_talk(void) {
    CHECK(selkie_node_send_event(places[A].node, "deploy", "v7", 2) == 0);
    UNTIL(strcmp(places[A].event, "deploy v7") == 0 && strcmp(places[C].event, "deploy v7") == 0);
    CHECK(places[A].event_time == places[C].event_time);
    CHECK(selkie_node_send_event(places[A].node, "x", keys, 2000) == SELKIE_NODE_E_EVENT_TOO_LARGE);
    struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "load", .payload = "now", .payload_size = 3, .timeout_us = SELKIE_S(2)};
    places[B].silent = true;
    CHECK(selkie_node_send_query(places[A].node, &query, &query_number) == 0);
    UNTIL(places[A].replies[SELKIE_REPLY_END] == 1);
    CHECK(places[A].replies[SELKIE_REPLY_ANSWER] == 1 && strcmp(places[A].answer, "now") == 0);
    CHECK(places[A].replies[SELKIE_REPLY_NONE] == 1 && places[A].replies[SELKIE_REPLY_SILENT] == 1);
    query.tags = "role=web\0";
    query.names = "a\0b\0";
    CHECK(selkie_node_send_query(places[C].node, &query, &query_number) == 0);
    UNTIL(places[C].replies[SELKIE_REPLY_END] == 1);
    CHECK(places[C].replies[SELKIE_REPLY_ANSWER] == 1 && places[C].replies[SELKIE_REPLY_SILENT] == 0);
    CHECK(selkie_node_ping(places[A].node, &places[B].address) == 0);
    UNTIL(places[A].answered == 1);
}

static void they_change_the_key(void) {
    char text[SELKIE_FINGERPRINT_SIZE];
    CHECK(strlen(selkie_key_fingerprint(keys[1], text)) == 16 && SELKIE_KEYS_MAX >= 8);
    for (unsigned i = A; i < NODES; i++) {
        CHECK(selkie_node_use_key(places[i].node, keys[1]) == SELKIE_NODE_E_UNKNOWN_KEY);
        CHECK(selkie_node_add_key(places[i].node, keys[1]) == 0);
    }
    for (unsigned i = A; i < NODES; i++)
        CHECK(selkie_node_use_key(places[i].node, keys[1]) == 0);
    for (unsigned i = A; i < NODES; i++) {
        CHECK(selkie_node_remove_key(places[i].node, keys[1]) == SELKIE_NODE_E_KEY_IN_USE);
        CHECK(selkie_node_remove_key(places[i].node, keys[0]) == 0);
        CHECK(selkie_node_set_clear(places[i].node, SELKIE_CLEAR_ACCEPT) == 0);
        CHECK(selkie_node_set_clear(places[i].node, SELKIE_CLEAR_SEND) == 0);
        CHECK(selkie_node_set_clear(places[i].node, SELKIE_CLEAR_REFUSE) == 0);
    }
    pass(30000);
    CHECK(all_know_all() && places[A].changes[SELKIE_NODE_FAILED] == 0);
    for (unsigned i = A; i < NODES; i++)
        CHECK(selkie_node_add_key(places[i].node, keys[0]) == 0); /* with which they start */
}

static void one_moves(void) {
    struct selkie_inet before = places[C].address, *address = &places[C].address;
    CHECK(selkie_inet_parse(address, "10.0.0.33:7946"));
    selkie_inet_set_generation(address, selkie_inet_generation(&before) + 1);
    CHECK(selkie_node_move(places[C].node, address) == 0);
    UNTIL(all_know_all() && places[A].changes[SELKIE_NODE_LEFT] == 1);
}

static void one_fails_and_returns(void) {
    UNTIL(places[B].snapshot_size > 0);
    stop(B);
    UNTIL(status_of(A, B) == SELKIE_MEMBER_FAILED);
    CHECK(places[A].changes[SELKIE_NODE_SUSPECTED] > 0);
    UNTIL(places[A].changes[SELKIE_NODE_FAILED] == 1);
    CHECK(selkie_node_force_leave(places[A].node, &places[B].address) == 0);
    UNTIL(status_of(C, B) == SELKIE_MEMBER_LEFT);
    start(B, "b");
    CHECK(selkie_node_add_key(places[B].node, keys[1]) == 0 && selkie_node_use_key(places[B].node, keys[1]) == 0);
    CHECK(selkie_node_join(places[B].node, "") == 0); /* it finds the others in its snapshot */
    UNTIL(all_know_all());
}

static void one_leaves(void) {
    CHECK(selkie_node_leave(places[C].node, SELKIE_S(5)) == 0);
    CHECK(selkie_node_leave(places[C].node, SELKIE_S(5)) == SELKIE_NODE_E_LEAVING);
    UNTIL(places[C].is_gone);
    CHECK(places[C].heard);
    UNTIL(status_of(A, C) == SELKIE_MEMBER_LEFT && strcmp(places[A].last_left, "c") == 0);
}

static void operators_look(void) {
    struct selkie_node_stats stats = {.struct_size = sizeof stats};
    selkie_node_get_stats(places[A].node, &stats);
    CHECK(stats.struct_size == sizeof stats && stats.datagrams_sent > 0 && stats.events_sent >= 1);
    size_t size = selkie_node_metrics(places[A].node, NULL, 0) + 1;
    char *text = malloc(size);
    CHECK(text != NULL && selkie_node_metrics(places[A].node, text, size) + 1 == size && strlen(text) + 1 == size);
    CHECK(strstr(text, "selkie_") != NULL);
    free(text);
    CHECK(selkie_active_count(selkie_node_engine(places[A].node)) == 1);
}

int main(void) {
    texts();
    they_join();
    they_talk();
    they_change_the_key();
    one_moves();
    one_fails_and_returns();
    one_leaves();
    operators_look();
    for (unsigned i = A; i < NODES; i++)
        stop(i);
    return 0;
}
