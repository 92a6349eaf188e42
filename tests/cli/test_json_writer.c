/* The writer gives the bytes that jansson would, because files, records and scripts have its output. */
#include "cli/json.h"
#include "cli/json_writer.h"

#include <stdlib.h>

#include "common/test.h"

/* Frees both. */
static void assert_same_as_jansson(struct json_writer *writer, json_t *value) {
    const size_t layout = writer->is_indented ? JSON_INDENT(1) : JSON_COMPACT;
    char *expected = json_dumps(value, layout | JSON_ENCODE_ANY | JSON_ENSURE_ASCII | JSON_REAL_PRECISION(JSON_DIGITS));
    assert_string_equal(json_writer_text(writer), expected);
    free(expected);
    free(writer->bytes);
    json_decref(value);
}

TEST(trees_have_the_layout_of_jansson) {
    static const char text[] = "{\"a\\n\\u00e4\": [[], {}, [[1]], {\"[\": \"{\"}, null, true, false], \"\": \"\","
                               " \"numbers\": [0, -1, -9223372036854775808, 0.1, 1.0, -1.234567890123e-300, 1e20]}";
    for (int is_indented = 0; is_indented <= 1; is_indented++) {
        struct json_writer writer = {.is_indented = is_indented};
        json_t *tree = json_loads(text, 0, NULL);
        json_write_tree(&writer, tree);
        assert_same_as_jansson(&writer, tree);
    }
}

static void assert_same_text(const char *text) {
    struct json_writer writer = {};
    json_write_text(&writer, text);
    assert_same_as_jansson(&writer, json_text(text));
}

TEST(each_byte_is_escaped_at_each_position_of_a_word) {
    for (int byte = 1; byte <= 0xff; byte++) {
        for (size_t position = 0; position < 17 && byte != 0x7f; position++) { /* jansson does not escape DEL */
            char text[] = "seventeen letters";
            text[position] = (char)byte;
            assert_same_text(text);
        }
    }
}

TEST(text_that_is_not_utf8_is_escaped_as_by_json_text) {
    static const char *const texts[] = {
        "\xc3\xa4 \xe2\x82\xac \xf0\x9f\x98\x80 \xf4\x8f\xbf\xbf", /* valid, up to the last character */
        "overlong \xc0\xaf", "surrogate \xed\xa0\x80", "too high \xf4\x90\x80\x80",
        "\xc3\xa4, a line\nand a cut \xe2\x82"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_same_text(texts[i]);
        assert_int_equal(json_can_quote(texts[i], strlen(texts[i])), i == 0);
    }
    assert_false(json_can_quote("a\0b", 3));
}

TEST(durations_have_the_digits_of_json_seconds) {
    for (uint64_t power = 1; power < UINT64_MAX / 10; power *= 10) {
        const uint64_t durations[] = {power - 1, power, power + 1, power / 7 * 9, UINT64_MAX};
        for (size_t i = 0; i < sizeof durations / sizeof *durations; i++) {
            struct json_writer writer = {};
            json_write_seconds(&writer, durations[i]);
            assert_same_as_jansson(&writer, json_seconds(durations[i]));
        }
    }
}

TEST(only_the_form_of_the_consul_api_keeps_utf8_and_del) {
    static const char text[] = "eight or more\x7f\n\x1f\"\xc3\xa4\xff";
    struct json_writer native = {}, consul = {.keeps_utf8 = true};
    json_write_string(&native, "", text);
    json_write_string(&consul, "", text);
    assert_string_equal(json_writer_text(&native), "\"eight or more\\u007f\\n\\u001F\\\"\\u00E4\\uFFFD\"");
    assert_string_equal(json_writer_text(&consul), "\"eight or more\x7f\\u000a\\u001f\\\"\xc3\xa4\\ufffd\"");
    free(native.bytes);
    free(consul.bytes);
}
