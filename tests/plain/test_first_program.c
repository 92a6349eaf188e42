/* The program of docs/firmware.md in the plain build, as it is, with outages, and with replaced devices. */
#include "common/test.h"

#include "selkie/selkie.h"

static void deliver_unless_cut(selkie *engine, const void *bytes, size_t size);
static int run_example(void);

#define selkie_handle_data deliver_unless_cut
#define main run_example
#include "examples/three_members.c" /* NOLINT(bugprone-suspicious-include) */
#undef main
#undef selkie_handle_data

static const struct member *unreachable; /* NULL: none */

static void deliver_unless_cut(selkie *engine, const void *bytes, size_t size) {
    struct selkie_codec codec;
    struct selkie_reader reader = {bytes, size, false};
    struct selkie_header header = {.struct_size = sizeof header};
    struct identity from, to, peer;
    selkie_codec_packed(&codec, sizeof from);
    assert_int_equal(codec.decode_header(&codec, &reader, &header, &from, &to, &peer), SELKIE_OK);
    if (&members[from.address] != unreachable && &members[to.address] != unreachable) {
        (void)selkie_handle_data(engine, bytes, size);
    }
}

static void expect_one_cluster(void) {
    for (size_t i = 0; i < MEMBERS; i++) {
        assert_int_equal(selkie_active_count(members[i].engine), MEMBERS - 1);
    }
}

TEST(members_return_after_a_restart_and_after_outages) {
    static const uint64_t outages_us[] = {SELKIE_S(10), SELKIE_S(600)};
    assert_int_equal(run_example(), 0);
    expect_one_cluster();
    for (size_t outage = 0; outage < sizeof outages_us / sizeof *outages_us; outage++) {
        for (size_t i = 0; i < MEMBERS; i++) { /* the first is the seed */
            unreachable = &members[i];
            run_for(outages_us[outage]);
            assert_true(selkie_active_count(unreachable->engine) < MEMBERS - 1);
            unreachable = NULL;
            run_for(SELKIE_S(70)); /* one period of the announces to down members */
            expect_one_cluster();
        }
    }
}

/* ---- Restarts ---- */

enum { SUBJECT = 2 }; /* the address of the device that reboots or is replaced */

static void boot(uint8_t address, uint32_t generation) {
    const struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct identity, address, generation);
    struct identity identity = {.address = address, .name = "board"};
    selkie_set_generation(&type, &identity, generation);
    assert_true(start(identity));
}

static void expect_that_all_see_the_generation(uint32_t generation) {
    const struct selkie_identity_type type = SELKIE_IDENTITY_TYPE(struct identity, address, generation);
    struct identity expected = {.address = SUBJECT, .name = "board"};
    selkie_set_generation(&type, &expected, generation);
    expect_one_cluster();
    for (size_t i = 0; i < SUBJECT; i++) {
        struct selkie_member found = {.struct_size = sizeof found};
        assert_true(selkie_find(members[i].engine, &expected, &found));
        assert_memory_equal(found.identity, &expected, sizeof expected);
    }
}

/* Rules: P8.10, P9.13 */
TEST(a_replacement_overtakes_its_predecessor_in_one_step) {
    enum { HIGH = 40 << 16 };                            /* as in a fleet with a boot count in the upper bytes */
    static const uint64_t gaps_us[] = {0, SELKIE_S(20)}; /* the predecessor is still alive, or already down */
    for (size_t i = 0; i < sizeof gaps_us / sizeof *gaps_us; i++) {
        delivered = sent;
        for (uint8_t address = 0; address < MEMBERS; address++) {
            boot(address, HIGH);
        }
        run_for(SELKIE_S(5));
        members[SUBJECT].engine = NULL;
        run_for(gaps_us[i]);

        boot(SUBJECT, 1);
        run_for(SELKIE_S(2));
        expect_that_all_see_the_generation(HIGH + 1);

        boot(SUBJECT, 2); /* its counter knows nothing of the renewal, and the others still see this quick reboot */
        run_for(SELKIE_S(2));
        expect_that_all_see_the_generation(HIGH + 2);
    }
}
