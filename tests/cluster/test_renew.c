/* A member restarts with a lower generation, and its identity has a field of the program. */
#include <string.h>

#include "common/test.h"
#include "selkie/codec.h"
#include "selkie/queue.h"

struct identity {
    uint8_t address, generation;
    char name[6];
};

static struct member {
    struct identity identity;
    selkie *engine;
    struct selkie_queue *queue;
} members[2];

static uint64_t now_us;
static struct identity given; /* to the latest call of renew */

/* As selkie.h shows it. */
static bool renew(void *ctx, void *identity) {
    struct identity *renewed = identity;
    given = *renewed;
    memcpy(renewed->name, ((const struct identity *)ctx)->name, sizeof renewed->name);
    return ++renewed->generation != 0;
}

static void start(struct identity identity) {
    struct member *self = &members[identity.address];
    const struct selkie_identity_type type = {
        .struct_size = sizeof type, .ctx = &self->identity, .size = sizeof identity, .addr_size = 1, .renew = renew};
    const struct identity seed = {0};
    struct selkie_codec codec;
    struct selkie_config config;
    self->identity = identity;
    selkie_codec_packed(&codec, sizeof identity);
    selkie_config_lan(&config, 2);
    assert_int_equal(selkie_queue_new(&self->queue, NULL, sizeof identity, 0), 0);
    const struct selkie_options options = {.struct_size = sizeof options,
                                           .identity = &identity,
                                           .type = &type,
                                           .codec = &codec,
                                           .config = &config,
                                           .runtime = selkie_queue_runtime(self->queue),
                                           .seed = {1, identity.generation}};
    assert_int_equal(selkie_new(&self->engine, &options), 0);
    assert_int_equal(selkie_join(self->engine, &seed, 1), 0);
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
        } else if (item->kind == SELKIE_QUEUED_SEND) {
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
static void renew_gets_the_winning_identity_and_can_restore_the_own_fields(void **state) {
    const struct identity former = {1, 50, "old"}, expected = {1, 51, "new"};
    struct selkie_member seen;
    (void)state;
    start((struct identity){0, 1, "seed"});
    start(former);
    run_for(SELKIE_S(5));
    crash(&members[1]);
    start((struct identity){1, 7, "new"});
    run_for(SELKIE_S(30));

    assert_memory_equal(&given, &former, sizeof former);
    assert_memory_equal(selkie_identity(members[1].engine), &expected, sizeof expected);
    assert_true(selkie_find(members[0].engine, &expected, &seen));
    assert_memory_equal(seen.identity, &expected, sizeof expected);
    assert_int_equal(seen.state, SELKIE_ALIVE);
    crash(&members[0]);
    crash(&members[1]);
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(renew_gets_the_winning_identity_and_can_restore_the_own_fields),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
