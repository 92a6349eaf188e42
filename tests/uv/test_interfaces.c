/* Which addresses of a machine are good for others. */
#include "uv/interfaces.h"

#include <stdio.h>

#include "common/test.h"

static bool is_last_resort(const char *interface, const char *address) {
    struct local_address local;
    snprintf(local.interface_name, sizeof local.interface_name, "%s", interface);
    assert_true(selkie_inet_parse(&local.address, address));
    return interfaces_is_last_resort(&local);
}

static void bridges_for_containers_are_better_than_nothing_only(void **state) {
    (void)state;
    assert_true(is_last_resort("docker0", "172.17.0.1:1"));
    assert_true(is_last_resort("br-5f0a3c21d9e7", "172.18.0.1:1"));
    assert_true(is_last_resort("virbr0", "192.168.122.1:1"));
    assert_true(is_last_resort("eth0", "169.254.7.7:1"));
    assert_false(is_last_resort("eth0", "172.17.0.2:1")); /* in a container */
    assert_false(is_last_resort("br0", "10.0.0.5:1"));    /* a bridge that has the network card */
    assert_false(is_last_resort("vmbr0", "10.0.0.5:1"));
    assert_false(is_last_resort("wg0", "[fd00::5]:1"));
}

static void loopback_addresses_are_of_no_use_to_others(void **state) {
    (void)state;
    struct selkie_inet address, source;
    struct local_address local;
    assert_true(selkie_inet_parse(&address, "127.0.0.1:7946"));
    assert_false(interfaces_find(&address, &local));
    assert_true(interfaces_source(&address, &source));
    assert_false(interfaces_find(&source, &local));
}

int main(void) {
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bridges_for_containers_are_better_than_nothing_only),
        cmocka_unit_test(loopback_addresses_are_of_no_use_to_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
