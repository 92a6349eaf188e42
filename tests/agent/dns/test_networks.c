/* Which clients get full responses over UDP. */
#include "responder.h"

static bool is_near(const struct networks *networks, const char *address) {
    struct selkie_inet inet;
    assert_true(selkie_inet_parse(&inet, address));
    return networks_is_near(networks, &inet);
}

TEST(private_ranges_end_where_the_rfcs_say) {
    static const char *const near[] = {"10.255.0.1:1", "172.16.0.1:1",  "172.31.0.1:1",  "192.168.0.1:1",
                                       "100.64.0.1:1", "100.127.0.1:1", "169.254.0.1:1", "[fc00::1]:1",
                                       "[fdff::1]:1",  "[febf::1]:1"};
    static const char *const far[] = {"11.0.0.1:1",    "172.15.0.1:1",  "172.32.0.1:1", "192.169.0.1:1", "100.63.0.1:1",
                                      "100.128.0.1:1", "169.253.0.1:1", "[fe00::1]:1",  "[::a00:1]:1",   "[fec0::1]:1"};
    const struct networks none = {.count = 0};
    for (size_t i = 0; i < sizeof near / sizeof *near; i++) {
        assert_true(is_near(&none, near[i]));
        assert_false(is_near(&none, far[i]));
    }
}

TEST(the_subnets_of_the_interfaces_are_near) {
    struct networks networks = {.count = 0};
    assert_false(is_near(&networks, "127.255.0.1:1"));
    networks_refresh(&networks);
    assert_true(is_near(&networks, "127.255.0.1:1"));
    assert_false(is_near(&networks, "126.255.0.1:1"));
    assert_false(is_near(&networks, "[::7f00:1]:1"));
    networks_free(&networks);
}
