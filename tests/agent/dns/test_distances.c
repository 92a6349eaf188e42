/* Which instances share the load: nginx uses only the best SRV priority, and most programs only the first address. */
#include "responder.h"

#include <stdio.h>
#include <string.h>

#define WEB "web.service.selkie"

enum { NOT_PROBED = 0 };

static const struct selkie_node_instance passing = {.health = SELKIE_HEALTH_PASSING};
static const struct selkie_node_instance failing = {.health = SELKIE_HEALTH_FAILING};

static struct selkie_node_member *add_member(const char *address, unsigned round_trip_ms) {
    struct selkie_node_member *member = add("machine", address, "");
    member->min_round_trip_us = SELKIE_MS(round_trip_ms);
    return member;
}

static struct selkie_node_member *add_web(const char *address, unsigned round_trip_ms) {
    struct selkie_node_member *member = add_member(address, round_trip_ms);
    offer(member, "web", "0.0.0.0:80", passing);
    return member;
}

static size_t count_preferred(void) {
    (void)ask(WEB, SRV);
    return count(" SRV 1 ");
}

DNS_TEST(near_members_come_first_and_share_the_load) {
    static const uint32_t times_us[] = {160300, 300, 2500, 0, 10299, 10300, 40299};
    unsigned first[8] = {0}, fifth[8] = {0};
    char address[30];
    for (unsigned i = 0; i < 7; i++) {
        snprintf(address, sizeof address, "10.0.0.%u:7946", i);
        add_offering("", address, "web", 80)->min_round_trip_us = times_us[i];
    }
    for (unsigned i = 0; i < 1000; i++) {
        unsigned order[7];
        (void)ask("web.service.selkie", A);
        const char *at = text;
        for (unsigned j = 0; j < 7; j++) {
            at = strstr(at, " A 10.0.0.") + 10;
            order[j] = (unsigned)(*at - '0');
        }
        first[order[0]]++;
        fifth[order[4]]++;
        assert_int_equal(order[6], 0);
    }
    for (unsigned i = 1; i <= 4; i++) {
        assert_in_range(first[i], 150, 350);
    }
    assert_int_equal(fifth[5] + fifth[6], 1000);
    assert_in_range(fifth[5], 400, 600);
    (void)ask("_web._tcp.service.selkie", SRV);
    assert_int_equal(count(" SRV 1 1 80 "), 4);
    assert_int_equal(count(" SRV 2 1 80 "), 2);
    assert_int_equal(count(" SRV 4 1 80 "), 1);
}

DNS_TEST(the_own_instance_shares_the_load_with_its_region) {
    offer(add_self("10.0.0.1:7946"), "web", "0.0.0.0:80", passing);
    add_web("10.0.0.2:7946", 40);
    assert_int_equal(count_preferred(), 1); /* although the only probed member is the distant one */
    add_web("10.0.0.3:7946", 3);
    add_web("10.0.0.4:7946", 5);
    assert_int_equal(count_preferred(), 3);
}

DNS_TEST(a_distant_region_shares_the_load_also_with_a_new_member) {
    add_web("10.0.0.2:7946", 30);
    add_web("10.0.0.3:7946", 34);
    assert_int_equal(count_preferred(), 2);
    add_web("10.0.0.4:7946", NOT_PROBED);
    assert_int_equal(count_preferred(), 3);
}

DNS_TEST(a_member_is_demoted_only_when_a_nearer_one_has_been_probed) {
    struct selkie_node_member *near = add_web("10.0.0.2:7946", NOT_PROBED);
    add_web("10.0.0.3:7946", NOT_PROBED);
    add_web("10.0.0.4:7946", 40);
    assert_int_equal(count_preferred(), 3);
    near->min_round_trip_us = SELKIE_MS(1);
    responder.hosts.now_ms += 1000; /* "not probed" is cached for a second */
    assert_int_equal(count_preferred(), 2);
}

DNS_TEST(one_fast_probe_makes_up_for_a_slow_first_probe) {
    add_web("10.0.0.2:7946", 1);
    struct selkie_node_member *busy = add_web("10.0.0.3:7946", 20);
    assert_int_equal(count_preferred(), 1);
    busy->min_round_trip_us = SELKIE_MS(9);
    responder.hosts.now_ms += 10000; /* a measured time is cached for longer */
    assert_int_equal(count_preferred(), 2);
}

DNS_TEST(a_distant_region_takes_over_whenever_the_near_instance_fails) {
    struct selkie_node_member *near = add_web("10.0.0.2:7946", 1);
    add_web("10.0.0.3:7946", 39);
    add_web("10.0.0.4:7946", 43);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(count_preferred(), 1);
        offer(near, "web", "0.0.0.0:80", failing);
        assert_int_equal(count_preferred(), 2);
        offer(near, "web", "0.0.0.0:80", passing);
    }
}

DNS_TEST(requests_stay_in_the_region_while_gossip_is_cut) {
    struct selkie_node_member *near = add_web("10.0.0.2:7946", 1), *far = add_web("10.0.0.3:7946", 40);
    assert_int_equal(count_preferred(), 1);
    far->status = SELKIE_MEMBER_SUSPECT; /* so the catalog keeps the instance of the next member that fails */
    report(far);
    near->status = SELKIE_MEMBER_FAILED;
    near->min_round_trip_us = NOT_PROBED;
    report(near);
    responder.hosts.now_ms += 10000;
    assert_int_equal(count_preferred(), 1);
    assert_int_equal(count(" SRV 1 1 80 0a000002."), 1);
}

/* ---- Instances that are not in the answer ---- */

/* Measured from a member at 1 ms, these two would be at different distances. */
static void assert_distant_pair_shares_the_load(unsigned type) {
    unsigned firsts = 0;
    add_web("10.0.0.3:7946", 39);
    add_web("10.0.0.4:7946", 43);
    for (unsigned i = 0; i < 200; i++) {
        (void)ask(WEB, type);
        if (strstr(text, " A 10.0.0.3") == strstr(text, " A ")) {
            firsts++;
        }
    }
    assert_in_range(firsts, 50, 150);
}

DNS_TEST(an_instance_of_the_other_ip_version_is_not_the_nearest) {
    offer(add_member("10.0.0.2:7946", 1), "web", "[fd00::2]:80", passing);
    assert_distant_pair_shares_the_load(A);
}

DNS_TEST(an_instance_without_a_port_is_not_the_nearest_for_srv) {
    offer_record(add_member("10.0.0.2:7946", 1), (struct instance_record){.service = "web", .id = "web"});
    assert_distant_pair_shares_the_load(SRV);
}

DNS_TEST(a_host_name_is_not_the_nearest_among_addresses) {
    offer_record(add_member("10.0.0.2:7946", 1),
                 (struct instance_record){.service = "web", .id = "web", .host = "web.example", .port = 80});
    assert_non_null(strstr(ask(WEB, A), "CNAME web.example"));
    assert_distant_pair_shares_the_load(A);
}
