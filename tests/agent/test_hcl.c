/* The corners and the errors of HCL. test_hcl_twins.py has the usual forms. */
#define _POSIX_C_SOURCE 200809L
#include "agent/definitions/hcl.h"

#include "agent/definitions/translate.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

static void expect_json(const char *text, const char *expected) {
    struct error error = {0};
    json_t *file = hcl_parse(text, &error);
    assert_string_equal(error.text, "");
    char *found = json_dumps(file, JSON_COMPACT);
    assert_string_equal(found, expected);
    free(found);
    json_decref(file);
}

static void expect_error(const char *text, unsigned line, const char *reason) {
    struct error error = {0};
    char place[24];
    snprintf(place, sizeof place, "line %u: ", line);
    assert_null(hcl_parse(text, &error));
    if (strstr(error.text, place) != error.text || strstr(error.text, reason) == NULL) {
        fail_msg("%.40s: %s", text, error.text);
    }
}

TEST(repeated_blocks_and_lists_add_up_and_other_values_replace) {
    expect_json("a { b = 1 } a = [{ b = 2 }] a {}", "{\"a\":[{\"b\":1},{\"b\":2},{}]}");
    expect_json("a = [,1,,] a = [-2.5] b = true b = false", "{\"a\":[1,-2.5],\"b\":false}");
    expect_json("a \"b\" c\n{}", "{\"a\":{\"b\":{\"c\":{}}}}");
    expect_json("# nothing", "{}");
}

TEST(numbers_are_those_of_c) {
    expect_json("a = [010, 0x1e, -1, .5, -.5, 1e+3, 2.]", "{\"a\":[8,30,-1,0.5,-0.5,1000.0,2.0]}");
}

TEST(a_heredoc_loses_only_an_indentation_that_all_lines_have) {
    expect_json("a = <<-E\n  x\n E2\n E\n", "{\"a\":\" x\\nE2\\n\"}");
    expect_json("a = <<-E\n x\n\n E\n", "{\"a\":\" x\\n\\n\"}");
    expect_json("a = <<E\n x\n E\n", "{\"a\":\" x\\n \"}");
    expect_json("a = <<E\nE\n", "{\"a\":\"\"}");
}

TEST(an_error_has_the_line_of_its_cause_and_what_was_expected) {
    static const char *const cases[][2] = {{"a = \"b\nc = 1", "\" is expected"},
                                           {"a = \"${b\"\nc = 1", "} is expected after ${"},
                                           {"a = \"\\d\"", "an escape"},
                                           {"a = \"\\", "an escape"},
                                           {"a = \"\\u00\"", "an escape"},
                                           {"a = \"\\u0000\"", "an escape"},
                                           {"a = \"\\400\"", "an escape"},
                                           {"a = \"\\018\"", "an escape"},
                                           {"a = \"\\U00110000\"", "an escape"},
                                           {"a = \"\\ud800\"", "UTF-8"},
                                           {"a = \"\xfc\"", "UTF-8"},
                                           {"a = 'b'", "double quotes"},
                                           {"a = 10s", "double quotes"},
                                           {"a = null", "double quotes"},
                                           {"a = truer", "double quotes"},
                                           {"a = 1e999", "a number"},
                                           {"a = 10.0.0.1", "double quotes"},
                                           {"a = 99999999999999999999", "a number"},
                                           {"a = <<E x\nE\n", "a line break"},
                                           {"a = <<E\nb\n", "heredoc has no end"},
                                           {"/* a\n\n", "*/ is expected"},
                                           {"a {\nb {}\n", "} is expected"},
                                           {"a = [1 2]", "a comma or ]"},
                                           {"a {}}", "a name"},
                                           {"a: 1", "= or {"},
                                           {"datacenter \"dc1\"\nservice {}", "= or {"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[80];
        snprintf(text, sizeof text, "first = 1\n%s", cases[i][0]);
        expect_error(text, 2, cases[i][1]);
    }
}

TEST(absurd_files_are_refused) {
    enum { COUNT = 200000 };
    static const char *const cases[][3] = {{"", "a {", "levels"},
                                           {"a = ", "[", "levels"},
                                           {"a ", "\"b\" ", "levels"},
                                           {"", "a {} ", "too many small values"},
                                           {"a = <<E", "\n", "no end"}};
    static char text[6 * COUNT];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *end = stpcpy(text, cases[i][0]);
        for (size_t n = 0; n < COUNT; n++) {
            end = stpcpy(end, cases[i][1]);
        }
        expect_error(text, 1, cases[i][2]);
    }
}

/* The log has the error, or else the names of the skipped settings. */
static void expect_no_secret(const char *text) {
    struct error error = {0};
    json_t *sections = consul_translate_sections(text, CONSUL_JSON_OR_HCL, TRUST_OF_SETTINGS, &error), *value;
    const char *name;
    assert_null(strstr(error.text, "secret"));
    json_object_foreach(json_object_get(sections, "skipped"), name, value) {
        assert_null(strstr(name, "secret"));
    }
    json_decref(sections);
}

TEST(no_typing_error_reveals_a_secret) {
    static const char good[] = "encrypt = \"secret=\"\nacl { tokens { agent = \"secret\" } }\n"
                               "service { token = \"secret=\" name = \"a\" }\n";
    for (int at = 0; good[at] != '\0'; at++) {
        char text[sizeof good + 1];
        snprintf(text, sizeof text, "%.*s%s", at, good, good + at + 1); /* a character is missing */
        expect_no_secret(text);
        snprintf(text, sizeof text, "%.*s%s", at + 1, good, good + at); /* or doubled */
        expect_no_secret(text);
    }
    expect_no_secret("encrypt = secret=");
    expect_no_secret("encrypt = \"\"secret=\"\"");
    expect_no_secret("service { name = \"a\" token = \"\"secret=\"x\" }");
}
