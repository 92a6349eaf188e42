/* Addresses as users write them. */
#include "uv/address.h"

#include "base/host_port.h"
#include "common/test.h"

/* Read `text` where 10.1.1.1:7000 is the default. */
static const char *read_text(const char *text) {
    static char result[SELKIE_INET_TEXT_SIZE];
    struct selkie_inet address;
    assert_true(selkie_inet_parse(&address, "10.1.1.1:7000"));
    return host_port_read_address(text, &address) ? selkie_inet_format(&address, result) : "refused";
}

TEST(missing_parts_keep_their_defaults) {
    assert_string_equal(read_text("10.0.0.5"), "10.0.0.5:7000");
    assert_string_equal(read_text("10.0.0.5:1"), "10.0.0.5:1");
    assert_string_equal(read_text(":1"), "10.1.1.1:1");
    assert_string_equal(read_text("::1"), "[::1]:7000");
    assert_string_equal(read_text("[::1]"), "[::1]:7000");
    assert_string_equal(read_text("[2001:db8::5]:1"), "[2001:db8::5]:1");
    assert_string_equal(read_text("::"), "[::]:7000");
}

TEST(other_texts_are_refused) {
    static const char *const texts[] = {"",          ":",         "[]",          "[",        "]",
                                        "10.0.0",    "10.0.0.5:", "10.0.0.5:x",  "host:1",   "host",
                                        "[::1]x",    "::1]",      "10.0.0.5:-1", ":65536",   "10.0.0.5:65536",
                                        "fe80::1%1", " 10.0.0.5", "10.0.0.5 ",   "1:2:3:4:5"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_string_equal(read_text(texts[i]), "refused");
    }
    char endless[300] = "1";
    for (size_t i = 1; i < sizeof endless - 1; i++) {
        endless[i] = '1';
    }
    assert_string_equal(read_text(endless), "refused");
}

TEST(the_address_that_most_members_reach_is_the_best) {
    static const char *const texts[] = {"8.8.4.4", "192.168.0.5", "2001:db8::5", "fd00::5", "169.254.0.5", "127.0.0.1"};
    static const char *const unreachable[] = {"::1", "fe80::5", "0.0.0.0", "224.0.0.1"};
    unsigned before = 100;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct selkie_inet address = {.port = {1, 1}};
        assert_true(host_port_read_address(texts[i], &address));
        assert_true(address_rating(&address) < before);
        before = address_rating(&address);
    }
    assert_int_equal(before, 0);
    for (size_t i = 0; i < sizeof unreachable / sizeof *unreachable; i++) {
        struct selkie_inet address = {.port = {1, 1}};
        assert_true(host_port_read_address(unreachable[i], &address));
        assert_int_equal(address_rating(&address), 0);
    }
}

TEST(private_addresses_are_known) {
    static const char *const private[] = {"10.0.0.1", "172.16.0.1", "172.31.255.1", "192.168.1.1", "100.64.0.1"};
    static const char *const global[] = {"11.0.0.1", "172.32.0.1", "192.169.1.1", "100.128.0.1"};
    for (size_t i = 0; i < sizeof global / sizeof *global; i++) {
        for (size_t j = 0; j < sizeof private / sizeof *private; j++) {
            struct selkie_inet a = {.port = {1, 1}}, b = a;
            assert_true(host_port_read_address(global[i], &a) && host_port_read_address(private[j], &b));
            assert_true(address_rating(&a) > address_rating(&b));
        }
    }
}

TEST(link_local_addresses_are_recognised) {
    static const char *const texts[] = {"[fe80::1]:1", "[febf::1]:1", "[fec0::1]:1", "[fe7f::1]:1", "254.128.0.1:1"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct selkie_inet address;
        assert_true(selkie_inet_parse(&address, texts[i]));
        assert_int_equal(address_is_link_local(&address), i < 2);
    }
}
