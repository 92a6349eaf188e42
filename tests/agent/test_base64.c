/* Which texts count as base64. OpenSSL by itself accepts others. */
#include "agent/base/base64.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

TEST(bytes_of_each_length_come_back) {
    unsigned char bytes[256], decoded[sizeof bytes];
    for (size_t size = 0, decoded_size; size < sizeof bytes; size++) {
        bytes[size] = (unsigned char)(255 - size);
        char *text = base64_encode(bytes, size);
        assert_int_equal(strlen(text), (size + 2) / 3 * 4); /* with padding, and in one line */
        assert_true(base64_decode(text, decoded, sizeof decoded, &decoded_size));
        assert_int_equal(decoded_size, size);
        assert_memory_equal(decoded, bytes, size);
        free(text);
    }
}

TEST(line_breaks_padding_and_spare_bits_do_not_matter) {
    static const char *const texts[] = {"QUJDRA==", "QUJDRA", "QUJDRA=", "QUJDRA===", "\nQU\r\nJDRA=\n=\n", "QUJDRB=="};
    for (size_t i = 0, size; i < sizeof texts / sizeof *texts; i++) {
        char bytes[8] = "";
        assert_true(base64_decode(texts[i], bytes, sizeof bytes, &size));
        assert_int_equal(size, strlen("ABCD"));
        assert_string_equal(bytes, "ABCD");
    }
}

TEST(other_characters_and_a_single_digit_are_refused) {
    static const char *const texts[] = {"Q",        "QUJDR", "QQ==QQ==", " QUJ", "    QUJD",
                                        "QUJD    ", "QU\tD", "QUJD----", "QU_D", "QU\xc3\xa4"};
    for (size_t i = 0, size; i < sizeof texts / sizeof *texts; i++) {
        char bytes[8];
        assert_false(base64_decode(texts[i], bytes, sizeof bytes, &size));
    }
}

TEST(the_size_includes_what_does_not_fit) {
    char bytes[] = "....";
    size_t size;
    assert_true(base64_decode("QUJDRA==", bytes, 2, &size));
    assert_int_equal(size, strlen("ABCD"));
    assert_string_equal(bytes, "AB..");
}
