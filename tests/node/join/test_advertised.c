/* A host that chooses the node's address, and the warnings when the address of a member is wrong. */
#include "node/fixture.h"

#include <errno.h>
#include <string.h>

#include "common/test.h"
#include "node/core/state.h"

#define GUESS "192.0.2.9:7946"

static const unsigned char key[SELKIE_KEY_SIZE] = {1};

static void init_with_key(unsigned count) {
    network_init(&network, count, 1);
    network.options.keys = key;
    network.options.key_count = 1;
}

/* ---- Contacts ---- */

static unsigned requests, replies;
static bool accepts_requests;

/* The node has started with a guess. The network delivers to the member's real address all along. */
static bool move_to_real_address(void *ctx, const struct selkie_inet *address, bool is_request) {
    struct member *member = ctx;
    assert_false(selkie_inet_same_address(address, &member->address));
    *(is_request ? &requests : &replies) += 1;
    if (is_request && !accepts_requests) {
        return false;
    }
    assert_int_equal(selkie_node_move(member->node, &member->address), 0);
    return true;
}

static void set_contact(struct member *member, struct selkie_host *host) {
    (void)member;
    host->contact = move_to_real_address;
}

static void start_with_guess(unsigned number, const char *seeds) {
    struct member *member = &network.members[number];
    const struct selkie_inet real = member->address;
    member->address = network_address(GUESS);
    network.on_host = set_contact;
    network_start(&network, number, "");
    member->address = real;
    assert_int_equal(selkie_node_join(member->node, seeds), 0);
}

static bool engine_knows(unsigned member, const char *text) {
    const struct selkie_inet address = network_address(text);
    struct selkie_member found = {.struct_size = sizeof found};
    return selkie_find(selkie_node_engine(node_of(member)), &address, &found);
}

/* Rules: P31.59, P21.3 */
NETWORK_TEST(a_guess_that_is_corrected_at_the_first_contact_is_never_announced) {
    init_with_key(3);
    requests = replies = 0;
    accepts_requests = true;
    start_with_guess(0, "");
    start_with_guess(1, "10.0.0.1");
    start_with_guess(2, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(1)) <= SELKIE_S(1));
    network_run(&network, SELKIE_S(10));
    assert_true(requests >= 2 && replies >= 2);
    for (unsigned i = 0; i < 3; i++) {
        assert_false(engine_knows(i, GUESS));
    }
}

/* Rules: P31.59 */
NETWORK_TEST(a_request_that_the_host_declines_gets_no_reply) {
    init_with_key(2);
    requests = replies = 0;
    accepts_requests = false;
    start_with_guess(0, "");
    start_with_guess(1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_true(requests > 1);
    assert_int_equal(replies, 0);
    accepts_requests = true;
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
}

/* Rules: P31.59 */
NETWORK_TEST(an_identity_that_left_before_we_heard_of_it_is_not_listed) {
    form_cluster(2, 1);
    struct selkie_inet guess = network_address(GUESS);
    struct selkie_node_member found;
    /* Each start of a member of version 0.6 announces that its guess has left, with a higher generation. */
    for (uint64_t generation = 1; generation <= 2; generation++) {
        selkie_inet_set_generation(&guess, generation);
        const struct selkie_member update = {.struct_size = sizeof update,
                                             .identity = &guess,
                                             .state = SELKIE_DOWN,
                                             .incarnation = UINT16_MAX,
                                             .flags = SELKIE_LEFT};
        assert_int_equal(selkie_apply_many(node_of(0)->engine, &update, 1, true), 0);
        network_run(&network, SELKIE_S(5));
        assert_true(engine_knows(1, GUESS));
        assert_false(selkie_node_find(node_of(1), &guess, &found));
        assert_int_equal(network.members[1].changes[SELKIE_NODE_LEFT], 0);
    }
}

/* ---- The snapshot ---- */

/* Rules: P33.5 */
NETWORK_TEST(the_former_address_outlasts_runs_that_meet_nobody) {
    form_cluster(2, 1);
    const struct selkie_inet known = network.members[1].address;
    assert_null(selkie_node_former_address(node_of(1)));
    network_run(&network, SELKIE_S(15)); /* until the snapshot has the other member */
    network.partition = 1;
    network.members[1].address = network_address(GUESS);
    for (unsigned run = 0; run < 3; run++) {
        network_crash(&network, 1);
        network_start(&network, 1, "");
        network_run(&network, SELKIE_S(60));
        assert_true(selkie_inet_same_address(selkie_node_former_address(node_of(1)), &known));
    }
    network.partition = 0;
    assert_true(network_until_agreed(&network, SELKIE_S(15)) <= SELKIE_S(15));
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 1);
    network_start(&network, 1, "");
    assert_true(selkie_inet_same_address(selkie_node_former_address(node_of(1)), &network.members[1].address));
}

NETWORK_TEST(the_last_member_of_a_cluster_has_a_former_address_and_a_lone_one_has_none) {
    form_cluster(2, 1);
    assert_int_equal(selkie_node_leave(node_of(0), SELKIE_S(1)), 0);
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 1);
    network_start(&network, 1, "");
    assert_non_null(selkie_node_former_address(node_of(1)));
    network_free(&network);

    network_init(&network, 1, 1);
    network_start(&network, 0, "");
    network_run(&network, SELKIE_S(15));
    network_crash(&network, 0);
    network_start(&network, 0, "");
    assert_null(selkie_node_former_address(node_of(0)));
}

/* ---- Seeds ---- */

NETWORK_TEST(of_the_addresses_of_a_name_an_advertised_one_is_preferred) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    network_init(&network, 2, 1);
    network.alias = network_address("192.0.2.1:7946");
    network.alias_for = network.members[0].address;
    network.names[0] =
        (struct name){.name = "seed.example", .addresses = {network.alias, network.alias_for}, .count = 2};
    network_start(&network, 0, "");
    network_start(&network, 1, "seed.example");
    network_run(&network, SELKIE_S(1));
    assert_true(selkie_node_next_seed(node_of(1), &cursor, &seed));
    assert_true(selkie_inet_same_address(&seed.address, &network.members[0].address));
}

#define CONTAINER "172.17.0.2:7946"

static void start_in_container(unsigned number, const char *seeds) {
    struct member *member = &network.members[number];
    const struct selkie_inet published = member->address;
    member->address = network_address(CONTAINER);
    network_date(&network, number);
    network_start(&network, number, "");
    member->address = published;
    assert_int_equal(selkie_node_join(member->node, seeds), 0);
}

static uint64_t count_failed_joins(unsigned member) {
    struct selkie_node_stats stats;
    selkie_node_get_stats(node_of(member), &stats);
    return stats.seeds_in_vain;
}

/* Rules: P31.58 */
NETWORK_TEST(a_seed_that_advertises_an_unreachable_address_is_named) {
    init_with_key(2);
    start_in_container(0, "");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(network_logged(&network, 1,
                                    "seed 10.0.0.1:7946: it advertises " CONTAINER
                                    ", and does not answer there: set `advertise` on that machine"),
                     1);
    /* The counter keeps rising, so that monitoring sees the problem between two lines of the log. */
    network_run(&network, SELKIE_S(300));
    const uint64_t before = count_failed_joins(1);
    network_run(&network, SELKIE_S(10));
    assert_true(count_failed_joins(1) > before);
}

static int (*send_in_network)(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size);

static int send_without_route_to_container(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct selkie_inet container = network_address(CONTAINER);
    return selkie_inet_same_address(to, &container) ? ENETUNREACH : send_in_network(ctx, to, bytes, size);
}

static void remove_route_to_container(struct member *member, struct selkie_host *host) {
    (void)member;
    send_in_network = host->send;
    host->send = send_without_route_to_container;
}

/* Rules: P31.58 */
NETWORK_TEST(the_cause_is_logged_soon_and_before_any_error_of_sending) {
    init_with_key(2);
    network.on_host = remove_route_to_container;
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(600)); /* the joiner now asks only every 7 to 9 s */
    start_in_container(0, "");
    for (unsigned second = 0; network_logged(&network, 1, "set `advertise` on that machine") == 0; second++) {
        assert_int_equal(network_logged(&network, 1, "cannot send"), 0);
        assert_true(second < 22); /* two slow requests, and four fast ones */
        network_run(&network, SELKIE_S(1));
    }
    network_run(&network, SELKIE_S(30));
    assert_true(network_logged(&network, 1, "cannot send") > 0);
}

static bool drop_what_goes_to_the_container(struct network *where, struct datagram *datagram) {
    const struct selkie_inet container = network_address(CONTAINER);
    (void)where;
    return !selkie_inet_same_address(&datagram->to, &container);
}

/* Rules: P31.58 */
NETWORK_TEST(a_seed_that_answers_at_its_own_address_too_is_not_blamed) {
    init_with_key(2);
    network.alias = network_address("192.0.2.1:7946");
    network.alias_for = network.members[0].address;
    network.on_datagram = drop_what_goes_to_the_container;
    network_start(&network, 0, "");
    start_in_container(1, "192.0.2.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(network_logged(&network, 1, "perhaps cannot reach this node at " CONTAINER), 1);
    assert_int_equal(network_logged(&network, 1, "on that machine"), 0);
}

/* Rules: P31.58 */
NETWORK_TEST(a_seed_with_our_own_address_is_not_taken_for_this_node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_seed seed;
    init_with_key(2);
    start_in_container(0, "10.0.0.1");
    network_run(&network, SELKIE_S(1)); /* so that the generations differ */
    start_in_container(1, "10.0.0.1");
    network_run(&network, SELKIE_S(3));
    assert_int_equal(network_logged(&network, 1, CONTAINER ", as this node does: set `advertise` on both machines"), 1);
    assert_true(selkie_node_next_seed(node_of(1), &cursor, &seed));
    assert_false(seed.is_self);
    assert_int_equal(network_logged(&network, 0, "`advertise`"), 0); /* its seed really is itself */
}
