/* Long names in the sentences of findings. */
#include "agent/status/phrases.h"
#include "base/utf8.h"

#include <string.h>

#include "common/test.h"

#define SEAL "\xf0\x9f\xa6\xad"

enum { SEAL_SIZE = sizeof SEAL - 1, SEAL_COUNT = 140 };

static void expect_truncated(struct phrase phrase, size_t max_length) {
    assert_true(utf8_is_text(phrase.text));
    assert_in_range(strlen(phrase.text), max_length - (SEAL_SIZE - 1), max_length);
    assert_string_equal(phrase.text + strlen(phrase.text) - 3, "...");
}

TEST(a_long_name_is_truncated_between_two_characters) {
    for (size_t offset = 0; offset < SEAL_SIZE; offset++) {
        char name[(SEAL_COUNT + 1) * SEAL_SIZE] = "abc";
        for (size_t i = 0; i < SEAL_COUNT; i++) {
            memcpy(name + offset + i * SEAL_SIZE, SEAL, sizeof SEAL);
        }
        struct names names = {0};
        names_add(&names, name);
        expect_truncated(names_join(&names), SHOWN_NAME_SIZE - 1);
        expect_truncated(phrase_format("%s", name), sizeof(struct phrase) - 1);
        expect_truncated(phrase_truncate(name, 54), 54);
    }
    assert_string_equal(phrase_truncate("web-1", 5).text, "web-1");
}
