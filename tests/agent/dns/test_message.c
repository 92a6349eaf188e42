/* DNS messages: what is read of questions, and how answers are written. */
#include "agent/dns/message.h"
#include "dig.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

enum { A = 1 };

/* Read a copy of exactly this size, so that the sanitizers see a byte too many. */
static enum dns_code read_message(struct dns_question *question, const uint8_t *bytes, size_t size) {
    uint8_t *copy = malloc(size + (size == 0));
    memcpy(copy, bytes, size);
    enum dns_code code = dns_read(question, copy, size);
    free(copy);
    return code;
}

TEST(names_are_read_in_lower_case) {
    uint8_t bytes[DIG_QUESTION_SIZE];
    struct dns_question question;
    size_t size = dig_ask(bytes, "Web-1.eu\1x.NODE.selkie", A, 0);
    assert_int_equal(read_message(&question, bytes, size), DNS_NO_ERROR);
    assert_string_equal(question.name, "web-1.eu\1x.node.selkie");
    assert_int_equal(question.type, A);
    assert_int_equal(question.end, size);
    assert_int_equal(question.udp_size, 512);
    size = dig_ask(bytes, "", A, 4096);
    assert_int_equal(read_message(&question, bytes, size), DNS_NO_ERROR);
    assert_string_equal(question.name, "");
    assert_int_equal(question.udp_size, 4096);
    size = dig_ask(bytes, "a", A, 100);
    assert_int_equal(read_message(&question, bytes, size), DNS_NO_ERROR);
    assert_int_equal(question.udp_size, 512);
}

/* `change`: a byte and its new value. `cut`: bytes at the end that are missing. */
TEST(damaged_messages_are_named) {
    static const struct {
        const char *what;
        size_t at;
        uint8_t value;
        size_t cut;
        enum dns_code code;
    } cases[] = {
        {"as it should be", 0, 0, 0, DNS_NO_ERROR},
        {"an answer", 2, 0x80, 0, DNS_SILENCE},
        {"another opcode", 2, 0x28, 0, DNS_NOT_IMPLEMENTED},
        {"no question", 5, 0, 0, DNS_FORMAT_ERROR},
        {"two questions", 5, 2, 0, DNS_FORMAT_ERROR},
        {"256 questions more", 4, 1, 0, DNS_FORMAT_ERROR},
        {"a pointer in the question", 12, 0xc0, 0, DNS_FORMAT_ERROR},
        {"a label of 64 bytes", 12, 64, 0, DNS_FORMAT_ERROR},
        {"a record that is missing", 7, 1, 0, DNS_FORMAT_ERROR},
        {"65,280 records that are missing", 10, 0xff, 0, DNS_FORMAT_ERROR},
        {"EDNS with a name", 20, 'x', 0, DNS_FORMAT_ERROR},
        {"EDNS of another version", 26, 1, 0, DNS_BAD_VERSION},
        {"EDNS with data that is missing", 30, 1, 0, DNS_FORMAT_ERROR},
        {"EDNS that ends early", 0, 0, 1, DNS_FORMAT_ERROR},
        {"a question that ends early", 11, 0, 12, DNS_FORMAT_ERROR},
        {"a name that ends early", 11, 0, 17, DNS_FORMAT_ERROR},
        {"a header that ends early", 0, 0, 21, DNS_SILENCE},
    };
    uint8_t good[DIG_QUESTION_SIZE], bytes[DIG_QUESTION_SIZE];
    size_t size = dig_ask(good, "ab", A, 1232);
    struct dns_question question;
    assert_int_equal(size, 31);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        memcpy(bytes, good, size);
        bytes[cases[i].at] = cases[i].value;
        enum dns_code code = read_message(&question, bytes, size - cases[i].cut);
        if (code != cases[i].code) {
            fail_msg("%s: code %d, expected %d", cases[i].what, code, cases[i].code);
        }
    }
}

TEST(a_query_that_is_cut_anywhere_is_refused) {
    uint8_t bytes[DIG_QUESTION_SIZE];
    struct dns_question question;
    size_t size = dig_ask(bytes, "ab.c", A, 1232);
    for (size_t cut = 0; cut < size; cut++) {
        const bool has_header = cut >= DNS_QUESTION_AT;
        assert_int_equal(read_message(&question, bytes, cut), has_header ? DNS_FORMAT_ERROR : DNS_SILENCE);
    }
}

TEST(a_second_edns_record_is_refused) {
    uint8_t bytes[DIG_QUESTION_SIZE + 11];
    struct dns_question question;
    size_t size = dig_ask(bytes, "ab", A, 1232);
    memcpy(bytes + size, bytes + size - 11, 11);
    bytes[11] = 2;
    assert_int_equal(read_message(&question, bytes, size + 11), DNS_FORMAT_ERROR);
}

/* Without it, the client would conclude that the server does not know EDNS (RFC 6891, 6.1.1 and 7). */
TEST(errors_have_an_opt_record_if_the_query_has_one) {
    static const struct {
        size_t questions;
        uint8_t opcode, opt_size;
        enum dns_code code;
    } cases[] = {{1, 5, 0, DNS_NOT_IMPLEMENTED},
                 {0, 2, 0, DNS_NOT_IMPLEMENTED},
                 {0, 0, 0, DNS_FORMAT_ERROR},
                 {2, 0, 0, DNS_FORMAT_ERROR},
                 {1, 0, 9, DNS_FORMAT_ERROR}};
    uint8_t good[DIG_QUESTION_SIZE], bytes[100], response[100];
    struct dns_question question;
    struct dns_answer answer;
    (void)dig_ask(good, "ab", A, 1232);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        size_t opt_at = 12 + 8 * cases[i].questions;
        memcpy(bytes, good, 20);
        memcpy(bytes + 20, good + 12, 8);
        memcpy(bytes + opt_at, good + 20, 11);
        bytes[2] = (uint8_t)(cases[i].opcode << 3);
        bytes[5] = (uint8_t)cases[i].questions;
        bytes[opt_at + 10] = cases[i].opt_size;
        assert_int_equal(dns_read(&question, bytes, opt_at + 11), cases[i].code);
        dns_begin(&answer, &question, response, sizeof response);
        size_t size = dns_end(&answer, cases[i].code);
        assert_int_equal(response[11], 1);
        assert_memory_equal(response + size - 11, "\0\0\x29", 3);
    }
}

TEST(labels_have_at_most_63_bytes) {
    uint8_t bytes[DIG_QUESTION_SIZE];
    struct dns_question question;
    for (size_t length = 63; length <= 64; length++) {
        char label[65] = "";
        size_t size = dig_ask(bytes, memset(label, 'a', length), A, 0);
        assert_int_equal(read_message(&question, bytes, size), length == 63 ? DNS_NO_ERROR : DNS_FORMAT_ERROR);
    }
}

TEST(names_have_at_most_255_bytes) {
    char name[300];
    uint8_t bytes[DIG_QUESTION_SIZE], written[DNS_NAME_SIZE];
    struct dns_question question;
    memset(name, 'a', sizeof name);
    name[63] = name[127] = name[191] = '.';
    for (size_t length = 250; length < 256; length++) { /* as bytes, it has two more */
        name[length] = '\0';
        size_t size = dig_ask(bytes, name, A, 0);
        assert_int_equal(read_message(&question, bytes, size), length <= 253 ? DNS_NO_ERROR : DNS_FORMAT_ERROR);
        assert_int_equal(dns_write_name(written, name), length <= 253 ? length + 2 : 0);
        name[length] = 'a';
    }
    assert_int_equal(dns_write_name(written, "a..b"), 0);
    assert_int_equal(dns_write_name(written, ""), 1);
}

/* Returns the size of an answer with `count` addresses in so much room. */
static size_t answer(uint8_t *bytes, size_t room, unsigned count, enum dns_section section, char *text) {
    uint8_t asked[DIG_QUESTION_SIZE];
    struct dns_question question;
    struct dns_answer to;
    size_t size = dig_ask(asked, "aB", A, 1232);
    asked[2] = 1;    /* recursion desired */
    asked[3] = 0x30; /* AD and CD */
    assert_int_equal(dns_read(&question, asked, size), DNS_NO_ERROR);
    dns_begin(&to, &question, bytes, room);
    for (unsigned i = 0; i < count; i++) {
        (void)dns_add(&to, section, DNS_QUESTION_AT, DNS_A, "\12\0\0\1", 4);
    }
    size = dns_end(&to, DNS_NO_ERROR);
    assert_true(dig_read(text, bytes, size));
    assert_memory_equal(bytes + 12, asked + 12, 8); /* letter by letter */
    assert_int_equal(bytes[2] & 0xfd, 0x85);        /* an answer with authority */
    assert_int_equal(bytes[3], 0x10);
    return size;
}

TEST(what_does_not_fit_is_left_out) {
    static char text[DIG_TEXT_SIZE];
    uint8_t bytes[200];
    assert_int_equal(answer(bytes, 63, 2, DNS_ANSWER, text), 63);
    assert_string_equal(text, "NOERROR\naB A 10.0.0.1\naB A 10.0.0.1\n");
    assert_int_equal(answer(bytes, 62, 2, DNS_ANSWER, text), 47);
    assert_string_equal(text, "NOERROR cut\naB A 10.0.0.1\n");
    assert_int_equal(answer(bytes, 62, 2, DNS_ADDITIONAL, text), 47);
    assert_string_equal(text, "NOERROR\nadditional aB A 10.0.0.1\n");
}
