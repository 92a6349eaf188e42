/* The program of docs/firmware.md in the plain build, as it is and with outages. */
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

enum { REBOOTED = 2 };

static void boot(uint8_t address, uint8_t boot_count, size_t counter_offset) {
    struct identity identity = {.address = address, .name = "board"};
    identity.generation[counter_offset] = boot_count;
    assert_true(start(identity));
}

/* Returns how many members see another identity after a quick reboot that follows an outage. */
static size_t count_witnesses_of_a_reboot(size_t counter_offset) {
    delivered = sent;
    for (size_t i = 0; i < MEMBERS; i++) {
        boot((uint8_t)i, 1, counter_offset);
    }
    run_for(SELKIE_S(5));
    unreachable = &members[REBOOTED];
    run_for(SELKIE_S(60));
    unreachable = NULL;
    run_for(SELKIE_S(140));
    expect_one_cluster();

    const struct identity renewed = *(const struct identity *)selkie_identity(members[REBOOTED].engine);
    boot(REBOOTED, 2, counter_offset);
    run_for(SELKIE_S(60));
    expect_one_cluster();
    size_t witnesses = 0;
    for (size_t i = 0; i < REBOOTED; i++) {
        struct selkie_member found = {.struct_size = sizeof found};
        assert_true(selkie_find(members[i].engine, &renewed, &found));
        if (memcmp(found.identity, &renewed, sizeof renewed) != 0) {
            witnesses++;
        }
    }
    return witnesses;
}

TEST(a_boot_counter_shows_a_reboot_only_in_the_upper_bytes) {
    enum { ABOVE_TWO_ZERO_BYTES = 1, LOWEST_BYTE = 3 };
    assert_int_equal(count_witnesses_of_a_reboot(ABOVE_TWO_ZERO_BYTES), MEMBERS - 1);
    assert_int_equal(count_witnesses_of_a_reboot(LOWEST_BYTE), 0); /* the renewal has used that generation */
}
