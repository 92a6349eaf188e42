/* What the system says about the addresses of this machine. */
#include "uv/interfaces.h"

#include <stdlib.h>

#include "common/test.h"

static void loopback_has_a_route_but_is_not_listed(void **state) {
    (void)state;
    struct selkie_inet loopback, source;
    struct local_address *addresses;
    size_t count;
    assert_true(selkie_inet_parse(&loopback, "127.0.0.1:7946"));
    assert_true(interfaces_source(&loopback, &source));
    assert_true(selkie_inet_is_loopback(&source));
    assert_true(interfaces_list(&addresses, &count));
    for (size_t i = 0; i < count; i++) {
        assert_false(selkie_inet_is_loopback(&addresses[i].address));
    }
    free(addresses);
}

int main(void) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(loopback_has_a_route_but_is_not_listed)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
