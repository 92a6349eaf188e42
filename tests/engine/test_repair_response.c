/* Tests of an engine that knows thousands of members when another one asks what it lacks. */
#include <string.h>

#include "common/seed.h"
#include "common/test.h"

#include "selkie/codec.h"

#include "engine/timer.h"

/* An engine with identities of 4 bytes that knows 5,000 members. */
struct crowd {
    selkie *engine;
    struct selkie_timer part;
    unsigned parts, shares;
};

static void crowd_send(void *ctx, const void *identity, const void *bytes, size_t size) {
    struct crowd *crowd = ctx;
    (void)identity;
    (void)size;
    crowd->shares += ((const unsigned char *)bytes)[1] == SELKIE_SHARE;
}

static bool crowd_submit(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    struct crowd *crowd = ctx;
    struct timer read;
    assert_true(timer_read(timer, &read));
    if (read.kind == TIMER_REPAIR_PART) {
        assert_int_equal(delay_us, SELKIE_MS(1));
        crowd->part = *timer;
        crowd->parts++;
    }
    return true;
}

static void gather(struct crowd *crowd) {
    struct selkie_identity_type type = {.struct_size = sizeof type, .size = 4, .addr_size = 3, .generation_size = 1};
    struct selkie_runtime runtime = {
        .struct_size = sizeof runtime, .ctx = crowd, .send_to = crowd_send, .submit_after = crowd_submit};
    struct selkie_codec codec;
    struct selkie_config config;
    struct selkie_options options;
    selkie_codec_packed(&codec, 4);
    selkie_config_simple(&config);
    config.repair = true;
    SELKIE_INIT(&options);
    options.identity = "AAA1";
    options.type = &type;
    options.runtime = &runtime;
    options.codec = &codec;
    options.config = &config;
    memset(options.seed, 7, sizeof options.seed);
    shift_engine_seed(options.seed);
    assert_int_equal(selkie_new(&crowd->engine, &options), SELKIE_OK);
    for (uint32_t i = 0; i < 5000; i++) {
        unsigned char identity[4] = {'m', (unsigned char)(i >> 8), (unsigned char)i, '1'};
        struct selkie_member member;
        SELKIE_INIT(&member);
        member.identity = identity;
        assert_int_equal(selkie_apply_many(crowd->engine, &member, 1, false), SELKIE_OK);
    }
}

/* A request from a member of the crowd that knows no other. */
static void ask_crowd(const struct crowd *crowd) {
    unsigned char packet[12 + 2 + 26] = {1, SELKIE_SYNC, 'm', 0, 0, '1', 0, 0, 'A', 'A', 'A', '1'};
    assert_int_equal(selkie_handle_data(crowd->engine, packet, sizeof packet), SELKIE_OK);
}

/* Rules: P17.18, P17.11 */
TEST(a_large_table_is_looked_through_in_parts_for_one_asker_at_a_time) {
    struct crowd crowd = {0};
    gather(&crowd);
    ask_crowd(&crowd);
    assert_int_equal(crowd.parts, 1);
    ask_crowd(&crowd); /* it will ask another member */
    assert_int_equal(crowd.parts, 1);
    assert_int_equal(selkie_handle_timer(crowd.engine, &crowd.part), SELKIE_OK);
    assert_int_equal(crowd.parts, 2);
    assert_int_equal(crowd.shares, 0);
    assert_int_equal(selkie_handle_timer(crowd.engine, &crowd.part), SELKIE_OK);
    assert_int_equal(crowd.parts, 2);
    assert_int_equal(crowd.shares, 1);
    assert_int_equal(selkie_free(crowd.engine), SELKIE_OK);
}
