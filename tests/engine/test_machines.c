/* Tests of members that share a machine. Here an identity is only an address, and its letter is the machine. */
#include "common/test.h"

#include "engine/state.h"
#include "fixture.h"

#define CROWD "B1@0 alive, B2@0 alive, B3@0 alive, B4@0 alive, B5@0 alive"

static const char *wanted; /* the member to probe after a probe that has not failed */

/* B1 is the agent of the machine B. */
static uint32_t find_agent(void *ctx, uint32_t slot) {
    const struct fixture *f = ctx;
    if (slot == SELKIE_NO_SLOT) {
        return wanted != NULL ? members_find(&f->engine->members, wanted) : SELKIE_NO_SLOT;
    }
    const char *failed = members_identity(&f->engine->members, slot);
    return failed[0] == 'B' && failed[1] != '1' ? members_find(&f->engine->members, "B1") : SELKIE_NO_SLOT;
}

static void start_with(struct fixture *f, const char *members) {
    static const struct selkie_machines by_letter = {.prefix_size = 1, .find_next_target = find_agent};
    wanted = NULL;
    f->type.addr_size = f->type.size;
    f->type.renew = NULL;
    f->config.suspicion_max_factor = 6;
    f->config.suspicion_confirmations = 3;
    restart_like_foca(f);
    selkie_set_machines(f->engine, &by_letter);
    know(f, members);
}

/* ---- confirmations ---- */

static unsigned confirmations_required(struct fixture *f, const char *update) {
    know(f, update);
    const uint32_t entry = suspicion_table_find(&f->engine->suspicions, update, 0);
    assert_int_not_equal(entry, SUSPICION_NONE);
    return suspicion_table_at(&f->engine->suspicions, entry)->required_confirmations;
}

/* Rules: P7.36, P7.3 */
ENGINE_TEST(the_members_of_the_machine_of_a_suspect_count_as_one) {
    struct fixture *f = *state;
    static const struct {
        const char *others;
        unsigned required;
    } cases[] = {
        {"C1@0 alive, C2@0 alive, D1@0 alive", 0},
        {"C1@0 alive, C2@0 alive, D1@0 alive, D2@0 down", 0},
        {"C1@0 alive, C2@0 alive, D1@0 alive, D2@0 suspect", 3},
        {"C1@0 alive, C2@0 alive, D1@0 alive, A2@0 alive", 3}, /* a member beside us can confirm too */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        start_with(f, CROWD);
        know(f, cases[i].others);
        assert_int_equal(confirmations_required(f, "B2@0 suspect"), cases[i].required);
    }
}

/* Rules: P7.36 */
ENGINE_TEST(a_crowded_machine_lowers_the_confirmations_only_for_its_own_members) {
    struct fixture *f = *state;
    start_with(f, CROWD ", C1@0 alive");
    assert_int_equal(confirmations_required(f, "B1@0 suspect"), 0);
    assert_int_equal(confirmations_required(f, "C1@0 suspect"), 3);
}

/* Rules: P7.36 */
ENGINE_TEST(a_suspect_on_our_own_machine_requires_all_confirmations) {
    struct fixture *f = *state;
    start_with(f, "A2@0 alive, A3@0 alive, A4@0 alive, A5@0 alive, A6@0 alive");
    assert_int_equal(confirmations_required(f, "A2@0 suspect"), 3);
}

/* ---- the next probe ---- */

static bool is_probing(const struct fixture *f, const char *identity) {
    return identity_equal(&f->type, f->engine->probe.target.as.bytes, identity);
}

static void end_probe(struct fixture *f, bool has_reply) {
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    f->engine->probe.got_ack = has_reply;
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
}

/* Lets all probes succeed until the program B2 is the target. The agent B1 has then had its turn in this round, and
 * the round goes on, so that only P6.23 can make B1 the next target. */
static void probe_until_program(struct fixture *f) {
    start_with(f, CROWD ", C1@0 alive, C2@0 alive, C3@0 alive, C4@0 alive");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    const struct members *members = &f->engine->members;
    bool has_probed_agent = false;
    while (!has_probed_agent || !is_probing(f, "B2")) {
        const bool is_round_ending = members->probed_end + 1 >= members->active_count;
        has_probed_agent = (has_probed_agent || is_probing(f, "B1")) && !is_round_ending;
        end_probe(f, true);
        forget(f);
    }
}

/* Rules: P6.23 */
ENGINE_TEST(after_a_failed_probe_the_application_names_the_next_target) {
    struct fixture *f = *state;
    probe_until_program(f);
    const uint32_t turns = f->engine->members.probed_end;
    end_probe(f, false);
    assert_true(is_probing(f, "B1"));
    assert_int_equal(f->engine->members.probed_end, turns); /* nobody has lost a turn */
}

/* Rules: P6.23 */
ENGINE_TEST(after_a_successful_probe_the_round_goes_on_unless_the_application_names_a_target) {
    struct fixture *f = *state;
    probe_until_program(f);
    end_probe(f, true);
    assert_false(is_probing(f, "B1"));
    wanted = "B1";
    end_probe(f, true);
    assert_true(is_probing(f, "B1"));
}

/* Rules: P6.23 */
ENGINE_TEST(the_named_member_is_probed_only_if_our_accusation_would_count) {
    struct fixture *f = *state;
    static const struct {
        const char *updates;
        bool is_probed;
    } cases[] = {
        {"B1@0 suspect by C1", true},
        {"B1@0 suspect by A1", false}, /* we have accused it */
        {"B1@0 suspect by C1, B1@0 suspect by C2, B1@0 suspect by C3, B1@0 suspect by B3", false},
        {"B1@0 down", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        probe_until_program(f);
        know(f, cases[i].updates);
        end_probe(f, false);
        assert_int_equal(is_probing(f, "B1"), cases[i].is_probed);
    }
}
