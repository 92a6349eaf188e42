/* The identity selkie_inet: fields, renewal, socket addresses, text. */

#include "common/test.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>

#include "selkie/inet.h"

static struct selkie_inet parsed(const char *text) {
    struct selkie_inet inet;
    if (!selkie_inet_parse(&inet, text)) {
        fail_msg("%s: %s", text, selkie_inet_validate(text));
    }
    return inet;
}

TEST(an_identity_is_26_bytes_of_which_the_first_18_are_the_address) {
    const struct selkie_identity_type *type = selkie_inet_type();
    assert_int_equal(type->struct_size, sizeof(struct selkie_identity_type));
    assert_int_equal(type->size, 26);
    assert_int_equal(type->addr_size, 18);
    assert_int_equal(sizeof(struct selkie_inet), 26);
    struct selkie_inet inet = parsed("1.2.3.4:258");
    selkie_inet_set_generation(&inet, 0x0102030405060708);
    const uint8_t expected[26] = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 255, 255, 1, 2, 3, 4, 1, 2, 1, 2, 3, 4, 5, 6, 7, 8};
    assert_memory_equal(&inet, expected, sizeof expected);
}

TEST(fields_read_back_as_written) {
    struct selkie_inet inet = {0};
    selkie_inet_set_port(&inet, 0xfedc);
    selkie_inet_set_generation(&inet, 0xfedcba9876543210);
    assert_int_equal(selkie_inet_port(&inet), 0xfedc);
    assert_true(selkie_inet_generation(&inet) == 0xfedcba9876543210);
}

TEST(renewal_adds_one_and_keeps_the_address) {
    const struct selkie_identity_type *type = selkie_inet_type();
    struct selkie_inet inet = parsed("[::1]:1");
    struct selkie_inet before = inet;
    selkie_inet_set_generation(&inet, 0xffff);
    assert_true(type->renew(type->ctx, &inet));
    assert_true(selkie_inet_generation(&inet) == 0x10000);
    assert_true(selkie_inet_same_address(&inet, &before));
}

TEST(the_last_generation_cannot_be_renewed) {
    const struct selkie_identity_type *type = selkie_inet_type();
    struct selkie_inet inet = parsed("[::1]:1");
    selkie_inet_set_generation(&inet, UINT64_MAX);
    struct selkie_inet before = inet;
    assert_false(type->renew(type->ctx, &inet));
    assert_memory_equal(&inet, &before, sizeof inet);
}

TEST(the_first_generation_is_milliseconds_since_1970) {
    uint64_t now = selkie_inet_generation_now();
    assert_true(now > UINT64_C(1577836800000)); /* 2020 */
    assert_true(now < UINT64_C(7258118400000)); /* 2200 */
    assert_true(selkie_inet_generation_now() >= now);
}

TEST(addresses_are_the_same_whatever_the_generation) {
    struct selkie_inet a = parsed("1.2.3.4:5"), b = a;
    struct selkie_inet other_ip = parsed("1.2.3.5:5"), other_port = parsed("1.2.3.4:6");
    selkie_inet_set_generation(&b, 7);
    assert_true(selkie_inet_same_address(&a, &b));
    assert_false(selkie_inet_same_address(&a, &other_ip));
    assert_false(selkie_inet_same_address(&a, &other_port));
}

TEST(unspecified_addresses_are_recognised_in_both_families) {
    const char *unspecified[] = {"0.0.0.0:1", "[::]:1", "[::ffff:0.0.0.0]:1"};
    const char *specified[] = {"0.0.0.1:0", "[::1]:0", "[1::]:0", "127.0.0.1:0"};
    for (size_t i = 0; i < sizeof unspecified / sizeof unspecified[0]; i++) {
        struct selkie_inet inet = parsed(unspecified[i]);
        assert_true(selkie_inet_is_unspecified(&inet));
    }
    for (size_t i = 0; i < sizeof specified / sizeof specified[0]; i++) {
        struct selkie_inet inet = parsed(specified[i]);
        assert_false(selkie_inet_is_unspecified(&inet));
    }
}

TEST(loopback_addresses_are_recognised_in_both_families) {
    const char *loopback[] = {"127.0.0.1:1", "127.255.0.9:1", "[::1]:1", "[::ffff:127.0.0.1]:1"};
    const char *others[] = {"128.0.0.1:1", "0.0.0.1:1", "[::]:1", "[::2]:1", "[1::1]:1"};
    for (size_t i = 0; i < sizeof loopback / sizeof loopback[0]; i++) {
        struct selkie_inet inet = parsed(loopback[i]);
        assert_true(selkie_inet_is_loopback(&inet));
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        struct selkie_inet inet = parsed(others[i]);
        assert_false(selkie_inet_is_loopback(&inet));
    }
}

TEST(a_member_has_an_address_of_its_own_that_others_can_send_to) {
    static const struct {
        const char *text;
        const char *complaint; /* begins so; NULL: there is none */
    } addresses[] = {{"0.0.0.0:7946", "nobody can send to that"},
                     {"0.0.0.0:0", "nobody can send to that"},
                     {"[::]:7946", "nobody can send to that"},
                     {"[::ffff:0.0.0.0]:7946", "nobody can send to that"},
                     {"10.0.0.5:0", "a member needs a port"},
                     {"[2001:db8::5]:0", "a member needs a port"},
                     {"224.0.0.1:7946", "a member needs an address of its own"},
                     {"239.255.255.255:7946", "a member needs an address of its own"},
                     {"255.255.255.255:7946", "a member needs an address of its own"},
                     {"[ff02::1]:7946", "a member needs an address of its own"},
                     {"10.0.0.5:7946", NULL},
                     {"223.255.255.255:1", NULL},
                     {"240.0.0.1:65535", NULL},
                     {"[::1]:7946", NULL},
                     {"[fe80::1]:7946", NULL}};
    const struct selkie_identity_type *type = selkie_inet_type();
    for (size_t i = 0; i < sizeof addresses / sizeof addresses[0]; i++) {
        struct selkie_inet inet = parsed(addresses[i].text), member = {0}, empty = {0};
        const char *expected = addresses[i].complaint, *complaint = selkie_inet_member_validate(&inet);
        assert_int_equal(type->is_valid_address(type->ctx, &inet), expected == NULL);
        assert_ptr_equal(selkie_inet_parse_member(&member, addresses[i].text), complaint);
        assert_memory_equal(&member, complaint == NULL ? &inet : &empty, sizeof inet);
        if ((complaint == NULL) != (expected == NULL) ||
            (expected != NULL && strncmp(complaint, expected, strlen(expected)) != 0)) {
            fail_msg("%s: %s", addresses[i].text, complaint == NULL ? "no complaint" : complaint);
        }
    }
}

/* ---- Socket addresses ---- */

static struct sockaddr_in v4_sockaddr(void) {
    struct sockaddr_in v4 = {.sin_family = AF_INET, .sin_port = htons(7946)};
    v4.sin_addr.s_addr = htonl(0x01020304);
    return v4;
}

static struct sockaddr_in6 v6_sockaddr(const char *ip) {
    struct sockaddr_in6 v6 = {.sin6_family = AF_INET6, .sin6_port = htons(7946)};
    assert_int_equal(inet_pton(AF_INET6, ip, &v6.sin6_addr), 1);
    return v6;
}

TEST(an_ipv4_socket_address_goes_there_and_back) {
    struct sockaddr_in v4 = v4_sockaddr();
    struct selkie_inet inet, expected = parsed("1.2.3.4:7946");
    memset(&inet, 0xaa, sizeof inet);
    assert_true(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v4, sizeof v4));
    assert_memory_equal(&inet, &expected, sizeof inet);
    assert_true(selkie_inet_is_v4(&inet));
    struct sockaddr_storage back;
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_INET, &back), sizeof v4);
    assert_memory_equal(&back, &v4, sizeof v4);
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_UNSPEC, &back), sizeof v4);
    assert_memory_equal(&back, &v4, sizeof v4);
}

TEST(an_ipv6_socket_address_goes_there_and_back) {
    struct sockaddr_in6 v6 = v6_sockaddr("2001:db8::1");
    struct selkie_inet inet, expected = parsed("[2001:db8::1]:7946");
    assert_true(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v6, sizeof v6));
    assert_memory_equal(&inet, &expected, sizeof inet);
    assert_false(selkie_inet_is_v4(&inet));
    struct sockaddr_storage back;
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_INET6, &back), sizeof v6);
    assert_memory_equal(&back, &v6, sizeof v6);
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_UNSPEC, &back), sizeof v6);
    assert_memory_equal(&back, &v6, sizeof v6);
}

TEST(an_ipv4_address_from_a_dual_stack_socket_is_ipv4) {
    struct sockaddr_in v4 = v4_sockaddr();
    struct sockaddr_in6 mapped = v6_sockaddr("::ffff:1.2.3.4");
    struct selkie_inet one, other;
    assert_true(selkie_inet_from_sockaddr(&one, (struct sockaddr *)&v4, sizeof v4));
    assert_true(selkie_inet_from_sockaddr(&other, (struct sockaddr *)&mapped, sizeof mapped));
    assert_memory_equal(&one, &other, sizeof one);
    struct sockaddr_storage back;
    assert_int_equal(selkie_inet_to_sockaddr(&one, AF_INET6, &back), sizeof mapped);
    assert_memory_equal(&back, &mapped, sizeof mapped);
}

TEST(an_ipv4_socket_cannot_reach_an_ipv6_address) {
    struct selkie_inet inet = parsed("[::1]:1");
    struct sockaddr_storage to, untouched;
    memset(&untouched, 0xaa, sizeof untouched);
    to = untouched;
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_INET, &to), 0);
    assert_int_equal(selkie_inet_to_sockaddr(&inet, AF_UNIX, &to), 0);
    assert_memory_equal(&to, &untouched, sizeof to);
}

TEST(scope_and_flow_label_are_left_out) {
    struct sockaddr_in6 plain = v6_sockaddr("fe80::1"), scoped = plain;
    scoped.sin6_scope_id = 3;
    scoped.sin6_flowinfo = 9;
    struct selkie_inet one, other;
    assert_true(selkie_inet_from_sockaddr(&one, (struct sockaddr *)&plain, sizeof plain));
    assert_true(selkie_inet_from_sockaddr(&other, (struct sockaddr *)&scoped, sizeof scoped));
    assert_memory_equal(&one, &other, sizeof one);
}

TEST(other_families_and_cut_off_addresses_are_refused) {
    struct sockaddr_in v4 = v4_sockaddr();
    struct sockaddr_in6 v6 = v6_sockaddr("::1");
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    struct selkie_inet inet, untouched;
    memset(&untouched, 0xaa, sizeof untouched);
    inet = untouched;
    assert_false(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&local, sizeof local));
    assert_false(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v4, sizeof v4 - 1));
    assert_false(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v6, sizeof v6 - 1));
    assert_false(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v4, 1));
    assert_false(selkie_inet_from_sockaddr(&inet, (struct sockaddr *)&v4, 0));
    assert_memory_equal(&inet, &untouched, sizeof inet);
}

/* ---- Text ---- */

TEST(text_goes_there_and_back) {
    const char *texts[] = {"1.2.3.4:7946", "0.0.0.0:0",  "255.255.255.255:65535",
                           "[::1]:7946",   "[::]:65535", "[ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff]:65535"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct selkie_inet inet = parsed(texts[i]);
        char text[SELKIE_INET_TEXT_SIZE];
        assert_ptr_equal(selkie_inet_format(&inet, text), text);
        assert_string_equal(text, texts[i]);
        assert_true(selkie_inet_generation(&inet) == 0);
    }
}

TEST(each_address_has_one_text) {
    const char *texts[][2] = {{"[::ffff:1.2.3.4]:80", "1.2.3.4:80"},
                              {"[0:0:0:0:0:0:0:1]:80", "[::1]:80"},
                              {"[2001:DB8::A]:00080", "[2001:db8::a]:80"}};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct selkie_inet inet = parsed(texts[i][0]);
        char text[SELKIE_INET_TEXT_SIZE];
        assert_string_equal(selkie_inet_format(&inet, text), texts[i][1]);
    }
}

TEST(every_address_fits_its_text) {
    struct selkie_inet inet;
    for (unsigned byte = 0; byte < 256; byte++) {
        memset(&inet, (int)byte, sizeof inet);
        char text[SELKIE_INET_TEXT_SIZE];
        struct selkie_inet back = parsed(selkie_inet_format(&inet, text));
        assert_true(selkie_inet_same_address(&inet, &back));
    }
}

TEST(bad_text_is_refused_with_a_reason) {
    static const struct {
        const char *text;
        const char *complaint; /* begins so */
    } bad[] = {{"", "a colon and a port"},
               {"1.2.3.4", "a colon and a port"},
               {"1.2.3.4:", "the port has to be a number"},
               {"1.2.3.4:x", "the port has to be a number"},
               {"1.2.3.4:80 ", "the port has to be a number"},
               {"1.2.3.4:-1", "the port has to be a number"},
               {"1.2.3.4:+1", "the port has to be a number"},
               {"1.2.3.4:65536", "the port has to be at most"},
               {"1.2.3.4:4294967297", "the port has to be at most"},
               {"1.2.3.4:99999999999999999999999", "the port has to be at most"},
               {"1.2.3:80", "no IPv4"},
               {"1.2.3.256:80", "no IPv4"},
               {" 1.2.3.4:80", "no IPv4"},
               {"localhost:80", "no IPv4"},
               {"a-name-that-is-longer-than-any-address-could-ever-be.example:80", "no IPv4"},
               {":80", "no IPv4"},
               {"::1:80", "an IPv6 address has to stand in brackets"},
               {"[::1:80", "the closing bracket"},
               {"[", "the closing bracket"},
               {"[]:80", "no IPv6"},
               {"[1.2.3.4]:80", "no IPv6"},
               {"[::1", "the closing bracket"},
               {"[::1]", "after the bracket"},
               {"[::1]80", "after the bracket"},
               {"[::1]:", "the port has to be a number"},
               {"[fe80::1%eth0]:80", "an IPv6 scope"},
               {"[1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1:1]:80", "no IPv6"}};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct selkie_inet inet, untouched;
        memset(&untouched, 0xaa, sizeof untouched);
        inet = untouched;
        assert_false(selkie_inet_parse(&inet, bad[i].text));
        assert_memory_equal(&inet, &untouched, sizeof inet);
        const char *complaint = selkie_inet_validate(bad[i].text);
        assert_non_null(complaint);
        assert_ptr_equal(selkie_inet_parse_member(&inet, bad[i].text), complaint);
        assert_memory_equal(&inet, &untouched, sizeof inet);
        if (strncmp(complaint, bad[i].complaint, strlen(bad[i].complaint)) != 0) {
            fail_msg("\"%s\": %s", bad[i].text, complaint);
        }
    }
    assert_null(selkie_inet_validate("1.2.3.4:80"));
}

TEST(a_member_without_an_address_has_one_that_stands_for_none) {
    struct selkie_inet placeholder = selkie_inet_placeholder(7946), other = parsed("192.0.0.8:1");
    char text[SELKIE_INET_TEXT_SIZE];
    assert_string_equal(selkie_inet_format(&placeholder, text), "192.0.0.8:7946");
    assert_null(selkie_inet_member_validate(&placeholder));
    assert_true(selkie_inet_is_placeholder(&placeholder) && selkie_inet_is_placeholder(&other));
    other = parsed("192.0.0.9:7946");
    assert_false(selkie_inet_is_placeholder(&other));
}
