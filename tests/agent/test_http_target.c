/* Targets of requests: paths and parameters, however they are written. */
#include "agent/http/target.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/test.h"

TEST(targets_have_a_path_and_a_query) {
    static const struct {
        const char *target, *path, *query;
    } cases[] = {
        {"/v1/members", "/v1/members", ""},
        {"/v1/members?status=failed", "/v1/members", "status=failed"},
        {"/v1/members?", "/v1/members", ""},
        {"/%76%31/a+b%2Fc?d%3De", "/v1/a+b/c", "d%3De"},
        {"/a%00b%zz%4", "/a%00b%zz%4", ""},
        {"http://agent/v1/members?a", "/v1/members", "a"},
        {"HTTPS://[::1]:80?a=/b", "/", "a=/b"},
        {"http://agent", "/", ""},
        {"/http://agent", "/http://agent", ""},
        {"", "/", ""},
        {"*", "*", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char target[100];
        const char *path, *query;
        snprintf(target, sizeof target, "%s", cases[i].target);
        http_target_split(target, &path, &query);
        assert_string_equal(path, cases[i].path);
        assert_string_equal(query, cases[i].query);
    }
}

TEST(parameters_come_one_by_one) {
    static const char *const expected[][2] = {{"tag", "role=web"}, {"tag", "a & b"}, {"empty", ""}, {"none", ""}};
    char text[] = "&tag=role=web&&tag=a+%26%20b&empty=&none&", *query = text;
    const char *name, *value;
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++) {
        assert_true(http_target_next(&query, &name, &value));
        assert_string_equal(name, expected[i][0]);
        assert_string_equal(value, expected[i][1]);
    }
    assert_false(http_target_next(&query, &name, &value));
}

TEST(what_is_added_is_read_again) {
    const char *name, *value, *path, *query;
    char *target = http_target_add(http_target_add(memory_copy("/v1/owners"), "key", "a&b=%20+\xc3\xa4"), "count", "2");
    assert_string_equal(target, "/v1/owners?key=a%26b%3D%2520%2B%C3%A4&count=2");
    http_target_split(target, &path, &query);
    char *rest = (char *)query;
    assert_true(http_target_next(&rest, &name, &value));
    assert_string_equal(value, "a&b=%20+\xc3\xa4");
    assert_true(http_target_next(&rest, &name, &value));
    assert_string_equal(value, "2");
    free(target);
}
