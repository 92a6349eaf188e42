/* Every accepted event reaches each connected member exactly once: under load, with faults, and from a sender whose
 * clock is behind. SELKIE_EVENT_SEEDS=100 tries more faults; SELKIE_EVENT_RATES=1 measures the rate for each size. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/transport/envelope.h"

#include <stdlib.h>
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

enum { MEMBERS_MAX = 20, ACCEPTED_MAX = 32768, LARGEST = 1023 };

static unsigned char deliveries[MEMBERS_MAX][ACCEPTED_MAX];
static uint32_t accepted, refused;
static unsigned failure_percent; /* of allocations */
static uint64_t seed, random_state;

static unsigned random_below(unsigned limit) {
    random_state = random_state * UINT64_C(6364136223846793005) + 1442695040888963407;
    return (unsigned)(random_state >> 33) % limit;
}

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx, (void)old_size;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return random_below(100) < failure_percent ? NULL : realloc(memory, new_size);
}

static void count_delivery(struct member *member, const struct selkie_node_event *event) {
    uint32_t number;
    memcpy(&number, event->payload, sizeof number);
    deliveries[member - network.members][number]++;
}

static void prepare(unsigned count) {
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    network_init(&network, count, seed);
    network.options.allocator = &allocator;
    network.on_event = count_delivery;
    memset(deliveries, 0, sizeof deliveries);
    accepted = refused = failure_percent = 0;
    random_state = shifted_seed(seed);
}

static void settle(void) {
    assert_true(network_until_agreed(&network, SELKIE_S(200)) != UINT64_MAX);
    network_run(&network, SELKIE_S(3));
}

static void start_all(void) {
    network_start_all(&network, "10.0.0.1");
    settle();
}

static void form(unsigned count) {
    prepare(count);
    start_all();
}

static int offer(unsigned sender, size_t size) {
    unsigned char payload[LARGEST] = {0};
    assert_true(accepted < ACCEPTED_MAX);
    memcpy(payload, &accepted, sizeof accepted);
    int error = selkie_node_send_event(network.members[sender].node, "e", payload, size);
    assert_true(error == 0 || error == SELKIE_NODE_E_BUSY || (error == SELKIE_NODE_E_NO_MEMORY && failure_percent > 0));
    accepted += error == 0 ? 1 : 0;
    refused += error == 0 ? 0 : 1;
    return error;
}

static void offer_until_busy(unsigned sender, size_t size) {
    while (offer(sender, size) == 0) {
    }
}

/* The first `senders` members take turns. */
static void offer_steadily(unsigned senders, size_t size, unsigned per_second, unsigned seconds) {
    for (unsigned i = 0; i < per_second * seconds; i++) {
        (void)offer(i % senders, size);
        network_run(&network, SELKIE_S(1) / per_second);
    }
}

static bool are_all_delivered(void) {
    for (unsigned i = 0; i < network.count; i++) {
        if (network.members[i].node != NULL && memchr(deliveries[i], 0, accepted) != NULL) {
            return false;
        }
    }
    return true;
}

/* Checks the events from number `first` on, and ends the network. */
static void expect_exactly_once_from(uint32_t first, unsigned within_s) {
    unsigned missing = 0, duplicates = 0;
    assert_true(accepted > first);
    for (unsigned i = 0; i < within_s && !are_all_delivered(); i++) {
        network_run(&network, SELKIE_S(1));
    }
    for (unsigned i = 0; i < network.count; i++) {
        for (uint32_t number = first; number < accepted && network.members[i].node != NULL; number++) {
            missing += deliveries[i][number] == 0 ? 1 : 0;
        }
    }
    network_run(&network, SELKIE_S(5));
    for (unsigned i = 0; i < network.count; i++) {
        for (uint32_t number = first; number < accepted; number++) {
            duplicates += deliveries[i][number] > 1 ? 1 : 0;
        }
    }
    network_free(&network);
    assert_int_equal(missing, 0);
    assert_int_equal(duplicates, 0);
}

static void expect_exactly_once(unsigned within_s) {
    expect_exactly_once_from(0, within_s);
}

/* ---- Load ---- */

/* Rules: P32.1, P32.12 */
NETWORK_TEST(large_events_at_a_high_rate_all_arrive) {
    form(20);
    offer_steadily(1, LARGEST, 200, 24);
    assert_true(refused > 0);
    expect_exactly_once(20);
}

/* Rules: P32.12 */
NETWORK_TEST(a_few_large_events_arrive_by_gossip) {
    form(20);
    for (unsigned i = 0; i < 7; i++) {
        assert_int_equal(offer(0, LARGEST), 0);
    }
    network_run(&network, SELKIE_MS(300));
    expect_exactly_once(0);
}

/* No sender knows of the other bursts when it accepts its own. */
/* Rules: P32.1, P32.10 */
NETWORK_TEST(simultaneous_bursts_of_all_members_arrive) {
    static const size_t sizes[] = {4, LARGEST};
    for (unsigned i = 0; i < 2; i++) {
        form(4);
        for (unsigned sender = 0; sender < 4; sender++) {
            offer_until_busy(sender, sizes[i]);
        }
        assert_true(accepted >= 4 * (i == 0 ? 4000 : 900));
        expect_exactly_once(4 * 25);
    }
}

/* Rules: P32.6 */
NETWORK_TEST(the_documented_rates_are_never_refused) {
    static const unsigned rates[][2] = {{180, 200}, {512, 85}, {LARGEST, 45}};
    for (unsigned i = 0; i < 3; i++) {
        form(3);
        offer_steadily(3, rates[i][0], rates[i][1], 45);
        assert_int_equal(refused, 0);
        expect_exactly_once(1);
    }
}

/* Rules: P32.6 */
NETWORK_TEST(a_host_clock_that_starts_at_zero_does_not_lift_the_limit) {
    prepare(3);
    network.now = 1;
    start_all();
    offer_steadily(1, LARGEST, 500, 6);
    assert_in_range(accepted, 900, 1000);
    expect_exactly_once(20);
}

NETWORK_TEST(gossip_stops_when_the_other_members_are_gone) {
    form(2);
    offer_until_busy(0, LARGEST);
    network_run(&network, SELKIE_MS(100));
    network_crash(&network, 1);
    network_run(&network, SELKIE_S(60));
    assert_true(network.members[0].node->deadlines[DEADLINE_EVENT_GOSSIP] == NEVER);
    expect_exactly_once(0);
}

/* ---- Faults ---- */

static bool duplicate_some(struct network *where, struct datagram *datagram) {
    if (random_below(10) == 0) {
        network_send(where, &datagram->from, &datagram->to, datagram->bytes, datagram->size);
    }
    return true;
}

static uint64_t seed_count(void) {
    const char *text = getenv("SELKIE_EVENT_SEEDS");
    return text != NULL ? strtoul(text, NULL, 10) : 1;
}

/* Rules: P32.1 */
NETWORK_TEST(events_survive_loss_duplicates_and_failing_allocations) {
    for (seed = 0; seed < seed_count(); seed++) {
        form(8);
        network.loss_percent = 20;
        network.on_datagram = duplicate_some;
        failure_percent = 20;
        for (unsigned i = 0; i < 3000; i++) {
            (void)offer(random_below(8), 4 + random_below(LARGEST - 3));
            network_run(&network, SELKIE_MS(random_below(10)));
        }
        expect_exactly_once(120);
    }
}

/* Gossip is over when the member is reachable again, so it gets all events by repair. */
/* Rules: P32.1 */
NETWORK_TEST(a_member_catches_up_on_a_full_log_after_an_outage) {
    static const unsigned cases[][2] = {{1232, LARGEST}, {500, 4}, {500, 360}};
    for (unsigned i = 0; i < 3; i++) {
        prepare(4);
        network.options.max_datagram_size = cases[i][0];
        network.options.failed_after_us = SELKIE_S(60);
        start_all();
        network.partition = 3;
        offer_until_busy(0, cases[i][1]);
        network_run(&network, SELKIE_S(10));
        network.partition = 0;
        offer_steadily(3, cases[i][1], 200, 15);
        expect_exactly_once(60);
    }
}

/* ---- Senders that have just joined ---- */

static void start_until_joined(unsigned member, const char *seeds) {
    network_start(&network, member, seeds);
    while (selkie_active_count(selkie_node_engine(network.members[member].node)) == 0) {
        network_run(&network, 100);
    }
}

/* Rules: P32.5 */
NETWORK_TEST(a_joining_sender_refuses_what_it_cannot_send) {
    static const char payload[LARGEST];
    prepare(2);
    network.options.max_datagram_size = 500;
    network_start(&network, 0, "");
    start_until_joined(1, "10.0.0.1");
    assert_int_equal(selkie_node_send_event(network.members[1].node, "e", payload, sizeof payload),
                     SELKIE_NODE_E_EVENT_TOO_LARGE);
}

/* Rules: P32.8 */
NETWORK_TEST(a_queued_event_outlasts_a_lack_of_memory) {
    prepare(2);
    network_start(&network, 0, "");
    start_until_joined(1, "10.0.0.1");
    assert_int_equal(offer(1, 4), 0);
    failure_percent = 100;
    network_run(&network, SELKIE_S(3));
    failure_percent = 0;
    expect_exactly_once(5);
}

NETWORK_TEST(a_sender_that_joins_a_busy_cluster_loses_nothing) {
    prepare(3);
    network_start(&network, 0, "");
    start_until_joined(1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    offer_until_busy(0, LARGEST);
    network_run(&network, SELKIE_S(8));
    uint32_t first = accepted;
    network.options.replay_events = true;
    start_until_joined(2, "10.0.0.1");
    offer_until_busy(2, LARGEST);
    expect_exactly_once_from(first, 60);
}

/* Rules: P32.11 */
NETWORK_TEST(a_burst_sent_just_before_leaving_arrives) {
    form(5);
    for (unsigned i = 0; i < 200; i++) {
        assert_int_equal(offer(0, 500), 0);
    }
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(5)), 0);
    while (!network.members[0].left) {
        network_run(&network, 100);
    }
    assert_true(network.members[0].heard);
    network_crash(&network, 0);
    expect_exactly_once(10);
}

/* Rules: P32.11 */
NETWORK_TEST(an_event_sent_just_before_leaving_arrives) {
    form(5);
    assert_int_equal(offer(0, 4), 0);
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(3)), 0);
    while (!network.members[0].left) {
        network_run(&network, 100);
    }
    network_crash(&network, 0);
    expect_exactly_once(3);
}

/* ---- Senders whose clock is behind ---- */

/* Member 1 joins after ten events, so it ignores all events with a time up to 10. */
static void let_member_1_join_late(void) {
    network_start(&network, 0, "");
    offer_steadily(1, 4, 10, 1);
    start_until_joined(1, "10.0.0.1");
    network_run(&network, SELKIE_S(60));
}

/* Rules: P32.9 */
NETWORK_TEST(events_of_a_first_member_that_restarts_without_seeds_arrive) {
    prepare(2);
    let_member_1_join_late();
    network_crash(&network, 0);
    network.members[0].snapshot_size = 0;
    network_start(&network, 0, "");
    settle();
    assert_int_equal(offer(0, 4), 0);
    expect_exactly_once_from(10, 2);
}

/* Rules: P32.9 */
NETWORK_TEST(members_of_merged_clusters_exchange_events) {
    prepare(4);
    let_member_1_join_late();
    network_start(&network, 2, "");
    start_until_joined(3, "10.0.0.3");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(selkie_node_join(network.members[2].node, "10.0.0.1"), 0);
    settle();
    assert_int_equal(offer(3, 4), 0);
    expect_exactly_once_from(10, 2);
}

static bool drop_clock_answers(struct network *where, struct datagram *datagram) {
    (void)where;
    return datagram->bytes[SELKIE_CLUSTER_PREFIX] != PAYLOAD_KNOWN;
}

/* Rules: P32.9 */
NETWORK_TEST(a_sender_waits_for_the_clock_however_long_it_takes) {
    prepare(3);
    let_member_1_join_late();
    network.on_datagram = drop_clock_answers;
    start_until_joined(2, "10.0.0.1");
    assert_int_equal(offer(2, 4), 0);
    network_run(&network, SELKIE_S(5));
    network.on_datagram = NULL;
    expect_exactly_once_from(10, 2);
}

/* Member 2 sends as soon as it runs again, before it has read what came meanwhile. */
/* Rules: P32.9 */
NETWORK_TEST(events_of_a_paused_sender_reach_members_that_joined_meanwhile) {
    prepare(3);
    network_start(&network, 0, "");
    start_until_joined(2, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(offer(0, 4), 0); /* these two get the clock checks done */
    assert_int_equal(offer(2, 4), 0);
    network_run(&network, SELKIE_S(3));
    network.members[2].paused_until = network.now + SELKIE_S(5);
    offer_steadily(1, 4, 10, 1);
    start_until_joined(1, "10.0.0.1");
    network_run(&network, network.members[2].paused_until - network.now - 1);
    assert_int_equal(offer(2, 4), 0);
    expect_exactly_once_from(12, 3);
}

/* The others have restarted without snapshots. Member 2 comes up after member 1, so the sender checks with member 2. */
/* Rules: P32.25 */
NETWORK_TEST(a_member_whose_snapshot_is_ahead_of_the_cluster_gets_events) {
    prepare(3);
    network_start(&network, 1, "");
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(offer(1, 4), 0);
    }
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 1);
    network_start(&network, 0, "");
    start_until_joined(1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    /* The first member also learns the clock by asking, but the others in a cluster rely on the empty event. */
    assert_int_equal(node_of(0)->events.log.count, 1);
    start_until_joined(2, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(offer(0, 4), 0);
    expect_exactly_once_from(10, 3);
}

static bool cut_off_member_1(struct network *where, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->from, &where->members[1].address) &&
           !selkie_inet_same_address(&datagram->to, &where->members[1].address);
}

/* Rules: P32.25 */
NETWORK_TEST(an_event_that_is_sent_before_the_higher_clock_has_spread_arrives) {
    prepare(3);
    network_start(&network, 1, "");
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(offer(1, 4), 0);
    }
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 1);
    network_start(&network, 0, "");
    start_until_joined(2, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    network_start(&network, 1, "10.0.0.1");
    while (network_status(&network, 1, 0) < 0) {
        network_run(&network, SELKIE_MS(1) / 10);
    }
    network.on_datagram = cut_off_member_1;
    network_run(&network, SELKIE_MS(2500));
    assert_int_equal(offer(0, 4), 0);
    network_run(&network, SELKIE_MS(500));
    network.on_datagram = NULL;
    expect_exactly_once_from(10, 3);
}

static bool answer_member_1_only_from_member_2(struct network *where, struct datagram *datagram) {
    return datagram->bytes[SELKIE_CLUSTER_PREFIX] != PAYLOAD_KNOWN ||
           !selkie_inet_same_address(&datagram->to, &where->members[1].address) ||
           selkie_inet_same_address(&datagram->from, &where->members[2].address);
}

/* The event is older than member 2, but not than member 1. */
/* Rules: P32.23 */
NETWORK_TEST(a_joining_member_does_not_take_the_base_of_a_later_one) {
    prepare(4);
    network_start(&network, 0, "");
    start_until_joined(3, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    network.on_datagram = answer_member_1_only_from_member_2;
    start_until_joined(1, "10.0.0.1");
    assert_int_equal(offer(0, 4), 0);
    network_run(&network, SELKIE_MS(400));
    assert_int_equal(deliveries[3][0], 1);
    start_until_joined(2, "10.0.0.1");
    network_run(&network, SELKIE_MS(450));
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(1));
    assert_int_equal(deliveries[2][0], 0);
    network_crash(&network, 2);
    expect_exactly_once(3);
}

/* ---- The figures of the docs ---- */

static void measure_rates(void **state) {
    (void)state;
    static const size_t sizes[] = {4, 180, 256, 512, LARGEST};
    for (unsigned i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        form(20);
        offer_steadily(4, sizes[i], 400, 100);
        print_message("%4zu bytes: %u events a second\n", sizes[i], accepted / 100);
        expect_exactly_once(100);
    }
}

int main(void) {
    if (getenv("SELKIE_EVENT_RATES") != NULL) {
        tests_add((struct CMUnitTest)cmocka_unit_test_teardown(measure_rates, fixture_free), __LINE__);
        return tests_run_case("measure_rates", NULL, NULL);
    }
    return tests_run(NULL, NULL);
}
