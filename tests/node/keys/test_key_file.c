/* Parsing and rewriting key files. */
#include "selkie/key_file.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

#define A "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C "cccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccccc"

static struct selkie_keys read_text(const char *text) {
    struct selkie_keys keys;
    assert_int_equal(selkie_keys_read(&keys, text, strlen(text)), 0);
    return keys;
}

static void must_refuse(const char *text, int error, unsigned line) {
    struct selkie_keys keys = {.count = 7};
    assert_int_equal(selkie_keys_read(&keys, text, strlen(text)), error);
    assert_int_equal(keys.line, line);
    assert_non_null(keys.error);
    assert_int_equal(keys.count, 7);
}

TEST(keys_are_read_as_editors_save_them) {
    struct selkie_keys keys = read_text("\xef\xbb\xbf" A "\r\n\r\n  # comment\xef\xbb\xbf\t" B "  \r\n" A "\n");
    assert_int_equal(keys.count, 2);
    assert_int_equal(keys.bytes[0], 0xaa);
    assert_int_equal(keys.bytes[SELKIE_KEY_SIZE - 1], 0xaa);
    assert_int_equal(keys.bytes[SELKIE_KEY_SIZE], 0xbb);
}

#define BOM "\xef\xbb\xbf"

TEST(any_line_ending_ends_a_comment_or_a_key) {
    assert_int_equal(read_text("# prod\r" A "\r" B "\r").count, 2);
    assert_int_equal(read_text(A "\n# prod\r" B "\r\n" C).count, 3);
    must_refuse("\r\n\r\n\n\r" A "\rx", SELKIE_NODE_E_INVALID, 6); /* CRLF counts once */
}

TEST(files_with_byte_order_marks_can_be_concatenated) {
    assert_int_equal(read_text(BOM A "\r\n" BOM "# new\n" BOM BOM B "\n" BOM).count, 2);
}

TEST(a_part_in_utf16_is_refused_with_the_cause) {
    static const char text[] = A "\n#\0 \0";
    struct selkie_keys keys;
    assert_int_equal(selkie_keys_read(&keys, text, sizeof text - 1), SELKIE_NODE_E_INVALID);
    assert_non_null(strstr(keys.error, "UTF-16"));
}

TEST(invalid_lines_are_refused_with_their_number) {
    char many[9 * 65 + 1] = "";
    must_refuse("", SELKIE_NODE_E_INVALID, 0);
    must_refuse("# " A "\n", SELKIE_NODE_E_INVALID, 0);
    must_refuse(A "\n" A "b\n", SELKIE_NODE_E_INVALID, 2);
    must_refuse("\n" A " # comment", SELKIE_NODE_E_INVALID, 2);
    must_refuse("gggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggggg", SELKIE_NODE_E_INVALID, 1);
    for (unsigned i = 0; i < 9; i++) {
        snprintf(many + 65 * i, 66, "%064x\n", i + 1);
    }
    must_refuse(many, SELKIE_NODE_E_TOO_MANY, 9);
}

/* `keys`: all after the change. */
static void must_become(const char *text, const char *removed, const char *keys, const char *expected) {
    struct selkie_keys all = read_text(keys), gone = read_text(removed != NULL ? removed : keys);
    const struct selkie_node_key_change change = {.struct_size = sizeof change,
                                                  .keys = all.bytes,
                                                  .key_count = all.count,
                                                  .removed = removed != NULL ? gone.bytes : NULL};
    char out[1000];
    size_t size = selkie_keys_write(out, sizeof out, text, strlen(text), &change);
    assert_string_equal(out, expected);
    assert_int_equal(size, strlen(expected));
    assert_true(size <= strlen(text) + SELKIE_KEYS_TEXT_MORE);
    assert_int_equal(selkie_keys_write(out, 10, text, strlen(text), &change), size);
    assert_int_equal(strlen(out), 9);
}

TEST(a_change_keeps_comments_and_order) {
    must_become("# prod\n\n" A, NULL, A "\n" B, "# prod\n\n" A "\n" B "\n");
    must_become("# prod\n\n# old\n" A "\n# new\n" B "\n", NULL, B "\n" A, "# prod\n\n# new\n" B "\n# old\n" A "\n");
    must_become(B "\n# prod\n" A "\n", A, B, B "\n# prod\n");
    must_become(A "\n\n# end", NULL, A, A "\n\n# end\n");
}

TEST(a_change_writes_uniform_line_endings_and_no_byte_order_marks) {
    must_become(BOM "# old\r" A "\r\n" BOM "# new\r" B "\r", NULL, B "\n" A, "# new\n" B "\n# old\n" A "\n");
    must_become("# prod\r" A "\r" B "\r", A, B, B "\n# prod\n");
}

TEST(every_copy_of_a_removed_key_is_deleted) {
    must_become(B "\n" A "\n# twice\n" A "\n  " A "  \r\n", A, B, B "\n# twice\n");
    must_become(A "\n" B "\n" A "\n", A, B, B "\n");
}

/* Someone edited it meanwhile. */
TEST(a_file_that_differs_from_the_keyring_gets_its_keys) {
    must_become("# empty\n", NULL, A "\n" B, "# empty\n" A "\n" B "\n");
    must_become(C "\n", NULL, B "\n" A, B "\n" C "\n" A "\n");
}
