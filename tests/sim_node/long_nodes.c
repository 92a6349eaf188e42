/* Nodes in a simulated cluster: all its faults, and what the program of a node hears. */
#include "common/node_calls.h"
#include "common/seed.h"
#include "selkie/sim_node.h"

#include <stdio.h>
#include <string.h>

#include "common/authority.h"
#include "common/test.h"

enum { MEMBERS = 1000 };

/* What a host is told, in the order of struct selkie_host. */
enum call {
    LOOK_UP,
    CHANGED,
    LEFT,
    STORE,
    LOG,
    ANSWERED,
    EVENT,
    ASKED,
    REPLIED,
    STORE_KEYS,
    MESSAGE,
    LOST,
    EXPLAIN_SERVICE,
    CALLS
};

static struct program {
    selkie_node *node;
    unsigned calls[CALLS];
    unsigned starts, stops, revocations;
    uint64_t sent_bytes;
} programs[MEMBERS];

static unsigned failures; /* how often a node was told that another one failed */

/* ---- The program ---- */

static void heard(void *ctx, enum call call) {
    struct program *program = ctx;
    assert_in_range(program - programs, 0, MEMBERS - 1);
    program->calls[call]++;
}

static void look_up(void *ctx, uint32_t lookup, const char *name) {
    heard(ctx, LOOK_UP);
    assert_string_equal(name, "seed.example");
    selkie_node_resolve_failed(((struct program *)ctx)->node, lookup, "there is no such name");
}

static void changed(void *ctx, enum selkie_node_change change, const struct selkie_node_member *member) {
    heard(ctx, CHANGED);
    assert_false(member->is_self);
    failures += change == SELKIE_NODE_FAILED;
}

static void left(void *ctx, bool others_know) {
    heard(ctx, LEFT);
    assert_true(others_know);
}

static void store(void *ctx, const void *snapshot, size_t size) {
    heard(ctx, STORE);
    assert_non_null(snapshot);
    assert_in_range(size, 1, 100000);
}

static void write_log(void *ctx, enum selkie_log_level level, const char *line) {
    heard(ctx, LOG);
    assert_in_range(level, SELKIE_LOG_ERROR, SELKIE_LOG_INFO);
    assert_non_null(line);
}

static void answered(void *ctx, const struct selkie_inet *address, uint64_t round_trip_us) {
    heard(ctx, ANSWERED);
    assert_int_equal(selkie_inet_port(address), 7946);
    assert_in_range(round_trip_us, SELKIE_MS(2), SELKIE_MS(6));
}

static void on_event(void *ctx, const struct selkie_node_event *event) {
    heard(ctx, EVENT);
    assert_string_equal(event->name, "event");
}

static void asked(void *ctx, const struct selkie_node_incoming_query *question) {
    heard(ctx, ASKED);
    assert_int_equal(selkie_node_answer(((struct program *)ctx)->node, question->query, "yes", 3), 0);
}

static void replied(void *ctx, const struct selkie_node_reply *reply) {
    heard(ctx, REPLIED);
    assert_in_range(reply->kind, SELKIE_REPLY_ANSWER, SELKIE_REPLY_END);
}

static const char *store_keys(void *ctx, const struct selkie_node_key_change *change) {
    heard(ctx, STORE_KEYS);
    assert_int_equal(change->key_count, 2);
    return NULL;
}

static void on_message(void *ctx, const struct selkie_node_message *message) {
    heard(ctx, MESSAGE);
    assert_string_equal(message->name, "message");
}

static void lost(void *ctx, const struct selkie_inet *receiver, int why, const struct selkie_node_message *message) {
    heard(ctx, LOST);
    assert_int_equal(selkie_inet_port(receiver), 7946);
    assert_int_equal(why, SELKIE_NODE_E_MEMBER_DOWN);
    assert_string_equal(message->name, "message");
}

static const char *explain_service(void *ctx, const char *service) {
    heard(ctx, EXPLAIN_SERVICE);
    assert_string_equal(service, "web");
    return "it is slow";
}

/* ---- The cluster ---- */

static void start(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct program *program = &((struct program *)ctx)[member];
    struct selkie_host host = {.struct_size = sizeof host, .ctx = program, .changed = changed};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    assert_true(selkie_sim_size(sim) <= MEMBERS);
    program->starts++;
    assert_int_equal(selkie_sim_start_node(machine, &program->node, &options), 0);
}

static void start_with_all_functions(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct program *program = &((struct program *)ctx)[member];
    struct selkie_host host = {.struct_size = sizeof host,
                               .ctx = program,
                               .resolve = look_up,
                               .changed = changed,
                               .left = left,
                               .write_snapshot = store,
                               .log = write_log,
                               .ping_reply = answered,
                               .event = on_event,
                               .query = asked,
                               .replied = replied,
                               .store_keys = store_keys,
                               .message = on_message,
                               .lost = lost,
                               .explain_service = explain_service};
    static const unsigned char key[SELKIE_KEY_SIZE] = {1, 2, 3};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .keys = key, .key_count = 1};
    (void)sim;
    assert_int_equal(selkie_sim_start_node(machine, &program->node, &options), 0);
}

static void stop(void *ctx, uint32_t member) {
    struct program *program = &((struct program *)ctx)[member];
    program->stops++;
    assert_true(selkie_node_now(program->node) > 0); /* it is still there */
}

static void sent(void *ctx, uint32_t member, const struct selkie_inet *to, size_t size) {
    assert_int_equal(selkie_inet_port(to), 7946);
    ((struct program *)ctx)[member].sent_bytes += size;
}

static selkie_sim *form(uint32_t members, uint64_t seed) {
    static const struct selkie_sim_nodes nodes = {
        .struct_size = sizeof nodes, .ctx = programs, .start = start, .stop = stop, .sent = sent};
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = members, .seed = shifted_seed(seed)), &nodes);
    memset(programs, 0, sizeof programs);
    failures = 0;
    uint64_t took_us = selkie_sim_form(sim);
    print_message("%u nodes join one seed at once: %u ms\n", (unsigned)members, (unsigned)(took_us / 1000));
    assert_true(took_us <= SELKIE_S(10));
    return sim;
}

/* ---- Tests ---- */

TEST(a_thousand_nodes_join_one_seed) {
    selkie_sim_free(form(1000, 1));
}

TEST(faults_of_members_work_with_nodes) {
    selkie_sim *sim = form(20, 2);
    selkie_sim_crash(sim, 3);
    assert_true(selkie_sim_until_all_see(sim, 3, SELKIE_SIM_SEES_DOWN, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    assert_int_equal(failures, 19);
    selkie_sim_restart(sim, 3);
    assert_true(selkie_sim_until_all_know_all(sim, SELKIE_S(10)) != SELKIE_SIM_NEVER);
    selkie_sim_leave(sim, 5);
    assert_true(selkie_sim_until_all_see(sim, 5, SELKIE_SIM_SEES_DOWN, SELKIE_S(5)) != SELKIE_SIM_NEVER);
    selkie_sim_crash(sim, 5);
    selkie_sim_split(sim, 10);
    assert_true(selkie_sim_until_agreed(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    selkie_sim_heal(sim);
    assert_true(selkie_sim_until_all_know_all(sim, SELKIE_S(120)) != SELKIE_SIM_NEVER);
    selkie_sim_free(sim);
}

/* It missed a minute. It may not blame the others, who answer as soon as it asks. One outage impairs nobody. */
TEST(a_node_that_was_paused_blames_nobody) {
    selkie_sim *sim = form(10, 3);
    selkie_sim_pause(sim, 4);
    selkie_sim_run(sim, SELKIE_S(60));
    assert_int_equal(failures, 9);
    selkie_sim_resume(sim, 4);
    assert_true(selkie_sim_until_all_know_all(sim, SELKIE_S(10)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(10));
    assert_int_equal(failures, 9);
    for (unsigned member = 0; member < 10; member++) {
        struct selkie_cursor cursor = {0};
        struct selkie_node_member self;
        assert_true(selkie_node_next(programs[member].node, &cursor, &self) && self.is_self);
        assert_false(self.is_impaired);
    }
    selkie_sim_free(sim);
}

TEST(clocks_differ) {
    selkie_sim *sim = form(10, 4);
    uint64_t begin_us = selkie_sim_clock_now(sim, 0);
    selkie_sim_clock(sim, 0, 100000);
    selkie_sim_clock(sim, 1, -100000);
    selkie_sim_run(sim, SELKIE_S(600));
    assert_in_range(selkie_sim_clock_now(sim, 0) - begin_us, SELKIE_S(660) - 1, SELKIE_S(660));
    assert_in_range(selkie_sim_clock_now(sim, 1) - begin_us, SELKIE_S(540) - 1, SELKIE_S(540));
    assert_int_equal(failures, 0);
    assert_true(selkie_sim_all_know_all(sim));
    selkie_sim_free(sim);
}

TEST(the_same_seed_gives_the_same_run) {
    uint64_t hashes[2];
    for (unsigned i = 0; i < 2; i++) {
        selkie_sim *sim = form(10, 5);
        selkie_sim_loss(sim, SELKIE_SIM_PERCENT(10));
        selkie_sim_run(sim, SELKIE_S(60));
        assert_int_equal(selkie_sim_inject(sim, 1, "junk", 4), 0);
        hashes[i] = selkie_sim_hash(sim);
        selkie_sim_free(sim);
    }
    assert_int_equal(hashes[0], hashes[1]);
}

TEST(programs_start_and_stop_with_their_members) {
    selkie_sim *sim = form(3, 6);
    assert_true(programs[1].sent_bytes > 0);
    selkie_sim_restart(sim, 1);
    assert_int_equal(programs[1].starts, 2);
    assert_int_equal(programs[1].stops, 1);
    selkie_sim_crash(sim, 2);
    selkie_sim_free(sim);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(programs[i].stops, programs[i].starts);
    }
}

static void ask(selkie_node *node, const char *name, const char *payload) {
    struct selkie_node_query query = {.struct_size = sizeof query, .name = name, .payload = payload};
    uint64_t number;
    query.payload_size = payload != NULL ? strlen(payload) : 0;
    assert_int_equal(selkie_node_send_query(node, &query, &number), 0);
}

TEST(a_program_hears_all_that_its_node_tells) {
    static const struct selkie_sim_nodes nodes = {
        .struct_size = sizeof nodes, .ctx = programs, .start = start_with_all_functions};
    static const char new_key[] = "{\"do\":\"install\",\"key\":"
                                  "\"000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f\"}";
    const struct selkie_node_message message = {.struct_size = sizeof message, .name = "message"};
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = 4, .seed = shifted_seed(7)), &nodes);
    memset(programs, 0, sizeof programs);
    assert_true(selkie_sim_form(sim) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(5)); /* until they know who takes messages */
    selkie_node *node = programs[0].node;
    assert_int_equal(offer_service(node, "web", 80, false), 0);
    assert_int_equal(selkie_node_send_event(node, "event", NULL, 0), 0);
    assert_int_equal(selkie_node_ping(node, selkie_sim_identity(sim, 1)), 0);
    assert_int_equal(selkie_node_send(node, selkie_sim_identity(sim, 0), &message), 0);
    assert_int_equal(selkie_node_send(node, selkie_sim_identity(sim, 3), &message), 0);
    selkie_sim_crash(sim, 3);
    ask(node, "question", NULL);
    ask(node, "selkie:services", NULL);
    ask(node, "selkie:keys", new_key);
    selkie_sim_run(sim, SELKIE_S(30));
    assert_int_equal(selkie_node_join(node, "seed.example"), 0);
    selkie_sim_run(sim, SELKIE_S(30));
    selkie_sim_leave(sim, 0);
    selkie_sim_run(sim, SELKIE_S(10));
    for (unsigned call = 0; call < CALLS; call++) {
        print_message("call %u: %u times\n", call, programs[0].calls[call]);
        assert_true(programs[0].calls[call] > 0);
    }
    selkie_sim_free(sim);
}

static bool revoked(void *ctx, const struct selkie_revocation *revocation) {
    ((struct program *)ctx)->revocations++;
    assert_string_equal(revocation->name, "member-2");
    return true;
}

static void start_with_credential(void *ctx, selkie_sim *sim, uint32_t member, selkie_sim_machine *machine) {
    struct program *program = &((struct program *)ctx)[member];
    struct selkie_host host = {.struct_size = sizeof host, .ctx = program, .revoked = revoked};
    char name[20];
    (void)sim;
    snprintf(name, sizeof name, "member-%u", (unsigned)member);
    struct selkie_node_options options = {
        .struct_size = sizeof options, .host = &host, .credential = authority_credential(1, name, "all", 1)};
    assert_int_equal(selkie_sim_start_node(machine, &program->node, &options), 0);
}

TEST(a_revocation_reaches_programs_with_credentials) {
    const struct selkie_sim_nodes nodes = {
        .struct_size = sizeof nodes, .ctx = programs, .start = start_with_credential};
    struct selkie_node_member member;
    memset(programs, 0, sizeof programs);
    selkie_sim *sim = selkie_sim_new_nodes(SELKIE_SIM_OPTIONS(.members = 3, .seed = shifted_seed(0)), &nodes);
    selkie_sim_form(sim);
    selkie_sim_run(sim, SELKIE_S(5));
    assert_true(selkie_node_find(programs[1].node, selkie_sim_identity(sim, 2), &member));
    assert_string_equal(member.certified_name, "member-2");
    assert_int_equal(selkie_node_revoke(programs[0].node, authority_revocation(1, "member-2", 2)), 0);
    selkie_sim_run(sim, SELKIE_S(5));
    assert_int_equal(programs[1].revocations, 1);
    selkie_sim_free(sim);
}
