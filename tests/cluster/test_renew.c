/* A member restarts with a lower generation, and its identity has a field of the program. */
#include <string.h>

#include "common/seed.h"
#include "common/test.h"
#include "selkie/codec.h"
#include "selkie/queue.h"

struct identity {
    uint8_t address, generation;
    char name[6];
};

static struct member {
    selkie *engine;
    struct selkie_queue *queue;
    bool is_off; /* it sends nothing */
} members[2];

static uint64_t now_us;
static struct identity given; /* to the latest call of renew */

static bool renew(void *ctx, void *identity) {
    struct identity *renewed = identity;
    (void)ctx;
    given = *renewed;
    return ++renewed->generation != 0;
}

static void start_with(struct identity identity, const struct selkie_config *config) {
    struct member *self = &members[identity.address];
    const struct selkie_identity_type type = {.struct_size = sizeof type,
                                              .size = sizeof identity,
                                              .addr_size = 1,
                                              .generation_size = sizeof identity.generation,
                                              .renew = renew};
    const struct identity seed = {0};
    struct selkie_codec codec;
    self->is_off = false;
    selkie_codec_packed(&codec, sizeof identity);
    assert_int_equal(selkie_queue_new(&self->queue, NULL, sizeof identity, 0), 0);
    struct selkie_options options = {.struct_size = sizeof options,
                                     .identity = &identity,
                                     .type = &type,
                                     .codec = &codec,
                                     .config = config,
                                     .runtime = selkie_queue_runtime(self->queue),
                                     .seed = {1, identity.generation}};
    shift_engine_seed(options.seed);
    assert_int_equal(selkie_new(&self->engine, &options), 0);
    assert_int_equal(selkie_join(self->engine, &seed, 1), 0);
}

static void start(struct identity identity) {
    struct selkie_config config;
    selkie_config_lan(&config, 2);
    start_with(identity, &config);
}

static void crash(struct member *member) {
    selkie_free(member->engine);
    selkie_queue_free(member->queue);
}

static void run_member(uint8_t address) {
    const struct selkie_queue_item *item;
    while ((item = selkie_queue_next_due(members[address].queue, now_us)) != NULL) {
        if (item->kind == SELKIE_QUEUED_TIMER) {
            selkie_handle_timer(members[address].engine, &item->timer);
        } else if (item->kind == SELKIE_QUEUED_SEND && !members[address].is_off) {
            selkie_handle_data(members[*(const uint8_t *)item->identity].engine, item->bytes, item->size);
        }
    }
}

static void run_for(uint64_t duration_us) {
    for (const uint64_t end_us = now_us + duration_us; now_us < end_us; now_us += SELKIE_MS(10)) {
        run_member(0);
        run_member(1);
    }
}

/* Rules: P8.10 */
TEST(renew_gets_the_own_fields_with_the_winning_generation) {
    const struct identity former = {1, 50, "old"}, expected = {1, 51, "new"};
    struct selkie_member seen;
    start((struct identity){0, 1, "seed"});
    start(former);
    run_for(SELKIE_S(5));
    crash(&members[1]);
    start((struct identity){1, 7, "new"});
    run_for(SELKIE_S(30));

    assert_int_equal(given.generation, former.generation);
    assert_string_equal(given.name, "new");
    assert_memory_equal(selkie_identity(members[1].engine), &expected, sizeof expected);
    assert_true(selkie_find(members[0].engine, &expected, &seen));
    assert_memory_equal(seen.identity, &expected, sizeof expected);
    assert_int_equal(seen.state, SELKIE_ALIVE);
    crash(&members[0]);
    crash(&members[1]);
}

/* Rules: P8.10 */
TEST(a_member_without_refutable_down_rejoins_and_the_other_keeps_its_identity) {
    const struct identity seed = {0, 1, "seed"};
    const uint64_t outages_us[] = {0, SELKIE_S(60)}; /* the former identity is still Alive, or already Down */
    struct selkie_config simple;
    selkie_config_simple(&simple);
    simple.notify_down_members = true;
    simple.periodic_announce_to_down_members = (struct selkie_periodic){SELKIE_S(30), 2};
    for (size_t i = 0; i < 2; i++) {
        struct selkie_member seen = {.struct_size = sizeof seen};
        start(seed);
        start_with((struct identity){1, 9, "same"}, &simple);
        run_for(SELKIE_S(5));
        members[1].is_off = true;
        run_for(outages_us[i]);
        crash(&members[1]);
        start_with((struct identity){1, 3, "same"}, &simple);
        run_for(SELKIE_S(60));

        assert_memory_equal(selkie_identity(members[0].engine), &seed, sizeof seed);
        assert_true(selkie_find(members[0].engine, selkie_identity(members[1].engine), &seen));
        assert_memory_equal(seen.identity, selkie_identity(members[1].engine), sizeof seed);
        assert_int_equal(seen.state, SELKIE_ALIVE);
        assert_int_equal(selkie_active_count(members[1].engine), 1);
        crash(&members[0]);
        crash(&members[1]);
    }
}
