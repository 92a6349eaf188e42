/* Answers of name servers with SRV records. */
#include "uv/srv.h"

#include <stdlib.h>
#include <string.h>

#include "common/test.h"

/* The question `a. SRV`, and as answers a CNAME, the hosts `b.a:7000` and `c:7001`, and the dot that stands for none. */
static const unsigned char ANSWER[] = "\0\1\x81\x80\0\1\0\4\0\0\0\0"
                                      "\1a\0\0\x21\0\1"
                                      "\xc0\x0c\0\5\0\1\0\0\0\0\0\2\xc0\x0c"
                                      "\xc0\x0c\0\x21\0\1\0\0\0\0\0\x0a\0\0\0\0\x1b\x58\1b\xc0\x0c"
                                      "\xc0\x0c\0\x21\0\1\0\0\0\0\0\x09\0\0\0\0\x1b\x59\1c\0"
                                      "\xc0\x0c\0\x21\0\1\0\0\0\0\0\x07\0\0\0\0\x1b\x5a";

/* Reads the first `size` bytes from memory of that size, so that sanitizers notice who reads more. */
static const char *read_part(struct hosts *hosts, size_t size) {
    unsigned char *part = malloc(size + (size == 0));
    assert_non_null(part);
    memcpy(part, ANSWER, size);
    hosts_init(hosts);
    const char *complaint = srv_read_answer(hosts, part, size);
    free(part);
    return complaint;
}

TEST(hosts_and_ports_are_read) {
    struct hosts hosts;
    assert_null(read_part(&hosts, sizeof ANSWER)); /* the zero at its end is the dot */
    assert_int_equal(hosts.count, 2);
    assert_string_equal(hosts.list[0].name, "b.a");
    assert_int_equal(hosts.list[0].port, 7000);
    assert_string_equal(hosts.list[1].name, "c");
    assert_int_equal(hosts.list[1].port, 7001);
}

TEST(answers_that_end_early_are_read_as_far_as_they_go) {
    struct hosts hosts;
    uint32_t before = 0;
    for (size_t size = 0; size < sizeof ANSWER; size++) {
        const char *complaint = read_part(&hosts, size);
        assert_true((complaint == NULL) == (hosts.count > 0));
        assert_true(hosts.count >= before);
        before = hosts.count;
    }
    assert_int_equal(before, 2);
}
