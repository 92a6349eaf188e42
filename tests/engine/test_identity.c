/* Tests of identities: bytes, addresses, conflicts, renewal. */
#include <string.h>

#include "common/test.h"

#include "engine/identity.h"
#include "fixture.h"

static struct selkie_identity_type plain_type(uint16_t size, uint16_t addr_size) {
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = size, .addr_size = addr_size};
    return type;
}

/* Rules: P1.1 */
TEST(identities_are_the_same_if_all_bytes_are_and_addresses_if_the_first_are) {
    struct selkie_identity_type type = plain_type(6, 4);
    assert_true(identity_equal(&type, "abcdef", "abcdefX"));
    for (int i = 0; i < 6; i++) {
        char other[] = "abcdef";
        other[i] ^= 1;
        assert_false(identity_equal(&type, "abcdef", other));
        assert_int_equal(identity_same_address(&type, "abcdef", other), i >= 4);
    }
}

/* Rules: P1.1 */
ENGINE_TEST(an_identity_may_be_an_address_and_nothing_else) {
    struct fixture *f = *state;
    struct selkie_identity_type type = plain_type(2, 2);
    f->type = type;
    restart_like_foca(f);
    know(f, "B1@0 alive, B2@0 alive");
    expect_members(f, "B1@0 alive, B2@0 alive");
}

/* Rules: P1.3 */
TEST(the_default_wins_compares_the_tail_as_a_big_endian_number) {
    struct selkie_identity_type type = plain_type(4, 2);
    assert_true(identity_wins(&type, "ab\x01\x00", "ab\x00\xff"));
    assert_false(identity_wins(&type, "ab\x00\xff", "ab\x01\x00"));
    assert_true(identity_wins(&type, "ab\x80\x00", "ab\x7f\xff"));
    assert_false(identity_wins(&type, "ab\x00\x01", "ab\x00\x01"));
}

static struct {
    char a[2], b[2];
    unsigned calls;
    bool answer;
    bool misaligned;
} asked;

/* With `answer`, the first identity that is asked about wins over the other one. */
static bool answer_wins(void *ctx, const void *a, const void *b) {
    (void)ctx;
    if (asked.calls++ == 0) {
        memcpy(asked.a, a, 2);
        memcpy(asked.b, b, 2);
    }
    asked.misaligned |= ((uintptr_t)a | (uintptr_t)b) % _Alignof(max_align_t) != 0;
    return asked.answer && memcmp(a, asked.a, 2) == 0;
}

static bool always_wins(void *ctx, const void *a, const void *b) {
    (void)ctx;
    return memcmp(a, b, 2) != 0;
}

static void ask(struct fixture *f, bool answer) {
    f->type.wins = answer_wins;
    restart(f);
    memset(&asked, 0, sizeof asked);
    asked.answer = answer;
}

/* Rules: P1.2 */
ENGINE_TEST(wins_is_asked_whether_the_known_one_is_kept_and_only_in_a_conflict) {
    struct fixture *f = *state;
    ask(f, true);
    know(f, "C1@0 alive, D1@0 alive, B1@0 alive");
    know(f, "B1@1 alive, C1@0 suspect, E1@0 alive");
    assert_int_equal(asked.calls, 0);
    know(f, "B2@0 alive");
    assert_in_range(asked.calls, 1, 2);
    assert_memory_equal(asked.a, "B1", 2);
    assert_memory_equal(asked.b, "B2", 2);
    assert_false(asked.misaligned);
    expect_members(f, "C1@0 suspect, D1@0 alive, B1@1 alive, E1@0 alive");
}

/* Rules: P1.5, P2.6 */
ENGINE_TEST(the_latest_identity_is_kept_if_neither_wins) {
    struct fixture *f = *state;
    ask(f, false);
    know(f, "B2@0 alive");
    know(f, "B1@0 suspect");
    expect_members(f, "B1@0 suspect");
    know(f, "B2@0 alive");
    expect_members(f, "B2@0 alive");
}

/* Rules: P1.2, P1.5 */
ENGINE_TEST(two_identities_that_both_win_are_as_two_of_which_neither_does) {
    struct fixture *f = *state;
    f->type.wins = always_wins;
    restart(f);
    know(f, "B2@0 alive");
    know(f, "B1@0 suspect");
    expect_members(f, "B1@0 suspect");
}

/* Rules: P8.6 */
ENGINE_TEST(a_renewed_identity_must_win_against_ours) {
    struct fixture *f = *state;
    ask(f, false);
    know(f, "B1@0 alive");
    learn(f, "A1@0 down");
    expect(f, "defunct");
    assert_memory_equal(asked.a, "A2", 2);
    assert_memory_equal(asked.b, "A1", 2);
}

struct with_role {
    unsigned char address[2], generation[2], role;
};

/* Rules: P8.6 */
TEST(renewing_adds_one_with_carry_and_changes_only_the_generation) {
    const struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct with_role, address, generation);
    struct identity ours = {{"ab..r"}};
    selkie_set_generation(&type, &ours, 0x7700fe); /* the highest byte does not fit */
    assert_memory_equal(&ours, "ab\x00\xfer", 5);
    assert_true(identity_renew(&type, &ours, "ab\x00\xfer"));
    assert_memory_equal(&ours, "ab\x00\xffr", 5);
    assert_true(identity_renew(&type, &ours, "ab\x00\xffr"));
    assert_memory_equal(&ours, "ab\x01\x00r", 5);
}

/* Rules: P8.10 */
TEST(renewing_takes_only_the_generation_of_a_rival) {
    const struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct with_role, address, generation);
    struct identity ours = {{"ab\x00\x01r"}};
    assert_true(identity_renew(&type, &ours, "ab\x70\x05z"));
    assert_memory_equal(&ours, "ab\x70\x06r", 5);
    assert_false(identity_renew(&type, &ours, "ab\xff\xffz"));
}

/* Rules: P1.8 */
ENGINE_TEST(only_a_port_from_foca_may_lack_a_generation) {
    struct fixture *f = *state;
    f->type.generation_size = 0;
    assert_non_null(strstr(selkie_options_validate(&f->options), "SELKIE_IDENTITY_TYPE"));
    f->codec.can &= ~(unsigned)SELKIE_CAN_SYNC;
    assert_null(selkie_options_validate(&f->options));
    f->type.renew = NULL;
    assert_non_null(strstr(selkie_options_validate(&f->options), "SELKIE_IDENTITY_TYPE"));
    f->type.addr_size = f->type.size;
    assert_null(selkie_options_validate(&f->options));
}

/* Rules: P8.10, P8.6 */
ENGINE_TEST(a_winning_identity_is_overtaken_in_one_step_without_refutable_down) {
    struct fixture *f = *state;
    f->type.renew = NULL;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "announce from B1@0 to A8"); /* a destination proves nothing */
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    forget(f);
    hear(f, "gossip from B1@0 (A6@0 down)");
    assert_int_equal(count_lines(f, "rejoin A1 to A7"), 1);
}

/* Rules: P9.13 */
ENGINE_TEST(a_replaced_sender_learns_which_identity_has_won) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B6@0 alive");
    hear(f, "ping 1 from B1@0");
    expect(f, "> gossip from A1@0 to B1 (B6@0 alive)", "> turn-undead from A1@0 to B1");
    hear(f, "gossip from B1@0 (A6@0 alive)"); /* each would answer the other's notice for ever */
    expect(f, "> turn-undead from A1@0 to B1");

    restart_like_foca(f);
    know(f, "B6@0 alive");
    hear(f, "ping 1 from B1@0");
    expect(f, "> turn-undead from A1@0 to B1");
}

/* Rules: P9.13 */
ENGINE_TEST(a_member_that_has_left_does_not_answer_the_notice_of_a_replaced_sender) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B6@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    forget(f);
    hear(f, "gossip from B1@0 (A6@0 alive)"); /* a TurnUndead would make B renew, and repeat that notice */
    assert_int_equal(count_lines(f, "> turn-undead from A1@0 to B1"), 0);
    hear(f, "ping 1 from B1@0");
    assert_int_equal(count_lines(f, "> turn-undead from A1@0 to B1"), 1);
}

/* Rules: P8.9 */
ENGINE_TEST(a_member_that_has_left_stays_out_without_refutable_down) {
    struct fixture *f = *state;
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    hear(f, "gossip from B1@0 (A1@0 down)");
    hear(f, "gossip from B1@0 (A6@0 alive)");
    hear(f, "turn-undead from B1@0");
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
}

/* Rules: P8.12 */
ENGINE_TEST(a_port_from_foca_takes_a_winning_identity_for_a_former_one) {
    struct fixture *f = *state;
    restart_like_foca(f);
    know(f, "B1@0 alive");
    hear(f, "gossip from B1@0 (A6@3 alive)");
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    expect_members(f, "B1@0 alive, A6@0 down");
}

/* Z is no valid address. */
static bool is_not_z(void *ctx, const void *identity) {
    (void)ctx;
    assert_int_equal((uintptr_t)identity % _Alignof(max_align_t), 0);
    return *(const char *)identity != 'Z';
}

static void forbid_z(struct fixture *f) {
    f->type.is_valid_address = is_not_z;
    restart(f);
}

/* Rules: P1.7 */
ENGINE_TEST(an_engine_never_gets_an_invalid_address) {
    struct fixture *f = *state;
    forbid_z(f);
    selkie *engine = NULL;
    struct selkie_options options = f->options;
    assert_null(selkie_options_validate(&options));
    options.identity = "Z1";
    assert_non_null(strstr(selkie_options_validate(&options), "is_valid_address"));
    assert_int_equal(selkie_new(&engine, &options), SELKIE_E_INVALID_CONFIG);
    assert_null(engine);
    assert_int_equal(selkie_change_identity(f->engine, "Z1"), SELKIE_E_INVALID_CONFIG);
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    expect_nothing(f);
}

/* Rules: P1.7 */
ENGINE_TEST(an_invalid_address_gets_no_announce) {
    struct fixture *f = *state;
    forbid_z(f);
    assert_int_equal(selkie_announce(f->engine, "Z1"), SELKIE_E_INVALID_CONFIG);
    expect_nothing(f);
}

/* Rules: P1.7, P11.2 */
ENGINE_TEST(a_packet_from_or_about_an_invalid_address_does_not_decode) {
    struct fixture *f = *state;
    forbid_z(f);
    const char *packets[] = {"ping 1 from Z1@0", "announce from Z1@0", "gossip from Z1@0 (C1@0 alive)",
                             "ping-req 7 for Z1 from B1@0", "indirect-ack 7 for Z1 from B1@0"};
    for (size_t i = 0; i < sizeof packets / sizeof packets[0]; i++) {
        assert_int_equal(hear(f, packets[i]), SELKIE_E_DECODE);
        expect(f, "= DECODE");
    }
    expect_members(f, "");
}

/* Rules: P1.7 */
ENGINE_TEST(updates_with_an_invalid_address_are_passed_over) {
    struct fixture *f = *state;
    forbid_z(f);
    assert_int_equal(hear(f, "gossip from B1@0 (Z1@0 alive, C1@0 alive, Z2@0 down, D1@0 alive)"), SELKIE_OK);
    expect_members(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    know(f, "Z1@0 suspect, E1@0 alive");
    expect_members(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 alive");
}

/* The origin would otherwise suspect us in each of its probes. */
/* Rules: P11.2 */
ENGINE_TEST(an_indirect_ping_for_an_invalid_address_is_answered_to_the_helper) {
    struct fixture *f = *state;
    forbid_z(f);
    know(f, "B1@0 alive");
    assert_int_equal(hear(f, "indirect-ping 7 for Z1 from B1@0"), SELKIE_OK);
    expect(f, "> indirect-ack 7 for Z1 from A1@0 to B1 ()");
    expect_members(f, "B1@0 alive");
}
