/* Events: every member gets each one once. SELKIE_EVENTS=100000, SELKIE_EVENTS_MEMBERS=1000 and
 * SELKIE_EVENTS_A_SECOND=100 measure others. */
#include "node/fixture.h"

#include "node/core/state.h"
#include "node/transport/envelope.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static int send_number(unsigned member, uint32_t number) {
    return selkie_node_send_event(network.members[member].node, "number", &number, sizeof number);
}

static void form(unsigned count, uint64_t seed) {
    network_init(&network, count, seed);
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(30)) <= SELKIE_S(30));
    network_run(&network, SELKIE_S(2));
}

/* ---- Counting deliveries ---- */

static unsigned char *counts; /* how often each member got each event */
static uint32_t event_count;
static uint64_t late, slowest_us, *sent_at;

static void count_event(struct member *member, const struct selkie_node_event *event) {
    uint32_t number;
    assert_string_equal(event->name, "number");
    assert_int_equal(event->payload_size, sizeof number);
    memcpy(&number, event->payload, sizeof number);
    assert_true(number < event_count);
    counts[(size_t)(member - network.members) * event_count + number]++;
    uint64_t took_us = network.now - sent_at[number];
    slowest_us = took_us > slowest_us ? took_us : slowest_us;
    late += took_us > SELKIE_S(1) ? 1 : 0;
}

/* Sends events from random members, `rate` per second. Returns the number of missing and duplicate deliveries. */
static uint64_t send_many(uint32_t events, unsigned rate, uint64_t *wrong_twice) {
    uint64_t missed = 0;
    event_count = events;
    counts = calloc(network.count, events);
    sent_at = calloc(events, sizeof *sent_at);
    assert_true(counts != NULL && sent_at != NULL);
    network.on_event = count_event;
    for (uint32_t i = 0; i < events; i++) {
        sent_at[i] = network.now;
        assert_int_equal(send_number((unsigned)((i * UINT64_C(2654435761) >> 7) % network.count), i), 0);
        network_run(&network, SELKIE_S(1) / rate);
    }
    network_run(&network, SELKIE_S(30));
    for (size_t i = 0; i < (size_t)network.count * events; i++) {
        missed += counts[i] == 0 ? 1 : 0;
        *wrong_twice += counts[i] > 1 ? 1 : 0;
    }
    free(counts);
    free(sent_at);
    return missed;
}

static unsigned long number_from(const char *variable, unsigned long otherwise) {
    const char *text = getenv(variable);
    return text != NULL ? strtoul(text, NULL, 10) : otherwise;
}

/* Rules: P32.1 */
NETWORK_TEST(every_member_gets_each_event_once) {
    static const unsigned sizes[] = {2, 5, 40};
    unsigned given = (unsigned)number_from("SELKIE_EVENTS_MEMBERS", 0);
    uint32_t events = (uint32_t)number_from("SELKIE_EVENTS", 400);
    unsigned rate = (unsigned)number_from("SELKIE_EVENTS_A_SECOND", 20);
    for (unsigned i = 0; i < (given != 0 ? 1 : 3); i++) {
        for (unsigned loss = 0; loss <= 5; loss += 5) {
            uint64_t twice = 0;
            form(given != 0 ? given : sizes[i], 1);
            network.loss_percent = loss;
            late = slowest_us = 0;
            uint64_t missed = send_many(events, rate, &twice);
            print_message(
                "%u members, %u %% loss: %llu of %u events missed by a member, %llu told twice; %llu came after "
                "more than a second, the slowest after %llu ms\n",
                network.count, loss, (unsigned long long)missed, events, (unsigned long long)twice,
                (unsigned long long)late, (unsigned long long)(slowest_us / 1000));
            assert_int_equal(missed, 0);
            assert_int_equal(twice, 0);
            network_free(&network);
        }
    }
}

/* ---- New members ---- */

static void run_events(unsigned member, uint32_t from, uint32_t to) {
    for (uint32_t i = from; i < to; i++) {
        assert_int_equal(send_number(member, i), 0);
        network_run(&network, SELKIE_MS(20));
    }
}

/* Rules: P32.23, P32.24 */
NETWORK_TEST(a_new_member_gets_old_events_only_if_it_asks) {
    form(6, 2);
    for (unsigned i = 3; i < 6; i++) {
        network_crash(&network, i);
    }
    network_run(&network, SELKIE_S(60));
    run_events(0, 0, 100);
    for (unsigned i = 3; i < 6; i++) {
        network.members[i].snapshot_size = 0;
    }
    network.members[3].events = network.members[4].events = network.members[5].events = 0;
    network_start(&network, 3, "10.0.0.1");
    network.options.replay_events = true;
    network_start(&network, 4, "10.0.0.1");
    network.options.replay_events = false;
    network_run(&network, SELKIE_S(20));
    assert_int_equal(network.members[3].events, 0);
    assert_int_equal(network.members[4].events, 100);
    run_events(1, 100, 110);
    network_start(&network, 5, "10.0.0.1,10.0.0.4"); /* the latest events are recent */
    network_run(&network, SELKIE_S(20));
    assert_int_equal(network.members[2].events, 110);
    assert_int_equal(network.members[3].events, 10);
    assert_int_equal(network.members[4].events, 110);
    assert_int_equal(network.members[5].events, 0);
}

/* Most members that a new member can ask are just as new. */
/* Rules: P32.23 */
NETWORK_TEST(many_new_members_get_no_old_events) {
    for (uint64_t seed = 0; seed < 100; seed++) {
        network_init(&network, 12, seed);
        network.loss_percent = 5;
        for (unsigned i = 0; i < 4; i++) {
            network_start(&network, i, "10.0.0.1");
        }
        network_run(&network, SELKIE_S(10));
        run_events(0, 0, 10);
        network_run(&network, SELKIE_S(1));
        for (unsigned i = 4; i < 12; i++) {
            network_start(&network, i, "10.0.0.1");
        }
        network_run(&network, SELKIE_S(4));
        run_events((unsigned)seed % 12, 10, 11);
        network_run(&network, SELKIE_S(20));
        for (unsigned i = 0; i < 12; i++) {
            assert_int_equal(network.members[i].events, i < 4 ? 11 : 1);
        }
        network_free(&network);
    }
}

NETWORK_TEST(events_of_a_lone_member_do_not_reach_a_later_member) {
    network_init(&network, 2, 3);
    network_start(&network, 0, "");
    network_run(&network, SELKIE_S(5));
    run_events(0, 0, 10);
    assert_int_equal(network.members[0].events, 10);
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(40));
    assert_int_equal(network.members[1].events, 0);
    assert_int_equal(send_number(1, 1), 0);
    network_run(&network, SELKIE_MS(100));
    assert_int_equal(network.members[0].events, 11);
    assert_int_equal(network.members[1].events, 1);
}

/* Rules: P32.23 */
NETWORK_TEST(a_first_member_that_restarts_without_seeds_or_snapshot_gets_only_new_events) {
    for (uint64_t seed = 0; seed < 40; seed++) {
        network_init(&network, 2 + (unsigned)seed % 3, seed);
        network.loss_percent = 5;
        for (unsigned i = 0; i < network.count; i++) {
            network_start(&network, i, i == 0 ? "" : "10.0.0.1");
        }
        network_run(&network, SELKIE_S(5));
        run_events(1, 0, 2);
        network_run(&network, SELKIE_S(2));
        assert_int_equal(network.members[0].events, 2);
        network_crash(&network, 0);
        network_run(&network, SELKIE_S(seed % 10)); /* the others notice only the longer absences */
        network.members[0].snapshot_size = 0;
        network.members[0].events = 0;
        network_start(&network, 0, "");
        assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
        network_run(&network, SELKIE_S(3));
        run_events(1, 2, 3);
        network_run(&network, SELKIE_S(20));
        assert_int_equal(network.members[0].events, 1);
        network_free(&network);
    }
}

enum { FIRST, NEWCOMER, OLDER, OTHER_OLDER };

static void start_dated(unsigned member, const char *seeds) {
    network_date(&network, member);
    network_start(&network, member, seeds);
}

/* The first member handles two events, and restarts without its snapshot. For now, it reaches only a newcomer. */
static void restart_first_beside_newcomer(uint64_t seed) {
    network_init(&network, OTHER_OLDER + 1, seed);
    start_dated(FIRST, "");
    start_dated(OLDER, "10.0.0.1");
    start_dated(OTHER_OLDER, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    run_events(OLDER, 0, 2);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(network.members[FIRST].events, 2);
    network_crash(&network, FIRST);
    network.members[FIRST].snapshot_size = 0;
    network.members[FIRST].events = 0;
    network.partition = OLDER;
    start_dated(FIRST, "");
    start_dated(NEWCOMER, "10.0.0.1");
}

/* Rules: P32.23 */
NETWORK_TEST(a_first_member_gets_no_old_events_if_a_newcomer_meets_it_before_the_older_members) {
    for (uint64_t seed = 0; seed < 60; seed++) {
        restart_first_beside_newcomer(seed);
        network.loss_percent = seed % 2 == 0 ? 0 : 10;
        network_run(&network, SELKIE_MS(seed * seed)); /* from the same moment to some seconds earlier */
        network.partition = 0;
        assert_true(network_until_agreed(&network, SELKIE_S(60)) <= SELKIE_S(60));
        network_run(&network, SELKIE_S(3));
        run_events(OLDER, 2, 3);
        run_events(NEWCOMER, 3, 4);
        network_run(&network, SELKIE_S(20));
        assert_int_equal(network.members[FIRST].events, 2);
        network_free(&network);
    }
}

/* Rules: P32.23 */
NETWORK_TEST(an_older_member_that_does_not_answer_holds_the_events_of_a_first_member_for_two_seconds) {
    restart_first_beside_newcomer(1);
    network_crash(&network, OTHER_OLDER);
    network_run(&network, SELKIE_S(1));
    network.partition = 0;
    for (unsigned step = 0; network_status(&network, FIRST, OLDER) != SELKIE_MEMBER_ALIVE; step++) {
        assert_true(step < 300000);
        network_run(&network, SELKIE_MS(1) / 10);
    }
    network_crash(&network, OLDER);
    assert_int_equal(send_number(FIRST, 2), 0);
    network_run(&network, SELKIE_S(2) + 3 * EVENTS_ASK_INTERVAL); /* and the clock check */
    assert_int_equal(network.members[FIRST].events, 1);
}

/* The members start before their seed, so they are older than the founder. */
/* Rules: P32.23 */
NETWORK_TEST(a_first_member_gets_the_events_of_older_members_that_have_waited_for_it) {
    for (uint64_t seed = 0; seed < 40; seed++) {
        network_init(&network, 6, seed);
        for (unsigned i = 1; i < network.count; i++) {
            start_dated(i, "10.0.0.1");
            assert_int_equal(send_number(i, i), 0); /* it waits for the join */
            network_run(&network, SELKIE_MS(50));
        }
        start_dated(FIRST, "");
        network_run(&network, SELKIE_S(20));
        assert_int_equal(network.members[FIRST].events, network.count - 1);
        network_free(&network);
    }
}

/* Rules: P32.9, P32.23 */
NETWORK_TEST(asking_for_the_base_does_not_delay_the_next_event_of_a_first_member) {
    for (uint64_t seed = 0; seed < 20; seed++) {
        network_init(&network, 2, seed);
        network_start(&network, 0, "");
        network_run(&network, SELKIE_S(1));
        network_start(&network, 1, "10.0.0.1");
        while (!network.members[0].node->events.knows_clock || !network.members[1].node->events.knows_clock) {
            network_run(&network, SELKIE_MS(1));
        }
        assert_int_equal(send_number(0, 0), 0);
        network_run(&network, EVENTS_ASK_INTERVAL / 4); /* enough for the round trip of the clock check */
        assert_int_equal(network.members[0].events, 1);
        network_free(&network);
    }
}

/* Rules: P32.24, P33.7 */
NETWORK_TEST(a_restarted_member_gets_what_it_missed_if_it_asks) {
    form(4, 4);
    network.options.replay_events = true;
    run_events(0, 0, 50);
    network_run(&network, SELKIE_S(15)); /* the snapshot is stored */
    network_crash(&network, 3);
    run_events(0, 50, 80);
    network.members[3].events = 0;
    network_start(&network, 3, "");
    network_run(&network, SELKIE_S(20));
    assert_int_equal(network.members[3].events, 30);
}

/* After thousands of events, a clock that starts at zero would make all events of the new member look old. */
NETWORK_TEST(events_of_a_new_member_are_delivered_at_once) {
    form(4, 5);
    network_crash(&network, 3);
    network.members[3].snapshot_size = 0;
    for (uint32_t i = 0; i < 2 * EVENTS_MAX; i++) {
        assert_int_equal(send_number(0, i), 0);
        network_run(&network, SELKIE_MS(6));
    }
    network_run(&network, SELKIE_S(1));
    assert_int_equal(network.members[1].events, 2 * EVENTS_MAX);
    network_start(&network, 3, "10.0.0.1");
    while (selkie_active_count(selkie_node_engine(network.members[3].node)) == 0) {
        network_run(&network, SELKIE_MS(1));
    }
    assert_int_equal(send_number(3, 0), 0);
    network_run(&network, SELKIE_S(2));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(network.members[i].events, 2 * EVENTS_MAX + 1);
    }
    assert_int_equal(network.members[3].events, 1);
}

/* Rules: P32.22 */
NETWORK_TEST(both_sides_exchange_events_after_a_partition_heals) {
    form(10, 6);
    network.partition = 4;
    network_run(&network, SELKIE_S(60));
    run_events(0, 0, 20);
    run_events(9, 20, 70);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network.members[1].events, 20);
    assert_int_equal(network.members[8].events, 50);
    network.partition = 0;
    network_run(&network, SELKIE_S(200));
    for (unsigned i = 0; i < 10; i++) {
        assert_int_equal(network.members[i].events, 70);
    }
}

/* ---- Order ---- */

static uint64_t last_time[3];
static unsigned answers;

static void answer_event(struct member *member, const struct selkie_node_event *event) {
    uint64_t *last = &last_time[member - network.members];
    uint32_t number;
    assert_true(event->time > *last);
    *last = event->time;
    memcpy(&number, event->payload, sizeof number);
    if (member == &network.members[number % 3] && answers < 300) {
        answers++;
        assert_int_equal(selkie_node_send_event(member->node, "number", &(uint32_t){number + 1}, sizeof number), 0);
    }
}

/* Rules: P32.17 */
NETWORK_TEST(an_event_comes_after_those_that_its_sender_knew) {
    form(3, 7);
    network.loss_percent = 20;
    network.on_event = answer_event;
    answers = 0;
    memset(last_time, 0, sizeof last_time);
    assert_int_equal(send_number(0, 1), 0);
    network_run(&network, SELKIE_S(120));
    assert_int_equal(answers, 300);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(network.members[i].events, 301);
    }
}

/* ---- Bounds ---- */

static size_t allocated;

static void *resize(void *ctx, void *memory, size_t old_size, size_t new_size) {
    (void)ctx;
    allocated += new_size - old_size;
    if (new_size == 0) {
        free(memory);
        return NULL;
    }
    return realloc(memory, new_size);
}

NETWORK_TEST(a_flood_is_refused_and_takes_bounded_memory) {
    static const struct selkie_allocator allocator = {.struct_size = sizeof allocator, .resize = resize};
    static const char payload[1000];
    network_init(&network, 3, 8);
    network.options.allocator = &allocator;
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    size_t before = allocated, most = 0;
    unsigned sent = 0, refused = 0;
    for (unsigned i = 0; i < 20000; i++) {
        int error = selkie_node_send_event(network.members[0].node, "flood", payload, i % 2 == 0 ? 0 : sizeof payload);
        assert_true(error == 0 || error == SELKIE_NODE_E_BUSY);
        sent += error == 0 ? 1 : 0;
        refused += error == 0 ? 0 : 1;
        network_run(&network, SELKIE_MS(1));
        most = allocated > most ? allocated : most;
    }
    network_run(&network, SELKIE_S(60));
    assert_true(sent > 1000 && refused > 1000);
    assert_in_range(most - before, EVENTS_BYTES, 3 * 4 * EVENTS_BYTES);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(network.members[i].events, sent);
    }
    network_free(&network);
    assert_int_equal(allocated, 0);
}

/* Rules: P32.5 */
NETWORK_TEST(name_and_payload_are_checked) {
    static const char payload[1025];
    form(2, 9);
    selkie_node *node = network.members[0].node;
    assert_int_equal(selkie_node_send_event(node, "", "", 0), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_send_event(node, "a\nb", "", 0), SELKIE_NODE_E_INVALID);
    assert_int_equal(selkie_node_send_event(node, "a", payload, 1024), SELKIE_NODE_E_EVENT_TOO_LARGE);
    assert_int_equal(selkie_node_send_event(node, "a", payload, 1023), 0);
    assert_int_equal(selkie_node_send_event(node, "$(ls) \"\\'", NULL, 0), 0);
    network_run(&network, SELKIE_S(1));
    assert_int_equal(network.members[1].events, 2);
    assert_int_equal(selkie_node_leave(node, SELKIE_S(1)), 0);
    assert_int_equal(selkie_node_send_event(node, "a", "", 0), SELKIE_NODE_E_LEAVING);
}

/* ---- Malformed packets ---- */

static bool damage(struct network *where, struct datagram *datagram) {
    uint8_t kind = datagram->bytes[SELKIE_CLUSTER_PREFIX];
    uint64_t random = where->random = where->random * UINT64_C(6364136223846793005) + 1442695040888963407;
    if ((kind >= PAYLOAD_KNOWN || kind == SELKIE_BROADCAST) && random >> 62 == 0) {
        size_t place = (random >> 8) % (datagram->size - SELKIE_CLUSTER_PREFIX - 1) + SELKIE_CLUSTER_PREFIX + 1;
        datagram->bytes[place] ^= (unsigned char)(random >> 32 | 1);
        datagram->size = (random >> 50) % 3 == 0 ? place : datagram->size;
    }
    return true;
}

NETWORK_TEST(corrupt_packets_do_no_harm) {
    form(5, 11);
    /* P32.16: a clock may jump once in 10 minutes. Members that jumped to different corrupt times would ignore each
     * other's events for that long, so all have used up their jump. */
    for (unsigned i = 0; i < 5; i++) {
        node_of(i)->events.leapt_at = network.now;
    }
    network.on_datagram = damage;
    for (uint32_t i = 0; i < 2000; i++) {
        (void)send_number(i % 5, i);
        network_run(&network, SELKIE_MS(20));
    }
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(30));
    for (unsigned i = 0; i < 5; i++) {
        assert_true(network.members[i].events >= 2000);
    }
}
