/* Error messages are one line of valid text, whatever they quote and however long that is. */
#include "cli/error.h"

#include "cli/utf8.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static void must_be_text(const char *text) {
    for (size_t length; *text != '\0'; text += length) {
        uint32_t character = utf8_decode(text, &length);
        assert_true(character >= ' ' && (character != UTF8_INVALID || length > 1));
    }
}

TEST(long_messages_lose_whole_characters) {
    for (size_t before = 0; before < 4; before++) {
        char quoted[3 + 4 * 200 + 1] = "xxx";
        struct error error;
        for (size_t i = 0; i < 200; i++) {
            memcpy(quoted + before + 4 * i, "\xf0\x9f\x98\x80", 5);
        }
        error_set(&error, "there is no %s here", quoted);
        must_be_text(error.text);
        assert_in_range(strlen(error.text), sizeof error.text - 8, sizeof error.text - 1);
        assert_non_null(strstr(error.text, " here"));
    }
}

TEST(control_characters_are_masked) {
    struct error error;
    error_set(&error, "\"%s\" is unknown", "a\x1b[2J\n\xff\xc2\x9b");
    must_be_text(error.text);
    assert_string_equal(error.text, "\"a?[2J????\" is unknown");
}
