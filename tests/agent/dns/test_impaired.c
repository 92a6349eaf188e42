/* DNS leaves out the instances of impaired members, but no query loses more than half of its answer. */
#include "responder.h"

#include <stdio.h>
#include <string.h>

enum { MANY = 20 /* enough for the cache of selections */ };

#define WEB "web.service.selkie"
#define ADD_WEB(number, address, ...) add_web(number, address, (struct selkie_node_instance){__VA_ARGS__})

static struct selkie_node_member *add_web(unsigned number, const char *address, struct selkie_node_instance instance) {
    static char names[MANY + 1][16];
    char own_address[32];
    snprintf(names[number], sizeof names[number], "web-%u", number);
    snprintf(own_address, sizeof own_address, "10.0.1.%u:7946", number);
    struct selkie_node_member *member = add(names[number], own_address, "");
    offer(member, "web", address != NULL ? address : "0.0.0.0:80", instance);
    return member;
}

static struct selkie_node_member *add_passing(unsigned number) {
    return ADD_WEB(number, NULL, .health = SELKIE_HEALTH_PASSING);
}

static void impair(struct selkie_node_member *member, bool is_impaired) {
    member->is_impaired = is_impaired;
    report(member);
}

static void set(struct selkie_node_member *member, enum selkie_member_status status) {
    member->status = status;
    report(member);
}

static size_t count_addresses(const char *name) {
    (void)ask(name, A);
    return count(" A 10.");
}

DNS_TEST(up_to_half_of_a_service_are_left_out) {
    struct selkie_node_member *members[MANY];
    for (unsigned i = 0; i < MANY; i++) {
        members[i] = add_passing(i + 1);
    }
    for (unsigned impaired = 1; impaired <= MANY; impaired++) {
        impair(members[impaired - 1], true);
        assert_int_equal(count_addresses(WEB), impaired <= MANY / 2 ? MANY - impaired : MANY);
        assert_null(reply.failing);
    }
    for (unsigned impaired = MANY; impaired-- > 0;) {
        impair(members[impaired], false);
        assert_int_equal(count_addresses(WEB), impaired <= MANY / 2 ? MANY - impaired : MANY);
    }
}

DNS_TEST(a_suspicion_outdates_a_cached_answer) {
    struct selkie_node_member *last = NULL;
    for (unsigned i = 1; i <= MANY; i++) {
        impair(last = add_passing(i), i <= MANY / 2);
    }
    assert_int_equal(count_addresses(WEB), MANY / 2);
    set(last, SELKIE_MEMBER_SUSPECT);
    assert_int_equal(count_addresses(WEB), MANY);
    set(last, SELKIE_MEMBER_ALIVE);
    assert_int_equal(count_addresses(WEB), MANY / 2);
}

DNS_TEST(only_passing_instances_replace_an_impaired_one) {
    impair(add_passing(1), true);
    ADD_WEB(2, NULL, .health = SELKIE_HEALTH_FAILING);
    ADD_WEB(3, NULL, .health = SELKIE_HEALTH_UNCHECKED);
    ADD_WEB(4, NULL, .is_draining = true);
    set(add_passing(5), SELKIE_MEMBER_FAILED);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    add_passing(6);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.6\n");
}

DNS_TEST(the_fallback_has_the_instances_of_impaired_members) {
    strcpy(settings.fail_open, "web");
    impair(ADD_WEB(1, NULL, .health = SELKIE_HEALTH_FAILING), true);
    ADD_WEB(2, NULL, .health = SELKIE_HEALTH_FAILING);
    assert_int_equal(count_addresses(WEB), 2);
}

DNS_TEST(an_instance_that_one_of_its_tags_needs_stays_in_all_answers) {
    impair(ADD_WEB(1, NULL, .tags = "v1,canary"), true);
    impair(ADD_WEB(2, NULL, .tags = "v1"), true);
    ADD_WEB(3, NULL, .tags = "v1");
    ADD_WEB(4, NULL, .tags = "V1");
    assert_string_equal(ask("canary." WEB, A), "NOERROR\ncanary." WEB " A 10.0.1.1\n");
    assert_int_equal(count_addresses("v1." WEB), 3);
    assert_int_equal(count_addresses(WEB), 3);
    assert_int_equal(count("10.0.1.2"), 0);
    offer(add("db", "10.0.2.1:7946", ""), "db", "0.0.0.0:80", (struct selkie_node_instance){.tags = "canary"});
    assert_int_equal(count_addresses(WEB), 3);
    ADD_WEB(5, NULL, .tags = "canary");
    assert_string_equal(ask("canary." WEB, A), "NOERROR\ncanary." WEB " A 10.0.1.5\n");
}

DNS_TEST(the_name_of_an_impaired_member_resolves) {
    impair(add_passing(1), true);
    add_passing(2);
    assert_int_equal(count_addresses(WEB), 1);
    assert_int_equal(count_addresses("web-1.node.selkie"), 1);
}

DNS_TEST(instances_that_a_query_cannot_use_replace_none) {
    impair(add_passing(1), true);
    ADD_WEB(2, "127.0.0.1:80", .weight = 1);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    ADD_WEB(3, "[fd00::3]:80", .weight = 1);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    assert_null(strstr(ask(WEB, SRV), "web-1"));
}

DNS_TEST(an_instance_without_a_port_replaces_no_srv_record) {
    impair(add_passing(1), true);
    offer_record(add("worker", "10.0.1.2:7946", ""), (struct instance_record){.service = "web", .id = "a"});
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.2\n");
    assert_non_null(strstr(ask(WEB, SRV), " 80 web-1.node.selkie\n"));
}

/* An answer has an alias only if no instance has an IP address. */
DNS_TEST(a_host_name_replaces_only_a_host_name) {
    struct selkie_node_member *first = add("first", "10.0.2.1:7946", ""), *second = add("second", "10.0.2.2:7946", "");
    offer_record(first, (struct instance_record){.service = "web", .id = "a", .host = "a.example", .port = 80});
    offer_record(second, (struct instance_record){.service = "web", .id = "a", .host = "b.example", .port = 80});
    impair(first, true);
    for (unsigned i = 0; i < 20; i++) {
        assert_non_null(strstr(ask(WEB, A), " CNAME b.example\n"));
    }
    offer_record(second, (struct instance_record){.service = "web", .id = "a", .host = "localhost", .port = 80});
    assert_non_null(strstr(ask(WEB, A), " CNAME a.example\n"));
    impair(first, false);
    impair(add_passing(1), true);
    ADD_WEB(2, "[fd00::2]:80", .weight = 1);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    assert_null(strstr(ask(WEB, SRV), "web-1"));
}
