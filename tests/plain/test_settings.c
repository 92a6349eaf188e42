/* What the plain build refuses, and what a lower SELKIE_IDENTITY_MAX refuses. */
#include <string.h>

#include "common/test.h"

#include "selkie/codec.h"
#include "selkie/data_hooks.h"

struct setup {
    unsigned char identity[SELKIE_IDENTITY_MAX + 1];
    struct selkie_identity_type type;
    struct selkie_runtime runtime;
    struct selkie_codec codec;
    struct selkie_config config;
    struct selkie_options options;
};

static void send_nothing(void *ctx, const void *identity, const void *bytes, size_t size) {
    (void)ctx, (void)identity, (void)bytes, (void)size;
}

static bool submit_nothing(void *ctx, const struct selkie_timer *timer, uint64_t delay_us) {
    (void)ctx, (void)timer, (void)delay_us;
    return true;
}

/* Makes valid options, with the packed codec, which could carry every extension. */
static void setup_init(struct setup *setup, uint16_t identity_size) {
    *setup = (struct setup){
        .identity = {1},
        .type = {.struct_size = sizeof setup->type, .size = identity_size, .addr_size = 1, .generation_size = 1},
        .runtime = {.struct_size = sizeof setup->runtime, .send_to = send_nothing, .submit_after = submit_nothing},
        .options = {.struct_size = sizeof setup->options,
                    .identity = setup->identity,
                    .type = &setup->type,
                    .runtime = &setup->runtime,
                    .codec = &setup->codec,
                    .config = &setup->config,
                    .seed = {1}}};
    selkie_codec_packed(&setup->codec, identity_size);
    selkie_config_simple(&setup->config);
}

static selkie *new_engine(void) {
    struct setup setup;
    setup_init(&setup, SELKIE_IDENTITY_MAX);
    selkie *engine = NULL;
    assert_int_equal(selkie_new(&engine, &setup.options), SELKIE_OK);
    return engine;
}

static void assert_refused(const struct setup *setup, const char *reason) {
    selkie *engine = NULL;
    assert_int_equal(selkie_new(&engine, &setup->options), SELKIE_E_INVALID_CONFIG);
    assert_non_null(strstr(selkie_options_validate(&setup->options), reason));
}

/* It goes by bytes, so that it also covers a field that is added between them later. */
TEST(each_field_of_an_extension_is_refused_at_the_start_and_later) {
    const size_t padding = offsetof(struct selkie_config, repair) + 1;
    const size_t after_padding = offsetof(struct selkie_config, confirmed_down_after_us);
    const size_t end = offsetof(struct selkie_config, refusal_checks) + 1;
    selkie *engine = new_engine();
    for (size_t at = offsetof(struct selkie_config, awareness_max); at < end; at++) {
        if (at >= padding && at < after_padding) {
            continue;
        }
        struct setup setup;
        setup_init(&setup, SELKIE_IDENTITY_MAX);
        assert_int_equal(selkie_set_config(engine, &setup.config), SELKIE_OK);
        ((unsigned char *)&setup.config)[at] = 1;
        assert_refused(&setup, "SELKIE_PLAIN has no extensions");
        assert_int_equal(selkie_set_config(engine, &setup.config), SELKIE_E_INVALID_CONFIG);
    }
    assert_int_equal(selkie_free(engine), SELKIE_OK);
}

/* Rules: P22.1 */
TEST(the_presets_lan_and_wan_are_accepted_and_lan_is_the_default) {
    struct setup setup;
    setup_init(&setup, 8);
    selkie_config_lan(&setup.config, 10);
    assert_null(selkie_options_validate(&setup.options));
    selkie_config_wan(&setup.config, 10);
    assert_null(selkie_options_validate(&setup.options));

    selkie *engine = NULL;
    setup.options.config = NULL;
    assert_int_equal(selkie_new(&engine, &setup.options), SELKIE_OK);
    struct selkie_config in_force;
    selkie_get_config(engine, &in_force);
    selkie_config_lan(&setup.config, 100);
    setup.config.max_packet_size = 1232;
    assert_memory_equal(&in_force, &setup.config, sizeof in_force);
    assert_int_equal(selkie_free(engine), SELKIE_OK);
}

TEST(a_cluster_name_is_refused_unless_it_is_empty) {
    struct setup setup;
    setup_init(&setup, 8);
    setup.options.cluster = "";
    assert_null(selkie_options_validate(&setup.options));
    setup.options.cluster = "production";
    assert_refused(&setup, "SELKIE_PLAIN has no cluster names");
}

TEST(member_data_is_refused) {
    struct setup setup;
    setup_init(&setup, 8);
    setup.options.max_data_size = 1;
    assert_refused(&setup, "SELKIE_PLAIN has no member data");

    selkie *engine = new_engine();
    struct selkie_data_hooks hooks = {.struct_size = sizeof hooks};
    assert_int_equal(selkie_set_data(engine, "x", 1), SELKIE_E_UNSUPPORTED);
    assert_int_equal(selkie_set_data_hooks(engine, &hooks), SELKIE_E_UNSUPPORTED);
    assert_int_equal(selkie_set_data_hooks(engine, NULL), SELKIE_OK);
    assert_int_equal(selkie_free(engine), SELKIE_OK);
}

/* This is what happens to a program that was compiled with a higher limit than the library. */
TEST(an_identity_above_the_limit_is_refused) {
    struct setup setup;
    setup_init(&setup, SELKIE_IDENTITY_MAX + 1);
    assert_refused(&setup, "SELKIE_IDENTITY_MAX");

    const struct selkie_field fields[] = {{SELKIE_FIELD_STRING, SELKIE_IDENTITY_MAX + 1}, {SELKIE_FIELD_END, 0}};
    assert_int_equal(selkie_codec_postcard(&setup.codec, fields), SELKIE_E_INVALID_CONFIG);
}
