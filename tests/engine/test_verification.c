/* Tests of the verification of members that a Share lists: whom we ping, and when repair backs off. */
#include <string.h>

#include "common/test.h"

#include "engine/state.h"
#include "engine/view.h"
#include "fixture.h"
#include "text.h"

/* B1 sends a Sync, or the Share for our latest request. */
static void hear_digest(struct fixture *f, const char *packet, uint64_t digest) {
    unsigned char bytes[TEXT_PACKET_MAX];
    size_t size = text_to_packet(packet, selkie_identity(f->engine), bytes);
    for (unsigned i = 0; i < 8; i++) {
        bytes[size++] = (unsigned char)(digest >> 8 * i);
    }
    for (unsigned i = 0; i < 4 && strncmp(packet, "share", 5) == 0; i++) {
        bytes[size++] = (unsigned char)(f->engine->repair.salt >> 8 * i);
    }
    assert_int_equal(hear_bytes(f, bytes, size), SELKIE_OK);
}

/* We complete the initial sync with B1, whose digest then differs. */
static void start_repair(struct fixture *f) {
    f->config.repair = true;
    restart(f);
    know(f, "B1@0 alive");
    hear_digest(f, "sync from B1@0 ()", view_digest(f->engine));
    fire(f, TIMER_REPAIR);
    hear_digest(f, "sync from B1@0 ()", 1);
    forget(f);
}

/* Sends the next request, to which this Share responds. Returns the delay before the request after it. */
static uint64_t exchange(struct fixture *f, const char *share) {
    const unsigned before = f->engine->repair.latest_serial;
    while (f->engine->repair.latest_serial == before) { /* superseded timers send nothing */
        fire(f, TIMER_REPAIR);
    }
    hear_digest(f, share, 1);
    return f->engine->repair.latest_delay_us;
}

static bool is_not_z(void *ctx, const void *identity) {
    (void)ctx;
    return *(const char *)identity != 'Z';
}

/* Rules: P1.7, P17.15 */
ENGINE_TEST(an_invalid_address_is_not_verified) {
    struct fixture *f = *state;
    f->type.is_valid_address = is_not_z;
    start_repair(f);
    exchange(f, "share from B1@0 (Z1@0 alive, C1@0 alive)");
    assert_int_equal(count_lines_with(f, " to C1"), 1);
    assert_int_equal(count_lines_with(f, " to Z1"), 0);
}

/* Rules: P17.15, P25.1 */
ENGINE_TEST(a_verified_member_replaces_a_down_member_in_a_full_table) {
    struct fixture *f = *state;
    f->options.max_members = 2;
    start_repair(f);
    know(f, "C1@0 alive");
    know(f, "C1@0 down");
    exchange(f, "share from B1@0 (D1@0 alive)");
    assert_int_equal(count_lines(f, "> ping 128 from A1@0 to D1"), 1);
    expect_members(f, "B1@0 alive, C1@0 down");
    hear(f, "ack 128 from D1@0");
    expect_members(f, "B1@0 alive, D1@0 alive");
    exchange(f, "share from B1@0 (E1@0 alive)"); /* now it has no slot to give */
    assert_int_equal(count_lines_with(f, " to E1"), 0);
}

/* Rules: P17.13 */
ENGINE_TEST(a_member_that_never_replies_does_not_prevent_the_backoff) {
    struct fixture *f = *state;
    start_repair(f);
    for (int request = 1; request <= 10; request++) {
        assert_true(exchange(f, "share from B1@0 (C1@0 alive)") < SELKIE_MS(100));
    }
    for (int request = 11; request <= 20; request++) {
        exchange(f, "share from B1@0 (C1@0 alive)");
    }
    assert_int_equal(exchange(f, "share from B1@0 (C1@0 alive)"), SELKIE_S(10));
}

/* B1 requests a slice in which both views are empty, and its digest differs. */
static void hear_request_for_empty_slice(struct fixture *f, uint8_t attempts) {
    const unsigned char fields[25 + 1] = {[20] = 2 /* slices */, [22] = 2 /* slice */, [24] = attempts};
    unsigned char bytes[TEXT_PACKET_MAX];
    const size_t size = text_to_packet("sync from B1@0 ()", selkie_identity(f->engine), bytes);
    memcpy(bytes + size, fields, sizeof fields);
    assert_int_equal(hear_bytes(f, bytes, size + sizeof fields), SELKIE_OK);
}

/* Two members would otherwise reset each other's backoff for ever. */
/* Rules: P17.6 */
ENGINE_TEST(a_failing_repair_with_an_equal_slice_draws_no_request) {
    struct fixture *f = *state;
    start_repair(f);
    hear_digest(f, "sync from B1@0 ()", view_digest(f->engine));
    hear_request_for_empty_slice(f, REPAIR_ATTEMPTS_BEFORE_FALLBACK);
    assert_true(f->engine->repair.in_sync);
    hear_request_for_empty_slice(f, REPAIR_ATTEMPTS_BEFORE_FALLBACK - 1);
    assert_false(f->engine->repair.in_sync);
}

/* Shares that only lead to verifications change nothing themselves, so they count as unproductive. */
static void verify_many(struct fixture *f, const char *before_member, const char *after_member) {
    start_repair(f);
    for (char address = 'C'; address <= 'Z'; address++) {
        char share[TEXT_MAX] = "", reply[TEXT_MAX] = "";
        text_add(share, "share from B1@0 (%c1@0 alive)", address);
        text_add(reply, "%s%c1%s", before_member, address, after_member);
        assert_true(exchange(f, share) < SELKIE_MS(100));
        assert_int_equal(hear(f, reply), SELKIE_OK);
    }
}

/* Rules: P17.13 */
ENGINE_TEST(repair_does_not_back_off_while_verifications_succeed) {
    verify_many(*state, "ack 128 from ", "@0");
    verify_many(*state, "forwarded-ack 128 for ", " from B1@0");
}

/* B1 accuses C1 itself, and D1 has no accuser, as in small packets. Both may be long dead, and match our filter by
 * chance. The Share may be late or a duplicate, so our own count of requests does not rule that out. */
/* Rules: P17.12, P17.16 */
ENGINE_TEST(a_newcomer_does_not_add_a_failed_member_that_a_share_lists_as_suspect) {
    struct fixture *f = *state;
    f->config.repair = true;
    restart(f);
    know(f, "B1@0 alive");
    hear_digest(f, "share from B1@0 (C1@0 suspect by B1, D1@0 suspect, E1@0 alive)", 1);
    expect_members(f, "B1@0 alive, E1@0 alive");
}

/* Without the real suspects, our digest would differ until their suspicions end. */
/* Rules: P17.16 */
ENGINE_TEST(a_newcomer_adds_the_suspects_of_a_feed_and_those_of_third_parties) {
    struct fixture *f = *state;
    f->config.repair = true;
    restart(f);
    know(f, "B1@0 alive");
    hear(f, "feed from B1@0 (C1@0 suspect by B1)");
    hear_digest(f, "share from B1@0 (D1@0 suspect by E1)", 1);
    assert_int_equal(selkie_active_count(f->engine), 3);
}
