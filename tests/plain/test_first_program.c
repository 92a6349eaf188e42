/* The first program of docs/engine.md in the plain build, as it is and with outages. */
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
