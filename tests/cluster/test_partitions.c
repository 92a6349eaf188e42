/* Cuts, isolation, rings, and splits in one direction: which members reach each other, and how a cluster reacts. For
 * clean halves see test_split.c. */
#include "scenario.h"

/* ---- Which members reach each other ---- */

#define PLACES 5u

/* Does the network let a packet pass? An Announce is one, to whomever. */
static bool reaches(selkie_sim *sim, uint32_t from, uint32_t to) {
    struct selkie_sim_counters before, after;
    selkie_sim_get_counters(sim, &before);
    assert_int_equal(selkie_announce(selkie_sim_engine(sim, from), selkie_sim_identity(sim, to)), SELKIE_OK);
    selkie_sim_get_counters(sim, &after);
    return after.cut == before.cut;
}

/* A row for each sender, a letter for each receiver: '+' is reached. */
static void expect_reach(selkie_sim *sim, const char *const expected[PLACES]) {
    for (uint32_t from = 0; from < PLACES; from++) {
        char row[PLACES + 1] = "";
        for (uint32_t to = 0; to < PLACES; to++) {
            row[to] = reaches(sim, from, to) ? '+' : '.';
        }
        assert_string_equal(row, expected[from]);
    }
}

static selkie_sim *unacquainted_members(void) {
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = PLACES, .seed = scenario_seed()));
    for (uint32_t member = 0; member < PLACES; member++) {
        selkie_sim_start(sim, member);
    }
    return sim;
}

static const char *const whole[] = {"+++++", "+++++", "+++++", "+++++", "+++++"};

TEST(cuts_hold_for_their_direction_and_add_up) {
    selkie_sim *sim = unacquainted_members();
    expect_reach(sim, whole);
    selkie_sim_cut_one_way(sim, 0, 3);
    expect_reach(sim, (const char *[]){"+++.+", "+++++", "+++++", "+++++", "+++++"});
    selkie_sim_cut(sim, 1, 2);
    expect_reach(sim, (const char *[]){"+++.+", "++.++", "+.+++", "+++++", "+++++"});
    selkie_sim_heal(sim);
    expect_reach(sim, whole);
    finish(sim);
}

TEST(a_member_can_be_cut_off_from_all_others_in_either_direction) {
    selkie_sim *sim = unacquainted_members();
    selkie_sim_cut_one_way(sim, SELKIE_SIM_ALL, 3);
    expect_reach(sim, (const char *[]){"+++.+", "+++.+", "+++.+", "+++++", "+++.+"});
    selkie_sim_heal(sim);
    selkie_sim_cut_one_way(sim, 3, SELKIE_SIM_ALL);
    expect_reach(sim, (const char *[]){"+++++", "+++++", "+++++", "...+.", "+++++"});
    selkie_sim_heal(sim);
    selkie_sim_cut(sim, SELKIE_SIM_ALL, 3);
    expect_reach(sim, (const char *[]){"+++.+", "+++.+", "+++.+", "...+.", "+++.+"});
    selkie_sim_heal(sim);
    selkie_sim_cut(sim, SELKIE_SIM_ALL, SELKIE_SIM_ALL);
    expect_reach(sim, (const char *[]){"+....", ".+...", "..+..", "...+.", "....+"});
    finish(sim);
}

TEST(isolated_members_do_not_reach_each_other_either) {
    selkie_sim *sim = unacquainted_members();
    selkie_sim_isolate(sim, 1);
    selkie_sim_isolate(sim, 4);
    expect_reach(sim, (const char *[]){"+.++.", ".+...", "+.++.", "+.++.", "....+"});
    selkie_sim_put_on_side(sim, 4, 0);
    expect_reach(sim, (const char *[]){"+.+++", ".+...", "+.+++", "+.+++", "+.+++"});
    selkie_sim_heal(sim);
    expect_reach(sim, whole);
    finish(sim);
}

TEST(the_first_part_of_a_one_way_split_is_heard) {
    selkie_sim *sim = unacquainted_members();
    selkie_sim_split_one_way(sim, 2);
    expect_reach(sim, (const char *[]){"+++++", "+++++", "..+++", "..+++", "..+++"});
    selkie_sim_heal(sim);
    selkie_sim_split(sim, 2);
    expect_reach(sim, (const char *[]){"++...", "++...", "..+++", "..+++", "..+++"});
    finish(sim);
}

TEST(members_in_a_ring_reach_their_neighbours) {
    selkie_sim *sim = unacquainted_members();
    selkie_sim_ring(sim, true);
    expect_reach(sim, (const char *[]){"++..+", "+++..", ".+++.", "..+++", "+..++"});
    selkie_sim_heal(sim);
    selkie_sim_ring(sim, false);
    expect_reach(sim, (const char *[]){"++...", ".++..", "..++.", "...++", "+...+"});
    finish(sim);
}

/* ---- What a cluster makes of it ---- */

static void expect_healed(selkie_sim *sim) {
    selkie_sim_heal(sim);
    check(sim, selkie_sim_until_agreed(sim, SELKIE_S(300)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(60));
    struct selkie_sim_counters before = counters_of(sim);
    selkie_sim_run(sim, SELKIE_S(300));
    check(sim, selkie_sim_is_agreed(sim));
    check(sim, counters_of(sim).downs == before.downs && counters_of(sim).renames == before.renames);
    finish(sim);
}

/* It hears that it is suspected, but its word to the contrary is not heard; TurnUndead lets it renew, and nobody learns
 * of that. The others lose nobody else. */
TEST(a_member_that_no_other_hears_is_down_for_all_and_does_no_harm) {
    struct watch watch;
    selkie_sim *sim = watch_renewing(&watch, 10);
    selkie_sim_cut_one_way(sim, 3, SELKIE_SIM_ALL);
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, counters_of(sim).rejoins >= 1);
    for (uint32_t observer = 0; observer < 10; observer++) {
        check(sim, selkie_active_count(selkie_sim_engine(sim, observer)) == (observer == 3 ? 0 : 8));
    }
    for (uint32_t member = 0; member < 10; member++) {
        check(sim, member == 3 || watch.about[member].downs <= 1); /* only in the view of m3 */
    }
    expect_healed(sim);
}

/* It is heard when it suspects the others, and their refutations are not. Until they hold it for Down, it has some of
 * them called down, who must renew; from then on its word counts for nothing. */
TEST(a_member_that_hears_no_other_does_harm_until_it_is_down) {
    struct watch watch;
    selkie_sim *sim = watch_renewing(&watch, 10);
    selkie_sim_cut_one_way(sim, SELKIE_SIM_ALL, 3);
    selkie_sim_run(sim, SELKIE_S(120));
    struct selkie_sim_counters then = counters_of(sim);
    check(sim, then.rejoins >= 1);
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, counters_of(sim).rejoins == then.rejoins && counters_of(sim).downs == then.downs);
    for (uint32_t observer = 0; observer < 10; observer++) {
        check(sim, selkie_active_count(selkie_sim_engine(sim, observer)) == (observer == 3 ? 0 : 8));
    }
    expect_healed(sim);
}

/* The others refute its updates about them, and their refutations reach each other. */
TEST(members_that_refute_being_down_suffer_from_neither) {
    for (uint32_t deaf = 0; deaf < 2; deaf++) {
        struct watch watch;
        selkie_sim *sim = watch_lan(&watch, 10);
        selkie_sim_cut_one_way(sim, deaf ? SELKIE_SIM_ALL : 3, deaf ? 3 : SELKIE_SIM_ALL);
        selkie_sim_run(sim, SELKIE_S(600));
        for (uint32_t member = 0; member < 10; member++) {
            check(sim, selkie_active_count(selkie_sim_engine(sim, member)) == (member == 3 ? 0 : 8));
            check(sim, watch.about[member].downs == (member == 3 ? 9 : 1)); /* m3's own view, and nobody else's */
        }
        selkie_sim_heal(sim);
        check_between(sim, selkie_sim_until_agreed(sim, SELKIE_S(60)), 1, SELKIE_S(10));
        check(sim, counters_of(sim).renames == 0);
        finish(sim);
    }
}

TEST(a_split_for_one_direction_ends_in_two_clusters) {
    struct watch watch;
    selkie_sim *sim = watch_lan(&watch, 10);
    selkie_sim_split_one_way(sim, 5);
    selkie_sim_run(sim, SELKIE_S(300));
    for (uint32_t observer = 0; observer < 10; observer++) {
        check(sim, selkie_active_count(selkie_sim_engine(sim, observer)) == 4);
    }
    expect_healed(sim);
}

/* Whoever is not next to a member has a neighbour in common with it, and with three helpers to ask, all are asked: so
 * each probe finds its way round. */
/* Rules: P6.13, P6.15 */
TEST(members_of_a_ring_of_up_to_five_are_never_suspected) {
    for (uint32_t members = 3; members <= 5; members++) {
        struct watch watch;
        selkie_sim *sim = watch_lan(&watch, members);
        selkie_sim_ring(sim, true);
        selkie_sim_run(sim, SELKIE_S(600));
        check(sim, selkie_sim_all_know_all(sim) && counters_of(sim).downs == 0);
        check(sim, members == 3 || counters_of(sim).sent[SELKIE_FORWARDED_ACK] > 100);
        for (uint32_t member = 0; member < members; member++) {
            check(sim, watch.about[member].probe_failures == 0);
        }
        finish(sim);
    }
}

/* Further away no helper helps: members are suspected, and called down, again and again. */
TEST(members_of_a_larger_ring_come_and_go_until_it_is_healed) {
    struct watch watch;
    selkie_sim *sim = watch_plain(&watch, 8);
    selkie_sim_ring(sim, true);
    selkie_sim_run(sim, SELKIE_S(120));
    struct selkie_sim_counters before = counters_of(sim);
    selkie_sim_run(sim, SELKIE_S(600));
    check(sim, counters_of(sim).downs > before.downs + 50 && counters_of(sim).ups > before.ups + 50);
    expect_healed(sim);
}

/* No answer ever comes back: in the end nobody probes any more, nor does anybody knock, in plain SWIM. */
TEST(members_of_a_one_way_ring_all_end_up_alone) {
    struct watch watch;
    selkie_sim *sim = watch_plain(&watch, 5);
    selkie_sim_ring(sim, false);
    selkie_sim_run(sim, SELKIE_S(300));
    struct selkie_sim_counters before = counters_of(sim);
    selkie_sim_run(sim, SELKIE_S(300));
    check(sim, counters_of(sim).sent[SELKIE_PING] == before.sent[SELKIE_PING]);
    for (uint32_t member = 0; member < 5; member++) {
        check(sim, selkie_connection(selkie_sim_engine(sim, member)) == SELKIE_DISCONNECTED);
    }
    expect_healed(sim);
}
