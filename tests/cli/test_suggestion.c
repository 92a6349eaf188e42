/* The nearest known name is suggested for a misspelt one. */
#include "cli/suggestion.h"

#include "common/test.h"

static struct suggestion suggest(const char *written) {
    static const char *const names[] = {"members", "duration", "crash", "restart", "probe_period", "loss"};
    struct suggestion suggestion = suggestion_for(written);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        suggestion_add(&suggestion, names[i]);
    }
    return suggestion;
}

TEST(a_similar_name_is_suggested) {
    assert_string_equal(suggest("crsh").nearest, "crash");
    assert_string_equal(suggest("member").nearest, "members");
    assert_string_equal(suggest("durration").nearest, "duration");
    assert_string_equal(suggest("lost").nearest, "loss");
    assert_string_equal(suggest("probe").nearest, "probe_period"); /* its beginning */
}

TEST(nothing_is_suggested_if_no_name_is_similar) {
    assert_null(suggest("xyz").nearest);
    assert_null(suggest("").nearest);
    assert_null(suggest("a-name-that-is-longer-than-any-name-that-there-could-ever-be").nearest);
}

TEST(the_error_ends_with_the_suggestion_or_other_advice) {
    struct suggestion near = suggest("crsh"), far = suggest("xyz");
    struct error error;
    error_set(&error, "unknown flag");
    assert_false(suggestion_complete(&near, "--", "read the manual", &error));
    assert_string_equal(error.text, "unknown flag: did you mean --crash?");
    error_set(&error, "unknown flag");
    assert_false(suggestion_complete(&far, "--", "read the manual", &error));
    assert_string_equal(error.text, "unknown flag: read the manual");
}
