/* Splitting HOST:PORT. */
#include "base/host_port.h"

#include <stdio.h>

#include "common/test.h"

TEST(a_text_is_split_into_its_host_and_its_port) {
    static const char *const cases[][2] = {
        {"db", "db|none"},
        {"db:80", "db|80"},
        {"db:", "db|"},
        {":80", "|80"},
        {"", "|none"},
        {"::", "IPv6 ::|none"},
        {"fd00::2:80", "IPv6 fd00::2:80|none"},
        {"[::1]", "IPv6 ::1|none"},
        {"[::1]:80", "IPv6 ::1|80"},
        {"[db]:80", "IPv6 db|80"},
        {"[]:80", "[]|80"},
        {"[::1]x:80", "IPv6 [::1]x:80|none"},
        {"[::1]:80:80", "IPv6 [::1]:80:80|none"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct host_port parts = host_port_split(cases[i][0]);
        char text[100];
        snprintf(text, sizeof text, "%s%.*s|%s", parts.is_ipv6 ? "IPv6 " : "", (int)parts.host_length, parts.host,
                 parts.port != NULL ? parts.port : "none");
        assert_string_equal(text, cases[i][1]);
    }
}

TEST(a_port_is_a_decimal_number_of_16_bits) {
    static const char *const refused[] = {"", "65536", "4294967376" /* 80 in 32 bits */, "+80", " 80", "80 ", "0x50"};
    uint16_t port = 1;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        assert_false(host_port_read_port(refused[i], &port));
    }
    assert_true(host_port_read_port("010", &port));
    assert_int_equal(port, 10);
    assert_true(host_port_read_port("65535", &port));
    assert_int_equal(port, 65535);
}

TEST(the_longest_ip_address_is_read_and_a_longer_host_is_not) {
    struct selkie_inet address;
    char host[2 * SELKIE_INET_TEXT_SIZE] = "0000:0000:0000:0000:0000:ffff:192.168.100.200";
    assert_true(host_port_read_ip(host_port_split(host), &address));
    for (size_t length = strlen(host); length < sizeof host - 1; length++) {
        host[length] = '0';
        assert_false(host_port_read_ip(host_port_split(host), &address));
    }
}

TEST(numbers_that_are_no_ip_address_are_mistyped) {
    static const char *const mistyped[] = {"10.0.0.010", "10.0.0.08",  "10.0.0.256", "10.0.0.5.",  "127.1",
                                           "0",          "2130706433", "0x7f.1",     "0X7F000001", "10.0.0.0xa"};
    static const char *const others[] = {
        "10.0.0.10", "0.0.0.0", "::1", "",     "web.1",        "1.db",       "0x7g",
        "0xa.b",     "00x1",    "1x1", "beef", "3f2a91c07b1e", "10-0-0-010", "10.0.0.010.example"};
    for (size_t i = 0; i < sizeof mistyped / sizeof *mistyped; i++) {
        assert_true(host_port_is_mistyped_ip(mistyped[i], strlen(mistyped[i])));
    }
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_false(host_port_is_mistyped_ip(others[i], strlen(others[i])));
    }
}
