/* What becomes of text that may be anything. */
#include "lab/chart/text.h"
#include "written.h"

#define CHARACTER "\xef\xbf\xbd" /* U+FFFD */

static void assert_written(const char *text, const char *expected) {
    FILE *file = written_open();
    text_write(file, text);
    char *got = written_take(file);
    assert_string_equal(got, expected);
    free(got);
}

TEST(characters_with_a_meaning_in_xml_are_escaped) {
    assert_written("<b>&\"'", "&lt;b&gt;&amp;&quot;&#39;");
    assert_written("]]> &amp;", "]]&gt; &amp;amp;");
}

TEST(text_of_all_lengths_of_characters_stays) {
    assert_written("a \xc3\xa4 \xe2\x80\xa6 \xf0\x9f\xa6\xad", "a \xc3\xa4 \xe2\x80\xa6 \xf0\x9f\xa6\xad");
}

TEST(bytes_that_are_not_utf8_are_replaced) {
    assert_written("a\xff"
                   "b",
                   "a" CHARACTER "b");
    assert_written("\xc3", CHARACTER);                                           /* cut off */
    assert_written("\xc0\x80", CHARACTER CHARACTER);                             /* a zero, encoded too long */
    assert_written("\xe0\x80\xaf", CHARACTER CHARACTER CHARACTER);               /* a slash, too */
    assert_written("\xed\xa0\x80", CHARACTER CHARACTER CHARACTER);               /* half a pair */
    assert_written("\xf4\x90\x80\x80", CHARACTER CHARACTER CHARACTER CHARACTER); /* above all characters */
    assert_written("\xe2\x80<", CHARACTER CHARACTER "&lt;");                     /* does not swallow what follows */
}

TEST(characters_that_xml_does_not_allow_are_replaced) {
    assert_written("a\x01\x1f\x7f\xc2\x85\xef\xbf\xbe", "a" CHARACTER CHARACTER CHARACTER CHARACTER CHARACTER);
    assert_written("a\tb\nc\rd", "a b c d");
}

TEST(characters_that_change_the_direction_of_text_are_replaced) {
    assert_written("\xe2\x80\xae"
                   "gnp.exe\xe2\x81\xa6",
                   CHARACTER "gnp.exe" CHARACTER);
}

TEST(text_that_does_not_fit_ends_with_an_ellipsis) {
    const char *text = "member seventeen";
    FILE *file = written_open();
    text_write_fit(file, text, 12, text_width(text, 12));
    text_write_fit(file, text, 12, text_width("member \xe2\x80\xa6", 12) + 0.1);
    char *got = written_take(file);
    assert_string_equal(got, "member seventeenmember \xe2\x80\xa6");
    free(got);
}

TEST(wide_letters_take_more_room_than_narrow_ones) {
    assert_true(text_width("WWW", 10) > 2 * text_width("iii", 10));
    assert_true(text_width("\xe6\x97\xa5", 10) >= 10);
    assert_true(text_width("", 10) == 0);
}

static void assert_line(const char **text, double width, const char *expected) {
    const char *line;
    size_t bytes = text_take_line(text, &line, 10, width);
    assert_int_equal(bytes, strlen(expected));
    assert_memory_equal(line, expected, bytes);
}

TEST(lines_are_broken_between_words) {
    const char *text = "  one two  three ";
    double width = text_width("one two ", 10);
    assert_line(&text, width, "one two");
    assert_line(&text, width, "three");
    assert_line(&text, width, "");
}

TEST(a_word_that_is_too_long_is_broken) {
    const char *text = "mmmm\xc3\xa4";
    assert_line(&text, text_width("mmm", 10) + 0.1, "mmm");
    assert_line(&text, 0, "m"); /* at least a character, so that it comes to an end */
    assert_line(&text, 0, "\xc3\xa4");
    assert_line(&text, 0, "");
}
