/* When gossip may be cut, DNS serves the instances that the catalog keeps. */
#include "made_up.h"
#include "responder.h"

#include <stdio.h>
#include <string.h>

enum { MANY = 20 /* enough for the cache of selections */ };

#define WEB "web.service.selkie"

static const struct selkie_node_instance passing = {.health = SELKIE_HEALTH_PASSING};

static struct selkie_node_member *add_web(unsigned number, struct selkie_node_instance instance) {
    static char names[MANY + 1][16];
    char address[32];
    snprintf(names[number], sizeof names[number], "web-%u.rack", number);
    snprintf(address, sizeof address, "10.0.1.%u:7946", number);
    struct selkie_node_member *member = add(names[number], address, "");
    offer(member, "web", "0.0.0.0:80", instance);
    return member;
}

static void set(struct selkie_node_member *member, enum selkie_member_status status) {
    member->status = status;
    report(member);
}

/* With a suspect member, each further failure may be a partition. */
static void begin_cut(void) {
    set(add("suspect", "10.0.0.9:7946", ""), SELKIE_MEMBER_SUSPECT);
}

static size_t count_addresses(const char *name) {
    (void)ask(name, A);
    return count(" A 10.");
}

DNS_TEST(all_instances_return_when_the_last_one_fails) {
    struct selkie_node_member *members[MANY];
    begin_cut();
    for (unsigned i = 0; i < MANY; i++) {
        members[i] = add_web(i + 1, passing);
    }
    for (unsigned i = 0; i < MANY; i++) {
        assert_int_equal(count_addresses(WEB), MANY - i);
        assert_null(reply.kept);
        set(members[i], SELKIE_MEMBER_FAILED);
    }
    for (int i = 0; i < 2; i++) {
        assert_int_equal(count_addresses(WEB), MANY);
        assert_non_null(reply.kept);
        assert_null(reply.failing);
    }
    set(members[7], SELKIE_MEMBER_ALIVE);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.8\n");
    set(members[7], SELKIE_MEMBER_SUSPECT);
    assert_int_equal(count_addresses(WEB), MANY);
}

DNS_TEST(a_single_failure_is_not_kept_later) {
    set(add_web(1, passing), SELKIE_MEMBER_FAILED);
    made_up_now_us += SELKIE_S(1);
    begin_cut();
    assert_string_equal(ask(WEB, A), "NXDOMAIN\n" AUTHORITY);
    assert_string_equal(ask("rack.node.selkie", A), "NXDOMAIN\n" AUTHORITY);
}

DNS_TEST(only_instances_that_were_passing_are_kept) {
    begin_cut();
    set(add_web(1, passing), SELKIE_MEMBER_FAILED);
    set(add_web(2, (struct selkie_node_instance){.health = SELKIE_HEALTH_FAILING}), SELKIE_MEMBER_FAILED);
    set(add_web(3, (struct selkie_node_instance){.health = SELKIE_HEALTH_UNCHECKED}), SELKIE_MEMBER_FAILED);
    set(add_web(4, (struct selkie_node_instance){.health = SELKIE_HEALTH_PASSING, .is_draining = true}),
        SELKIE_MEMBER_FAILED);
    set(add_web(5, passing), SELKIE_MEMBER_LEFT);
    set(add_web(6, passing), SELKIE_MEMBER_FAILED); /* a single instance could be a primary */
    assert_int_equal(count_addresses(WEB), 2);
    assert_int_equal(count(" A 10.0.1.1\n") + count(" A 10.0.1.6\n"), 2);
    assert_string_equal(ask("canary." WEB, A), "NXDOMAIN\n" AUTHORITY);
}

DNS_TEST(kept_instances_count_as_passing_so_nothing_falls_back) {
    strcpy(settings.fail_open, "web");
    struct selkie_node_member *kept = add_web(1, passing);
    begin_cut();
    set(kept, SELKIE_MEMBER_FAILED);
    (void)add_web(2, (struct selkie_node_instance){.health = SELKIE_HEALTH_FAILING});
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    (void)add_web(3, (struct selkie_node_instance){.health = SELKIE_HEALTH_UNCHECKED});
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.1\n");
    set(kept, SELKIE_MEMBER_LEFT);
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.3\n");
}

DNS_TEST(a_kept_instance_that_no_client_reaches_prevents_no_fallback) {
    strcpy(settings.fail_open, "web");
    struct selkie_node_member *kept = add("kept", "10.0.0.2:7946", "");
    offer(kept, "web", "127.0.0.1:80", passing);
    begin_cut();
    set(kept, SELKIE_MEMBER_FAILED);
    (void)add_web(2, (struct selkie_node_instance){.health = SELKIE_HEALTH_FAILING});
    assert_string_equal(ask(WEB, A), "NOERROR\n" WEB " A 10.0.1.2\n");
    assert_non_null(reply.failing);
}

DNS_TEST(strict_services_and_leaders_are_not_kept) {
    struct selkie_node_member *one = add_web(1, passing);
    begin_cut();
    set(one, SELKIE_MEMBER_FAILED);
    set(add_web(2, passing), SELKIE_MEMBER_FAILED);
    assert_null(directory_find_leader(&responder.directory, &one->address, "web"));
    assert_null(directory_find_leader(&responder.directory, &one->address, ""));
    set(add_web(3, (struct selkie_node_instance){.health = SELKIE_HEALTH_FAILING, .is_strict = true}),
        SELKIE_MEMBER_FAILED);
    assert_string_equal(ask(WEB, A), "NXDOMAIN\n" AUTHORITY);
}

DNS_TEST(the_targets_of_kept_instances_resolve) {
    struct selkie_node_member *one = add_web(1, passing);
    begin_cut();
    offer(one, "web", "10.1.1.2:80", passing);
    set(one, SELKIE_MEMBER_FAILED);
    set(add("other", "10.0.0.2:7946", ""), SELKIE_MEMBER_FAILED);
    (void)ask(WEB, SRV);
    assert_int_equal(count("80 web-1.rack.node.selkie\n") + count("80 0a010102.addr.selkie\n"), 2);
    assert_int_equal(count_addresses("web-1.rack.node.selkie") + count_addresses("0a010102.addr.selkie"), 2);
    assert_string_equal(ask("rack.node.selkie", A), "NOERROR\n" AUTHORITY);
    assert_int_equal(count_addresses("other.node.selkie"), 0);
    (void)add_web(2, passing);
    assert_int_equal(count_addresses("web-1.rack.node.selkie") + count_addresses("0a010102.addr.selkie"), 0);
}

DNS_TEST(a_live_member_takes_over_the_name_of_a_kept_one) {
    begin_cut();
    set(add_web(1, passing), SELKIE_MEMBER_FAILED);
    add_offering("web-1.rack", "10.0.0.2:7946", "db", 1);
    assert_string_equal(ask("web-1.rack.node.selkie", A), "NOERROR\nweb-1.rack.node.selkie A 10.0.0.2\n");
    assert_non_null(strstr(ask("db.service.selkie", SRV), " 1 web-1.rack.node.selkie\n"));
    assert_non_null(strstr(ask(WEB, SRV), " 80 0a000101.addr.selkie\n"));
}
