/* The hooks that sign and check member data. */
#include "data_packets.h"

/* The last byte of valid data is the digit of its version. */
static void sign_with_digit(void *ctx, const void *identity, uint32_t version, void *data, size_t size) {
    (void)ctx, (void)identity;
    ((char *)data)[size - 1] = (char)('0' + version);
}

static bool has_digit(void *ctx, const void *identity, uint32_t version, const void *data, size_t size) {
    (void)ctx, (void)identity;
    return size > 0 && ((const char *)data)[size - 1] == (char)('0' + version);
}

static bool is_first_generation(void *ctx, const void *identity) {
    (void)ctx;
    return ((const char *)identity)[1] == '1';
}

static void set_hooks(struct fixture *f) {
    const struct selkie_data_hooks hooks = {sizeof hooks, NULL, sign_with_digit, has_digit, is_first_generation};
    assert_int_equal(selkie_set_data_hooks(f->engine, &hooks), SELKIE_OK);
}

/* Rules: P18.25, P18.26 */
ENGINE_TEST(hooks_sign_our_data_and_refuse_that_of_others) {
    struct fixture *f = *state;
    with_data(f);
    know(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(receive_changed_data(f, "B1", 1, "before"), SELKIE_OK);
    assert_int_equal(selkie_set_data_hooks(f->engine, &(struct selkie_data_hooks){0}), SELKIE_E_INVALID_CONFIG);
    set_hooks(f);
    assert_int_equal(selkie_set_data(f->engine, "own?", 4), SELKIE_OK);
    assert_int_equal(receive_changed_data(f, "A1", 7, "own1"), SELKIE_OK);
    expect_data(f, "A1", "own1");
    assert_int_equal(receive_changed_data(f, "A1", 7, "own7"), SELKIE_OK);
    expect_data(f, "A1", "own8");
    assert_int_equal(receive_changed_data(f, "C1", 9, "c1"), SELKIE_OK);
    assert_int_equal(receive_changed_data(f, "C1", 2, "c2"), SELKIE_OK);
    assert_int_equal(selkie_check_data(f->engine, "C1"), SELKIE_OK);
    expect_data(f, "C1", "c2");
    forget(f);
    assert_int_equal(selkie_check_data(f->engine, "B1"), SELKIE_OK);
    expect(f, "member-data B1@0 alive");
    assert_int_equal(selkie_check_data(f->engine, "B1"), SELKIE_E_UNKNOWN_MEMBER);
    assert_int_equal(selkie_declare_down(f->engine, "B1"), SELKIE_OK);
    assert_int_equal(selkie_declare_down(f->engine, "B1"), SELKIE_E_UNKNOWN_MEMBER);
}

/* Rules: P18.27 */
ENGINE_TEST(with_hooks_answers_begin_with_different_data) {
    struct fixture *f = *state;
    unsigned first = 0;
    with_data(f);
    set_hooks(f);
    know(f, "B1@0 alive, C1@0 alive, D1@0 alive");
    assert_int_equal(receive_changed_data(f, "C1", 1, "c1"), SELKIE_OK);
    assert_int_equal(receive_changed_data(f, "D1", 1, "d1"), SELKIE_OK);
    for (unsigned salt = 0; salt < DATA_LISTS; salt++) {
        struct fields ask = {.size = 0};
        put(&ask, DATA_REQUEST, 1);
        put(&ask, 0, 8);
        put(&ask, salt, 4);
        put(&ask, 0, 2 + 1); /* the whole, and an empty filter */
        assert_int_equal(hear_fields(f, "B1", &ask), SELKIE_OK);
        first |= 1u << (sent_fields(f)[ANSWER] - 'C');
    }
    assert_int_equal(first, 3);
}

/* Rules: P18.28 */
ENGINE_TEST(a_hook_refuses_updates) {
    struct fixture *f = *state;
    with_data(f);
    set_hooks(f);
    know(f, "B1@0 alive, C2@0 alive");
    assert_int_equal(selkie_member_count(f->engine), 1);
}

/* Each answer would draw the same notice again, as fast as the network allows. */
/* Rules: P18.28 */
ENGINE_TEST(a_notice_that_a_hook_refuses_is_not_answered) {
    struct fixture *f = *state;
    f->config.refutable_down = true;
    with_data(f);
    set_hooks(f);
    know(f, "B1@0 alive, C1@0 down");
    hear(f, "gossip from B1@0 (A2@0 alive)");
    hear(f, "gossip from C1@0 (A2@0 alive)");
    assert_int_equal(count_lines(f, "> "), 0);
}
