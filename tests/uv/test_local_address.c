/* Which addresses of a machine are good for others, and which of them `advertise` selects. */
#include "uv/local_address.h"

#include <stdio.h>

#include "common/test.h"

static struct local_address make_address(const char *interface, const char *address) {
    struct local_address local = {.prefix_bits = ADDRESS_BITS};
    snprintf(local.interface_name, sizeof local.interface_name, "%s", interface);
    assert_true(selkie_inet_parse(&local.address, address));
    return local;
}

static bool is_last_resort(const char *interface, const char *address) {
    const struct local_address local = make_address(interface, address);
    return local_address_is_last_resort(&local);
}

TEST(bridges_for_containers_are_better_than_nothing_only) {
    assert_true(is_last_resort("docker0", "172.17.0.1:1"));
    assert_true(is_last_resort("br-5f0a3c21d9e7", "172.18.0.1:1"));
    assert_true(is_last_resort("virbr0", "192.168.122.1:1"));
    assert_true(is_last_resort("eth0", "169.254.7.7:1"));
    assert_false(is_last_resort("eth0", "172.17.0.2:1")); /* in a container */
    assert_false(is_last_resort("br0", "10.0.0.5:1"));    /* a bridge that has the network card */
    assert_false(is_last_resort("br-lan", "10.0.0.5:1"));
    assert_false(is_last_resort("br-ex", "10.0.0.5:1")); /* begins with a hexadecimal digit */
    assert_false(is_last_resort("vmbr0", "10.0.0.5:1"));
    assert_false(is_last_resort("wg0", "[fd00::5]:1"));
}

static bool matches(const char *text, const char *interface, const char *address) {
    const struct local_address local = make_address(interface, address);
    struct address_filter filter;
    assert_true(address_filter_is_meant(text));
    assert_true(address_filter_read(&filter, text));
    return address_filter_matches(&filter, &local);
}

TEST(a_filter_selects_by_interface_or_by_range) {
    assert_true(matches("interface:wg0", "wg0", "10.0.0.5:1"));
    assert_false(matches("interface:wg0", "wg01", "10.0.0.5:1"));
    assert_true(matches("100.64.0.0/10", "wg0", "100.127.255.255:1"));
    assert_false(matches("100.64.0.0/10", "wg0", "100.128.0.0:1"));
    assert_true(matches("10.0.0.7/24", "eth0", "10.0.0.5:1")); /* as `ip address` prints it */
    assert_true(matches("10.0.0.5/32", "eth0", "10.0.0.5:1"));
    assert_true(matches("fd00::/8", "eth0", "[fd12::5]:1"));
    assert_false(matches("fd00::/8", "eth0", "[2001:db8::5]:1"));
    /* The widest ranges select a family. */
    assert_true(matches("0.0.0.0/0", "eth0", "10.0.0.5:1"));
    assert_false(matches("0.0.0.0/0", "eth0", "[fd12::5]:1"));
    assert_false(matches("::/0", "eth0", "10.0.0.5:1"));
}

TEST(other_texts_are_no_filters) {
    static const char *const texts[] = {
        "interface:",      "10.0.0.0/",       "10.0.0.0/33", "fd00::/129",          "10.0.0.0/-1", "10.0.0.0/8x",
        "10.0.0.0:7946/8", "10.0.0.0/8:7946", "/8",          "10.0.0.0/4294967304", "10/8",        "10.0.0.5"};
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct address_filter filter;
        if (address_filter_read(&filter, texts[i])) {
            fail_msg("%s is accepted", texts[i]);
        }
    }
}
