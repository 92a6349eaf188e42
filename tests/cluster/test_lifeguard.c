/* What each part of Lifeguard is for: the same scenario without it and with it. */
#include "scenario.h"

static selkie_sim *acquainted(struct watch *watch, uint32_t members, const struct selkie_config *config) {
    selkie_sim *sim = watch_cluster(watch, SELKIE_SIM_OPTIONS(.members = members, .config = config));
    selkie_sim_acquaint(sim, config->probe_period_us);
    selkie_sim_run(sim, SELKIE_S(10));
    return sim;
}

/* ---- Local health ---- */

enum { SLOW = 3 };

/* For two minutes one member receives each packet later than a suspicion lasts, so refutations come too late. Only a
 * probe period that the health score has stretched is long enough. Returns how many of the other members, which are
 * healthy, are declared Down once the score has had time to rise. */
static unsigned healthy_called_down(const struct selkie_config *config, unsigned *awareness) {
    unsigned downs = 0;
    for (uint64_t late_us = SELKIE_MS(4900); late_us <= SELKIE_MS(5100); late_us += SELKIE_MS(100)) {
        struct watch watch;
        selkie_sim *sim = acquainted(&watch, 16, config);
        selkie_sim_set_link(sim, SELKIE_SIM_ALL, SLOW, SELKIE_SIM_LINK(.latency_us = late_us));
        selkie_sim_run(sim, SELKIE_S(30));
        memset(watch.about, 0, sizeof watch.about);
        selkie_sim_run(sim, SELKIE_S(90));
        *awareness = selkie_awareness(selkie_sim_engine(sim, SLOW));
        for (uint32_t member = 0; member < 16; member++) {
            downs += member == SLOW ? 0 : watch.about[member].downs;
        }
        finish(sim);
    }
    return downs;
}

/* Rules: P10.3, P10.4 */
TEST(a_slow_member_that_minds_its_health_takes_no_healthy_ones_down) {
    unsigned without, with;
    struct selkie_config config = plain(16);
    assert_true(healthy_called_down(&config, &without) > 0);
    assert_int_equal(without, 0);
    config.awareness_max = 8;
    assert_int_equal(healthy_called_down(&config, &with), 0);
    assert_true(with > 0);
}

/* ---- Agreement ---- */

static bool only_the_first_probes;

/* A member that probes once an hour suspects no other. */
static void prepare_accusers(void *ctx, uint32_t member, struct selkie_options *options) {
    static struct selkie_config config;
    (void)ctx;
    if (only_the_first_probes && member != 0) {
        config = *options->config;
        config.probe_period_us = SELKIE_S(3600);
        options->config = &config;
    }
}

static selkie_sim *with_accusers(struct watch *watch, const struct selkie_config *config, bool only_first) {
    only_the_first_probes = only_first;
    selkie_sim *sim =
        watch_cluster(watch, SELKIE_SIM_OPTIONS(.members = 16, .config = config, .prepare = prepare_accusers));
    selkie_sim_acquaint(sim, config->probe_period_us);
    selkie_sim_run(sim, SELKIE_S(10));
    return sim;
}

/* How long after the crash of a member the first of the others calls it down. */
static uint64_t death_takes(const struct selkie_config *config, bool only_first) {
    struct watch watch;
    selkie_sim *sim = with_accusers(&watch, config, only_first);
    selkie_sim_crash(sim, 5);
    check(sim, selkie_sim_until_any_sees(sim, 5, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    uint64_t took_us = selkie_sim_until_any_sees(sim, 5, SELKIE_SIM_SEES_DOWN, SELKIE_S(600));
    check(sim, took_us != SELKIE_SIM_NEVER);
    finish(sim);
    return took_us;
}

/* Rules: P7.2, P7.4, P7.5, P7.9 */
TEST(agreement_shortens_a_true_death_from_six_times_the_least_to_the_least) {
    struct selkie_config config = plain(16);
    config.suspicion_max_factor = 6;
    config.suspicion_confirmations = 3;
    /* In two rounds of probes, every member that probes has confirmed the suspicion. */
    config.suspect_to_down_after_us = 2 * 16 * config.probe_period_us;
    uint64_t least_us = config.suspect_to_down_after_us;
    assert_in_range(death_takes(&config, true), 6 * least_us, 6 * least_us);
    assert_in_range(death_takes(&config, false), least_us, least_us + config.probe_period_us);
}

/* ---- Suspects are told first ---- */

/* Members send each update once, so that gossip rarely reaches the suspect. A member is unreachable until another one
 * suspects it. Is it declared Down though it is reachable again? */
static bool suspect_is_called_down(struct selkie_config config, uint32_t member) {
    struct watch watch;
    selkie_sim *sim = acquainted(&watch, 4, &config);
    selkie_sim_isolate(sim, member);
    check(sim, selkie_sim_until_any_sees(sim, member, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_MS(50));
    selkie_sim_heal(sim);
    selkie_sim_run(sim, SELKIE_S(30));
    bool down = watch.about[member].downs > 0;
    finish(sim);
    return down;
}

/* Rules: P7.18 */
TEST(a_suspect_hears_of_the_suspicion_in_the_next_ping_of_its_accuser) {
    struct selkie_config config = plain(4);
    config.max_transmissions = 1;
    config.suspect_to_down_after_us = SELKIE_S(8);
    config.notify_down_members = false;
    config.periodic_gossip = (struct selkie_periodic){.every_us = 0};
    config.periodic_announce = (struct selkie_periodic){.every_us = 0};
    config.periodic_announce_to_down_members = (struct selkie_periodic){.every_us = 0};
    unsigned without = 0;
    for (uint32_t member = 0; member < 4; member++) {
        config.suspects_hear_first = false;
        without += suspect_is_called_down(config, member);
        config.suspects_hear_first = true;
        assert_false(suspect_is_called_down(config, member));
    }
    assert_true(without > 0);
}

/* ---- Pauses ---- */

enum { SLEEPER = 0, SUSPECT = 7 };

/* A member suspects another, and then is stopped for half a minute, in which the suspect is well again and objects. How
 * many that are well are called down after it has woken. */
static unsigned called_down_by_a_paused_member(bool notices_pause) {
    struct watch watch;
    struct selkie_config config = plain(16);
    config.max_transmissions = 20; /* the suspect is told, and its refutation reaches all members */
    selkie_sim *sim = with_accusers(&watch, &config, true);
    selkie_sim_isolate(sim, SUSPECT);
    check(sim, selkie_sim_until_any_sees(sim, SUSPECT, SELKIE_SIM_SEES_SUSPECT, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(1));
    selkie_sim_heal(sim);
    selkie_sim_pause(sim, SLEEPER);
    selkie_sim_run(sim, SELKIE_S(30));
    check(sim, watch.wrong_downs == 0);
    if (notices_pause) {
        selkie_sim_wake(sim, SLEEPER);
    } else {
        selkie_sim_resume(sim, SLEEPER);
    }
    selkie_sim_run(sim, SELKIE_S(60));
    finish(sim);
    return watch.wrong_downs;
}

/* Rules: P21.18, P21.19 */
TEST(a_member_that_notices_its_pause_declares_no_other_down) {
    assert_true(called_down_by_a_paused_member(false) > 0);
    assert_int_equal(called_down_by_a_paused_member(true), 0);
}
