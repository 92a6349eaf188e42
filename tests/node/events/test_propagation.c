/* Markers: one member measures the propagation latency, and all members learn the result. */
#include "node/fixture.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/transport/envelope.h"

#include <string.h>

#include "common/test.h"

#define MINUTE SELKIE_S(60)
#define HOUR_MS UINT64_C(3600000)

static void begin(unsigned count, uint64_t seed) {
    network_init(&network, count, seed);
    network.options.propagation_every_us = MINUTE;
}

static void start_all(void) {
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(30)) <= SELKIE_S(30));
}

/* Afterwards, one member has been the sender for a while. */
static void form(unsigned count, uint64_t seed) {
    begin(count, seed);
    start_all();
    network_run(&network, 3 * MINUTE);
}

static struct selkie_node_propagation histogram_of(unsigned member) {
    struct selkie_node_propagation histogram;
    selkie_node_get_propagation(network.members[member].node, &histogram);
    return histogram;
}

static uint64_t delays_of(unsigned member) {
    struct selkie_node_propagation histogram = histogram_of(member);
    uint64_t count = 0;
    for (unsigned i = 0; i < SELKIE_PROPAGATION_BUCKETS; i++) {
        count += histogram.counts[i];
    }
    return count;
}

/* Returns how many samples a member receives in this many minutes. */
static uint64_t learned_in(unsigned member, unsigned minutes) {
    uint64_t before = delays_of(member);
    network_run(&network, minutes * MINUTE);
    return delays_of(member) - before;
}

static bool is_sender(unsigned member) {
    return network.members[member].node != NULL && network.members[member].node->propagation.latest.is_ours;
}

static unsigned count_senders(void) {
    unsigned count = 0;
    for (unsigned i = 0; i < network.count; i++) {
        count += is_sender(i);
    }
    return count;
}

static unsigned the_sender(void) {
    unsigned member = 0;
    assert_int_equal(count_senders(), 1);
    while (!is_sender(member)) {
        member++;
    }
    return member;
}

/* Stops just before it is sent. */
static void run_until_next_marker(void) {
    network_run(&network, network.members[the_sender()].node->deadlines[DEADLINE_MARKER] - network.now - SELKIE_MS(1));
}

/* ---- What is measured ---- */

NETWORK_TEST(all_members_have_the_same_delays_and_no_program_gets_an_event) {
    static const unsigned char key[SELKIE_KEY_SIZE] = {1};
    begin(5, 1);
    network.options.keys = key;
    network.options.key_count = 1;
    start_all();
    network_run(&network, 3 * MINUTE);
    assert_int_equal(learned_in(0, 10), 10 * 4);
    struct selkie_node_propagation first = histogram_of(0);
    for (unsigned i = 0; i < network.count; i++) {
        struct selkie_node_propagation other = histogram_of(i);
        assert_memory_equal(other.counts, first.counts, sizeof first.counts);
        assert_int_equal(other.sum_us, first.sum_us);
        assert_int_equal(other.latest_count, 4);
        assert_in_range(network.now - other.latest_at_us, 0, MINUTE);
        assert_int_equal(network.members[i].events, 0);
    }
}

/* Rules: P32.36 */
NETWORK_TEST(a_delay_is_a_round_trip) {
    begin(2, 2);
    network.delay_us = SELKIE_MS(60); /* 60 to 120 ms each way */
    start_all();
    network_run(&network, 10 * MINUTE);
    struct selkie_node_propagation histogram = histogram_of(0);
    uint64_t count = delays_of(0);
    assert_int_equal(histogram.up_to_us[5], SELKIE_MS(250));
    assert_int_equal(histogram.counts[5], count);
    assert_in_range(count, 7, 9);
    assert_in_range(histogram.sum_us, count * SELKIE_MS(120), count * SELKIE_MS(240));
    assert_in_range(histogram.latest_slowest_us, SELKIE_MS(120), SELKIE_MS(240));
}

static uint64_t event_sent_at, events_took_us;

static void time_event(struct member *member, const struct selkie_node_event *event) {
    (void)member, (void)event;
    events_took_us += network.now - event_sent_at;
}

/* Rules: P32.35 */
NETWORK_TEST(a_sample_of_members_predicts_the_latency_of_real_events) {
    enum { MEMBERS = 60, MINUTES = 15 };
    begin(MEMBERS, 3);
    network.delay_us = SELKIE_MS(10);
    network.on_event = time_event;
    start_all();
    network_run(&network, MINUTE);
    for (unsigned i = 0; i < MINUTES; i++) { /* a sender's first event also waits for the clock check */
        assert_int_equal(selkie_node_send_event(network.members[i].node, "first", NULL, 0), 0);
    }
    network_run(&network, MINUTE);
    events_took_us = 0;
    for (unsigned i = 0; i < MINUTES; i++) {
        event_sent_at = network.now;
        assert_int_equal(selkie_node_send_event(network.members[i].node, "real", NULL, 0), 0);
        network_run(&network, MINUTE);
    }
    assert_in_range(delays_of(0), 3 * MINUTES, 7 * MINUTES);
    uint64_t real_us = events_took_us / MINUTES / (MEMBERS - 1), back_us = SELKIE_MS(15);
    assert_in_range(histogram_of(0).sum_us / delays_of(0) - back_us, real_us * 3 / 4, real_us * 5 / 4);
}

NETWORK_TEST(a_member_that_is_paused_shows_as_slow) {
    form(4, 4);
    unsigned sender = the_sender();
    run_until_next_marker();
    network.members[(sender + 1) % 4].paused_until = network.now + SELKIE_S(2);
    network_run(&network, MINUTE + SELKIE_S(1));
    assert_in_range(histogram_of(0).latest_slowest_us, SELKIE_MS(1990), SELKIE_MS(2050));
    assert_int_equal(histogram_of(0).counts[8], 1);
}

NETWORK_TEST(prometheus_gets_a_histogram) {
    static char text[65536];
    begin(1, 5);
    network_start(&network, 0, NULL);
    struct selkie_node_propagation *histogram = &network.members[0].node->propagation.histogram;
    histogram->counts[0] = 1;
    histogram->counts[7] = 2;
    histogram->counts[SELKIE_PROPAGATION_BUCKETS - 1] = 4;
    histogram->sum_us = SELKIE_MS(41005);
    selkie_node_metrics(network.members[0].node, text, sizeof text);
    assert_non_null(strstr(text, "# TYPE selkie_propagation_seconds histogram\n"
                                 "selkie_propagation_seconds_bucket{le=\"0.005\"} 1\n"
                                 "selkie_propagation_seconds_bucket{le=\"0.01\"} 1\n"));
    assert_non_null(strstr(text, "selkie_propagation_seconds_bucket{le=\"1\"} 3\n"
                                 "selkie_propagation_seconds_bucket{le=\"2.5\"} 3\n"
                                 "selkie_propagation_seconds_bucket{le=\"5\"} 3\n"
                                 "selkie_propagation_seconds_bucket{le=\"+Inf\"} 7\n"
                                 "selkie_propagation_seconds_sum 41.005000\n"
                                 "selkie_propagation_seconds_count 7\n"));
}

/* ---- Choosing the sender ---- */

NETWORK_TEST(only_nodes_that_are_told_to_measure_send_markers) {
    network_init(&network, 4, 6);
    start_all();
    assert_int_equal(learned_in(0, 5), 0);
    assert_int_equal(network.members[0].node->events.clock, 0);
    network_crash(&network, 3);
    network.options.propagation_every_us = MINUTE;
    network_start(&network, 3, "10.0.0.1");
    network_run(&network, 3 * MINUTE);
    assert_int_equal(the_sender(), 3);
    assert_int_equal(learned_in(0, 5), 5 * 3);
}

/* Members that started later have clocks that are hours behind. */
/* Rules: P32.38 */
NETWORK_TEST(another_member_takes_over_whatever_its_clock_says) {
    begin(6, 7);
    for (unsigned i = 0; i < network.count; i++) {
        selkie_inet_set_generation(&network.members[i].address, (10 - i) * HOUR_MS);
        network_start(&network, i, "10.0.0.1");
        network_run(&network, 2 * MINUTE);
    }
    for (unsigned running = 5; running >= 2; running--) {
        network_crash(&network, the_sender());
        network_run(&network, 4 * MINUTE);
        unsigned other = 0;
        while (network.members[other].node == NULL || is_sender(other)) {
            other++;
        }
        assert_int_equal(learned_in(other, 2), 2 * (running - 1));
    }
}

NETWORK_TEST(members_that_only_take_part_follow_a_sender_whose_clock_is_behind) {
    begin(4, 17);
    struct selkie_inet *ahead = &network.members[3].address;
    selkie_inet_set_generation(ahead, selkie_inet_generation(ahead) + 10 * HOUR_MS);
    network_start(&network, 3, "10.0.0.1");
    network.options.propagation_every_us = 0;
    network_start(&network, 0, "10.0.0.1");
    network_start(&network, 1, "10.0.0.1");
    assert_true(learned_in(0, 3) > 0);
    network_crash(&network, 3);
    network.options.propagation_every_us = MINUTE;
    network_start(&network, 2, "10.0.0.1");
    network_run(&network, 2 * MINUTE);
    assert_int_equal(learned_in(0, 2), 2 * 2);
}

/* Rules: P32.38 */
NETWORK_TEST(a_member_that_misses_one_marker_does_not_take_over) {
    form(4, 18);
    unsigned sender = the_sender();
    run_until_next_marker();
    network.loss_percent = 100;
    network_run(&network, SELKIE_MS(100));
    network.loss_percent = 0;
    network_run(&network, 3 * MINUTE);
    assert_int_equal(the_sender(), sender);
}

NETWORK_TEST(each_part_of_a_partition_measures_and_afterwards_one_sender_remains) {
    form(6, 8);
    network.partition = 3;
    network_run(&network, 4 * MINUTE);
    assert_int_equal(count_senders(), 2);
    assert_int_equal(learned_in(0, 2), 2 * 2);
    assert_int_equal(learned_in(5, 2), 2 * 2);
    network.partition = 0;
    network_run(&network, 3 * MINUTE);
    assert_int_equal(count_senders(), 1);
    assert_int_equal(learned_in(0, 2), 2 * 5);
}

/* Rules: P32.37 */
NETWORK_TEST(of_members_that_send_at_once_one_remains) {
    form(20, 9);
    network_run(&network, SELKIE_S(40));
    for (unsigned i = 0; i < network.count; i++) {
        network.members[i].node->deadlines[DEADLINE_MARKER] = network.now;
        selkie_node_wake(network.members[i].node);
    }
    assert_int_equal(count_senders(), 20);
    network_run(&network, SELKIE_S(20));
    assert_int_equal(count_senders(), 1);
    for (unsigned i = 0; i < network.count; i++) {
        assert_int_equal(selkie_broadcasts_backlog(network.members[i].node->engine), 0);
    }
}

NETWORK_TEST(the_period_is_checked) {
    begin(1, 10);
    network.options.propagation_every_us = SELKIE_MS(999);
    assert_int_equal(network_try(&network, 0, NULL), SELKIE_NODE_E_INVALID);
    network.options.propagation_every_us = UINT64_MAX;
    assert_int_equal(network_try(&network, 0, NULL), SELKIE_NODE_E_INVALID);
}

/* ---- What it costs ---- */

enum { RESTING_MEMBERS = 20, RESTING_MINUTES = 10 };

static struct traffic {
    uint64_t gossip_datagrams; /* of the engine's periodic gossip */
    uint64_t other_bytes;
} traffic;

static bool count_traffic(struct network *where, struct datagram *datagram) {
    (void)where;
    if (datagram->bytes[SELKIE_CLUSTER_PREFIX] == SELKIE_GOSSIP) {
        traffic.gossip_datagrams++;
    } else {
        traffic.other_bytes += datagram->size;
    }
    return true;
}

static struct traffic traffic_at_rest(uint64_t every_us) {
    begin(RESTING_MEMBERS, 11);
    network.options.propagation_every_us = every_us;
    start_all();
    network_run(&network, 3 * MINUTE);
    const struct member *member = &network.members[1];
    const unsigned stored = member->stored;
    traffic = (struct traffic){0};
    network.on_datagram = count_traffic;
    network_run(&network, RESTING_MINUTES * MINUTE);
    assert_int_equal(member->stored, stored);
    assert_in_range(member->node->events.log.count, 0, 1);
    network_free(&network);
    return traffic;
}

/* Rules: P32.39, P32.40 */
NETWORK_TEST(markers_cost_few_bytes_and_neither_memory_nor_snapshots) {
    enum { GOSSIP_FAN_OUT = 3 };
    const struct traffic with_markers = traffic_at_rest(MINUTE);
    const uint64_t bytes = with_markers.other_bytes - traffic_at_rest(0).other_bytes;
    assert_in_range(bytes / RESTING_MEMBERS / (RESTING_MINUTES * 60), 5, 12);
    /* A member's periodic gossip can fall between the two rounds of a marker, and then carries the marker too. */
    assert_in_range(with_markers.gossip_datagrams, 0, GOSSIP_FAN_OUT * RESTING_MEMBERS * RESTING_MINUTES);
}

/* Rules: P32.39 */
NETWORK_TEST(events_do_not_wait_for_markers_that_a_member_missed) {
    form(5, 12);
    network_crash(&network, 4);
    network.members[4].snapshot_size = 0;
    network_run(&network, 5 * MINUTE);
    network_start(&network, 4, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(selkie_node_send_event(network.members[0].node, "deploy", NULL, 0), 0);
    network_run(&network, SELKIE_MS(200));
    for (unsigned i = 0; i < network.count; i++) {
        assert_int_equal(network.members[i].events, 1);
    }
}

/* ---- Input from other members ---- */

static void send_payload(unsigned to, const void *payload, size_t size) {
    envelope_send(network.members[(to + 1) % network.count].node, &network.members[to].address, payload, size);
    network_run(&network, SELKIE_MS(10));
}

static void confirm(unsigned to, uint64_t id, size_t size) {
    unsigned char payload[1 + 8] = {PAYLOAD_CONFIRMATION};
    selkie_put_u64(&(struct selkie_writer){payload + 1, 8, false}, id);
    send_payload(to, payload, size);
}

/* Rules: P32.36 */
NETWORK_TEST(only_confirmations_of_the_latest_marker_count_and_not_too_many) {
    form(3, 13);
    unsigned sender = the_sender();
    const struct propagation *propagation = &network.members[sender].node->propagation;
    confirm(sender, propagation->latest.id + 1, 9);
    confirm(sender, propagation->latest.id, 8);
    assert_int_equal(propagation->delays.count, 2);
    for (unsigned i = 0; i < 100; i++) {
        confirm(sender, propagation->latest.id, 9);
    }
    assert_int_equal(learned_in(0, 1), DELAYS_MAX);
}

/* A marker is valid only in gossip. */
/* Rules: P32.39 */
NETWORK_TEST(a_marker_that_repair_brings_is_ignored) {
    unsigned char payload[3 + 21] = {PAYLOAD_EVENTS, 21, 0};
    form(3, 14);
    const selkie_node *node = network.members[0].node;
    uint64_t id = event_head_put(&(struct selkie_writer){payload + 3, 21, false}, EVENT_KIND_MARKER, 5,
                                 &network.members[1].address);
    send_payload(0, payload, sizeof payload);
    assert_int_equal(node->events.log.count, 1);
    assert_int_not_equal(node->propagation.latest.id, id);
}

/* Later versions understand these bytes, too. */
/* Rules: P32.36 */
NETWORK_TEST(a_marker_of_this_version_is_understood) {
    static const unsigned char marker[] = {4,    1,   0, 0,    0,    0,    0, 0, 0, /* kind and time */
                                           10,   0,   0, 2,    0x1f, 0x0a, 0, 0, 0,
                                           0,    0,   9,          /* sender and wall-clock time */
                                           2,    7,   0, 0x2c, 1, /* 7 and 300 ms */
                                           0xff, 0xff};           /* of a later version */
    network_init(&network, 2, 19);
    start_all();
    assert_int_equal(selkie_add_broadcast(network.members[1].node->engine, marker, sizeof marker, 0), 1);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(delays_of(0), 2);
    assert_int_equal(histogram_of(0).sum_us, SELKIE_MS(307));
}

static bool expect_member(struct network *where, struct datagram *datagram) {
    assert_in_range(datagram->to.ip[15], 1, where->count);
    return true;
}

/* Rules: P32.35, P32.37 */
NETWORK_TEST(a_forged_marker_reaches_no_stranger_and_does_not_end_the_measuring) {
    unsigned char bytes[EVENT_MAX];
    struct selkie_inet stranger = network_address("10.0.0.99:7946");
    form(3, 15);
    memset(bytes, 0xff, sizeof bytes); /* 255 delays of a minute */
    selkie_inet_set_generation(&stranger, CODEC_GENERATION_MAX);
    event_head_put(&(struct selkie_writer){bytes, sizeof bytes, false}, EVENT_KIND_MARKER, 1, &stranger);
    network.on_datagram = expect_member;
    assert_int_equal(selkie_add_broadcast(network.members[1].node->engine, bytes, 600, 0), 1);
    network_run(&network, 4 * MINUTE);
    assert_int_equal(histogram_of(0).counts[SELKIE_PROPAGATION_BUCKETS - 1], DELAYS_MAX);
    assert_int_equal(learned_in(0, 2), 2 * 2);
}
