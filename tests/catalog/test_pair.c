/* An agent with a single peer has nobody whose answers could confirm a suspicion. */
#include "reader.h"

enum { PEER = 1, THIRD = 2 };

#define PAIR_TEST(name) TEST_WITH(name, NULL, tear_down)

static void start_members(unsigned count, unsigned failed_after_s) {
    set_up_network_of(count);
    network.options.failed_after_us = SELKIE_S(failed_after_s);
    start_reader(NULL);
    for (unsigned i = 1; i < count; i++) {
        start_numbered(i);
    }
    run_ms(20000);
}

static bool is_peer_left_out(const char *name) {
    const struct catalog_instances instances = service(name)->instances;
    for (size_t i = 0; i < instances.count; i++) {
        if (instances.items[i]->member == member_at(PEER)) {
            return catalog_is_left_out(catalog, instances.items[i]);
        }
    }
    fail_msg("the peer has no instance of %s", name);
    return false;
}

/* The suspicion outlasts the silence after which an agent with several peers doubts its own connection. */
PAIR_TEST(a_crashed_peer_stays_unresponsive_until_it_has_failed) {
    start_members(2, 15);
    network_crash(&network, PEER);
    RUN_UNTIL(member_at(PEER)->is_suspect, 3)
    run_ms(2800); /* just under a fifth of failed-after */
    assert_false(member_at(PEER)->is_unresponsive);
    RUN_UNTIL(member_at(PEER)->is_unresponsive, 1)
    RUN_UNTIL(!member_at(PEER)->is_unresponsive, 15)
    assert_true(member_at(PEER)->is_failed);
}

PAIR_TEST(a_short_cut_leaves_out_only_what_the_reader_can_replace) {
    start_members(2, 10);
    OFFER(READER, "web");
    OFFER(PEER, "web");
    OFFER(READER, "db", .tags = "replica");
    OFFER(PEER, "db", .tags = "primary");
    OFFER(PEER, "mail");
    network.partition = 1;
    RUN_UNTIL(is_peer_left_out("web"), 5)
    assert_false(is_peer_left_out("db"));
    assert_false(is_peer_left_out("mail"));

    network.partition = 0;
    RUN_UNTIL(!is_peer_left_out("web"), 5)
    assert_false(member_at(PEER)->is_failed);
}

PAIR_TEST(the_survivors_of_an_earlier_crash_are_a_pair) {
    start_members(3, 5);
    crash(THIRD);
    run_ms(20000);
    network_crash(&network, PEER);
    RUN_UNTIL(member_at(PEER)->is_unresponsive, 4)
}

/* Its load balancer would otherwise keep a list with only the reader's own instance, for as long as the cut lasts. */
PAIR_TEST(the_last_peer_of_a_reader_that_is_cut_off_is_not_unresponsive) {
    start_members(3, 60);
    /* The members go silent one after the other, so that the last stays suspect long after the first has failed. */
    network.partition = 2;
    run_ms(40000);
    network.partition = 1;
    RUN_UNTIL(member_at(PEER)->is_failed || member_at(PEER)->is_unresponsive, 400)
    assert_true(member_at(PEER)->is_failed);
}

/* Each answer comes too late, so the two keep suspecting each other. */
PAIR_TEST(a_peer_behind_a_congested_link_does_not_flap) {
    start_members(2, 5);
    network.delay_us = SELKIE_MS(500);
    run_ms(10000); /* until the reader has been suspected */
    for (unsigned ms = 0; ms < 120000; ms += STEP_MS) {
        run_ms(STEP_MS);
        assert_false(member_at(PEER)->is_unresponsive);
    }
}

/* A suspended machine notices the last failure of a cut long after the others, and then has a single peer. */
PAIR_TEST(the_last_peer_of_a_reader_that_is_cut_off_and_then_paused_is_kept) {
    start_members(3, 5);
    OFFER(PEER, "web");
    network_crash(&network, THIRD);
    RUN_UNTIL(member_at(THIRD)->is_suspect, 5)
    run_ms(4500); /* so the first failure comes less than a probe period into the cut */
    network.partition = 1;
    RUN_UNTIL(member_at(THIRD)->is_failed, 1)
    assert_false(member_at(PEER)->is_suspect);

    const uint64_t pause_us = SELKIE_S(60); /* failures within 30 s would count as simultaneous */
    network.members[READER].paused_until = network.now + pause_us;
    network_run(&network, pause_us);
    RUN_UNTIL(member_at(PEER)->is_failed, 30)
    run_ms(5000);
    assert_true(catalog_is_kept(catalog, service("web")->instances.items[0]));
}
