/* Replays: every datagram of a cluster is copied to all members, before and after the original arrives. The cluster
 * must behave as it does without the copies. */
#include "node/fixture.h"

#include "node/core/state.h"

#include <string.h>

#include "common/test.h"

enum { MEMBERS = 6, LATE = 5, LEAVER = 4, COPIES_MOST = 1000000, ANSWER = 900 };

static unsigned char keys[2][SELKIE_KEY_SIZE] = {{1}, {2}};

/* ---- Who copies ---- */

static enum source { FOREIGN, SENDER, ANOTHER } source; /* the address that copies seem to come from */
static bool copies;
static unsigned copied;
static uint64_t begun_at;
static uint32_t in[COPIES_MOST], out[COPIES_MOST]; /* bytes of each copy, and of what was sent to its address */

/* Each copy has its own source address, so that replies can be attributed to it. */
static struct selkie_inet foreign_address(unsigned copy) {
    struct selkie_inet address = network_address("11.0.0.0:1000");
    address.ip[13] = (uint8_t)(copy >> 16);
    address.ip[14] = (uint8_t)(copy >> 8);
    address.ip[15] = (uint8_t)copy;
    return address;
}

static bool is_foreign(const struct selkie_inet *address, unsigned *copy) {
    *copy = (unsigned)address->ip[13] << 16 | (unsigned)address->ip[14] << 8 | address->ip[15];
    return address->ip[12] == 11;
}

static void copy_to(const struct datagram *datagram, unsigned member, uint64_t delay_us) {
    uint64_t usual_us = network.delay_us;
    struct selkie_inet from = datagram->from;
    if (source == FOREIGN) {
        assert_true(copied < COPIES_MOST);
        in[copied] = (uint32_t)datagram->size;
        from = foreign_address(copied);
    } else if (source == ANOTHER) {
        from = network.members[copied % MEMBERS].address;
    }
    copied++;
    network.delay_us = delay_us;
    network_send(&network, &from, &network.members[member].address, datagram->bytes, datagram->size);
    network.delay_us = usual_us;
}

/* Members reply to copies with spoofed addresses, and the replies are copied too. A limit per millisecond ends that
 * loop. */
static bool is_chosen(void) {
    return source != ANOTHER || copied < (network.now - begun_at) / 250;
}

static bool copy(struct network *all, struct datagram *datagram) {
    static const uint64_t delays_us[] = {0, SELKIE_MS(50)};
    unsigned answered;
    (void)all;
    if (is_foreign(&datagram->to, &answered)) {
        out[answered] += (uint32_t)datagram->size;
        return false;
    }
    if (!copies) {
        return true;
    }
    copies = false; /* not those that follow */
    for (unsigned i = 0; i < sizeof delays_us / sizeof *delays_us; i++) {
        for (unsigned member = 0; member < MEMBERS; member++) {
            if (is_chosen()) {
                copy_to(datagram, member, delays_us[i]);
            }
        }
    }
    copies = true;
    return true;
}

/* ---- What the members do ---- */

static unsigned answers, silences;

static void answer(struct member *member, const struct selkie_node_incoming_query *question) {
    static const unsigned char bytes[ANSWER];
    size_t size = member < &network.members[3] ? sizeof bytes : 1;
    assert_int_equal(selkie_node_answer(member->node, question->query, bytes, size), 0);
}

static void count_reply(struct member *member, const struct selkie_node_reply *reply) {
    (void)member;
    answers += reply->kind == SELKIE_REPLY_ANSWER;
    silences += reply->kind == SELKIE_REPLY_SILENT;
}

/* What the engines sent and received, also those that do not run any more. */
static struct selkie_stats sum;

static void add_stats(unsigned member) {
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(node_of(member)), &stats);
#define SELKIE_X(name, text) sum.name += stats.name;
    SELKIE_COUNTERS_OF_MESSAGES(SELKIE_X)
#undef SELKIE_X
}

static void must_agree(void) {
    assert_int_equal(network_until_agreed(&network, 0), 0);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
}

static void form(void) {
    network_init(&network, MEMBERS, 1);
    network.options.keys = keys[0];
    network.options.key_count = 1;
    network.options.trusted_network = false;
    network.on_datagram = copy;
    network.on_question = answer;
    network.on_reply = count_reply;
    copies = true;
    begun_at = network.now;
    for (unsigned i = 0; i < LATE; i++) {
        network_start(&network, i, "10.0.0.1,10.0.0.2");
    }
    assert_true(network_until_agreed(&network, SELKIE_S(3)) <= SELKIE_S(3));
    network_run(&network, SELKIE_S(3));
}

/* Returns how many each of the first members must receive. */
static unsigned send_events(void) {
    static const unsigned char payload[800];
    enum { EVENTS = 20 };
    for (unsigned i = 0; i < EVENTS; i++) {
        assert_int_equal(selkie_node_send_event(node_of(i % LATE), "deploy", payload, sizeof payload), 0);
        network_run(&network, SELKIE_MS(100));
    }
    network_run(&network, SELKIE_S(3));
    return EVENTS;
}

static void ask(unsigned asked) {
    const struct selkie_node_query query = {.struct_size = sizeof query, .name = "uptime"};
    uint64_t number;
    answers = silences = 0;
    assert_int_equal(selkie_node_send_query(node_of(1), &query, &number), 0);
    network_run(&network, SELKIE_S(7));
    assert_int_equal(answers, asked);
    assert_int_equal(silences, 0);
}

static void change_key(void) {
    int (*const steps[])(selkie_node *node, const unsigned char *key) = {selkie_node_add_key, selkie_node_use_key,
                                                                         selkie_node_remove_key};
    for (unsigned step = 0; step < 3; step++) {
        for (unsigned i = 0; i < MEMBERS; i++) {
            assert_int_equal(steps[step](node_of(i), keys[step < 2 ? 1 : 0]), 0);
            network_run(&network, SELKIE_MS(300));
        }
    }
}

static void leave_and_return(void) {
    assert_int_equal(selkie_node_leave(node_of(LEAVER), SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(2));
    assert_true(network.members[LEAVER].heard);
    add_stats(LEAVER);
    network_crash(&network, LEAVER);
    must_agree();
    network_start(&network, LEAVER, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    must_agree();
}

static void live(void) {
    struct selkie_node_member seen;
    form();
    unsigned events = send_events();
    assert_int_equal(selkie_node_set_tag(node_of(2), "role", "web"), 0);
    ask(LATE);
    network.options.replay_events = true;
    network_start(&network, LATE, "10.0.0.1"); /* it asks others for all events */
    network_run(&network, SELKIE_S(10));
    network.options.replay_events = false;
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(network.members[i].events, events);
        assert_true(selkie_node_find(node_of(i), &network.members[2].address, &seen));
        assert_string_equal(selkie_node_tag(&seen, "role"), "web");
    }
    change_key();
    must_agree();
    network.options.keys = keys[1];
    leave_and_return();
    ask(MEMBERS);
}

/* ---- What must hold ---- */

/* No engine has received a packet twice. */
static void must_have_counted_once(void) {
    for (unsigned i = 0; i < MEMBERS; i++) {
        add_stats(i);
    }
    assert_in_range(sum.ping_received, 1, sum.ping_sent);
    assert_in_range(sum.ack_received, 1, sum.ack_sent);
    assert_in_range(sum.gossip_received, 1, sum.gossip_sent + MEMBERS - 1); /* the leaver's node also sends (P37.5) */
    assert_in_range(sum.member_data_received, 1, sum.member_data_sent);
}

static void run(void) {
    copied = 0;
    sum = (struct selkie_stats){0};
    memset(out, 0, sizeof out);
    live();
    print_message("%u copies\n", copied);
    must_have_counted_once();
}

/* Rules: P31.28 */
NETWORK_TEST(replays_from_other_addresses_are_not_amplified) {
    source = FOREIGN;
    run();
    uint64_t all_in = 0, all_out = 0;
    for (unsigned i = 0; i < copied; i++) {
        all_in += in[i];
        all_out += out[i];
        if (out[i] > in[i]) {
            fail_msg("a copy of %u bytes drew %u", (unsigned)in[i], (unsigned)out[i]);
        }
    }
    print_message("copies of %u bytes drew %u\n", (unsigned)all_in, (unsigned)all_out);
}

/* Rules: P31.23, P31.28 */
NETWORK_TEST(replays_with_the_addresses_of_members_change_nothing) {
    for (source = SENDER; source <= ANOTHER; source++) {
        run();
        network_free(&network);
    }
}
