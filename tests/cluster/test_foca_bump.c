/* The `wins` of examples/foca_bump.h, for clusters with members of foca before 0.17, which start with a random
 * number: a member that restarts is taken in after a renewal or two, whatever number it drew. */
#include <string.h>

#include "common/seed.h"
#include "common/test.h"
#include "examples/foca_bump.h"

#include "selkie/sim.h"

enum { MEMBERS = 8, RESTARTED = 3, NUMBERS = 65536 };

static struct id identity_of(uint32_t member, uint32_t bump) {
    struct id id = {.addr = {[10] = 0xff, 0xff, 10, 0, 0, (unsigned char)member, 31, 10}};
    id.bump[0] = (unsigned char)(bump >> 8);
    id.bump[1] = (unsigned char)bump;
    return id;
}

TEST(exactly_one_of_two_numbers_wins) {
    for (uint32_t known = 0; known < NUMBERS; known += 4369) {
        for (uint32_t other = 0; other < NUMBERS; other++) {
            struct id a = identity_of(1, known), b = identity_of(1, other);
            assert_true(known == other || wins(NULL, &a, &b) != wins(NULL, &b, &a));
        }
    }
}

TEST(a_renewed_number_wins_also_where_it_goes_round) {
    for (uint32_t number = 0; number < NUMBERS; number++) {
        struct id old = identity_of(1, number), renewed = old;
        assert_true(renew(NULL, &renewed));
        assert_true(wins(NULL, &renewed, &old));
    }
}

TEST(a_random_number_wins_after_two_renewals) {
    struct id known = identity_of(1, 40000);
    unsigned long renewals = 0, too_many = 0;
    for (uint32_t number = 0; number < NUMBERS; number++) {
        unsigned took = 0;
        for (struct id drawn = identity_of(1, number); !wins(NULL, &drawn, &known); took++) {
            assert_true(took <= 17 && renew(NULL, &drawn));
        }
        renewals += took;
        too_many += took > 2;
    }
    assert_true(renewals < NUMBERS);
    assert_true(too_many <= 17); /* those that were drawn just below the known one */
}

/* ---- In a cluster ---- */

struct restart {
    bool due;
    struct id identity; /* to start with */
};

static void make_identity(void *ctx, uint32_t member, void *identity) {
    (void)ctx;
    *(struct id *)identity = identity_of(member, 40000 + member);
}

static void prepare(void *ctx, uint32_t member, struct selkie_options *options) {
    struct restart *restart = (struct restart *)ctx;
    if (restart->due && member == RESTARTED) {
        options->identity = &restart->identity;
    }
}

static bool all_know_it(const selkie_sim *sim, void *ctx) {
    const void *identity = selkie_identity(selkie_sim_engine(sim, RESTARTED));
    (void)ctx;
    for (uint32_t member = 0; member < MEMBERS; member++) {
        struct selkie_member found = {.struct_size = sizeof found};
        if (member != RESTARTED &&
            (!selkie_find(selkie_sim_engine(sim, member), identity, &found) ||
             memcmp(found.identity, identity, sizeof(struct id)) != 0 || found.state == SELKIE_DOWN)) {
            return false;
        }
    }
    return true;
}

static void restart_with(uint32_t number, uint64_t after_us) {
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = sizeof(struct id)};
    struct selkie_sim_options options = {
        .struct_size = sizeof options, .members = MEMBERS, .seed = shifted_seed(number + 1)};
    struct restart restart = {.due = false};
    struct selkie_config config = {.struct_size = sizeof config};
    struct selkie_stats stats = {.struct_size = sizeof stats};
    selkie_config_lan(&config, MEMBERS);
    struct selkie_codec codec;
    selkie_codec_packed(&codec, type.size);
    codec.can &= ~(unsigned)SELKIE_CAN_SYNC; /* as foca's codecs, so without refutable_down and repair */
    options.codec = &codec;
    type.addr_size = sizeof restart.identity.addr;
    type.renew = renew;
    type.wins = wins;
    options.type = &type;
    options.make_identity = make_identity;
    options.config = &config;
    options.ctx = &restart;
    options.prepare = prepare;
    options.checks_off = UINT32_MAX; /* they take a restarted member for a renewed one */
    selkie_sim *sim = selkie_sim_new(&options);
    selkie_sim_form(sim);
    selkie_sim_crash(sim, RESTARTED);
    selkie_sim_run(sim, after_us);
    restart.identity = identity_of(RESTARTED, number);
    restart.due = true;
    selkie_sim_restart(sim, RESTARTED);
    assert_true(selkie_sim_until(sim, all_know_it, NULL, SELKIE_S(60)) != SELKIE_SIM_NEVER);
    selkie_sim_run(sim, SELKIE_S(60));
    assert_true(all_know_it(sim, NULL));
    selkie_get_stats(selkie_sim_engine(sim, RESTARTED), &stats);
    assert_true(stats.rejoins <= 2);
    selkie_sim_free(sim);
}

TEST(a_member_that_restarts_with_any_number_is_taken_in) {
    for (uint32_t number = 7; number < NUMBERS; number += 6007) {
        restart_with(number, SELKIE_MS(500)); /* before it is missed */
        restart_with(number, SELKIE_S(60));   /* when it is Down */
    }
}
