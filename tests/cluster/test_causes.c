/* Why members are suspected and held for Down, whether they answer, probe, and tell what they hear: each claim is seen
 * to fail where member 1 is made to break it, by a wrapper around its engine's runtime or codec, and to hold where it
 * is not. */
#include "scenario.h"

#define MEMBERS 5u

enum fault {
    NO_FAULT,
    DROPS_ACKS,
    DROPS_INDIRECT_PINGS,
    DROPS_FEEDS,
    DROPS_GOSSIP,
    LOSES_PERIODS,
    LOSES_SUSPICIONS,
    NEVER_KNOCKS,
    HEARS_NO_ACCUSATION, /* and answers no probe */
    SAYS_DOWN_FOR_SUSPECT
};

struct world {
    enum fault fault;
    bool everybody; /* not only member 1 */
    unsigned found; /* SELKIE_SIM_CHECK_BIT of what failed */
    bool only;      /* of one check is written down what it says */
    enum selkie_sim_check wanted;
    const char *says; /* and only what has this in it; NULL: any */
    char what[300];   /* the first of it */
    struct selkie_config config;
    struct selkie_codec codec, wrapped_codec;
    struct selkie_runtime runtime[MEMBERS], wrapped[MEMBERS];
};

static struct world world; /* codecs are pure and have no state to find it through */

/* ---- A runtime that does not do what it should ---- */

static bool drops(int message) {
    switch (world.fault) {
    case DROPS_ACKS:
        return message == SELKIE_ACK;
    case HEARS_NO_ACCUSATION:
        return message == SELKIE_ACK || message == SELKIE_INDIRECT_ACK;
    case DROPS_INDIRECT_PINGS:
        return message == SELKIE_INDIRECT_PING;
    case DROPS_FEEDS:
        return message == SELKIE_FEED;
    case DROPS_GOSSIP:
        return message == SELKIE_GOSSIP;
    default:
        return false;
    }
}

static void send_to(void *ctx, const void *identity, const void *bytes, size_t size) {
    const struct selkie_runtime *runtime = ctx;
    if (!drops(((const unsigned char *)bytes)[1])) {
        runtime->send_to(runtime->ctx, identity, bytes, size);
    }
}

static bool loses(uint64_t delay_us) {
    switch (world.fault) {
    case LOSES_PERIODS:
        return delay_us == world.config.probe_period_us;
    case LOSES_SUSPICIONS:
        return delay_us == world.config.suspect_to_down_after_us;
    case NEVER_KNOCKS:
        return delay_us == world.config.periodic_announce_to_down_members.every_us;
    default:
        return false;
    }
}

static bool submit_after(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    const struct selkie_runtime *runtime = ctx;
    return loses(delay_us) || runtime->submit_after(runtime->ctx, timer, delay_us);
}

static void notify(void *ctx, const struct selkie_notification *notification) {
    const struct selkie_runtime *runtime = ctx;
    runtime->notify(runtime->ctx, notification);
}

/* ---- A codec that does not say, or not read, what it should ---- */

static bool encode_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                          const struct selkie_member *member) {
    struct selkie_member said = *member;
    (void)codec;
    if (world.fault == SAYS_DOWN_FOR_SUSPECT && said.state == SELKIE_SUSPECT) {
        said.state = SELKIE_DOWN;
        said.accuser = NULL;
    }
    return world.codec.encode_member(&world.codec, writer, &said);
}

static int decode_member(const struct selkie_codec *codec, struct selkie_reader *reader, struct selkie_member *member,
                         void *identity, void *accuser) {
    (void)codec;
    int error = world.codec.decode_member(&world.codec, reader, member, identity, accuser);
    if (world.fault == LOSES_SUSPICIONS || world.fault == HEARS_NO_ACCUSATION) {
        member->state = SELKIE_ALIVE;
        member->flags = 0;
    }
    return error;
}

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    (void)ctx;
    if (member != 1 && !world.everybody) {
        return;
    }
    world.codec = *options->codec;
    world.wrapped_codec = world.codec;
    world.wrapped_codec.encode_member = encode_member;
    world.wrapped_codec.decode_member = decode_member;
    options->codec = &world.wrapped_codec;
    world.runtime[member] = *options->runtime;
    world.wrapped[member] = (struct selkie_runtime){.struct_size = sizeof(struct selkie_runtime),
                                                    .ctx = &world.runtime[member],
                                                    .notify = notify,
                                                    .send_to = send_to,
                                                    .submit_after = submit_after};
    options->runtime = &world.wrapped[member];
}

/* ---- Running ---- */

static void violated(void *ctx, const struct selkie_sim_violation *violation) {
    (void)ctx;
    bool noted = !world.only || (violation->check == world.wanted &&
                                 (world.says == NULL || strstr(violation->what, world.says) != NULL));
    if (noted && world.what[0] == 0) {
        strncpy(world.what, violation->what, sizeof world.what - 1);
    }
    world.found |= SELKIE_SIM_CHECK_BIT(violation->check);
}

static bool converges; /* with refutable_down and repair */

/* The faults of the runtime go by how long its timers take: those must stay the same. */
static struct selkie_config fault_config(uint32_t members) {
    struct selkie_config config = lan(members);
    config.refutable_down = config.repair = converges;
    config.adapt_multiplier = 0;
    config.neighbour_probes = 0;
    config.suspicion_confirmations = 2; /* that many others there are */
    return config;
}

static selkie_sim *formed(enum fault fault, bool everybody, uint32_t members, uint32_t checks_off) {
    memset(&world, 0, sizeof world);
    world.everybody = everybody;
    world.config = fault_config(members);
    selkie_sim *sim =
        selkie_sim_new(SELKIE_SIM_OPTIONS(.members = members, .seed = scenario_seed(), .config = &world.config,
                                          .checks_off = checks_off, .prepare = prepare, .violated = violated));
    if (fault == NEVER_KNOCKS) {
        world.fault = fault; /* from the first time that it could */
    }
    assert_int_not_equal(selkie_sim_form(sim), SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(20)); /* what there is to tell is told */
    world.fault = fault;
    return sim;
}

static void nothing(selkie_sim *sim) {
    selkie_sim_run(sim, SELKIE_S(60));
}

static void member_2_is_new(selkie_sim *sim) {
    selkie_sim_restart(sim, 2);
    selkie_sim_run(sim, SELKIE_S(20));
}

static void member_2_joins_through_1(selkie_sim *sim) {
    selkie_sim_crash(sim, 2);
    selkie_sim_join(sim, 2, 1);
    selkie_sim_run(sim, SELKIE_S(5));
}

static void members_are_paused_in_turn(selkie_sim *sim) {
    for (uint32_t i = 0; i < 3 * MEMBERS; i++) {
        selkie_sim_pause(sim, i % MEMBERS);
        selkie_sim_run(sim, SELKIE_MS(2500));
        selkie_sim_resume(sim, i % MEMBERS);
        selkie_sim_run(sim, SELKIE_S(2));
    }
}

static void all_but_member_1_are_cut_off_from_each_other(selkie_sim *sim) {
    for (uint32_t a = 0; a < MEMBERS; a++) {
        for (uint32_t b = 0; b < a; b++) {
            if (a != 1 && b != 1) {
                selkie_sim_cut(sim, a, b);
            }
        }
    }
    selkie_sim_run(sim, SELKIE_S(10));
}

static const struct {
    enum fault fault;
    void (*happens)(selkie_sim *sim);
    enum selkie_sim_check check;
    const char *says; /* a part of it */
    bool refuting;    /* only where members refute being Down */
} cases[] = {
    {DROPS_ACKS, nothing, SELKIE_SIM_CHECK_ANSWER, "which it considers active, and sent no ack", false},
    {DROPS_FEEDS, member_2_joins_through_1, SELKIE_SIM_CHECK_ANSWER, "and sent no feed", false},
    {DROPS_INDIRECT_PINGS, all_but_member_1_are_cut_off_from_each_other, SELKIE_SIM_CHECK_ANSWER,
     "and sent no indirect-ping", false},
    {DROPS_GOSSIP, member_2_is_new, SELKIE_SIM_CHECK_TELLING, "m1 has an update about m2, and sent it", false},
    {LOSES_PERIODS, nothing, SELKIE_SIM_CHECK_PROBING, "m1 made no probe for more than two periods", false},
    {HEARS_NO_ACCUSATION, nothing, SELKIE_SIM_CHECK_DOWN, "which lives and could have refuted that", true},
    {SAYS_DOWN_FOR_SUSPECT, members_are_paused_in_turn, SELKIE_SIM_CHECK_DOWN, "m1 calls m", false},
};

static void expect_all_claims_to_fail(void) {
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        if (cases[i].refuting && !converges) {
            continue;
        }
        selkie_sim *sim = formed(cases[i].fault, false, MEMBERS, 0);
        world.only = true;
        world.wanted = cases[i].check;
        world.says = cases[i].says;
        cases[i].happens(sim);
        if ((world.found & SELKIE_SIM_CHECK_BIT(cases[i].check)) == 0 || world.what[0] == 0) {
            print_error("case %zu found %x, but not: %s\n", i, world.found, cases[i].says);
            fail();
        }
        selkie_sim_free(sim);
    }
}

TEST(each_claim_fails_where_a_member_breaks_it) {
    expect_all_claims_to_fail();
}

TEST(claims_fail_where_members_refute_being_down) {
    converges = true;
    expect_all_claims_to_fail();
    converges = false;
}

TEST(no_check_fails_where_no_member_breaks_a_rule) {
    for (size_t i = 0; i < 2 * (sizeof cases / sizeof *cases); i++) {
        converges = i % 2 == 1;
        selkie_sim *sim = formed(NO_FAULT, false, MEMBERS, 0);
        cases[i / 2].happens(sim);
        assert_string_equal(world.what, "");
        selkie_sim_free(sim);
    }
    converges = false;
}

/* ---- Forged news ---- */

/* Tell member 1, in the name of member 0, that member 2 is in this state. */
static void forge(selkie_sim *sim, uint8_t state) {
    unsigned char bytes[200] = {0};
    struct selkie_codec codec = {.struct_size = sizeof codec};
    struct selkie_writer writer = {.next = bytes, .left = sizeof bytes};
    selkie_codec_packed(&codec, 8);
    assert_true(codec.encode_header(&codec, &writer,
                                    &(struct selkie_header){.struct_size = sizeof(struct selkie_header),
                                                            .source = selkie_sim_identity(sim, 0),
                                                            .destination = selkie_sim_identity(sim, 1),
                                                            .message = SELKIE_GOSSIP}));
    assert_true(selkie_put_u8(&writer, 0) && selkie_put_u8(&writer, 1));
    assert_true(codec.encode_member(&codec, &writer,
                                    &(struct selkie_member){.struct_size = sizeof(struct selkie_member),
                                                            .identity = selkie_sim_identity(sim, 2),
                                                            .state = state}));
    assert_int_equal(selkie_sim_inject(sim, 1, bytes, sizeof bytes - writer.left), SELKIE_OK);
    selkie_sim_run(sim, SELKIE_S(3));
}

static unsigned found_after_forging(uint8_t state, uint32_t excused) {
    selkie_sim *sim = formed(NO_FAULT, false, MEMBERS, 0);
    if (excused != SELKIE_SIM_NOBODY) {
        selkie_sim_excuse(sim, excused);
    }
    forge(sim, state);
    selkie_sim_free(sim);
    return world.found;
}

TEST(a_forged_update_has_no_cause_unless_the_scenario_excuses_it) {
    unsigned down = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_DOWN);
    unsigned suspicion = SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_SUSPICION);
    assert_true(found_after_forging(SELKIE_DOWN, SELKIE_SIM_NOBODY) & down);
    assert_true(found_after_forging(SELKIE_SUSPECT, SELKIE_SIM_NOBODY) & suspicion);
    assert_true(found_after_forging(SELKIE_DOWN, 3) & down);
    assert_int_equal(found_after_forging(SELKIE_DOWN, 2), 0);
    assert_int_equal(found_after_forging(SELKIE_SUSPECT, 2), 0);
}

TEST(an_evicted_member_is_down_for_a_cause) {
    selkie_sim *sim = formed(NO_FAULT, false, MEMBERS, 0);
    unsigned char identity[8];
    memcpy(identity, selkie_sim_identity(sim, 2), sizeof identity);
    assert_int_equal(selkie_evict(selkie_sim_engine(sim, 1), identity), SELKIE_OK);
    assert_int_equal(selkie_evict(selkie_sim_engine(sim, 1), identity), SELKIE_E_UNKNOWN_MEMBER);
    assert_int_not_equal(selkie_sim_until_agreed(sim, SELKIE_S(60)), SELKIE_SIM_NEVER);
    assert_memory_not_equal(selkie_sim_identity(sim, 2), identity, sizeof identity);
    assert_string_equal(world.what, "");
    selkie_sim_free(sim);
}

/* Not even the program of an engine that has evicted somebody may give it another out for Down. */
TEST(an_eviction_is_no_cause_for_another_member) {
    selkie_sim *sim = formed(NO_FAULT, false, MEMBERS, 0);
    unsigned char identity[8];
    struct selkie_member lie = {.struct_size = sizeof lie, .state = SELKIE_DOWN};
    memcpy(identity, selkie_sim_identity(sim, 2), sizeof identity);
    lie.identity = selkie_sim_identity(sim, 3);
    assert_int_equal(selkie_evict(selkie_sim_engine(sim, 1), identity), SELKIE_OK);
    assert_int_equal(selkie_apply_many(selkie_sim_engine(sim, 1), &lie, 1, true), SELKIE_OK);
    selkie_sim_run(sim, SELKIE_S(1));
    assert_string_equal(world.what, "m1 holds m3 down at incarnation 0, without a cause");
    selkie_sim_free(sim);
}

TEST(all_members_can_be_excused) {
    selkie_sim *sim = formed(NO_FAULT, false, MEMBERS, 0);
    selkie_sim_excuse(sim, SELKIE_SIM_ALL);
    forge(sim, SELKIE_DOWN);
    assert_int_equal(world.found, 0);
    selkie_sim_free(sim);
}

/* ---- What a calm cluster owes ---- */

static const uint32_t conduct_off =
    SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_PROBING) | SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_ANSWER) |
    SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_TABLE) | SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_INCARNATION) |
    SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_TELLING);

TEST(a_crash_has_to_be_known_within_the_bound_and_not_before) {
    selkie_sim *sim = formed(LOSES_SUSPICIONS, false, MEMBERS, conduct_off);
    uint64_t bound_us = selkie_sim_detection_bound_us(sim);
    assert_int_equal(bound_us, SELKIE_S((2 * (MEMBERS - 1) + 2) * 9 + 6 * 4));
    selkie_sim_run(sim, 3 * bound_us);
    selkie_sim_crash(sim, 2);
    uint64_t crashed_us = selkie_sim_now(sim);
    selkie_sim_run(sim, bound_us - 1);
    assert_int_equal(world.found, 0);
    selkie_sim_run(sim, SELKIE_S(1));
    assert_int_equal(world.found, SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_DETECTION));
    char expected[100];
    snprintf(expected, sizeof expected, "m1 holds m2 for Suspect at 0, although that ended at %llu us",
             (unsigned long long)crashed_us);
    assert_string_equal(world.what, expected);
    selkie_sim_free(sim);
}

TEST(a_disturbance_puts_detection_off) {
    /* Each Feed of member 1 has its endless suspicion, and makes the others gossip the same Down update again. */
    uint32_t checks_off = conduct_off | SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_BACKLOG);
    selkie_sim *sim = formed(LOSES_SUSPICIONS, false, MEMBERS, checks_off);
    uint64_t bound_us = selkie_sim_detection_bound_us(sim);
    selkie_sim_crash(sim, 2);
    selkie_sim_loss(sim, SELKIE_SIM_PERCENT(1));
    selkie_sim_run(sim, 6 * bound_us);
    selkie_sim_loss(sim, 0);
    selkie_sim_run(sim, 3 * bound_us - 1);
    assert_int_equal(world.found, 0);
    selkie_sim_run(sim, SELKIE_S(1));
    assert_int_equal(world.found, SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_DETECTION));
    selkie_sim_free(sim);
}

static void halves_meet_again(selkie_sim *sim) {
    selkie_sim_split(sim, 2);
    selkie_sim_run(sim, SELKIE_S(60));
    selkie_sim_heal(sim);
}

TEST(halves_that_never_find_each_other_break_the_convergence_bound) {
    selkie_sim *sim = formed(NEVER_KNOCKS, true, 4, 0);
    halves_meet_again(sim);
    selkie_sim_run(sim, selkie_sim_convergence_bound_us(sim) - 1);
    assert_string_equal(world.what, "");
    selkie_sim_run(sim, SELKIE_S(2));
    assert_int_equal(world.found, SELKIE_SIM_CHECK_BIT(SELKIE_SIM_CHECK_CONVERGENCE));
    assert_non_null(strstr(world.what, "m0 holds m2 for Down at 0, which is live; 8 such pairs, calm since"));
    selkie_sim_free(sim);
}

TEST(halves_that_heal_agree_within_the_convergence_bound) {
    selkie_sim *sim = formed(NO_FAULT, true, 4, 0);
    halves_meet_again(sim);
    assert_int_not_equal(selkie_sim_until_agreed(sim, selkie_sim_convergence_bound_us(sim)), SELKIE_SIM_NEVER);
    selkie_sim_run(sim, 2 * selkie_sim_convergence_bound_us(sim));
    assert_string_equal(world.what, "");
    selkie_sim_free(sim);
}

static uint64_t convergence_of(const struct selkie_config *config) {
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 4, .seed = scenario_seed(), .config = config));
    selkie_sim_start(sim, 0);
    uint64_t bound_us = selkie_sim_convergence_bound_us(sim);
    selkie_sim_free(sim);
    return bound_us;
}

TEST(a_configuration_that_cannot_heal_has_no_bounds) {
    struct selkie_config config = lan(4);
    assert_int_not_equal(convergence_of(&config), SELKIE_SIM_NEVER);
    config.notify_down_members = false;
    assert_int_equal(convergence_of(&config), SELKIE_SIM_NEVER);
    config = lan(4);
    config.periodic_announce.every_us = 0;
    assert_int_equal(convergence_of(&config), SELKIE_SIM_NEVER);
    config = lan(4);
    config.periodic_announce_to_down_members.every_us = 0;
    assert_int_equal(convergence_of(&config), SELKIE_SIM_NEVER);
    config = lan(4);
    config.remove_down_after_us = SELKIE_S(30);
    assert_int_equal(convergence_of(&config), SELKIE_SIM_NEVER);
    selkie_config_simple(&config);
    assert_int_equal(convergence_of(&config), SELKIE_SIM_NEVER);
}

/* Two who were never introduced to each other owe each other nothing. */
TEST(strangers_do_not_have_to_agree) {
    selkie_sim *sim = selkie_sim_new(SELKIE_SIM_OPTIONS(.members = 4, .seed = scenario_seed(), .violated = violated));
    memset(&world, 0, sizeof world);
    selkie_sim_start(sim, 0);
    selkie_sim_join(sim, 1, 0);
    selkie_sim_start(sim, 2);
    selkie_sim_join(sim, 3, 2);
    selkie_sim_run(sim, 2 * selkie_sim_convergence_bound_us(sim));
    assert_string_equal(world.what, "");
    selkie_sim_free(sim);
}
