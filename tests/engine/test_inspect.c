/* Tests of the calls that only look, at any time and from inside any function of the user's. */
#include <string.h>

#include "common/test.h"

#include "fixture.h"

static struct selkie_member find(const struct fixture *f, const char *address) {
    struct selkie_member member;
    SELKIE_INIT(&member);
    assert_true(selkie_find(f->engine, address, &member));
    return member;
}

/* Rules: P21.15 */
ENGINE_TEST(find_goes_by_the_address_alone) {
    struct fixture *f = *state;
    know(f, "B3@7 suspect, C1@0 down left");
    struct selkie_member member = find(f, "B");
    assert_memory_equal(member.identity, "B3", 2);
    assert_int_equal(member.incarnation, 7);
    assert_int_equal(member.state, SELKIE_SUSPECT);
    assert_int_equal(member.flags, 0);
    assert_int_equal(member.slot, 0);
    assert_null(member.accuser);
    member = find(f, "C9");
    assert_int_equal(member.flags, SELKIE_LEFT);
    assert_int_equal(member.slot, 1);
}

/* Rules: P21.15 */
ENGINE_TEST(finding_an_unknown_member_changes_no_output) {
    struct fixture *f = *state;
    struct selkie_member member, before;
    memset(&member, 0xa5, sizeof member);
    before = member;
    assert_false(selkie_find(f->engine, "B", &member)); /* in an empty table, too */
    know(f, "C1@0 alive");
    assert_false(selkie_find(f->engine, "B", &member));
    assert_false(selkie_find(f->engine, "A1", &member)); /* we are no member of our own table */
    assert_memory_equal(&member, &before, sizeof member);
}

/* Rules: P21.15, P25.5 */
ENGINE_TEST(a_member_that_stays_is_seen_once_although_the_table_changes) {
    struct fixture *f = *state;
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    char seen[16] = "";
    know(f, "B1@0 down, C1@0 alive, D1@0 down, E1@0 alive, F1@0 alive");
    SELKIE_INIT(&member);
    while (selkie_next(f->engine, &cursor, &member)) {
        seen[strlen(seen)] = *(const char *)member.identity;
        if (member.slot == 0) {
            fire(f, TIMER_REMOVE_DOWN); /* B1 is forgotten */
            know(f, "G1@0 alive");      /* into its slot, which was passed already */
        } else if (member.slot == 1) {
            fire(f, TIMER_REMOVE_DOWN); /* D1 */
            know(f, "E2@0 down, F1@1 suspect");
        }
    }
    assert_string_equal(seen, "BCEF");
}

/* Rules: P25.5 */
ENGINE_TEST(slots_are_used_again_and_stay_below_the_most_members_ever) {
    struct fixture *f = *state;
    know(f, "B1@0 alive, C1@0 down, D1@0 alive");
    fire(f, TIMER_REMOVE_DOWN);
    know(f, "E1@0 alive, F1@0 alive");
    assert_int_equal(find(f, "E").slot, 1);
    assert_int_equal(find(f, "F").slot, 3);
    know(f, "B2@0 down, B3@0 alive");
    assert_int_equal(find(f, "B").slot, 0); /* its own until it is forgotten */
}

/* Rules: P21.16 */
ENGINE_TEST(everything_can_be_read) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive, C1@0 suspect, D1@0 down");
    learn_and_tell(f, "E1@0 down, A1@4 suspect");
    assert_int_equal(broadcast(f, "x"), 1);
    assert_memory_equal(selkie_identity(f->engine), "A1", 2);
    assert_int_equal(selkie_incarnation(f->engine), 5);
    assert_int_equal(selkie_connection(f->engine), SELKIE_CONNECTED);
    assert_int_equal(selkie_active_count(f->engine), 2);
    assert_int_equal(selkie_member_count(f->engine), 4);
    assert_int_equal(selkie_updates_backlog(f->engine), 1);
    assert_int_equal(selkie_broadcasts_backlog(f->engine), 1);
    struct selkie_config config;
    SELKIE_INIT(&config);
    selkie_get_config(f->engine, &config);
    assert_memory_equal(&config, &f->config, sizeof config);
}

static uint64_t digest_of(struct fixture *f, const void *identity, const char *members) {
    f->options.identity = identity;
    restart(f);
    know(f, members);
    return selkie_view_digest(f->engine);
}

/* Rules: P21.16 */
ENGINE_TEST(engines_that_know_the_same_active_members_have_the_same_digest) {
    struct fixture *f = *state;
    assert_false(f->config.repair);
    uint64_t digest = digest_of(f, "A1", "B1@0 alive, C1@0 suspect, D1@0 down");
    assert_int_equal(digest_of(f, "B1", "C1@7 alive, A1@0 alive"), digest);
    assert_int_not_equal(digest_of(f, "A1", "B1@0 alive"), digest);
    assert_int_not_equal(digest_of(f, "A1", "B1@0 alive, C2@0 alive"), digest);
    know(f, "C3@0 down");
    assert_int_equal(selkie_view_digest(f->engine), digest_of(f, "B1", "A1@0 alive"));
    assert_int_equal(digest_of(f, "A1", "B1@0 alive"), UINT64_C(0xfd40d386db8c0e06)); /* on every machine */
}

/* Rules: P14.2, P14.17, P21.16 */
ENGINE_TEST(a_broadcast_of_the_limit_is_taken_and_goes_out_and_one_byte_more_is_not) {
    struct fixture *f = *state;
    static char bytes[1400];
    memset(bytes, 'x', sizeof bytes);
    f->with_broadcasts = true;
    restart(f);
    know(f, "B1@0 alive");
    size_t limit = selkie_broadcast_limit(f->engine);
    assert_int_equal(limit, 1400 - f->codec.header_max - 2 - 2);
    assert_int_equal(did(f, selkie_add_broadcast(f->engine, bytes, limit + 1, 0)), SELKIE_E_DATA_TOO_BIG);
    expect(f, "= DATA_TOO_BIG");
    assert_int_equal(selkie_add_broadcast(f->engine, bytes, limit, 0), 1);
    forget(f);
    assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
    assert_int_equal(count_lines(f, "> broadcast from A1@0 to B1 \"xxx"), 1);
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* and without being asked for, too */
    assert_int_equal(count_lines(f, "> ping 1 from A1@0 to B1 () \"xxx"), 1);
}
