/* What a run yields is what the simulator itself says of the same run. */
#include "lab/run/run.h"

#include "lab/flags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* ---- The same run by hand ---- */

struct by_hand {
    selkie_sim *sim;
    uint32_t watched;
    uint64_t first_ping_us; /* of a Ping to it */
    bool watching;
};

static void sent(void *ctx, uint32_t from, uint32_t to, const struct selkie_header *header, const void *bytes,
                 size_t size) {
    struct by_hand *hand = ctx;
    (void)from, (void)bytes, (void)size;
    if (hand->watching && to == hand->watched && header->message == SELKIE_PING && hand->first_ping_us == NEVER) {
        hand->first_ping_us = selkie_sim_now(hand->sim);
    }
}

static void begin_by_hand(struct by_hand *hand, const struct scenario *scenario, struct selkie_config *config) {
    scenario_config(scenario, config);
    *hand = (struct by_hand){.first_ping_us = NEVER};
    struct selkie_sim_options options = {.struct_size = sizeof options,
                                         .members = scenario->members,
                                         .seed = scenario->seed,
                                         .config = config,
                                         .link = &scenario->link,
                                         .checks_off = UINT32_MAX,
                                         .ctx = hand,
                                         .sent = sent};
    hand->sim = selkie_sim_new(&options);
}

TEST(the_detection_times_are_those_of_the_simulator) {
    for (unsigned seed = 1; seed <= 5; seed++) {
        char flags[100];
        snprintf(flags, sizeof flags, "--members 30 --loss 3%% --crash m7@10s --seed %u", seed);
        struct scenario *scenario = scenario_from(flags);
        struct result *result = result_of(flags);
        struct selkie_config config;
        struct by_hand hand;
        begin_by_hand(&hand, scenario, &config);
        selkie_sim_acquaint(hand.sim, config.probe_period_us);
        selkie_sim_run(hand.sim, SELKIE_S(10));
        selkie_sim_crash(hand.sim, 7);
        hand.watched = 7;
        hand.watching = true;
        uint64_t suspect_us = selkie_sim_until_any_sees(hand.sim, 7, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(40));
        uint64_t down_us = suspect_us + selkie_sim_until_any_sees(hand.sim, 7, SELKIE_SIM_SEES_DOWN, SELKIE_S(40));
        uint64_t all_us = down_us + selkie_sim_until_all_see(hand.sim, 7, SELKIE_SIM_SEES_DOWN, SELKIE_S(40));
        assert_int_equal(result->subject_count, 1);
        const struct subject *subject = &result->subjects[0];
        assert_int_equal(subject->member, 7);
        assert_int_equal(subject->at_us, SELKIE_S(10));
        assert_int_equal(subject->observers, 29);
        assert_int_equal(subject->informed, 29);
        assert_int_equal(subject->first_ping_us, hand.first_ping_us - SELKIE_S(10));
        assert_int_equal(subject->suspected.first_us, suspect_us);
        assert_int_equal(subject->down.first_us, down_us);
        assert_int_equal(subject->down.all_us, all_us);
        selkie_sim_run(hand.sim, SELKIE_S(60) - selkie_sim_now(hand.sim));
        assert_true(result->hash == selkie_sim_hash(hand.sim)); /* to look on changes nothing */
        selkie_sim_free(hand.sim);
        free(scenario);
        free_result(result);
    }
}

TEST(the_load_adds_up) {
    struct result *result = result_of("--members 20 --loss 5% --duration 12500ms");
    uint64_t packets = 0, bytes = 0, of = 0;
    double sum = 0, received = 0, in_buckets = 0;
    for (uint32_t i = 0; i < result->series.count; i++) {
        packets += result->series.buckets[i].packets;
        bytes += result->series.buckets[i].bytes;
    }
    for (int message = 0; message < SELKIE_MESSAGE_COUNT; message++) {
        of += result->load.traffic.packets_of[message];
    }
    assert_int_equal(result->series.step_us, SELKIE_S(1));
    assert_int_equal(result->series.count, 13);
    assert_int_equal(packets, result->load.traffic.packets);
    assert_int_equal(bytes, result->load.traffic.bytes);
    assert_int_equal(of, result->load.traffic.packets);
    assert_int_equal(result->load.traffic.counters.ping_sent, result->load.traffic.packets_of[SELKIE_PING]);
    assert_int_equal(result->load.traffic.counters.gossip_sent_bytes, result->load.traffic.bytes_of[SELKIE_GOSSIP]);
    assert_int_equal(result->load.sent_packets.count, 20);
    for (size_t i = 0; i < 20; i++) {
        sum += result->load.sent_packets.values[i] * 12.5;
        received += result->load.received_packets.values[i] * 12.5;
    }
    assert_int_equal((uint64_t)(sum + 0.5), packets);
    assert_in_range(packets - result->load.lost - (uint64_t)(received + 0.5), 0, 3); /* still on their way */
    assert_int_equal((uint64_t)(result->load.traffic.member_seconds + 0.5), 250);
    assert_int_equal(result->load.bucket_bytes.count, 13 * 20);
    for (size_t i = 0; i < 13 * 20; i++) { /* the last bucket is half a second */
        in_buckets += result->load.bucket_bytes.values[i] * (i < 12 * 20 ? 1 : 0.5);
    }
    assert_int_equal((uint64_t)(in_buckets + 0.5), bytes);
    free_result(result);
}

TEST(a_member_that_comes_back_has_run_before) {
    struct result *result = result_of("--members 5 --crash m3@5s,for=5s --duration 20s");
    assert_int_equal((uint64_t)(result->load.traffic.member_seconds + 0.5), 4 * 20 + 15);
    assert_int_equal(result->load.sent_packets.count, 5);
    free_result(result);
}

/* It is the one through whom others join; it joins through another. */
TEST(member_0_comes_back_too) {
    struct result *result = result_of("--members 5 --crash m0@5s,for=1s --duration 10s");
    assert_true(result->agreed);
    assert_in_range(result->agreed_us, SELKIE_S(6), SELKIE_S(7));
    free_result(result);
}

/* Two Pings and Acks each, and nothing else, where nothing happens: SWIM's constant load. */
TEST(a_quiet_cluster_pings_once_a_period) {
    struct result *result =
        result_of("--members 20 --set repair=no --set periodic_announce.every=0 --duration 20s --join aligned");
    assert_in_range(result->load.traffic.packets_of[SELKIE_PING], 20 * 20 - 20, 20 * 20 + 20);
    assert_int_equal(result->load.traffic.packets,
                     result->load.traffic.packets_of[SELKIE_PING] + result->load.traffic.packets_of[SELKIE_ACK]);
    assert_int_equal(result->alarms.about_healthy.suspects, 0);
    assert_int_equal(result->sizes, 1);
    assert_int_equal(result->agreed_us, 0);
    assert_true(result->agreed);
    free_result(result);
}

/* ---- Verdicts ---- */

TEST(a_suspicion_of_a_paused_member_is_no_false_alarm) {
    struct result *result = result_of("--members 10 --pause m3@5s,for=30s --duration 90s");
    assert_int_equal(result->alarms.about_healthy.downs, 0);
    assert_int_equal(result->alarms.about_impaired.downs, 9);
    assert_int_equal(result->alarms.about_impaired.returns, 9);
    assert_int_equal(result->alarms.renewals, 0); /* it refutes that */
    assert_int_equal(result->subjects[0].informed, 9);
    assert_int_equal(result->subjects[0].until_us, SELKIE_S(35));
    assert_true(result->agreed);
    assert_in_range(result->agreed_us, SELKIE_S(35), SELKIE_S(50));
    free_result(result);
}

/* Who hears nobody calls all others Down: FP of Lifeguard. Who believes it adds to FP-. */
TEST(false_alarms_of_a_deaf_member_are_counted_apart_from_those_that_others_repeat) {
    struct result *result = result_of("--members 10 --deaf m3@5s --duration 120s --preset lan-plain");
    assert_true(result->alarms.about_healthy.downs >= 9);
    assert_in_range(result->alarms.by_healthy.downs, 0, result->alarms.about_healthy.downs - 9);
    assert_int_equal(result->alarms.members_hit, 9);
    assert_int_equal(result->subjects[0].informed, 9);
    uint64_t in_buckets = 0, healthy_in_buckets = 0;
    for (uint32_t i = 0; i < result->series.count; i++) {
        in_buckets += result->series.buckets[i].false_downs;
        healthy_in_buckets += result->series.buckets[i].healthy_false_downs;
    }
    assert_int_equal(in_buckets, result->alarms.about_healthy.downs);
    assert_int_equal(healthy_in_buckets, result->alarms.by_healthy.downs);
    free_result(result);
}

/* Where all are as bad as the others, nobody is to blame, and so what is said of them is false. */
TEST(faults_that_affect_every_member_do_not_mark_members_as_impaired) {
    struct result *result = result_of("--members 20 --lossy all@1s,by=40% --preset lan-plain --duration 60s");
    assert_int_equal(result->subject_count, 0);
    assert_true(result->alarms.about_healthy.suspects > 0);
    assert_int_equal(result->alarms.about_healthy.suspects, result->alarms.by_healthy.suspects);
    assert_int_equal(result->alarms.about_impaired.suspects, 0);
    free_result(result);
}

/* A crash that all noticed, and then another life: that it is up again is no flapping, and nothing false was said. */
TEST(a_member_that_returns_after_a_crash_does_not_flap) {
    struct result *result = result_of("--members 10 --crash m3@5s,for=30s --duration 60s");
    assert_int_equal(result->subjects[0].informed, 9);
    assert_int_equal(result->subjects[0].until_us, SELKIE_S(35));
    assert_int_equal(result->alarms.about_healthy.downs + result->alarms.about_healthy.returns, 0);
    assert_int_equal(result->alarms.about_impaired.downs + result->alarms.about_impaired.returns, 0);
    assert_int_equal(result->running, 10);
    assert_true(result->agreed);
    free_result(result);
}

TEST(a_restart_that_no_member_missed_is_no_subject) {
    struct result *result = result_of("--members 10 --restart all@5s,stagger=3s --duration 60s --checks");
    assert_int_equal(result->subject_count, 0);
    assert_int_equal(result->alarms.about_healthy.downs, 0);
    assert_int_equal(result->running, 10);
    assert_int_equal(result->violations, 0);
    assert_true(result->agreed);
    free_result(result);
}

TEST(a_member_that_leaves_says_farewell_and_ends) {
    struct result *result = result_of("--members 20 --leave 2@5s --duration 30s --checks");
    assert_int_equal(result->subject_count, 2);
    for (uint32_t i = 0; i < 2; i++) {
        assert_int_equal(result->subjects[i].informed, result->subjects[i].observers);
        assert_in_range(result->subjects[i].down.all_us, 1, SELKIE_S(2));
    }
    assert_int_equal(result->running, 18);
    assert_in_range((uint64_t)result->load.traffic.member_seconds, 18 * 30 + 2 * 5,
                    18 * 30 + 2 * 7); /* they do not linger */
    assert_true(result->agreed);
    assert_int_equal(result->violations, 0);
    free_result(result);
}

TEST(only_those_are_subjects_that_it_is_about) {
    struct result *all = result_of("--members 20 --crash m3@5s --slow m4@1s,by=1ms");
    struct result *one = result_of("--members 20 --crash m3@5s --slow m4@1s,by=1ms --about crash");
    assert_int_equal(all->subject_count, 2);
    assert_int_equal(one->subject_count, 1);
    assert_int_equal(one->subjects[0].member, 3);
    assert_int_equal(one->subjects[0].observers, 18); /* who is slow is no observer all the same */
    assert_int_equal(one->subjects[0].down.all_us, all->subjects[1].down.all_us);
    assert_int_equal(one->timeline.count, all->timeline.count);
    assert_true(one->hash == all->hash);
    free_result(all);
    free_result(one);
}

/* What happens to a crashed member does not happen: it does not crash again, nor stop. */
TEST(events_that_cannot_happen_to_a_crashed_member_are_skipped) {
    struct result *result =
        result_of("--members 5 --crash m3@5s --crash m3@6s --pause m3@7s,for=1s --leave m3@8s "
                  "--pause m2@10s,for=5s --pause m2@11s,for=1s --leave m2@11500ms --crash m1@20s,for=1s "
                  "--restart m3@30s --duration 60s --checks");
    assert_int_equal(result->running, 4); /* m2 has left */
    assert_int_equal(result->violations, 0);
    free_result(result);
}

/* That somebody is slow no more says nothing of a crash, nor that it is back. */
TEST(an_event_ends_what_it_began_and_nothing_else) {
    struct result *result = result_of("--members 10 --slow m3@5s,by=10ms,for=15s --crash m3@10s --slow m4@5s,by=10ms "
                                      "--crash m4@6s,for=5s --slow m4@20s,by=20ms --restart m4@25s --duration 30s");
    assert_int_equal(result->subject_count, 6);
    assert_int_equal(result->subjects[0].until_us, SELKIE_S(10)); /* the crash ended it */
    assert_int_equal(result->subjects[2].until_us, SELKIE_S(11)); /* m4 is back */
    assert_int_equal(result->subjects[3].member, 3);
    assert_true(result->subjects[3].until_us == NEVER);        /* m3 is not */
    assert_int_equal(result->subjects[4].at_us, SELKIE_S(11)); /* m4 is still slow when it is back */
    assert_true(result->subjects[5].until_us == NEVER);        /* and as slow after its restart */
    free_result(result);
}

TEST(a_paused_member_leaves_when_it_resumes) {
    struct result *result = result_of("--members 10 --pause m3@5s,for=2s --leave m3@6s --duration 30s");
    assert_int_equal(result->subject_count, 2);
    assert_int_equal(result->subjects[1].at_us, SELKIE_S(7));
    assert_int_equal(result->running, 9);
    free_result(result);
}

static uint64_t hash_of(const char *flags) {
    struct result *result = result_of(flags);
    uint64_t hash = result->hash;
    free_result(result);
    return hash;
}

/* What begins and ends while the same lasts changes nothing. */
TEST(a_lasting_event_is_not_ended_by_another_of_its_kind) {
    static const struct {
        const char *lasts, *within;
    } cases[] = {{"--members 10 --duration 40s --pause m3@5s,for=20s", "--pause m3@8s,for=2s"},
                 {"--members 10 --duration 40s --slow m3@5s,by=300ms", "--slow m3@8s,by=300ms,for=2s"},
                 {"--members 10 --duration 40s --clock m3@5s,by=30%", "--clock m3@8s,by=30%,for=2s"},
                 {"--members 10 --duration 40s --bandwidth m3@5s,by=40", "--bandwidth m3@8s,by=40,for=2s"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char flags[200];
        snprintf(flags, sizeof flags, "%s %s", cases[i].lasts, cases[i].within);
        assert_true(hash_of(flags) == hash_of(cases[i].lasts));
    }
}

/* Seven members are healthy all the time, m3 for 5 s, m4 for 10 and 15 s, and m5 for 30 s. */
TEST(the_time_of_healthy_members_is_that_in_which_false_alarms_are_possible) {
    struct result *result =
        result_of("--members 10 --pause m3@5s,for=1s --crash m4@10s,for=15s --join m5@10s --duration 40s");
    assert_int_equal((uint64_t)(result->alarms.healthy_s * 1000 + 0.5), (7 * 40 + 5 + 25 + 30) * 1000);
    free_result(result);
}

/* ---- Time ---- */

TEST(a_repeated_event_happens_until_its_end) {
    struct result *result = result_of("--members 10 --pause m3@5s,for=500ms,gap=1500ms,until=11s --duration 20s");
    assert_int_equal(result->subject_count, 3); /* at 5, 7 and 9 s */
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(result->subjects[i].at_us, SELKIE_S(5 + 2 * i));
        assert_int_equal(result->subjects[i].until_us, SELKIE_S(5 + 2 * i) + SELKIE_MS(500));
    }
    free_result(result);
}

TEST(until_ends_an_event_that_is_under_way) {
    struct result *result = result_of("--members 10 --pause m3@5s,for=3s,gap=1s,until=10s --duration 20s");
    assert_int_equal(result->subject_count, 2);
    assert_int_equal(result->subjects[1].at_us, SELKIE_S(9));
    assert_int_equal(result->subjects[1].until_us, SELKIE_S(10));
    free_result(result);
}

TEST(staggered_members_follow_each_other) {
    struct result *result = result_of("--members 10 --crash m3-5@5s,stagger=2s --duration 20s");
    assert_int_equal(result->subject_count, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(result->subjects[i].member, 3 + i);
        assert_int_equal(result->subjects[i].at_us, SELKIE_S(5 + 2 * i));
    }
    free_result(result);
}

/* Members that die together do not wait for each other. */
TEST(members_that_crash_together_do_not_observe_each_other) {
    struct result *result = result_of("--members 20 --crash 5@5s --duration 40s");
    for (uint32_t i = 0; i < 5; i++) {
        assert_int_equal(result->subjects[i].observers, 15);
        assert_int_equal(result->subjects[i].informed, 15);
    }
    free_result(result);
}

TEST(a_member_that_crashes_before_it_learned_is_no_observer) {
    struct result *result = result_of("--members 20 --crash m3@5s --crash m4@6s --isolate m5@7s --duration 40s");
    assert_int_equal(result->subjects[0].observers, 17); /* 19 without those two */
    assert_int_equal(result->subjects[0].informed, 17);
    assert_int_equal(result->subjects[1].observers, 17); /* 18 without m5 */
    assert_int_equal(result->subjects[2].observers, 17);
    free_result(result);
}

TEST(a_run_may_end_when_all_agree) {
    struct result *result = result_of("--members 10 --crash m3@5s --duration 300s --until agreed");
    uint64_t all_us = SELKIE_S(5) + result->subjects[0].down.all_us;
    assert_int_equal(result->agreed_us, all_us);
    assert_in_range(result->duration_us, all_us + SELKIE_S(2),
                    all_us + SELKIE_S(3)); /* two periods, and the next event */
    free_result(result);
}

TEST(they_may_join_one_after_the_other) {
    struct result *result = result_of("--members 6 --join sequential@2s --duration 30s --checks");
    assert_in_range(result->joined_us, SELKIE_S(10), SELKIE_S(12));
    assert_int_equal(result->sizes, 6);
    assert_int_equal(result->violations, 0);
    assert_int_equal(result->series.buckets[0].running, 1);
    assert_int_equal(result->series.buckets[29].running, 6);
    assert_int_equal(result->series.buckets[29].middle_size, 6);
    free_result(result);
}

TEST(they_may_join_all_at_once_after_a_while) {
    struct result *result = result_of("--members 6 --join together@5s --duration 30s");
    assert_in_range(result->joined_us, SELKIE_S(5), SELKIE_S(8));
    assert_true(result->agreed);
    free_result(result);
}

/* ---- Joining ---- */

/* The same run by hand: when does the new member know all others, and when do all know it? */
TEST(the_times_of_a_new_member_are_those_of_the_simulator) {
    static const char flags[] = "--members 30 --join m7@10s --loss 3%";
    struct scenario *scenario = scenario_from(flags);
    struct result *result = result_of(flags);
    struct selkie_config config;
    struct by_hand hand;
    begin_by_hand(&hand, scenario, &config);
    for (uint32_t member = 0; member < 30; member++) {
        if (member != 7) {
            selkie_sim_start(hand.sim, member);
        }
    }
    selkie_sim_acquaint_running(hand.sim, config.probe_period_us);
    selkie_sim_run(hand.sim, SELKIE_S(10));
    assert_int_equal(selkie_sim_view(hand.sim, 0, 7), SELKIE_SIM_SEES_NOTHING);
    selkie_sim_join(hand.sim, 7, 0);
    uint64_t known_us = selkie_sim_until_all_see(hand.sim, 7, SELKIE_SIM_SEES_ACTIVE, SELKIE_S(40));
    uint64_t both_us = known_us + selkie_sim_until_all_know_all(hand.sim, SELKIE_S(40));
    assert_int_equal(result->arrival_count, 1);
    const struct arrival *arrival = &result->arrivals[0];
    assert_int_equal(arrival->member, 7);
    assert_true(arrival->is_new);
    assert_int_equal(arrival->at_us, SELKIE_S(10));
    assert_int_equal(arrival->known_by_all_us, known_us);
    assert_int_equal(arrival->knows_all_us > known_us ? arrival->knows_all_us : known_us, both_us);
    assert_in_range(arrival->knows_all_us, 1, SELKIE_S(5));
    selkie_sim_run(hand.sim, SELKIE_S(60) - selkie_sim_now(hand.sim));
    assert_true(result->hash == selkie_sim_hash(hand.sim));
    selkie_sim_free(hand.sim);
    free(scenario);
    free_result(result);
}

/* A member that was stopped takes its probe up again; one that is blocked goes on probing, and hears no answer. */
TEST(a_blocked_member_accuses_others_and_a_stopped_one_does_not) {
    static const char flags[] =
        "--members 20 --preset lan-plain --duration 60s --%s m3@10500ms,for=4s,gap=2s,until=40s";
    char stopped[200], blocked[200];
    snprintf(stopped, sizeof stopped, flags, "pause");
    snprintf(blocked, sizeof blocked, flags, "block");
    struct result *one = result_of(stopped), *other = result_of(blocked);
    assert_int_equal(one->alarms.about_healthy.suspects, 0);
    assert_true(other->alarms.about_healthy.suspects > 0);
    assert_true(other->alarms.about_impaired.suspects > 0);
    assert_true(other->agreed); /* it is over, and was put right */
    free_result(one);
    free_result(other);
}

TEST(packets_of_a_blocked_member_are_late_and_not_lost) {
    struct result *result =
        result_of("--members 6 --preset lan-plain --duration 60s --block m2@10s,for=300ms,gap=700ms,until=50s");
    assert_int_equal(result->load.lost + result->load.cut + result->load.overflowed, 0);
    assert_int_equal(result->load.traffic.counters.probes_failed, 0);
    assert_int_equal(result->alarms.about_healthy.suspects, 0);
    free_result(result);
}

/* All fields of the link are in force again, and so are the losses of members. */
TEST(losses_last_through_a_block) {
    struct result *result = result_of("--members 6 --duration 60s --lossy m2@5s,by=100% --block m2@10s,for=2s");
    assert_int_equal(result->subject_count, 2);
    assert_int_equal(result->subjects[1].informed, 5);
    assert_false(result->agreed);
    free_result(result);
}

/* Two fifths of it are lost, and whoever is suspected has hardly time to object. */
#define HARSH "--members 20 --preset lan-plain --loss 40% --set suspect_to_down_after=1s --duration 60s"

TEST(a_member_that_hears_that_it_is_down_renews_or_ends) {
    struct result *renewing = result_of(HARSH), *ending = result_of(HARSH " --renew no");
    assert_true(renewing->alarms.renewals > 0);
    assert_int_equal(renewing->running, 20);
    assert_int_equal(ending->alarms.renewals, 0);
    assert_true(ending->running < 20);
    assert_int_equal(ending->load.traffic.counters.rejoins, 0);
    free_result(renewing);
    free_result(ending);
}

TEST(a_member_that_leaves_ends_whether_or_not_identities_can_renew) {
    static const char flags[] = "--members 10 --leave m3@5s,for=10s --duration 40s";
    char same[100];
    snprintf(same, sizeof same, "%s --renew no", flags);
    struct result *one = result_of(flags), *other = result_of(same);
    assert_true(one->hash == other->hash);
    assert_int_equal(other->running, 10);
    assert_true(other->agreed);
    free_result(one);
    free_result(other);
}

TEST(a_member_alone_is_a_cluster) {
    struct result *result = result_of("--members 1 --duration 10s --crash m0@1s,for=1s --pause all@5s,for=1s");
    assert_int_equal(result->running, 1);
    assert_int_equal(result->load.traffic.packets, 0);
    assert_int_equal(result->subjects[0].observers, 0);
    free_result(result);
    free_result(result_of("--members 1 --join sequential --duration 1s"));
}

/* ---- Timeline ---- */

TEST(the_timeline_shows_how_members_see_each_other) {
    struct result *result = result_of("--members 10 --crash m3@5s --duration 20s");
    const struct timeline *timeline = &result->timeline;
    assert_int_equal(timeline->count, 1);
    assert_int_equal(timeline->tracks[0].member, 3);
    assert_int_equal(timeline->step_us, SELKIE_MS(100));
    assert_int_equal(timeline->steps, 200);
    const struct subject *subject = &result->subjects[0];
    for (uint32_t i = 0; i < timeline->steps; i++) {
        const struct seen *seen = &timeline->tracks[0].seen[i];
        uint64_t at_us = (i + 1) * timeline->step_us;
        assert_int_equal(seen->alive + seen->suspect + seen->down, 9);
        assert_int_equal(seen->unknown, 0);
        assert_int_equal(seen->alive == 9, at_us < SELKIE_S(5) + subject->suspected.first_us);
        assert_int_equal(seen->down == 9, at_us > SELKIE_S(5) + subject->down.all_us);
    }
    free_result(result);
}
