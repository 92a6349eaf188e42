/* The table "Choosing how to broadcast" of docs/programs.md, with a test for each cell. */
#include "node/kv/stores.h"

#include <string.h>

#define TTL_US SELKIE_S(300)
#define SHORT_US SELKIE_S(2) /* nobody is declared failed */
#define LONG_US SELKIE_S(50)
#define RECOVERY_US SELKIE_S(60)

/* The sender is the receiver's only neighbour in the tree of the store. A partition separates the last two members. */
enum { SENDER, BYSTANDER, OTHER_BYSTANDER, COMPANION, RECEIVER, COUNT };

enum { FEW_PER_SECOND = 1, MANY_PER_SECOND = 100 };

enum way { MESSAGE, EVENT, STORE };
enum fault { FREEZE, PARTITION, BROKEN_PATH };

/* What the program of a member has been told. */
static struct program {
    unsigned messages, losses, joins;
} programs[COUNT];

static void (*on_store_host)(struct member *member, struct selkie_host *host);

static struct program *program_of(const struct member *member) {
    return &programs[member - stores.network.members];
}

static void on_message(struct member *member, const struct selkie_node_message *message) {
    (void)message;
    program_of(member)->messages++;
}

static void on_lost(struct member *member, const struct selkie_inet *receiver, int why,
                    const struct selkie_node_message *message) {
    (void)receiver, (void)why, (void)message;
    program_of(member)->losses++;
}

static void on_state(void *member, enum selkie_node_state state) {
    if (state == SELKIE_NODE_STATE_JOINED) {
        program_of(member)->joins++;
    }
}

static void on_host(struct member *member, struct selkie_host *host) {
    on_store_host(member, host);
    host->state_changed = on_state;
}

static void form(uint64_t limit) {
    stores_init(COUNT, limit);
    on_store_host = stores.network.on_host;
    stores.network.on_host = on_host;
    stores.network.on_message = on_message;
    stores.network.on_lost = on_lost;
    for (unsigned member = 0; member < COUNT; member++) {
        stores.hosts[member].has_no_file = stores.hosts[member].has_no_mirror = true;
        stores_start(member, 0);
        stores_run(SELKIE_MS(10));
    }
    stores_until_equal(SELKIE_S(60));
    stores_run(SELKIE_S(10));
    memset(programs, 0, sizeof programs);
}

/* Broadcasts a key of 40 bytes, and returns the error. */
static int broadcast(enum way way, unsigned number, uint64_t ttl_us) {
    char key[41];
    snprintf(key, sizeof key, "%040u", number);
    const struct selkie_node_message message = {
        .struct_size = sizeof message, .name = "drop", .payload = key, .payload_size = strlen(key)};
    switch (way) {
    case MESSAGE:
        return selkie_node_send_to_all(stores_node(SENDER), &message);
    case EVENT:
        return selkie_node_send_event(stores_node(SENDER), "drop", key, strlen(key));
    case STORE:
        break;
    }
    return stores_try(SENDER, key, "", ttl_us, false);
}

static uint64_t count_received(unsigned member, enum way way) {
    switch (way) {
    case MESSAGE:
        return programs[member].messages;
    case EVENT:
        return stores.network.members[member].events;
    case STORE:
        break;
    }
    return stores_status(member).entries;
}

/* Broadcasts at an even rate, and returns how many broadcasts were accepted. */
static unsigned broadcast_for(enum way way, unsigned per_second, uint64_t duration_us, uint64_t ttl_us) {
    unsigned accepted = 0;
    for (unsigned number = 0; number < per_second * duration_us / SELKIE_S(1); number++) {
        if (broadcast(way, number, ttl_us) == 0) {
            accepted++;
        }
        stores_run(SELKIE_S(1) / per_second);
    }
    return accepted;
}

/* Broadcasts throughout a fault, and lets the cluster recover. A path that was broken for long stays broken. Returns
 * how many broadcasts the receiver has missed. */
static uint64_t count_missed(enum way way, enum fault fault, uint64_t duration_us, unsigned per_second) {
    form(LIMIT);
    switch (fault) {
    case FREEZE:
        stores.network.members[RECEIVER].paused_until = stores.network.now + duration_us;
        break;
    case PARTITION:
        stores.network.partition = COMPANION;
        break;
    case BROKEN_PATH:
        stores_cut(SENDER, RECEIVER);
        break;
    }
    const unsigned sent = broadcast_for(way, per_second, duration_us, TTL_US);
    stores.network.partition = 0;
    if (duration_us == SHORT_US) {
        stores_cut(SENDER, SENDER);
    }
    stores_run(RECOVERY_US);
    assert_int_equal(sent, per_second * duration_us / SELKIE_S(1));
    assert_int_equal(count_received(BYSTANDER, way), sent);
    return sent - count_received(RECEIVER, way);
}

/* ---- Faults ---- */

STORES_TEST(every_way_survives_a_short_fault) {
    for (enum fault fault = FREEZE; fault <= BROKEN_PATH; fault++) {
        for (enum way way = MESSAGE; way <= STORE; way++) {
            assert_int_equal(count_missed(way, fault, SHORT_US, FEW_PER_SECOND), 0);
        }
    }
}

/* Rules: P37.8 */
STORES_TEST(a_member_that_was_declared_failed_misses_messages_and_gets_joined_again) {
    for (enum fault fault = FREEZE; fault <= PARTITION; fault++) {
        const uint64_t missed = count_missed(MESSAGE, fault, LONG_US, FEW_PER_SECOND);
        assert_true(missed > programs[SENDER].losses); /* the sender learns only of the first ones */
        assert_true(programs[RECEIVER].joins > 0);
    }
    assert_true(programs[SENDER].joins > 0); /* the other side of the partition had declared it failed too */
}

STORES_TEST(a_member_that_was_declared_failed_gets_the_events_of_a_quiet_cluster) {
    for (enum fault fault = FREEZE; fault <= PARTITION; fault++) {
        assert_int_equal(count_missed(EVENT, fault, LONG_US, FEW_PER_SECOND), 0);
    }
}

/* Rules: P37.8 */
STORES_TEST(a_member_that_was_declared_failed_misses_events_of_a_busy_cluster_and_gets_joined_again) {
    for (enum fault fault = FREEZE; fault <= PARTITION; fault++) {
        assert_true(count_missed(EVENT, fault, LONG_US, MANY_PER_SECOND) > 0);
        assert_true(programs[RECEIVER].joins > 0);
    }
}

STORES_TEST(a_member_that_was_declared_failed_gets_all_entries) {
    for (enum fault fault = FREEZE; fault <= PARTITION; fault++) {
        assert_int_equal(count_missed(STORE, fault, LONG_US, MANY_PER_SECOND), 0);
    }
}

STORES_TEST(messages_do_not_pass_a_broken_path_and_only_their_sender_learns_that) {
    const uint64_t missed = count_missed(MESSAGE, BROKEN_PATH, LONG_US, FEW_PER_SECOND);
    assert_int_equal(programs[RECEIVER].messages, 0);
    assert_int_equal(programs[SENDER].losses, missed);
    assert_int_equal(programs[RECEIVER].joins, 0);
}

STORES_TEST(events_and_entries_go_around_a_broken_path) {
    for (enum way way = EVENT; way <= STORE; way++) {
        assert_int_equal(count_missed(way, BROKEN_PATH, LONG_US, FEW_PER_SECOND), 0);
    }
}

/* ---- Rates ---- */

static void expect_rate(enum way way, unsigned per_second, unsigned seconds) {
    form(LIMIT);
    assert_int_equal(broadcast_for(way, per_second, SELKIE_S(seconds), TTL_US), per_second * seconds);
    stores_run(SELKIE_S(2));
    assert_int_equal(count_received(RECEIVER, way), per_second * seconds);
}

STORES_TEST(a_sender_can_send_50000_messages_per_second_to_all) {
    expect_rate(MESSAGE, /* per_second */ 50000, /* seconds */ 1);
}

/* The log of events fills in 20 s. */
STORES_TEST(a_cluster_takes_200_events_per_second_and_refuses_more) {
    enum { RATE = 200, SECONDS = 40 };
    expect_rate(EVENT, RATE, SECONDS);
    form(LIMIT);
    assert_true(broadcast_for(EVENT, 2 * RATE, SELKIE_S(SECONDS), 0) < 2 * RATE * SECONDS);
}

STORES_TEST(the_store_replicates_4000_writes_per_second) {
    expect_rate(STORE, /* per_second */ 4000, /* seconds */ 2);
}

/* The store and the rate are both scaled down. */
STORES_TEST(the_default_store_holds_4000_writes_per_second_with_a_ttl_of_a_minute) {
    enum { SCALE = 32, RATE = 4000 / SCALE, SECONDS = 90 };
    form(LIMIT / SCALE);
    assert_int_equal(broadcast_for(STORE, RATE, SELKIE_S(SECONDS), SELKIE_S(60)), RATE * SECONDS);
    form(LIMIT / SCALE);
    assert_true(broadcast_for(STORE, 2 * RATE, SELKIE_S(SECONDS), SELKIE_S(60)) < 2 * RATE * SECONDS);
}

int main(void) {
    return tests_run(NULL, NULL);
}
