/* Joining through seeds that start late, have other names and addresses, or are the node itself. */
#include "node/fixture.h"

#include <string.h>

#include "common/test.h"

NETWORK_TEST(a_node_reports_which_seeds_are_silent) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    network_init(&network, 3, 2);
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1,10.0.0.3:7946");
    network_run(&network, SELKIE_S(30));
    assert_true(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
    assert_string_equal(seed.text, "10.0.0.1");
    assert_true(seed.is_member);
    assert_int_equal(seed.silent_for_us, 0);
    assert_true(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
    assert_string_equal(seed.text, "10.0.0.3:7946");
    assert_false(seed.is_member);
    assert_in_range(seed.silent_for_us, SELKIE_S(29), SELKIE_S(30));
    assert_false(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
}

/* Like a name that also has an unreachable IPv6 address. */
NETWORK_TEST(a_seed_is_a_member_if_one_of_its_addresses_leads_to_one) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    network_init(&network, 2, 2);
    network.names[0] = (struct name){.name = "seed.example", .count = 2};
    network.names[0].addresses[0] = network_address("[2001:db8::1]:7946");
    network.names[0].addresses[1] = network.members[0].address;
    network_start(&network, 0, "");
    network_start(&network, 1, "seed.example,unknown.example");
    network_run(&network, SELKIE_S(5));
    assert_true(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
    assert_true(seed.is_member && seed.silent_for_us == 0);
    assert_true(selkie_inet_same_address(&seed.address, &network.members[0].address));
    assert_true(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
    assert_true(!seed.is_member && seed.silent_for_us > 0 && selkie_inet_port(&seed.address) == 0);
}

NETWORK_TEST(a_seed_may_advertise_another_address) {
    network_init(&network, 2, 3);
    network.alias = network_address("192.0.2.1:9000");
    network.alias_for = network.members[0].address;
    network_start(&network, 0, "");
    network_start(&network, 1, "192.0.2.1:9000");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
}

NETWORK_TEST(all_addresses_of_a_name_are_seeds) {
    network_init(&network, 4, 4);
    network.names[0] = (struct name){.name = "seeds.example", .count = 3};
    for (unsigned i = 0; i < 3; i++) {
        network.names[0].addresses[i] = network.members[i].address;
    }
    network_start_all(&network, "seeds.example");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    unsigned lookups = network.lookups;
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network.lookups, lookups); /* all are members: nothing to resolve */
}

NETWORK_TEST(a_name_is_resolved_again_until_it_has_an_address) {
    network_init(&network, 2, 5);
    network_start(&network, 0, "");
    network_start(&network, 1, "seed.example");
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 1, 0), -1);
    assert_int_not_equal(network_logged(&network, 1, "cannot resolve a seed: seed.example"), 0);
    network.names[0] = (struct name){.name = "seed.example", .count = 1};
    network.names[0].addresses[0] = network.members[0].address;
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
}

static struct selkie_node_seed first_seed(unsigned member) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed = {.struct_size = 0};
    assert_true(selkie_node_next_seed(network.members[member].node, &cursor, &seed));
    return seed;
}

NETWORK_TEST(a_node_reports_what_a_seed_resolved_to) {
    network_init(&network, 3, 5);
    network.names[0] = (struct name){.name = "srv:_a.example", .complaint = "no name server answers"};
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1");
    network_start(&network, 2, "srv:_a.example");
    network_run(&network, SELKIE_S(10));
    assert_string_equal(first_seed(2).error, "no name server answers");
    assert_int_equal(first_seed(2).address_count, 0);
    assert_int_equal(network_logged(&network, 2, "cannot resolve a seed: srv:_a.example: no name server answers"), 1);
    network.names[0].complaint = "there is no such name"; /* another reason is logged at once */
    network_run(&network, SELKIE_S(10));
    assert_int_equal(network_logged(&network, 2, "srv:_a.example: there is no such name"), 1);

    network.names[0] = (struct name){.name = "srv:_a.example", .count = 2};
    network.names[0].addresses[0] = network.members[0].address;
    network.names[0].addresses[1] = network.members[1].address;
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
    network_run(&network, SELKIE_S(20));
    assert_null(first_seed(2).error);
    assert_int_equal(first_seed(2).address_count, 2);
    assert_int_equal(network_logged(&network, 2, "srv:_a.example: found 10.0.0.1:7946 and 1 more"), 1);
}

/* Like srv:_selkie._udp.example.com. Two records share an IP address. */
NETWORK_TEST(an_srv_seed_resolves_to_addresses_with_ports) {
    network_init(&network, 4, 6);
    network.members[1].address = network_address("10.0.0.1:7001");
    network.names[0] = (struct name){.name = "srv:_selkie._udp.example", .count = 3};
    network.names[0].addresses[0] = network.members[0].address;
    network.names[0].addresses[1] = network.members[1].address;
    network.names[0].addresses[2] = network_address("10.0.0.3:0"); /* that of the options */
    network_start_all(&network, "srv:_selkie._udp.example");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    unsigned lookups = network.lookups;
    network.names[0].addresses[1] = network_address("10.0.0.1:7002");
    network_crash(&network, 1); /* and comes back at another port */
    network.members[1].address = network_address("10.0.0.1:7002");
    network_start(&network, 1, "");
    assert_true(network_until_agreed(&network, SELKIE_S(30)) <= SELKIE_S(30));
    assert_true(network.lookups > lookups);
}

NETWORK_TEST(seeds_without_a_port_use_the_default_port) {
    network_init(&network, 2, 9);
    network_start(&network, 0, "");
    assert_true(selkie_inet_parse(&network.members[1].address, "10.0.0.2:9000"));
    network.options.seed_port = 7946;
    network_start(&network, 1, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
}

/* The second member binds port 7946, and is published at port 9000. */
NETWORK_TEST(seeds_without_a_port_are_also_asked_at_the_second_port) {
    static const struct {
        const char *address, *seed;
        bool joins;
    } cases[] = {{"10.0.0.1:7946", "10.0.0.1", true},
                 {"10.0.0.1:9000", "10.0.0.1", true},
                 {"10.0.0.2:7946", "10.0.0.2", true},
                 {"10.0.0.1:9000", "10.0.0.1:7946", false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        network_init(&network, 2, 9);
        assert_true(selkie_inet_parse(&network.members[0].address, cases[i].address));
        assert_true(selkie_inet_parse(&network.members[1].address, "10.0.0.2:9000"));
        network_start(&network, 0, "");
        network.options.seed_port = 7946;
        network.options.second_seed_port = 9000;
        network_start(&network, 1, cases[i].seed);
        assert_int_equal(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10), cases[i].joins);
        network_run(&network, SELKIE_S(60));
        assert_int_equal(network_logged(&network, 1, "no answer from the seed"), !cases[i].joins);
        network_free(&network);
    }
}

NETWORK_TEST(a_silent_seed_is_reported_soon_and_then_rarely) {
    network_init(&network, 2, 11);
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(2));
    assert_int_equal(network_logged(&network, 1, "no answer from the seed 10.0.0.1:7946: does a member run there"), 1);
    network_run(&network, SELKIE_S(3600));
    assert_in_range(network_logged(&network, 1, "no answer from the seed"), 4, 5);
    network_start(&network, 0, ""); /* and then it crashes */
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    unsigned before = network_logged(&network, 1, "no answer from the seed");
    network_crash(&network, 0);
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network_logged(&network, 1, "no answer from the seed"), before + 1);
    assert_int_equal(network_status(&network, 1, 0), SELKIE_MEMBER_FAILED);
}

NETWORK_TEST(nodes_with_keys_join_quickly_despite_packet_loss) {
    static const unsigned char keys[SELKIE_KEY_SIZE] = {1, 2, 3};
    for (uint64_t seed = 0; seed < 50; seed++) {
        network_init(&network, 10, seed);
        network.options.keys = keys;
        network.options.key_count = 1;
        network.loss_percent = 20;
        network_start_all(&network, "10.0.0.1");
        assert_true(network_until_agreed(&network, SELKIE_S(12)) <= SELKIE_S(12));
        network_free(&network);
    }
}

/* The second member is behind NAT, which forwards only replies to it. */
static bool translate(struct network *where, struct datagram *datagram) {
    const struct selkie_inet inside = where->members[1].address, outside = network_address("192.0.2.1:40000");
    if (selkie_inet_same_address(&datagram->to, &inside)) {
        return false;
    }
    if (selkie_inet_same_address(&datagram->to, &outside)) {
        datagram->to = inside;
    }
    if (selkie_inet_same_address(&datagram->from, &inside)) {
        datagram->from = outside;
    }
    return true;
}

NETWORK_TEST(a_node_that_others_cannot_reach_learns_why_it_is_alone) {
    static const char complaint[] = "10.0.0.1:7946: it answers, but perhaps cannot reach this node at 10.0.0.2:7946: "
                                    "behind NAT or a published port, set `advertise`";
    network_init(&network, 2, 12);
    network.on_datagram = translate;
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(network_logged(&network, 1, complaint), 1);
    network_run(&network, SELKIE_S(3600));
    assert_in_range(network_logged(&network, 1, complaint), 4, 5);
    network.on_datagram = NULL;
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    unsigned before = network_logged(&network, 1, complaint);
    for (unsigned i = 0; i < 10; i++) { /* a seed that merely restarts causes no warning */
        network_crash(&network, 0);
        network_run(&network, SELKIE_S(20));
        network_start(&network, 0, "");
        assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
        network_run(&network, SELKIE_S(10));
    }
    assert_int_equal(network_logged(&network, 1, complaint), before);
}

/* Packets are lost until the network heals. The last ones to the seed are queued, as in routers and kernels. */
static uint64_t healed_at;

static bool hold(struct network *where, struct datagram *datagram) {
    bool is_to_seed = selkie_inet_same_address(&datagram->to, &where->members[0].address);
    if (where->now >= healed_at) {
        return true;
    }
    datagram->at = healed_at;
    return is_to_seed && where->now + SELKIE_S(18) > healed_at;
}

NETWORK_TEST(a_burst_of_replies_from_a_seed_causes_no_warning) {
    form_cluster(2, 21);
    healed_at = network.now + SELKIE_S(30);
    network.on_datagram = hold;
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 1, 0), SELKIE_MEMBER_FAILED);
    assert_true(network_until_agreed(&network, SELKIE_S(20)) <= SELKIE_S(20));
    assert_int_equal(network_logged(&network, 1, "cannot reach this node"), 0);
}

/* Rules: P31.5 */
NETWORK_TEST(clusters_with_other_names_stay_apart) {
    network_init(&network, 2, 6);
    network.options.cluster = "blue";
    network_start(&network, 0, "10.0.0.2");
    network.options.cluster = "green";
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(30));
    assert_int_equal(network_status(&network, 0, 1), -1);
    assert_int_equal(network_status(&network, 1, 0), -1);
    assert_int_not_equal(network_logged(&network, 0, "ignored a packet of another cluster"), 0);
}

NETWORK_TEST(a_partitioned_cluster_heals) {
    network_init(&network, 6, 7);
    network_start_all(&network, "10.0.0.1,10.0.0.2");
    assert_true(network_until_agreed(&network, SELKIE_S(2)) <= SELKIE_S(2));
    network.partition = 3;
    network_run(&network, SELKIE_S(120));
    assert_int_equal(network_status(&network, 0, 5), SELKIE_MEMBER_FAILED);
    network.partition = 0;
    assert_true(network_until_agreed(&network, SELKIE_S(15)) <= SELKIE_S(15));
}

/* ---- Seeds that lead to the node itself ---- */

#define FLOW_US SELKIE_S(120) /* timeout of the router's connection tracking */

static struct selkie_inet service;

/* A load balancer for two members: forwards a flow to its own sender first, and to the other member once the flow has
 * expired. */
static bool balance(struct network *where, struct datagram *datagram) {
    static struct flow {
        uint64_t used_at;
        unsigned member;
    } flows[2];
    unsigned sender = selkie_inet_same_address(&datagram->from, &where->members[1].address);
    struct flow *flow = &flows[sender];
    if (!selkie_inet_same_address(&datagram->to, &service)) {
        return true;
    }
    if (flow->used_at == 0) {
        flow->member = sender;
    } else if (where->now - flow->used_at >= FLOW_US) {
        flow->member = 1 - flow->member;
    }
    flow->used_at = where->now;
    datagram->to = where->members[flow->member].address;
    return true;
}

NETWORK_TEST(nodes_join_through_a_balancer_that_first_picks_the_sender) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    network_init(&network, 2, 13);
    service = network_address("10.96.0.10:7946");
    network.on_datagram = balance;
    network_start_all(&network, "10.96.0.10");
    network_run(&network, SELKIE_S(10));
    assert_true(selkie_node_next_seed(network.members[0].node, &cursor, &seed));
    assert_true(seed.is_self && !seed.is_member && seed.silent_for_us == 0);
    assert_true(selkie_inet_same_address(&seed.address, &service));
    assert_true(network_until_agreed(&network, SELKIE_S(300)) <= SELKIE_S(300));
}

NETWORK_TEST(a_node_that_is_its_own_seed_asks_rarely) {
    static const char *const seeds[] = {"10.0.0.1", "self.example", "192.0.2.1:9000"};
    static const unsigned packets[] = {0, 30, 60}; /* an answer is one, too */
    for (unsigned i = 0; i < 3; i++) {
        network_init(&network, 1, 14);
        network.names[0] = (struct name){.name = "self.example", .count = 1};
        network.names[0].addresses[0] = network_address("127.0.1.1:7946");
        network.alias = network_address(i == 1 ? "127.0.1.1:7946" : "192.0.2.1:9000");
        network.alias_for = network.members[0].address;
        network_start(&network, 0, seeds[i]);
        network_run(&network, SELKIE_S(3600));
        assert_in_range(network.members[0].sent, 0, packets[i] + 10);
        assert_in_range(network.lookups, 0, 20);
        assert_int_equal(network.members[0].log_count, network_logged(&network, 0, ": found "));
        network_free(&network);
    }
}

/* Like a headless service: DNS lists a member only once it is ready. */
NETWORK_TEST(a_name_that_resolves_only_to_the_node_is_resolved_again) {
    network_init(&network, 2, 15);
    network.names[0] = (struct name){.name = "members.example", .count = 1};
    network.names[0].addresses[0] = network.members[0].address;
    network_start(&network, 0, "members.example");
    network_run(&network, SELKIE_S(5));
    network_start(&network, 1, "");
    network.names[0].addresses[1] = network.members[1].address;
    network.names[0].count = 2;
    assert_true(network_until_agreed(&network, SELKIE_S(15)) <= SELKIE_S(15));
}

/* ---- Seeds that left ---- */

NETWORK_TEST(a_seed_that_left_causes_no_warning) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    network_init(&network, 3, 16);
    network.names[0] = (struct name){.name = "seed.example", .count = 1};
    network.names[0].addresses[0] = network.members[0].address;
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1");
    network_start(&network, 2, "seed.example");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(5)), 0);
    network_run(&network, SELKIE_S(5));
    network_crash(&network, 0);
    network.names[0].name = NULL;
    network_run(&network, SELKIE_S(3 * 86400)); /* the engine has forgotten it by then */
    assert_int_equal(network_status(&network, 1, 0), -1);
    for (unsigned i = 1; i < 3; i++) {
        assert_int_equal(network.members[i].log_count, network_logged(&network, i, ": found "));
    }
    assert_true(selkie_node_next_seed(network.members[1].node, &cursor, &seed));
    assert_true(!seed.is_member && seed.silent_for_us == 0);
    network_start(&network, 0, "");
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
    network_crash(&network, 0); /* which is a problem */
    network_run(&network, SELKIE_S(60));
    assert_int_equal(network_logged(&network, 1, "no answer from the seed"), 1);
}

static void retire(unsigned member) {
    assert_int_equal(selkie_node_leave(node_of(member), SELKIE_S(1)), 0);
    network_run(&network, SELKIE_S(5));
    network_crash(&network, member);
    network.members[member].snapshot_size = 0;
}

/* Rules: P31.67 */
NETWORK_TEST(a_reinstalled_seed_is_found_although_it_has_never_answered) {
    enum { SEED, FIRST, SECOND, NEW_ADDRESS };
    static const unsigned successors[] = {SEED, NEW_ADDRESS};
    for (size_t i = 0; i < sizeof successors / sizeof *successors; i++) {
        network_init(&network, 4, 17);
        network.names[0] = (struct name){.name = "seed.example", .count = 1};
        network.names[0].addresses[0] = network.members[SEED].address;
        network_start(&network, FIRST, "seed.example");
        network_start(&network, SECOND, "10.0.0.2");
        network_run(&network, SELKIE_S(60));

        /* The seed joins between two requests to it, as it does with a snapshot after a power cut. */
        network_start(&network, SEED, "10.0.0.2");
        network_run(&network, SELKIE_S(20));
        retire(SEED);
        network_run(&network, SELKIE_S(600));

        network.names[0].addresses[0] = network.members[successors[i]].address;
        network_start(&network, successors[i], "seed.example");
        assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
        fixture_free(state);
    }
}

enum { LISTED = 40, RETIRED = 10 };

/* The name lists all members, which start in their order. */
static void start_listed_members(void) {
    network_init(&network, LISTED, 18);
    network.names[0] = (struct name){.name = "all.example", .count = LISTED};
    for (unsigned i = 0; i < LISTED; i++) {
        network.names[0].addresses[i] = network.members[i].address;
    }
    for (unsigned i = 0; i < LISTED; i++) {
        network_start(&network, i, "all.example");
        network_run(&network, SELKIE_S(1));
    }
    network_run(&network, SELKIE_S(30));
    network.lookups = 0;
}

/* Rules: P31.67 */
NETWORK_TEST(a_crashed_member_is_asked_without_a_lookup_each_time) {
    start_listed_members();
    network_crash(&network, LISTED - 1);
    network_run(&network, SELKIE_S(90));
    assert_in_range(network.lookups, 1, 3 * LISTED); /* one for each member in 30 s */
}

/* Ten members leave, from the newest on, so many apart. */
static void retire_listed_members(unsigned distance) {
    start_listed_members();
    for (unsigned i = 0; i < RETIRED; i++) {
        retire(LISTED - 1 - i * distance);
    }
    network_run(&network, SELKIE_S(600));
    print_message("%u lookups\n", network.lookups);
}

/* Rules: P31.67 */
NETWORK_TEST(members_that_left_are_asked_without_a_lookup_each_time) {
    retire_listed_members(1);
    assert_in_range(network.lookups, 0, 100);
    network_start(&network, LISTED - 1, "");
    assert_true(network_until_agreed(&network, SELKIE_S(10)) <= SELKIE_S(10));
}

/* Rules: P31.67 */
NETWORK_TEST(a_seed_is_a_member_again_soon_after_its_name_drops_those_that_left) {
    const unsigned newest = LISTED - 2; /* all older members have answered it */
    retire_listed_members(LISTED / RETIRED);
    assert_in_range(network.lookups, 0, 1000);
    assert_false(first_seed(newest).is_member);
    network.names[0].count = 1;
    network_run(&network, SELKIE_S(30 + 9)); /* the pause, and the next retry */
    assert_true(first_seed(newest).is_member);
}

/* ---- Formats ---- */

static struct datagram answer;

static bool keep_answer(struct network *where, struct datagram *datagram) {
    (void)where;
    answer = *datagram;
    return false;
}

/* Rules: P31.7 */
NETWORK_TEST(the_format_of_who_and_me_is_stable) {
    static const unsigned char who[] = {0xff, 0x55, 0x3e, 0x81, 0x6d, 32,  0,   1,   2,  3,
                                        4,    5,    6,    7,    8,    'm', 'o', 'r', 'e'};
    static const unsigned char me[] = {0xff, 0x55, 0x3e, 0x81, 0x6d, 33,   0,    1,    2,    3,    4,    5,    6,   7,
                                       8,    10,   0,    0,    1,    0x1f, 0x0a, 0x01, 0x8b, 0xcf, 0xe5, 0x6b, 0xe8};
    network_init(&network, 1, 10);
    network_start(&network, 0, "");
    network.on_datagram = keep_answer;
    struct selkie_inet asker = network_address("10.0.0.9:1");
    selkie_node_receive(network.members[0].node, &asker, who, sizeof who);
    assert_int_equal(answer.size, sizeof me);
    assert_memory_equal(answer.bytes, me, sizeof me);
    assert_true(selkie_inet_same_address(&answer.to, &asker));
}

static int join(const char *seeds) {
    return selkie_node_join(network.members[0].node, seeds);
}

NETWORK_TEST(invalid_seeds_are_refused) {
    static const char *const bad[] = {"1.2.3",  "1.2.3.4:0",   "1.2.3.4:65536", "1.2.3.4:x",  "[::1",
                                      "::1:x",  "host name:x", "ho/st",         "0.0.0.0",    "[::]:1",
                                      "a,b,:7", "224.0.0.1",   "a:1:2",         "[host]:1234"};
    static const char *const good[] = {
        "", " , ", "a,b c\td\n", "[2001:db8::1]", "[2001:db8::1]:5", "2001:db8::1", "1.2.3.4:65535", "a-b.example.:1"};
    network_init(&network, 1, 9);
    network_start(&network, 0, "");
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        if (join(bad[i]) != SELKIE_NODE_E_BAD_SEED) {
            fail_msg("%s is taken for seeds", bad[i]);
        }
    }
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        if (join(good[i]) != 0) {
            fail_msg("%s is refused", good[i]);
        }
    }
    char many[2 * (SELKIE_NODE_SEEDS_MAX + 1) + 1] = "";
    for (unsigned i = 0; i < SELKIE_NODE_SEEDS_MAX; i++) {
        strcat(many, "a,");
    }
    assert_int_equal(join(many), 0);
    assert_int_equal(join(strcat(many, "a")), SELKIE_NODE_E_TOO_MANY);
}
