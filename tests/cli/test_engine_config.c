/* Presets and settings of the engine by name. */
#include "cli/engine_config.h"

#include <string.h>

#include "common/test.h"

static struct error error;

/* slow_help.py checks that no field is missing. */
TEST(each_setting_has_a_field_of_its_own) {
    unsigned char covered[sizeof(struct selkie_config)] = {0};
    assert_null(engine_settings[ENGINE_SETTING_COUNT].name);
    for (unsigned i = 0; i < ENGINE_SETTING_COUNT; i++) {
        for (size_t at = 0; at < engine_settings[i].size; at++) {
            assert_int_equal(covered[engine_settings[i].offset + at]++, 0);
        }
        assert_int_equal(engine_setting_find(engine_settings[i].name), i);
    }
    assert_int_equal(engine_setting_find("probe"), ENGINE_SETTING_COUNT);
}

static void set(struct engine_config *engine, const char *text) {
    if (!engine_config_read_setting(engine, text, &error)) {
        fail_msg("%s: %s", text, error.text);
    }
}

TEST(settings_change_the_preset) {
    struct engine_config engine = {.preset = PRESET_WAN};
    struct selkie_config config, preset;
    set(&engine, "probe_period=2500ms");
    set(&engine, "max_packet_size=512");
    set(&engine, "suspects_hear_first=no");
    set(&engine, "periodic_gossip.members=9");
    engine_config_make(&engine, 100, &config);
    engine_config_make_preset(&engine, 100, &preset);
    assert_int_equal(config.probe_period_us, 2500000);
    assert_int_equal(config.max_packet_size, 512);
    assert_false(config.suspects_hear_first);
    assert_int_equal(config.periodic_gossip.members, 9);
    assert_int_equal(config.awareness_max, preset.awareness_max);
    assert_true(preset.probe_period_us != 2500000);
}

TEST(setting_a_computed_value_fixes_it) {
    struct engine_config plain = {.preset = PRESET_LAN}, fixed = plain, both = plain;
    struct selkie_config config;
    engine_config_make(&plain, 100, &config);
    assert_int_equal(config.adapt_multiplier, 4);
    set(&fixed, "max_transmissions=5");
    engine_config_make(&fixed, 100, &config);
    assert_int_equal(config.adapt_multiplier, 0);
    assert_int_equal(config.max_transmissions, 5);
    set(&both, "suspect_to_down_after=3s");
    set(&both, "adapt_multiplier=4");
    engine_config_make(&both, 100, &config);
    assert_int_equal(config.adapt_multiplier, 4);
}

static void expect_probe_rtt(enum engine_preset preset, const char *period, uint64_t expected_us) {
    struct engine_config engine = {.preset = preset};
    struct selkie_config config;
    set(&engine, period);
    engine_config_make(&engine, 100, &config);
    assert_int_equal(config.probe_rtt_us, expected_us);
}

TEST(a_short_period_reduces_the_time_for_an_answer) {
    expect_probe_rtt(PRESET_LAN, "probe_period=500ms", 250000); /* half of it, as in lan */
    expect_probe_rtt(PRESET_LAN, "probe_period=4s", 500000);    /* as in lan */
    expect_probe_rtt(PRESET_WAN, "probe_period=1s", 500000);    /* half of it, as in wan */
}

TEST(the_settings_of_memberlist_grow_as_there) {
    struct engine_config engine = {.preset = PRESET_MEMBERLIST};
    static const struct {
        uint32_t members, transmissions, suspicion_ms, push_pull_s;
    } cases[] = {{9, 4, 4000, 30}, {10, 8, 4000, 30}, {32, 8, 6020, 30}, {100, 12, 8000, 90}, {1000, 16, 12000, 180}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct selkie_config config;
        engine_config_make(&engine, cases[i].members, &config);
        assert_null(selkie_config_validate(&config));
        assert_int_equal(config.max_transmissions, cases[i].transmissions);
        assert_int_equal(config.suspect_to_down_after_us / 1000, cases[i].suspicion_ms);
        assert_int_equal(config.periodic_announce.every_us / 1000000, cases[i].push_pull_s);
    }
}

static void expect_error(const char *text, const char *message) {
    struct engine_config engine = {.preset = PRESET_LAN};
    assert_false(engine_config_read_setting(&engine, text, &error));
    assert_string_equal(error.text, message);
}

TEST(an_error_names_the_setting) {
    expect_error("probe_perod=2s", "unknown setting \"probe_perod\": did you mean probe_period?");
    expect_error("xyzzy=2s", "unknown setting \"xyzzy\": see `selkie help engine`");
    expect_error("probe_period", "\"probe_period\" sets nothing: NAME=VALUE is expected, as in probe_period=500ms");
    expect_error("probe_period=0", "probe_period: 0 is out of range: 1us to 86400s is expected");
}
