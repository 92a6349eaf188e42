/* What the public headers promise with "never", "only" or "keeps", unless the test of a source file checks it. The
 * callbacks of fixture.c and ../faults/world.c assert what callbacks are promised. */
#include "data_packets.h"

#include "selkie/data_hooks.h"

/* ---- selkie.h ---- */

ENGINE_TEST(a_failed_creation_does_not_write_the_engine) {
    struct fixture *f = *state;
    _Alignas(SELKIE_MEMORY_ALIGN) unsigned char too_small[SELKIE_MEMORY_ALIGN];
    selkie *engine = f->engine;
    f->options.max_members = 4;
    f->fail_allocation = f->allocations + 1;
    assert_int_equal(selkie_new_with(&engine, &f->engine_allocator, &f->options), SELKIE_E_NO_MEMORY);
    assert_int_equal(selkie_new_in(&engine, too_small, sizeof too_small, &f->options), SELKIE_E_NO_MEMORY);
    f->options.identity = NULL;
    assert_int_equal(selkie_new(&engine, &f->options), SELKIE_E_INVALID_CONFIG);
    assert_ptr_equal(engine, f->engine);
}

ENGINE_TEST(a_member_whose_renew_refuses_stays_down) {
    struct fixture *f = *state;
    static const char *const causes[] = {"turn-undead from B1@0", "gossip from B1@0 (A1@0 down)",
                                         "gossip from B1@0 (A1@65535 suspect)"};
    f->type.renew = never_renew;
    for (size_t i = 0; i < sizeof causes / sizeof *causes; i++) {
        restart(f);
        know(f, "B1@0 alive");
        hear(f, causes[i]);
        assert_memory_equal(selkie_identity(f->engine), "A1", 2);
        assert_int_equal(selkie_connection(f->engine), SELKIE_UNDEAD);
    }
}

ENGINE_TEST(a_member_without_a_generation_that_left_and_keeps_running_rejoins) {
    struct fixture *f = *state;
    restart_like_foca(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    hear(f, "gossip from B1@0 (A1@0 down left)"); /* the echo of its own update */
    assert_int_equal(count_lines(f, "rejoin A1 to A2"), 1);
}

/* Then pointers into the engine stay valid, too. */
ENGINE_TEST(read_only_functions_change_nothing) {
    struct fixture *f = *state;
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    struct selkie_config config;
    size_t size;
    f->config.repair = true;
    f->options.max_data_size = 8;
    restart_in_place(f, 4);
    know(f, "B1@0 alive, C1@0 suspect, D1@0 down");
    assert_int_equal(receive_changed_data(f, "B1", 1, "data"), SELKIE_OK);
    unsigned char *before = remember(f);
    assert_true(selkie_find(f->engine, "C", &member));
    assert_true(selkie_next(f->engine, &cursor, &member));
    assert_non_null(selkie_member_data(f->engine, "B1", &size));
    assert_int_equal(selkie_active_count(f->engine), 2);
    assert_int_equal(selkie_member_count(f->engine), 3);
    assert_false(selkie_leave_pending(f->engine));
    (void)selkie_view_digest(f->engine);
    (void)selkie_broadcast_limit(f->engine);
    (void)selkie_data_limit(f->engine);
    (void)stats_of(f);
    selkie_get_config(f->engine, &config);
    expect_unchanged(f, before);
}

ENGINE_TEST(a_broadcast_message_carries_only_the_latest_broadcast_of_a_key) {
    struct fixture *f = *state;
    f->with_broadcasts = true;
    restart(f);
    learn_and_tell(f, "B1@0 alive"); /* an update is queued, too */
    broadcast(f, "k old");
    broadcast(f, "k new");
    forget(f);
    assert_int_equal(selkie_send_broadcasts(f->engine), SELKIE_OK);
    expect(f, "> broadcast from A1@0 to B1 \"k new\"");
}

ENGINE_TEST(only_the_address_of_a_seed_matters) {
    struct fixture *f = *state;
    assert_int_equal(selkie_join(f->engine, "A7B7C7", 3), SELKIE_OK);
    assert_int_equal(count_lines(f, "> announce"), 2); /* none to our own address */
    hear(f, "feed from B1@0 ()");
    for (unsigned attempt = 0; attempt < 3; attempt++) {
        forget(f);
        assert_int_equal(fire(f, TIMER_JOIN), SELKIE_OK);
    }
    assert_int_equal(count_lines(f, "> announce from A1@0 to C7"), 1);
    assert_int_equal(count_lines(f, "> announce"), 1);
}

ENGINE_TEST(only_the_address_matters_for_member_data) {
    struct fixture *f = *state;
    with_data(f);
    know(f, "B1@0 alive");
    assert_int_equal(selkie_set_data(f->engine, "ours", 4), SELKIE_OK);
    assert_int_equal(receive_changed_data(f, "B1", 1, "theirs"), SELKIE_OK);
    expect_data(f, "A7", "ours");
    expect_data(f, "B7", "theirs");
    forget(f);
    assert_int_equal(selkie_check_data(f->engine, "B7"), SELKIE_OK);
    expect(f, "member-data B1@0 alive");
}

/* ---- codec.h and basics.h ---- */

static bool encode_plain_header(const struct selkie_codec *codec, struct selkie_writer *writer,
                                const struct selkie_header *header) {
    struct selkie_codec packed;
    selkie_codec_packed(&packed, codec->identity_size);
    assert_true(header->message <= SELKIE_TURN_UNDEAD);
    assert_int_equal(header->flags, 0);
    const bool is_for_z = *(const char *)header->destination == 'Z';
    return !is_for_z && packed.encode_header(&packed, writer, header);
}

static bool encode_plain_member(const struct selkie_codec *codec, struct selkie_writer *writer,
                                const struct selkie_member *member) {
    struct selkie_codec packed;
    selkie_codec_packed(&packed, codec->identity_size);
    assert_int_equal(member->flags, 0);
    assert_null(member->accuser);
    return packed.encode_member(&packed, writer, member);
}

/* It declares no feature, and cannot encode packets to the address Z. */
static void use_plain_codec(struct fixture *f) {
    f->codec.can = 0;
    f->codec.format = NULL;
    f->codec.encode_header = encode_plain_header;
    f->codec.encode_member = encode_plain_member;
    restart(f);
}

ENGINE_TEST(a_codec_gets_only_the_features_that_it_declares) {
    struct fixture *f = *state;
    selkie_config_lan(&f->config, 4);
    use_plain_codec(f);
    learn_and_tell(f, "B1@0 alive, C1@0 alive, D1@0 alive, E1@0 down left");
    fire(f, TIMER_PROBE_RANDOM_MEMBER);
    fire(f, TIMER_SEND_INDIRECT_PROBE);
    fire(f, TIMER_PROBE_RANDOM_MEMBER); /* this member becomes an accuser */
    fire(f, TIMER_PERIODIC_ANNOUNCE);
    fire(f, TIMER_PERIODIC_GOSSIP);
    assert_int_equal(selkie_leave(f->engine), SELKIE_OK);
    assert_true(count_lines(f, "> ping-req") > 0);
    assert_true(count_lines_with(f, "suspect") > 0);
    assert_int_equal(count_lines(f, "= "), 0);
}

ENGINE_TEST(after_an_error_of_the_codec_only_that_packet_is_missing) {
    struct fixture *f = *state;
    use_plain_codec(f);
    learn_and_tell(f, "B1@0 alive, Z1@0 alive, C1@0 alive");
    for (unsigned order = 0; order < 8; order++) {
        forget(f);
        assert_int_equal(selkie_gossip(f->engine), SELKIE_E_ENCODE);
        assert_int_equal(count_lines(f, "> gossip"), 2);
    }
}

/* ---- data_hooks.h ---- */

struct hook_calls {
    selkie *engine;
    unsigned sign, check, check_update;
};

static void use_engine_in_hook(selkie *engine, const void *identity) {
    struct selkie_member member;
    assert_int_equal((uintptr_t)identity % _Alignof(max_align_t), 0);
    assert_true(selkie_find(engine, "B", &member));
    assert_int_equal(selkie_gossip(engine), SELKIE_E_REENTRANT);
}

static void sign(void *ctx, const void *identity, uint32_t version, void *data, size_t size) {
    struct hook_calls *calls = ctx;
    (void)version, (void)data, (void)size;
    use_engine_in_hook(calls->engine, identity);
    calls->sign++;
}

static bool check(void *ctx, const void *identity, uint32_t version, const void *data, size_t size) {
    struct hook_calls *calls = ctx;
    (void)version, (void)data, (void)size;
    use_engine_in_hook(calls->engine, identity);
    calls->check++;
    return true;
}

static bool check_update(void *ctx, const void *identity) {
    struct hook_calls *calls = ctx;
    use_engine_in_hook(calls->engine, identity);
    calls->check_update++;
    return true;
}

ENGINE_TEST(hooks_can_call_only_the_read_only_functions) {
    struct fixture *f = *state;
    with_data(f);
    know(f, "B1@0 alive");
    struct hook_calls calls = {.engine = f->engine};
    const struct selkie_data_hooks hooks = {sizeof hooks, &calls, sign, check, check_update};
    assert_int_equal(selkie_set_data_hooks(f->engine, &hooks), SELKIE_OK);
    assert_int_equal(selkie_set_data(f->engine, "ours", 4), SELKIE_OK);
    assert_int_equal(receive_changed_data(f, "B1", 1, "theirs"), SELKIE_OK);
    assert_int_equal(selkie_check_data(f->engine, "B1"), SELKIE_OK);
    assert_int_equal(hear(f, "gossip from B1@0 (C1@0 alive)"), SELKIE_OK);
    assert_true(calls.sign > 0 && calls.check > 1 && calls.check_update > 0);
}

ENGINE_TEST(a_member_is_declared_down_in_this_engine_only) {
    struct fixture *f = *state;
    f->config.notify_down_members = true;
    restart(f);
    know(f, "B1@0 alive, C1@0 alive");
    assert_int_equal(selkie_declare_down(f->engine, "B1"), SELKIE_OK);
    expect_members(f, "B1@0 down, C1@0 alive");
    assert_int_equal(count_lines_with(f, "to C1"), 0);
    assert_int_equal(selkie_updates_backlog(f->engine), 0);
}
