/* Signed events and queries: who may send them, and what a hostile member cannot do to those of others. */
#include "node/signers.h"

#include "node/core/codec.h"
#include "node/core/state.h"
#include "node/queries/answers.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"
#include "selkie/data_hooks.h"

enum { MEMBERS = 5, HOSTILE = 4, RELAY = 3 };

static struct seen {
    char name[65]; /* the certified name of the latest event or query; "-": none */
    char payload[16];
    unsigned queries, answers;
    uint64_t query;
} seen[MEMBERS];

static struct seen *note(const struct member *member, const char *certified_name, const char *payload) {
    struct seen *own = &seen[member - network.members];
    snprintf(own->name, sizeof own->name, "%s", certified_name != NULL ? certified_name : "-");
    snprintf(own->payload, sizeof own->payload, "%s", payload);
    return own;
}

static void note_event(struct member *member, const struct selkie_node_event *event) {
    note(member, event->certified_name, event->payload);
}

static void note_query(struct member *member, const struct selkie_node_incoming_query *query) {
    struct seen *own = note(member, query->certified_name, query->payload);
    own->queries++;
    own->query = query->query;
}

static void note_reply(struct member *member, const struct selkie_node_reply *reply) {
    seen[member - network.members].answers += reply->kind == SELKIE_REPLY_ANSWER;
}

static void init(bool has_key, const char *hostile_rights) {
    memset(seen, 0, sizeof seen);
    signers_init(MEMBERS, 1, has_key);
    signers_issue(HOSTILE, 0, hostile_rights);
    network.on_event = note_event;
    network.on_question = note_query;
    network.on_reply = note_reply;
}

static void form(const char *hostile_rights) {
    init(false, hostile_rights);
    signers_start();
}

static int send_event(unsigned member, const char *name) {
    return selkie_node_send_event(node_of(member), name, "now", 3);
}

static int send_query(unsigned member, const char *name) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = name};
    uint64_t number;
    return selkie_node_send_query(node_of(member), &query, &number);
}

static bool all_have(unsigned events) {
    for (unsigned i = 0; i < HOSTILE; i++) {
        if (network.members[i].events != events) {
            return false;
        }
    }
    return true;
}

struct crafted {
    unsigned char bytes[EVENT_MAX];
    size_t size;
};

/* Signs an event that names the address of `sender`, without any check. A query has the ID field `id`. */
static struct crafted craft(unsigned signer, unsigned sender, uint8_t kind, const char *name, uint64_t time,
                            uint64_t id) {
    unsigned char text[100];
    struct selkie_writer writer = {text, sizeof text, false};
    struct crafted event;
    query_text_put(&writer, &(struct query_text){name, "", "", id, 3600000, "", 0});
    struct event_header head = {.kind = kind,
                                .time = time,
                                .sender = *node_self(node_of(sender)),
                                .text = text,
                                .text_size = sizeof text - writer.left};
    event.size = event_encode(node_of(signer), event.bytes, &head);
    return event;
}

static void send_payload(unsigned from, unsigned to, const unsigned char *payload, size_t size) {
    envelope_send(node_of(from), &network.members[to].address, payload, size);
    selkie_node_wake(node_of(from));
    network_run(&network, SELKIE_MS(20));
}

static void relay(unsigned from, unsigned to, const struct crafted *event) {
    unsigned char payload[PAYLOAD_MAX];
    struct selkie_writer writer = {payload, sizeof payload, false};
    selkie_put_u8(&writer, PAYLOAD_EVENTS);
    selkie_put_u16(&writer, (uint16_t)event->size);
    selkie_put(&writer, event->bytes, event->size);
    send_payload(from, to, payload, sizeof payload - writer.left);
}

static void send_known(unsigned to, uint64_t clock, uint64_t base) {
    unsigned char payload[2 + 3 * 8] = {PAYLOAD_KNOWN, 1};
    struct selkie_writer writer = {payload + 2, sizeof payload - 2, false};
    selkie_put_u64(&writer, clock);
    selkie_put_u64(&writer, base);
    send_payload(HOSTILE, to, payload, sizeof payload);
}

/* Rules: P42.7, P42.10 */
NETWORK_TEST(events_and_queries_arrive_with_the_certified_name) {
    init(false, "none");
    snprintf(network.members[1].credential, sizeof network.members[1].credential, "%s",
             authority_credential(0, "*.web", "event:deploy-*", 1));
    network.options.name = "a.web";
    network_start(&network, 1, "10.0.0.1");
    signers_start();
    assert_int_equal(send_event(1, "deploy-2"), 0);
    RUN_UNTIL(all_have(1), SELKIE_S(1));
    assert_string_equal(seen[0].name, "a.web");
    assert_string_equal(seen[1].name, "a.web");
    assert_string_equal(seen[0].payload, "now");
    assert_int_equal(send_query(2, "load"), 0);
    RUN_UNTIL(seen[HOSTILE].queries == 1, SELKIE_S(1));
    assert_string_equal(seen[HOSTILE].name, "m2");
    assert_int_equal(selkie_node_answer(node_of(HOSTILE), seen[HOSTILE].query, "1", 1), 0);
    RUN_UNTIL(seen[2].answers == 1, SELKIE_S(1));

    const struct crafted as_other = craft(1, 2, EVENT_KIND_PLAIN, "deploy-3", 3, 0);
    relay(1, 0, &as_other);
    assert_string_equal(seen[0].name, "*.web");

    static const char large[1024];
    assert_int_equal(selkie_node_send_event(node_of(0), "e", large, 900), SELKIE_NODE_E_EVENT_TOO_LARGE);
    assert_int_equal(selkie_node_send_event(node_of(0), "e", large, 820), 0);
}

/* Rules: P42.9 */
NETWORK_TEST(calls_name_the_missing_right) {
    form("event:deploy");
    assert_int_equal(send_event(HOSTILE, "reboot"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(HOSTILE)), "event:reboot");
    assert_int_equal(send_query(HOSTILE, "selkie:reach"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(HOSTILE)), "operate");
    assert_int_equal(send_query(HOSTILE, "selkie:keys"), SELKIE_NODE_E_NOT_ALLOWED);
    assert_string_equal(selkie_node_missing_right(node_of(HOSTILE)), "event:selkie:keys");
    assert_int_equal(send_query(0, "selkie:keys"), SELKIE_NODE_E_INVALID);
    signers_revoke(HOSTILE, HOSTILE);
    assert_int_equal(send_event(HOSTILE, "deploy"), SELKIE_NODE_E_REVOKED);
    assert_int_equal(send_query(HOSTILE, "selkie:version"), SELKIE_NODE_E_REVOKED);
}

NETWORK_TEST(a_member_without_rights_takes_part_in_markers_repair_and_read_only_queries) {
    init(false, "none");
    network.options.propagation_every_us = SELKIE_S(1);
    network_start(&network, HOSTILE, "10.0.0.1");
    network.options.propagation_every_us = 0;
    signers_start();
    RUN_UNTIL(node_of(0)->propagation.histogram.latest_count > 0, SELKIE_S(10));
    assert_int_equal(send_query(HOSTILE, "selkie:version"), 0);
    RUN_UNTIL(seen[HOSTILE].answers == MEMBERS, SELKIE_S(2));
    const struct crafted event = craft(0, 0, EVENT_KIND_PLAIN, "deploy", 9, 0);
    relay(0, HOSTILE, &event); /* repair does not gossip what it gets */
    RUN_UNTIL(all_have(1), SELKIE_S(20));
}

/* Rules: P42.9 */
NETWORK_TEST(what_is_not_allowed_is_refused_whoever_relays_it) {
    form("event:deploy");
    signers_disable_own_checks(HOSTILE);
    assert_int_equal(send_event(HOSTILE, "reboot"), 0);
    assert_int_equal(send_query(HOSTILE, "load"), 0);
    assert_int_equal(send_query(HOSTILE, "selkie:reach"), 0);
    const struct crafted refused[] = {craft(HOSTILE, 1, EVENT_KIND_PLAIN, "reboot", 1, 0),
                                      craft(HOSTILE, 1, EVENT_KIND_PLAIN, "selkie:version", 1, 0),
                                      craft(1, 1, EVENT_KIND_QUERY, "selkie:keys", 1, 0)};
    for (unsigned i = 0; i < sizeof refused / sizeof *refused; i++) {
        relay(RELAY, 0, &refused[i]);
    }
    network_run(&network, SELKIE_S(3));
    for (unsigned i = 0; i < HOSTILE; i++) {
        assert_int_equal(node_of(i)->events.log.count, 0);
    }
    assert_true(network_logged(&network, 0, "m4 lacks the right event:reboot") > 0);
}

/* During a move to credentials, the sender still has the shared key. Rules: P42.9 */
NETWORK_TEST(a_strict_member_ignores_a_permitted_key_query_and_accuses_nobody) {
    form("none");
    const struct crafted query = craft(1, 1, EVENT_KIND_QUERY, "selkie:keys", 1, 0);
    struct selkie_node_stats stats;
    relay(RELAY, 0, &query);
    network_run(&network, SELKIE_S(1));
    selkie_node_get_stats(node_of(0), &stats);
    assert_int_equal(node_of(0)->events.log.count, 0);
    assert_int_equal(stats.refused_not_allowed, 0);
}

/* Rules: P42.8 */
NETWORK_TEST(a_changed_or_unsigned_copy_neither_counts_nor_displaces_the_event) {
    form("none");
    const struct crafted event = craft(1, 1, EVENT_KIND_PLAIN, "deploy", 1, 0);
    for (size_t i = 0; i < event.size; i++) {
        struct crafted changed = event;
        changed.bytes[i] ^= i == 0 ? 2 : 1;
        relay(HOSTILE, 0, &changed);
    }
    struct crafted plain;
    struct selkie_writer writer = {plain.bytes, sizeof plain.bytes, false};
    event_head_put(&writer, EVENT_KIND_PLAIN, 1, node_self(node_of(1)));
    selkie_put(&writer, "deploy", 7);
    plain.size = sizeof plain.bytes - writer.left;
    relay(HOSTILE, 0, &plain);
    assert_int_equal(node_of(0)->events.log.count, 0);

    const struct crafted same_header = craft(HOSTILE, 1, EVENT_KIND_EMPTY, "", 1, 0);
    relay(HOSTILE, 0, &same_header);
    relay(HOSTILE, 0, &event);
    relay(HOSTILE, 0, &event);
    assert_int_equal(network.members[0].events, 1);
}

/* Rules: P42.11 */
NETWORK_TEST(the_undelivered_events_of_a_revoked_member_are_dropped) {
    form("all");
    assert_int_equal(send_query(HOSTILE, "load"), 0);
    RUN_UNTIL(seen[0].queries == 1, SELKIE_S(1));
    const struct crafted after_gap = craft(HOSTILE, HOSTILE, EVENT_KIND_PLAIN, "deploy", 9, 0);
    const struct crafted later = craft(HOSTILE, HOSTILE, EVENT_KIND_PLAIN, "deploy", 2, 0);
    relay(HOSTILE, 0, &after_gap);
    assert_int_equal(node_of(0)->events.log.undelivered, 1);
    signers_revoke(0, HOSTILE);
    relay(RELAY, 0, &later);
    assert_int_equal(selkie_node_answer(node_of(0), seen[0].query, "1", 1), SELKIE_NODE_E_UNKNOWN_QUERY);
    network_run(&network, SELKIE_S(5));
    assert_true(all_have(0));
}

NETWORK_TEST(the_open_queries_of_a_removed_authority_are_dropped) {
    form("all");
    assert_int_equal(send_query(HOSTILE, "load"), 0);
    RUN_UNTIL(seen[0].queries == 1, SELKIE_S(1));
    assert_int_equal(selkie_node_set_credential(node_of(0), authority_credential(1, "m0", "all", 1)), 0);
    assert_int_equal(selkie_node_answer(node_of(0), seen[0].query, "1", 1), SELKIE_NODE_E_UNKNOWN_QUERY);
}

/* Rules: P42.10 */
NETWORK_TEST(nobody_can_take_the_id_of_a_query_or_direct_its_answers_elsewhere) {
    form("event:load");
    assert_int_equal(send_query(1, "load"), 0);
    RUN_UNTIL(seen[0].queries == 1, SELKIE_S(1));
    const uint64_t id = seen[0].query;
    const struct event *logged = node_of(0)->events.log.events[0];
    struct event_header head;
    struct query_header fields;
    assert_true(event_head_read(logged->bytes, logged->size, &head));
    assert_true(event_head_read_query(head.text, head.text_size, &fields));
    const struct crafted copy = craft(HOSTILE, 2, EVENT_KIND_QUERY, "load", 2, fields.id);
    relay(HOSTILE, 0, &copy);
    assert_true(seen[0].queries == 2 && seen[0].query != id);
    assert_int_equal(selkie_node_answer(node_of(0), seen[0].query, "2", 1), 0);
    assert_int_equal(selkie_node_answer(node_of(0), id, "1", 1), 0);
    network_run(&network, SELKIE_S(1));
    assert_int_equal(seen[1].answers, 1);
    assert_int_equal(node_of(2)->messages.last_id, 0);

    unsigned char answer[64] = {PAYLOAD_ANSWER};
    struct selkie_writer writer = {answer + 2, sizeof answer - 2, false};
    selkie_put_u64(&writer, id);
    codec_put_identity(&writer, node_self(node_of(2)));
    send_payload(HOSTILE, 1, answer, sizeof answer);
    assert_int_equal(seen[1].answers, 1);
    send_payload(2, 1, answer, sizeof answer);
    assert_int_equal(seen[1].answers, 2);
}

/* Rules: P42.12 */
NETWORK_TEST(a_member_without_event_rights_fills_neither_the_log_nor_the_table_of_queries) {
    init(false, "none");
    signers_issue(RELAY, 0, "none");
    signers_start();
    for (unsigned i = 1; i <= 600; i++) {
        const struct crafted query = craft(HOSTILE, 2, EVENT_KIND_QUERY, "selkie:version", i, i);
        struct event_header head;
        assert_true(event_head_read(query.bytes, query.size, &head));
        events_receive(node_of(0), &head, query.bytes, query.size);
    }
    selkie_node_wake(node_of(0));
    assert_in_range(node_of(0)->events.log.bytes, EVENTS_BYTES / 8, EVENTS_BYTES / 8 + 400);
    const struct crafted of_second_name = craft(RELAY, 2, EVENT_KIND_QUERY, "selkie:version", 601, 1);
    relay(RELAY, 0, &of_second_name);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(node_of(0)->queries.incoming_count, INCOMING_QUERIES_MAX / 2);
    assert_int_equal(send_query(1, "load"), 0);
    RUN_UNTIL(seen[0].queries == 1, SELKIE_S(1));
}

/* Rules: P42.13 */
NETWORK_TEST(earlier_events_that_keep_coming_hold_back_neither_delivery_nor_eviction) {
    form("none");
    const struct crafted event = craft(1, 1, EVENT_KIND_PLAIN, "deploy", 1000, 0);
    relay(1, 0, &event);
    for (unsigned i = 1; i <= 42; i++) {
        const struct crafted earlier = craft(HOSTILE, HOSTILE, EVENT_KIND_EMPTY, "", 1000 - 2 * i, 0);
        relay(HOSTILE, 0, &earlier);
        network_run(&network, SELKIE_MS(500));
        assert_int_equal(network.members[0].events, i >= 2);
    }
    assert_true(event_log_make_space(node_of(0), EVENTS_MAX - 39, 0, EVENT_RETENTION)); /* all but those of 20 s */
}

/* Rules: P42.14 */
NETWORK_TEST(a_hostile_clock_blocks_nobody) {
    form("event:other");
    for (unsigned i = 0; i < HOSTILE; i++) {
        send_known(i, UINT64_C(1) << (i == 1 ? 47 : 21), 0);
        send_known(i, UINT64_MAX, 0);
    }
    send_known(1, (UINT64_C(1) << 60) + node_date(node_of(1), network.now) * 1000, 0);
    assert_true(node_of(1)->events.clock > UINT64_C(1) << 60);
    assert_int_equal(send_event(1, "deploy"), 0);
    RUN_UNTIL(all_have(1), SELKIE_S(5));
    assert_int_equal(send_event(2, "deploy"), 0);
    RUN_UNTIL(all_have(2), SELKIE_S(5));
}

static void restart(unsigned member) {
    network_crash(&network, member);
    network_start(&network, member, "10.0.0.3");
    network_run(&network, SELKIE_S(10));
}

/* Member 1 has a wall clock that is decades ahead, so no other member can follow it to its ceiling. */
static void push_the_member_with_the_fastest_wall_clock(const char *its_rights) {
    init(false, "event:other");
    signers_issue(1, 0, its_rights);
    selkie_inet_set_generation(&network.members[1].address, UINT64_C(4102444800000));
    signers_start();
    const uint64_t ceiling = (UINT64_C(1) << 60) + node_date(node_of(1), network.now) * 1000;
    for (unsigned i = 0; i < 2; i++) {
        const struct crafted empty = craft(HOSTILE, HOSTILE, EVENT_KIND_EMPTY, "", i == 0 ? ceiling : UINT64_MAX, 0);
        relay(HOSTILE, 1, &empty);
    }
    assert_int_equal(node_of(1)->events.clock, ceiling);
    network_run(&network, SELKIE_S(2));
    signers_revoke(0, HOSTILE);
    network_crash(&network, HOSTILE);
    network_run(&network, SELKIE_S(10));
}

static void expect_events_and_answers_between_all(unsigned *events) {
    for (unsigned sender = 0; sender < HOSTILE; sender++) {
        const unsigned answers = seen[sender].answers;
        *events += send_event(sender, "deploy") == 0;
        assert_int_equal(send_query(sender, "selkie:version"), 0);
        RUN_UNTIL(all_have(*events) && seen[sender].answers == answers + HOSTILE, SELKIE_S(4));
    }
}

/* Rules: P42.14, P42.22 */
NETWORK_TEST(clocks_that_were_driven_apart_lose_no_event_after_restarts) {
    for (unsigned i = 0; i < 2; i++) {
        unsigned events = 0;
        push_the_member_with_the_fastest_wall_clock(i == 0 ? "all" : "none");
        expect_events_and_answers_between_all(&events);
        for (unsigned member = 0; member < 2; member++) {
            restart(member);
            network.members[member].events += events * (network.members[member].events == 0);
            assert_true(all_have(events)); /* none from before the restart has come again */
            expect_events_and_answers_between_all(&events);
        }
        network_free(&network);
    }
}

static void evict_all(void) {
    network_run(&network, EVENT_RETENTION + SELKIE_S(2));
    for (unsigned i = 0; i < HOSTILE; i++) {
        assert_true(event_log_make_space(node_of(i), EVENTS_MAX, 0, EVENT_RETENTION));
    }
}

/* Rules: P42.13, P42.22 */
NETWORK_TEST(evictions_lose_no_event_of_a_clock_that_is_behind_and_admit_no_replay) {
    unsigned events = 0;
    push_the_member_with_the_fastest_wall_clock("all");
    for (unsigned round = 0; round < 3; round++) {
        const struct crafted copy = craft(0, 0, EVENT_KIND_PLAIN, "deploy", node_of(0)->events.clock + 1, 0);
        expect_events_and_answers_between_all(&events);
        evict_all();
        for (unsigned i = 0; i < 2; i++) {
            relay(RELAY, 1 + i, &copy);
            relay(RELAY, 1 + i, &copy);
        }
        for (unsigned i = 0; i < HOSTILE; i++) { /* as if all names shared one watermark */
            memset(node_of(i)->events.log.signer_times, 0xff, sizeof node_of(i)->events.log.signer_times);
        }
        network_run(&network, SELKIE_S(2));
        assert_true(all_have(events));
    }
}

static void evict_and_replay(const struct crafted *event) {
    network_run(&network, EVENT_RETENTION + SELKIE_S(2));
    assert_true(event_log_make_space(node_of(0), EVENTS_MAX, 0, EVENT_RETENTION));
    relay(RELAY, 0, event);
    relay(RELAY, 0, event);
}

static struct crafted send_and_copy(unsigned sender) {
    const struct event_log *log = &node_of(sender)->events.log;
    const unsigned events = network.members[0].events;
    struct crafted sent;
    assert_int_equal(send_event(sender, "deploy"), 0);
    RUN_UNTIL(network.members[0].events > events, SELKIE_S(5));
    const struct event *event = LIST_BACK(&log->by_arrival, struct event, by_arrival);
    sent.size = event->size;
    memcpy(sent.bytes, event->bytes, event->size);
    return sent;
}

/* Rules: P42.22 */
NETWORK_TEST(an_event_that_was_evicted_while_its_sender_was_down_is_not_delivered_again) {
    form("none");
    memset(node_of(0)->events.log.signer_times, 0xff, sizeof node_of(0)->events.log.signer_times);
    const struct crafted event = send_and_copy(1); /* so member 0 has asked for the floor */
    network_run(&network, EVENT_RETENTION + SELKIE_S(2));
    assert_int_equal(selkie_declare_down(node_of(0)->engine, node_self(node_of(1))), 0);
    assert_true(event_log_make_space(node_of(0), EVENTS_MAX, 0, EVENT_RETENTION));
    RUN_UNTIL(network_status(&network, 0, 1) == SELKIE_MEMBER_ALIVE, SELKIE_S(30));
    network_run(&network, SELKIE_S(2));
    relay(RELAY, 0, &event);
    network_run(&network, SELKIE_S(2));
    assert_int_equal(network.members[0].events, 1);
}

/* Rules: P42.22 */
NETWORK_TEST(a_revoked_certificate_leaves_no_floor_to_its_successor) {
    for (unsigned is_evicted_first = 0; is_evicted_first < 2; is_evicted_first++) {
        form("none");
        const struct crafted stolen = craft(1, 1, EVENT_KIND_EMPTY, "", UINT64_MAX, 0);
        relay(RELAY, 0, &stolen);
        if (is_evicted_first) {
            evict_and_replay(&stolen);
        }
        assert_int_equal(selkie_node_set_credential(node_of(1), authority_credential(0, "m1", "all", 9)), 0);
        network_run(&network, SELKIE_S(2));
        signers_revoke(0, 1);
        evict_and_replay(&stolen);
        (void)send_and_copy(1);
        network_free(&network);
    }
}

static struct datagram delayed[64];
static unsigned delayed_count, delayed_from;

/* Both take the datagrams between the members 0 and 1, in one direction, off the network. */
static bool drop_datagram(struct network *where, struct datagram *datagram) {
    (void)where;
    return member_number(&datagram->from) != delayed_from || member_number(&datagram->to) != 1 - delayed_from;
}

static bool delay_datagram(struct network *where, struct datagram *datagram) {
    if (drop_datagram(where, datagram)) {
        return true;
    }
    assert_true(delayed_count < sizeof delayed / sizeof *delayed);
    delayed[delayed_count++] = *datagram;
    return false;
}

/* Member 1 sends an event, for which member 0 needs the floor. */
static void send_event_with_delays(unsigned from, uint64_t duration_us) {
    memset(node_of(0)->events.log.signer_times, 0xff, sizeof node_of(0)->events.log.signer_times);
    delayed_from = from;
    delayed_count = 0;
    network.on_datagram = delay_datagram;
    assert_int_equal(send_event(1, "deploy"), 0);
    network_run(&network, duration_us);
    network.on_datagram = NULL;
    assert_int_equal(network.members[0].events, 0);
}

static void release_delayed(void) {
    for (const struct datagram *datagram = delayed; datagram < delayed + delayed_count; datagram++) {
        network_send(&network, &datagram->from, &datagram->to, datagram->bytes, datagram->size);
    }
    network_run(&network, SELKIE_MS(20));
}

/* Rules: P42.22 */
NETWORK_TEST(a_late_answer_about_a_floor_admits_no_replay) {
    for (unsigned is_young = 0; is_young < 2; is_young++) { /* a full reserve evicts young events */
        struct crafted copy;
        form("none");
        send_event_with_delays(1, SELKIE_MS(300));
        copy.size = node_of(1)->events.log.events[0]->size;
        memcpy(copy.bytes, node_of(1)->events.log.events[0]->bytes, copy.size);
        for (unsigned i = 0; i < 20; i++) {
            relay(RELAY, 0, &copy);
        }
        assert_int_equal(network.members[0].events, 1);
        network_run(&network, is_young ? 0 : EVENT_RETENTION + SELKIE_S(12));
        assert_true(event_log_make_space(node_of(0), EVENTS_MAX, 0, 0));
        network.members[1].paused_until = network.now + SELKIE_MS(200);
        signers_revoke(0, HOSTILE); /* so member 0 forgets the floor */
        relay(RELAY, 0, &copy);
        release_delayed();
        relay(RELAY, 0, &copy);
        network_run(&network, SELKIE_S(2));
        assert_int_equal(network.members[0].events, 1);
        network_free(&network);
    }
}

/* Rules: P32.1, P42.22. The sender counts the duration back from when it reads the Ask. */
NETWORK_TEST(a_late_ask_for_a_floor_loses_no_event) {
    form("none");
    send_event_with_delays(0, SELKIE_MS(100));
    network.on_datagram = drop_datagram;
    network_run(&network, network.now - node_of(0)->created_at + SELKIE_MS(200));
    network.on_datagram = NULL;
    release_delayed();
    RUN_UNTIL(network.members[0].events == 1, SELKIE_S(20));
}

/* Rules: P32.23, P42.22 */
NETWORK_TEST(a_process_that_restarts_at_once_does_not_get_the_events_of_its_predecessor) {
    for (unsigned has_snapshot = 0; has_snapshot < 2; has_snapshot++) {
        form("none");
        const struct crafted event = send_and_copy(1);
        network.members[0].snapshot_size *= has_snapshot;
        network.options.name = "m0";
        network_crash(&network, 0);
        network_start(&network, 0, "10.0.0.3");
        for (unsigned i = 0; i < 40; i++) {
            relay(RELAY, 0, &event);
            network_run(&network, SELKIE_MS(200));
        }
        assert_int_equal(network.members[0].events, 1);
        (void)send_and_copy(1);
        assert_int_equal(network.members[0].events, 2);
        network_free(&network);
    }
}

/* Makes member 0 wait for its base again, as when it has just joined. */
static void rejoin(void) {
    node_of(0)->events.knows_clock = false;
    node_of(0)->events.joined_at = network.now;
}

/* Rules: P42.15 */
NETWORK_TEST(a_joiner_prefers_the_base_of_a_member_with_an_event_right) {
    form("none");
    rejoin();
    send_known(0, 1000, 1000);
    assert_int_equal(node_of(0)->events.base, 0);
}

NETWORK_TEST(a_base_that_is_too_high_loses_no_event) {
    form("event:other");
    rejoin();
    send_known(0, 1000, UINT64_MAX);
    assert_int_equal(node_of(0)->events.base, 1000);
    assert_int_equal(send_event(1, "held"), 0);
    RUN_UNTIL(node_of(1)->events.clock == 1000, SELKIE_S(10));
    assert_int_equal(send_event(1, "deploy"), 0);
    RUN_UNTIL(network.members[0].events == 2, SELKIE_S(2));
}

/* Rules: P42.22 */
NETWORK_TEST(a_base_that_is_too_high_loses_no_event_of_a_sender_with_a_known_floor) {
    form("event:other");
    memset(node_of(0)->events.log.signer_times, 0xff, sizeof node_of(0)->events.log.signer_times);
    (void)send_and_copy(1); /* so member 0 has asked for the floor */
    memset(node_of(0)->events.log.signer_times, 0, sizeof node_of(0)->events.log.signer_times);
    network_run(&network, SELKIE_S(40));
    rejoin();
    const struct crafted event = craft(1, 1, EVENT_KIND_PLAIN, "deploy", 2, 0);
    relay(1, 0, &event);
    send_known(0, 1000, 1000);
    assert_int_equal(node_of(0)->events.base, 1000);
    RUN_UNTIL(network.members[0].events == 2, SELKIE_S(5));
}

NETWORK_TEST(members_of_a_migration_get_each_others_events) {
    init(true, "event:deploy");
    signers_issue(0, NO_CERTIFICATE, NULL);
    network.members[1].credential[0] = '\0'; /* it has been rolled back */
    signers_start();
    assert_int_equal(send_event(HOSTILE, "deploy"), 0);
    RUN_UNTIL(all_have(1), SELKIE_S(1));
    assert_string_equal(seen[0].name, "m4");
    assert_string_equal(seen[1].name, "-");
    assert_string_equal(seen[1].payload, "now");
    assert_int_equal(send_event(0, "reboot"), 0);
    RUN_UNTIL(all_have(2), SELKIE_S(1));
    assert_string_equal(seen[2].name, "-");
    assert_int_equal(send_query(0, "selkie:version"), 0);
    assert_int_equal(send_query(2, "selkie:version"), 0);
    RUN_UNTIL(seen[0].answers == MEMBERS && seen[2].answers == MEMBERS, SELKIE_S(2));
    assert_int_equal(send_query(2, "selkie:keys"), 0);
    RUN_UNTIL(seen[2].answers == 2 * MEMBERS, SELKIE_S(2));
}
