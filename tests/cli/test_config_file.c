/* Files with one setting a line, for a program that has nothing to do with simulations. */
#include "cli/config_file.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

/* ---- The settings of a web server ---- */

struct server {
    char name[16];
    uint32_t workers;
    uint64_t timeout_us;
    uint32_t sampled_ppm;
    uint8_t cache_percent;
    uint64_t largest_request;
    bool is_quiet;
    int colour;
};

struct values {
    uint32_t unrelated;
    struct server server;
    char notes[400];
};

/* "name[value]" for each line */
static bool note(void *values, const struct setting *setting, const char *value, struct error *error) {
    char *notes = ((struct values *)values)->notes;
    size_t length = strlen(notes);
    snprintf(notes + length, 400 - length, "%s[%s]", setting->name, value);
    return strcmp(value, "bad") != 0 || error_set(error, "that is bad");
}

#define FIELD(field, kind, least, most) SETTING_FIELD(struct server, field, SETTING_##kind, least, most)

static const char *const colours[] = {"red", "green", NULL};
static const struct setting server_settings[] = {
    {"name", "NAME", "", FIELD(name, TEXT, 0, 0)},
    {"workers", "N", "", FIELD(workers, COUNT, 1, 64)},
    {"timeout", "TIME", "", FIELD(timeout_us, DURATION, 1000, 60000000)},
    {"sampled", "PERCENT", "", FIELD(sampled_ppm, PERCENTAGE, 0, 0)},
    {"cache", "PERCENT", "", FIELD(cache_percent, PERCENT, 0, 100)},
    {"largest-request", "BYTES", "", FIELD(largest_request, BYTES, 0, 1000000)},
    {"quiet", NULL, "", FIELD(is_quiet, SWITCH, 0, 1)},
    {"colour", "COLOUR", "", SETTING_ONE_OF(struct server, colour, colours)},
    SETTING_END};
static const struct setting note_settings[] = {{"note", NULL, "", SETTING_READ(SETTING_TEXT_FUNCTION, note, 0)},
                                               {"tag", NULL, "", SETTING_READ(SETTING_TEXT_FUNCTION, note, 0)},
                                               {"hosts", "HOST", "", SETTING_READ(SETTING_FUNCTION, note, 0)},
                                               {"label", "K=V", "", SETTING_READ(SETTING_PAIR_FUNCTION, note, 0)},
                                               {"run", "COMMAND", "", SETTING_READ(SETTING_COMMAND_FUNCTION, note, 0)},
                                               SETTING_END};
static const struct setting flag_settings[] = {{"help", NULL, "", SETTING_READ(SETTING_TEXT_FUNCTION, note, 0)},
                                               SETTING_END};
static const struct setting indirect_settings[] = {
    {"buffer_size", "N", "", SETTING_READ(SETTING_TEXT_FUNCTION, note, 0)}, SETTING_END};
static const struct setting_group list[] = {{"Server", server_settings, offsetof(struct values, server), false, NULL},
                                            {"Notes", note_settings, 0, false, NULL},
                                            {"Flags", flag_settings, 0, true, NULL},
                                            {"Buffers", indirect_settings, 0, false, "set"}};
static const struct setting_groups groups = {"serve", list, 4, NULL};

/* ---- Lines ---- */

static void expect_notes(const char *text, const char *expected) {
    struct values values = {.unrelated = 7};
    struct error error = {0};
    if (!config_file_parse(text, "f", &groups, &values, &error)) {
        fail_msg("%s", error.text);
    }
    assert_string_equal(values.notes, expected);
}

TEST(a_line_has_a_name_and_a_value) {
    expect_notes("note value\n\ntag\n", "note[value]tag[]");
    expect_notes("note=1\nnote = 1\nnote: 1\nnote 1\n--note=1\n- note: 1",
                 "note[1]note[1]note[1]note[1]note[1]note[1]");
    expect_notes("note b = c\n", "note[b = c]"); /* only a sign after the name is skipped */
    expect_notes("note 127.0.0.1:7000\nnote = :7000\nnote :7000\nnote : 7000\n",
                 "note[127.0.0.1:7000]note[:7000]note[:7000]note[7000]");
    expect_notes("NOTE 1\n\"tag\" 2\n", "note[1]tag[2]");
}

TEST(comments_are_skipped) {
    expect_notes("# x\n; x\n// x\nnote 1 # x\ntag #x\nnote http://x\n", "note[1]tag[]note[http://x]");
}

TEST(quotes_keep_spaces_and_signs) {
    expect_notes("note \" 1 # 2 \" # 3\nnote = 'x \"y\"'\nnote \"\"\nnote it's\n",
                 "note[ 1 # 2 ]note[x \"y\"]note[]note[it's]");
    expect_notes("note \"a --b c\"\n", "note[a --b c]");
    expect_notes("note \"\xe2\x80\x9cx\xe2\x80\x9d\"\n", "note[\xe2\x80\x9cx\xe2\x80\x9d]"); /* curly quotes */
}

TEST(a_comment_begins_only_at_the_start_of_a_word) {
    expect_notes("note=#1\nnote web#1 #2\nnote a # \"b\"\nnote\t\"#1\" #2\n", "note[#1]note[web#1]note[a]note[#1]");
    expect_notes("label chan=web#1\nlabel chan=\"#ops\"\nlabel chan='a # b' # c\n",
                 "label[chan=web#1]label[chan=#ops]label[chan=a # b]");
    expect_notes("note say \"a # b\" # c\n", "note[say \"a # b\"]");
    expect_notes("hosts a#b #c\nrun x=a \"b # c\"d #e\n", "hosts[a#b]run[x=a \"b # c\"d]");
}

TEST(a_pair_has_no_spaces_around_its_sign) {
    expect_notes("label = role = web\nlabel: role =web\nlabel \"role = web\"\n",
                 "label[role=web]label[role=web]label[role=web]");
    expect_notes("label \"role\" = \"web\"\nlabel a = b = c\nlabel a=\nlabel a=it's\n",
                 "label[role=web]label[a=b = c]label[a=]label[a=it's]");
    expect_notes("label pad = \"  x \"\nlabel use='--force -f'\n", "label[pad=  x ]label[use=--force -f]");
    expect_notes("label use = -f\n", "label[use=-f]");
}

TEST(a_command_keeps_its_dashes_and_quotes) {
    expect_notes("run = x=/usr/bin/logger -t selkie --id # log\n", "run[x=/usr/bin/logger -t selkie --id]");
    expect_notes("run \"x=logger -t 'a # b'\"\nrun x=logger -t \"a # b\" 'c'\n",
                 "run[x=logger -t 'a # b']run[x=logger -t \"a # b\" 'c']");
}

TEST(hosts_can_have_quotes_and_spaces) {
    expect_notes("hosts \"a\", 'b' ,c\n", "hosts[a,b,c]");
}

TEST(a_text_keeps_its_characters) {
    expect_notes("note\xc2\xa0\xe2\x80\x93 Z\xc3\xbcrich \xe2\x80\x93 \n",
                 "note[\xe2\x80\x93 Z\xc3\xbcrich \xe2\x80\x93]");
}

/* ---- Values ---- */

TEST(each_value_goes_to_its_field) {
    struct values values = {.unrelated = 7};
    struct error error = {0};
    assert_true(
        config_file_parse("name web 1\nworkers 1e1\ntimeout 1.5 s\nsampled 0,5 %\ncache 25%\nlargest_request 20kB\n"
                          "quiet\ncolour Green\n",
                          "f", &groups, &values, &error));
    assert_string_equal(values.server.name, "web 1");
    assert_int_equal(values.server.workers, 10);
    assert_int_equal(values.server.timeout_us, 1500000);
    assert_int_equal(values.server.sampled_ppm, 5000);
    assert_int_equal(values.server.cache_percent, 25);
    assert_int_equal(values.server.largest_request, 20000);
    assert_true(values.server.is_quiet);
    assert_int_equal(values.server.colour, 1);
    assert_int_equal(values.unrelated, 7);
}

/* ---- Errors ---- */

#define TEXT_AFTER_QUOTE "text follows the closing quote: put the whole value in quotes that it does not have"

static void expect_error(const char *text, const char *message) {
    struct values values = {.unrelated = 7};
    struct error error = {0};
    assert_false(config_file_parse(text, "f", &groups, &values, &error));
    assert_string_equal(error.text, message);
}

TEST(an_error_names_the_file_and_the_line) {
    expect_error("note 1\n\nnote bad\nnote 2", "f:3: note: that is bad");
    expect_error("note \"x", "f:1: note: the closing quote is missing");
    expect_error("note \"x\" y", "f:1: note: " TEXT_AFTER_QUOTE);
    expect_error("note \"x\"#y", "f:1: note: " TEXT_AFTER_QUOTE);
    expect_error("name \xe2\x80\x9cx\xe2\x80\x9d",
                 "f:1: name: the value begins with a curly quote: straight quotes are expected around it");
    expect_error("note Z\xfcrich", "f:1: this line is not UTF-8: save the file in that encoding");
    expect_error("workers 1 --quiet", "f:1: workers: unexpected \"--quiet\": one setting per line is expected");
    expect_error("workers", "f:1: workers needs a value: N");
    expect_error("hosts \"\"", "f:1: hosts needs a value: HOST");
    expect_error("label a=b --label=c", "f:1: label: unexpected \"--label\": one setting per line is expected");
    expect_error("label a=\"b\" c", "f:1: label: " TEXT_AFTER_QUOTE);
    expect_error("label a=\"b", "f:1: label: the closing quote is missing");
    expect_error("", "f: this file is empty: one setting per line is expected, see `selkie help serve`");
}

TEST(an_error_says_what_is_expected) {
    expect_error("workers 65", "f:1: workers: \"65\" is not a whole number from 1 to 64");
    expect_error("timeout 2m", "f:1: timeout: 2m is out of range: 1ms to 60s is expected");
    expect_error("cache 2.5%", "f:1: cache: \"2.5%\" is not a whole number of percent");
    expect_error("colour blue", "f:1: colour: \"blue\" is not one of red, green");
    expect_error("quiet perhaps", "f:1: quiet: \"perhaps\" is neither yes nor no");
    expect_error("name a-name-of-sixteen",
                 "f:1: name: \"a-name-of-sixteen\" is too long: at most 15 bytes are expected");
}

TEST(an_unknown_name_is_explained) {
    expect_error("wrokers 1", "f:1: unknown setting \"wrokers\": did you mean workers?");
    expect_error("xyzzy 1", "f:1: unknown setting \"xyzzy\": see `selkie help serve`");
    expect_error("help", "f:1: help belongs on the command line, as --help");
    expect_error("buffer-size 1", "f:1: buffer-size is set by \"set buffer_size=VALUE\"");
}

TEST(a_file_that_cannot_be_read_is_named) {
    struct values values = {.unrelated = 7};
    struct error error;
    assert_false(config_file_read("/nowhere/at/all", &groups, &values, &error));
    assert_string_equal(error.text, "/nowhere/at/all: No such file or directory");
    assert_false(config_file_read("/", &groups, &values, &error));
    assert_string_equal(error.text, "/: Is a directory");
}
