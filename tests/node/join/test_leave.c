/* Graceful leave: other members confirm it, and report the member as left. */
#include "node/fixture.h"
#include "node/incast.h"

#include "node/core/codec.h"
#include "node/core/state.h"

#include "common/test.h"
#include "node/false_leave.h"

static void end_when_left(unsigned member) {
    assert_true(network.members[member].left);
    network_crash(&network, member);
}

NETWORK_TEST(others_know_when_leaving_is_done) {
    form_cluster(10, 1);
    uint64_t begin = network.now;
    assert_int_equal(selkie_node_leave(network.members[3].node, SELKIE_S(5)), 0);
    assert_int_equal(selkie_node_leave(network.members[3].node, SELKIE_S(5)), SELKIE_NODE_E_LEAVING);
    assert_int_equal(selkie_node_join(network.members[3].node, "10.0.0.1"), SELKIE_NODE_E_LEAVING);
    while (!network.members[3].left) {
        network_run(&network, SELKIE_MS(1));
    }
    assert_true(network.members[3].heard);
    assert_true(network.now - begin < SELKIE_S(1));
    end_when_left(3);
    network_run(&network, SELKIE_S(1));
    for (unsigned i = 0; i < 10; i++) {
        if (i != 3) {
            assert_int_equal(network_status(&network, i, 3), SELKIE_MEMBER_LEFT);
        }
    }
    assert_int_equal(network.members[0].changes[SELKIE_NODE_LEFT], 1);
    assert_int_equal(network.members[0].changes[SELKIE_NODE_FAILED], 0);
}

static bool is_not_for_member_1(struct network *net, struct datagram *datagram) {
    return !selkie_inet_same_address(&datagram->to, &net->members[1].address);
}

/* While nothing reaches the node, its engine uses up all transmissions of the leave update. */
NETWORK_TEST(a_leave_is_confirmed_even_after_the_last_leave_update) {
    form_cluster(3, 7);
    network.on_datagram = is_not_for_member_1;
    assert_int_equal(selkie_node_leave(network.members[1].node, SELKIE_S(10)), 0);
    while (selkie_leave_pending(network.members[1].node->engine)) {
        network_run(&network, SELKIE_MS(10));
    }
    network_run(&network, SELKIE_MS(50));
    assert_false(network.members[1].left);
    network.on_datagram = NULL;
    network_run(&network, SELKIE_S(1));
    assert_true(network.members[1].left && network.members[1].heard);
}

static void end_when_it_left(struct member *member, enum selkie_node_change change) {
    (void)change;
    if (member->left) {
        assert_true(member->heard);
        selkie_node_free(member->node);
        member->node = NULL;
    }
}

/* The first `leaving` members leave at once, and each stops as soon as it may. Returns how long that took. */
static uint64_t leave_together(unsigned count, unsigned leaving, uint64_t seed) {
    form_cluster(count, seed);
    network_run(&network, SELKIE_S(2));
    network.on_change = end_when_it_left;
    uint64_t begin = network.now;
    for (unsigned i = 0; i < leaving; i++) {
        assert_int_equal(selkie_node_leave(network.members[i].node, SELKIE_S(10)), 0);
    }
    for (unsigned i = 0; i < leaving; i++) {
        while (network.members[i].node != NULL) {
            network_run(&network, SELKIE_MS(10));
        }
    }
    return network.now - begin;
}

NETWORK_TEST(most_of_a_cluster_leaves_at_once) {
    assert_true(leave_together(80, 68, 2) < SELKIE_S(2));
    network_run(&network, SELKIE_S(60));
    for (unsigned i = 68; i < 80; i++) {
        assert_int_equal(network.members[i].changes[SELKIE_NODE_LEFT], 68);
        assert_int_equal(network.members[i].changes[SELKIE_NODE_FAILED], 0);
    }
}

/* A member that missed the leave of another would wait a second for its confirmation. */
/* Rules: P37.5 */
NETWORK_TEST(a_whole_cluster_leaves_at_once) {
    for (unsigned count = 2; count <= 32; count *= 2) {
        assert_true(leave_together(count, count, 5) < SELKIE_MS(100));
        network_free(&network);
    }
}

NETWORK_TEST(an_unconfirmed_leave_times_out) {
    form_cluster(3, 3);
    network.loss_percent = 100;
    assert_int_equal(selkie_node_leave(network.members[1].node, SELKIE_S(2)), 0);
    network_run(&network, SELKIE_S(2) - 1);
    assert_false(network.members[1].left);
    network_run(&network, 1);
    assert_true(network.members[1].left);
    assert_false(network.members[1].heard);
}

NETWORK_TEST(a_leave_without_a_timeout_waits_for_confirmation) {
    for (unsigned below = 0; below < 2; below++) {
        form_cluster(3, 3);
        network.loss_percent = 100;
        assert_int_equal(selkie_node_leave(network.members[1].node, UINT64_MAX - below), 0);
        network_run(&network, SELKIE_S(60));
        assert_false(network.members[1].left);
        network.loss_percent = 0;
        network_run(&network, SELKIE_S(5));
        assert_true(network.members[1].left && network.members[1].heard);
        network_free(&network);
    }
}

/* Without a higher generation the node cannot rejoin, and logs that. */
NETWORK_TEST(a_node_that_was_evicted_reports_it) {
    network_init(&network, 2, 6);
    selkie_inet_set_generation(&network.members[1].address, CODEC_GENERATION_MAX - 1000);
    network_start_all(&network, "10.0.0.1");
    assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
    selkie *engine = network.members[0].node->engine;
    assert_int_equal(selkie_evict(engine, &network.members[1].address), 0);
    network_run(&network, SELKIE_S(10));
    assert_int_equal(network_status(&network, 1, 1), SELKIE_MEMBER_FAILED);
    assert_int_equal(network_logged(&network, 1, "the other members consider this node failed"), 1);
}

NETWORK_TEST(a_lone_node_leaves_at_once) {
    network_init(&network, 1, 4);
    network_start(&network, 0, "");
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(2)), 0);
    assert_true(network.members[0].left && network.members[0].heard);
}

/* ---- Other members ---- */

static int force(unsigned member, unsigned other) {
    return selkie_node_force_leave(network.members[member].node, &network.members[other].address);
}

static bool all_see(unsigned other, int status) {
    for (unsigned i = 0; i < network.count; i++) {
        if (i != other && network_status(&network, i, other) != status) {
            return false;
        }
    }
    return true;
}

NETWORK_TEST(a_failed_member_can_be_declared_left) {
    for (uint64_t seed = 0; seed < 50; seed++) {
        network_init(&network, 10, seed);
        network_start_all(&network, "10.0.0.1");
        network_run(&network, SELKIE_S(5));
        network_crash(&network, 4);
        network_run(&network, SELKIE_S(60));
        assert_true(all_see(4, SELKIE_MEMBER_FAILED));
        assert_int_equal(force(7, 4), 0);
        network_run(&network, SELKIE_S(2));
        assert_true(all_see(4, SELKIE_MEMBER_LEFT));
        network_start(&network, 4, "10.0.0.1"); /* it was repaired after all */
        assert_true(network_until_agreed(&network, SELKIE_S(5)) <= SELKIE_S(5));
        network_free(&network);
    }
}

NETWORK_TEST(the_members_of_a_large_cluster_are_notified_in_batches) {
    enum { MEMBERS = 300 };
    static struct incast incast;
    incast_init(&incast, MEMBERS, NULL, 1);
    struct crowd *crowd = &incast.crowd;
    uint64_t before = crowd->sent;
    assert_int_equal(announce_false_leave(crowd->hub, &crowd->members[0].address), 0);
    assert_in_range(crowd->sent - before, 128, 128 + 10);
    crowd_run(crowd, SELKIE_MS(4));
    assert_true(crowd->sent - before >= MEMBERS - 1);
    assert_int_equal(announce_false_leave(crowd->hub, &crowd->members[1].address), 0);
    incast_free(&incast); /* with notices left to send */
}

NETWORK_TEST(a_live_member_is_refused_and_comes_back_after_a_false_leave) {
    network_init(&network, 10, 22);
    network_start_all(&network, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(force(7, 4), SELKIE_NODE_E_MEMBER_ALIVE);
    assert_true(all_see(4, SELKIE_MEMBER_ALIVE));
    assert_int_equal(announce_false_leave(network.members[7].node, &network.members[4].address), 0);
    assert_int_equal(network_status(&network, 7, 4), SELKIE_MEMBER_LEFT);
    network_run(&network, SELKIE_S(10));
    assert_true(all_see(4, SELKIE_MEMBER_ALIVE));
}

NETWORK_TEST(only_other_members_can_be_declared_left) {
    network_init(&network, 3, 23);
    network_start(&network, 0, "");
    network_start(&network, 1, "10.0.0.1");
    network_run(&network, SELKIE_S(5));
    assert_int_equal(force(0, 0), SELKIE_NODE_E_UNKNOWN_MEMBER);
    assert_int_equal(force(0, 2), SELKIE_NODE_E_UNKNOWN_MEMBER);
    assert_int_equal(selkie_node_leave(network.members[0].node, SELKIE_S(1)), 0);
    assert_int_equal(force(0, 1), SELKIE_NODE_E_LEAVING);
}
