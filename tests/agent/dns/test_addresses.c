/* Which addresses are in an answer: with dns-max-addresses, and behind a CNAME. */
#include "responder.h"

#include <stdio.h>
#include <string.h>

static void offer_at(const struct selkie_node_member *member, const char *service, const char *host) {
    offer_record(member, (struct instance_record){.id = host, .service = service, .host = host, .port = 80});
}

static void offer_web(const struct selkie_node_member *member, const char *prefix, unsigned instances) {
    char host[40];
    for (unsigned i = 1; i <= instances; i++) {
        snprintf(host, sizeof host, "%s%u", prefix, i);
        offer_at(member, "web", host);
    }
}

/* 100 instances do not fit into 512 bytes, and use the cache of selections. */
DNS_TEST(a_limited_answer_has_random_addresses_of_the_nearest_and_is_not_truncated) {
    enum { INSTANCES = 100, QUERIES = 2000 };
    struct selkie_node_member *near = add("near", "10.0.0.1:7946", ""), *far = add("far", "10.0.0.2:7946", "");
    unsigned counts[INSTANCES] = {0};
    char line[40];
    near->min_round_trip_us = 100;
    far->min_round_trip_us = 50000;
    offer_web(near, "10.1.0.", INSTANCES);
    offer_web(near, "fd00::", 5);
    offer_web(far, "10.2.0.", 10);
    settings.max_addresses = 3;
    for (unsigned query = 0; query < QUERIES; query++) {
        assert_memory_equal(ask_as(LOCAL, "web.service.selkie", A, 0), "NOERROR\n", strlen("NOERROR\n"));
        assert_true(count(" A ") == 3 && count(" A 10.1.") == 3 && (reply.bytes[2] & 2) == 0);
        for (unsigned i = 0; i < INSTANCES; i++) {
            snprintf(line, sizeof line, " 10.1.0.%u\n", i + 1);
            counts[i] += (unsigned)count(line);
        }
    }
    for (unsigned i = 0; i < INSTANCES; i++) {
        assert_in_range(counts[i], 30, 100);
    }
    (void)ask("web.service.selkie", AAAA);
    assert_int_equal(count(" AAAA "), 3);
    (void)ask_as(LOCAL | OVER_TCP, "web.service.selkie", SRV, 0);
    assert_true(count(" SRV ") == 115 && count("additional") == 115);
    (void)ask_as(LOCAL | OVER_TCP, "web.service.selkie", ANY, 0);
    assert_int_equal(count(" SRV "), 115);
    assert_int_equal(count(" A ") + count(" AAAA ") - count("additional"), 3);
}

DNS_TEST(instances_at_one_address_count_once) {
    struct selkie_node_member *one = add("one", "10.0.0.1:7946", "");
    offer_record(one, (struct instance_record){.id = "other", .service = "web", .host = "10.1.0.1", .port = 81});
    offer_web(one, "10.1.0.", 2);
    settings.max_addresses = 2;
    for (unsigned query = 0; query < 20; query++) {
        (void)ask("web.service.selkie", A);
        assert_int_equal(count(" A "), 2);
    }
}

DNS_TEST(a_cname_into_the_own_domain_has_the_addresses_of_its_target) {
    struct selkie_node_member *one = add("one", "10.0.0.1:7946", "");
    responder.datacenter = "dc1";
    settings.ttl_s = 5;
    offer_web(one, "10.1.0.", 1);
    offer_at(one, "shop", "Web.service.selkie.");
    offer_at(one, "box", "one.node.dc1.selkie");
    assert_string_equal(ask("shop.service.selkie", A), "NOERROR\nshop.service.selkie CNAME web.service.selkie\n"
                                                       "web.service.selkie ttl 5 A 10.1.0.1\n");
    assert_string_equal(ask("shop.service.selkie", AAAA), "NOERROR\nshop.service.selkie CNAME web.service.selkie\n");
    assert_non_null(strstr(ask("box.service.selkie", A), "\none.node.dc1.selkie ttl 5 A 10.0.0.1\n"));
    offer_web(one, "10.1.0.", 100);
    for (unsigned query = 0; query < 2; query++) { /* without and with the cache */
        (void)ask_as(LOCAL, "shop.service.selkie", A, 0);
        assert_true(count(" CNAME ") == 1 && count("\nweb.service.selkie ttl 5 A ") > 20 && (reply.bytes[2] & 2) != 0);
    }
    settings.max_addresses = 1;
    (void)ask("shop.service.selkie", A);
    assert_true(count(" CNAME ") == 1 && count(" A ") == 1);
}

DNS_TEST(only_one_cname_is_followed) {
    struct selkie_node_member *one = add("one", "10.0.0.1:7946", "");
    offer_at(one, "loop", "loop.service.selkie");
    assert_string_equal(ask("loop.service.selkie", A), "NOERROR\nloop.service.selkie CNAME loop.service.selkie\n");
}

DNS_TEST(a_cname_to_a_missing_name_of_the_own_domain_is_nxdomain) {
    struct selkie_node_member *one = add("one", "10.0.0.1:7946", "");
    offer_at(one, "lost", "nothing.service.selkie");
    assert_string_equal(ask("lost.service.selkie", A),
                        "NXDOMAIN\nlost.service.selkie CNAME nothing.service.selkie\n" AUTHORITY);
    /* A query for the CNAME itself does not follow it. */
    assert_string_equal(ask("lost.service.selkie", CNAME),
                        "NOERROR\nlost.service.selkie CNAME nothing.service.selkie\n");
    view.readiness = CATALOG_ARRIVING;
    assert_string_equal(ask("lost.service.selkie", A), "SERVFAIL\n");
}
