/* Cases that went wrong for others: floods, forgotten refutations, garbage behind a Feed's last member. Each has a test
 * here, with one engine and a test that speaks for the rest of the cluster. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"
#include "text.h"

/* Two members that hold each other for Down answered TurnUndead with TurnUndead for ever. */
/* Rules: P9.8, P9.9, P24.3 */
ENGINE_TEST(a_turn_undead_from_a_down_member_is_applied_and_not_answered) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B1@0 down, C1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "> gossip from A2@0 to C1 (A1@0 down)", "rejoin A1 to A2", "> turn-undead from A2@0 to B1");
    hear(f, "turn-undead from B1@0 to A1"); /* its answer was on its way to whom we were */
    expect_nothing(f);
    f->type.renew = never_renew;
    restart(f);
    know(f, "B1@0 down, C1@0 alive");
    hear(f, "turn-undead from B1@0");
    expect(f, "defunct"); /* and no answer: B could do nothing else either, for ever */
    hear(f, "gossip from B1@0");
    expect(f, "> turn-undead from A1@0 to B1");
}

/* Idle and active again while a probe was under way. */
/* Rules: P5.6, P6.2, P19.1 */
ENGINE_TEST(a_probe_that_idling_interrupted_starts_clean) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    know(f, "B1@0 down");
    know(f, "C1@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* of before: stale */
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    expect_nothing(f);
    assert_int_equal(fire(f, TIMER_PROBE_RANDOM_MEMBER), SELKIE_OK);
    expect(f, "> ping 2 from A1@0 to C1 ()", "timer indirect in 500 ms", "timer probe in 1500 ms");
    expect_members(f, "B1@0 down, C1@0 alive");
    fire(f, TIMER_SEND_INDIRECT_PROBE); /* and is a probe like any other */
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    expect_members(f, "B1@0 down, C1@0 suspect");
}

/* A Feed was built in a buffer that was used before. */
/* Rules: P4.6, P3.4 */
ENGINE_TEST(a_feed_ends_after_its_last_member) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive, G1@0 alive");
    hear(f, "announce from Z1@0"); /* a long one */
    know(f, "C1@0 down, D1@0 down, E1@0 down, F1@0 down, G1@0 down, Z1@0 down");
    hear(f, "announce from B1@0"); /* reading its text fails if there is a byte too many */
    expect(f, "> feed from A1@0 to B1 ()");
}

/* Announcing often showed the same members again and again. */
/* Rules: P4.6, P13.13 */
ENGINE_TEST(each_feed_is_a_new_random_sample) {
    struct fixture *f = *state;
    enum { HEADER = 8, COUNT = 2, MEMBER = 5, FEEDS = 200 };
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive, F1@0 alive");
    set_packet_size(f, HEADER + COUNT + 2 * MEMBER);
    for (int i = 0; i < FEEDS; i++) {
        hear(f, "announce from B1@0");
    }
    /* Two of four each time: half of the feeds, deviation 7. */
    for (char address = 'C'; address <= 'F'; address++) {
        char member[TEXT_MAX] = "";
        text_add(member, "%c1@0 alive", address);
        assert_in_range(count_lines_with(f, member), FEEDS / 2 - 35, FEEDS / 2 + 35);
    }
}

/* The backlog grew for ever where Down members were forgotten too soon: they came back as news. */
/* Rules: P2.8, P9.6, P13.2, P22.1 */
ENGINE_TEST(an_old_update_of_a_remembered_down_member_changes_nothing) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    for (int i = 0; i < 50; i++) {
        hear(f, "gossip from B1@0 (C1@0 down, C1@0 alive, D1@0 down)");
        assert_int_equal(selkie_updates_backlog(f->engine), i < 10 ? 2 : 0);
        assert_int_equal(selkie_gossip(f->engine), SELKIE_OK);
    }
    assert_int_equal(count_lines(f, "timer remove in 86400000 ms"), 2); /* a day */
}

/* A packet into which nothing fits emptied and refilled the whole queue. That it costs little is measured elsewhere;
 * that it changes nothing is held here. */
/* Rules: P13.5, P14.9 */
ENGINE_TEST(a_packet_into_which_nothing_fits_leaves_the_queues_as_they_were) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart_in_place(f, 8);
    know(f, "B1@0 alive");
    learn_and_tell(f, "C1@0 down, D1@0 down, E1@0 down");
    assert_int_equal(broadcast(f, "xx"), 1);
    set_packet_size(f, 11 + 2 + 2); /* of an IndirectPing the header takes 11 */
    forget(f);
    for (int i = 0; i < 20; i++) {
        hear(f, "ping-req 1 for C1 from B1@0");
    }
    assert_int_equal(count_lines(f, "> indirect-ping 1 for B1 from A1@0 to C1 ()"), 20);
    assert_int_equal(selkie_updates_backlog(f->engine), 3);
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 1);
}
