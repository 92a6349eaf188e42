/* Hosts that a name server or a program names. */
#include "uv/hosts.h"

#include <stdio.h>
#include <string.h>

#include "common/test.h"

static void expect(const struct hosts *hosts, uint32_t number, const char *name, uint16_t port) {
    assert_true(number < hosts->count);
    assert_string_equal(hosts->list[number].name, name);
    assert_int_equal(hosts->list[number].port, port);
}

TEST(hosts_are_read_as_programs_print_them) {
    struct hosts hosts;
    hosts_init(&hosts);
    hosts_read(&hosts, "# of the region\nhost1 # spot\r\nhost2:7000,10.0.0.5\t[2001:db8::5]:7001\n\n"
                       "2001:db8::6, [2001:db8::7]");
    assert_int_equal(hosts.count, 6);
    expect(&hosts, 0, "host1", 0);
    expect(&hosts, 1, "host2", 7000);
    expect(&hosts, 2, "10.0.0.5", 0);
    expect(&hosts, 3, "2001:db8::5", 7001);
    expect(&hosts, 4, "2001:db8::6", 0);
    expect(&hosts, 5, "2001:db8::7", 0);
}

TEST(a_list_in_json_is_read) {
    struct hosts hosts;
    hosts_init(&hosts);
    hosts_read(&hosts, "[\n    \"10.0.0.5\",\n    \"[2001:db8::5]:7001\"\n]\n[\"host1\", \"host2:7000\"]\n[]\n");
    assert_int_equal(hosts.count, 4);
    expect(&hosts, 0, "10.0.0.5", 0);
    expect(&hosts, 1, "2001:db8::5", 7001);
    expect(&hosts, 2, "host1", 0);
    expect(&hosts, 3, "host2", 7000);
}

TEST(hosts_with_bad_ports_are_left_out) {
    struct hosts hosts;
    hosts_init(&hosts);
    hosts_read(&hosts, "host1:0 host2:65536 host3:7x host4: :7946 [] host5:65535");
    assert_int_equal(hosts.count, 1);
    expect(&hosts, 0, "host5", 65535);
}

/* 100,000 names, as a program could print by mistake, take no more room than a few. */
TEST(some_of_many_hosts_are_kept) {
    struct hosts hosts;
    char name[20], longest[HOST_SIZE + 1];
    uint32_t late = 0;
    hosts_init(&hosts);
    for (unsigned i = 0; i < 100000; i++) {
        snprintf(name, sizeof name, "%u", i);
        hosts_add(&hosts, name, strlen(name), 0);
    }
    memset(longest, 'a', sizeof longest);
    hosts_add(&hosts, longest, HOST_SIZE, 0);
    assert_int_equal(hosts.count, HOSTS_MAX);
    for (uint32_t i = 0; i < hosts.count; i++) {
        late += strlen(hosts.list[i].name) == 5; /* nine of ten have five digits */
    }
    assert_true(late > HOSTS_MAX / 2);
}
