/* Which instances DNS returns, and that the native API says the same about each. */
#include "agent/dns/rotation.h"
#include "cli/error.h"
#include "made_up.h"
#include "responder.h"

#include <stdio.h>
#include <string.h>

enum { PRIMARY = 1, REPLICA = 2, BYSTANDER = 3 };

#define DB "db.service.selkie"

static struct selkie_node_member *servers[BYSTANDER + 1];

#define SET_DB(number, ...) offer(servers[number], "db", "0.0.0.0:5432", (struct selkie_node_instance){__VA_ARGS__})

static void set_status(unsigned number, enum selkie_member_status status) {
    made_up_now_us += SELKIE_S(1);
    servers[number]->status = status;
    report(servers[number]);
}

/* The check passes only on the primary. */
static void start_servers(void) {
    servers[PRIMARY] = add("db1", "10.0.0.1:7946", "");
    servers[REPLICA] = add("db2", "10.0.0.2:7946", "");
    servers[BYSTANDER] = add("other", "10.0.0.3:7946", "");
    SET_DB(PRIMARY, .health = SELKIE_HEALTH_PASSING, .tags = "primary");
    SET_DB(REPLICA, .health = SELKIE_HEALTH_FAILING);
}

static void fail_open(const char *names) {
    struct error error;
    settings.fail_open[0] = '\0';
    assert_true(dns_settings_add_fail_open(&settings, names, &error));
}

/* Also checks that the verdict agrees with the answer. */
static struct rotation_verdict judge(unsigned number) {
    struct catalog *catalog = responder.directory.catalog;
    catalog_start(catalog);
    const struct catalog_instance *instance =
        catalog_find_member(catalog, &servers[number]->address)->instances.items[0];
    const struct rotation rotation = rotation_of(catalog, &settings, catalog_find_service(catalog, "db"));
    const struct rotation_verdict verdict = rotation_judge(&rotation, instance);
    char record[32];
    snprintf(record, sizeof record, " A %s\n", instance->address);
    (void)ask(DB, A);
    assert_int_equal(count(record), verdict.reason == nullptr);
    assert_int_equal(count(" A "), rotation.returned_count);
    return verdict;
}

static const char *reason_of(unsigned number) {
    const char *reason = judge(number).reason;
    return reason != nullptr ? reason : "returned";
}

DNS_TEST(a_replica_is_not_returned_although_the_agent_never_saw_a_primary) {
    servers[REPLICA] = add("db2", "10.0.0.2:7946", "");
    SET_DB(REPLICA, .health = SELKIE_HEALTH_UNCHECKED);
    assert_string_equal(reason_of(REPLICA), "starting");
    assert_string_equal(text, "SERVFAIL\n");
    SET_DB(REPLICA, .health = SELKIE_HEALTH_FAILING);
    assert_string_equal(reason_of(REPLICA), "failing");
    assert_string_equal(text, "NXDOMAIN\n" AUTHORITY);
}

DNS_TEST(only_the_named_services_fail_open) {
    start_servers();
    SET_DB(PRIMARY, .is_draining = true);
    fail_open("web, d,db2");
    assert_string_equal(reason_of(REPLICA), "failing");
    fail_open("web, DB");
    assert_string_equal(reason_of(REPLICA), "returned");
    assert_string_equal(reason_of(PRIMARY), "draining");
    fail_open("*");
    assert_string_equal(reason_of(REPLICA), "returned");
    SET_DB(PRIMARY, .is_draining = true, .is_strict = true);
    assert_string_equal(reason_of(REPLICA), "failing");
}

DNS_TEST(a_service_in_consuls_format_fails_open_only_by_its_name) {
    const struct record_check check = {.id = "c", .name = "c", .type = "", .status = STATUS_CRITICAL};
    servers[REPLICA] = add("db2", "10.0.0.2:7946", "");
    offer_record(servers[REPLICA], (struct instance_record){.service = "db",
                                                            .id = "a",
                                                            .port = 5432,
                                                            .is_strict = true,
                                                            .is_strict_implied = true,
                                                            .checks = &check,
                                                            .check_count = 1});
    fail_open("*");
    assert_string_equal(reason_of(REPLICA), "failing");
    fail_open("*,db");
    assert_string_equal(reason_of(REPLICA), "returned");
}

DNS_TEST(the_setting_takes_only_names_that_dns_can_have) {
    struct error error;
    assert_false(dns_settings_add_fail_open(&settings, "web-*", &error));
    assert_non_null(strstr(error.text, "\"web-*\" is not a service in DNS"));
    assert_false(dns_settings_add_fail_open(&settings, "web.service.selkie", &error));
    while (dns_settings_add_fail_open(&settings, "my_service", &error)) {
    }
    assert_string_equal(error.text, "the names exceed the limit of 4000 characters in total");
}

DNS_TEST(a_primary_is_not_guessed_while_its_replica_is_behind_the_cut_too) {
    start_servers();
    set_status(BYSTANDER, SELKIE_MEMBER_FAILED);
    set_status(PRIMARY, SELKIE_MEMBER_FAILED);
    assert_string_equal(reason_of(PRIMARY), "returned"); /* the agent would see the replica take over */
    set_status(REPLICA, SELKIE_MEMBER_FAILED);
    assert_string_equal(reason_of(PRIMARY), "may-be-replaced");
    assert_string_equal(reason_of(REPLICA), "lost");
    assert_string_equal(text, "SERVFAIL\n");
}

DNS_TEST(the_tag_of_a_primary_is_not_guessed_although_its_service_is_kept) {
    start_servers();
    SET_DB(REPLICA, .health = SELKIE_HEALTH_PASSING);
    set_status(PRIMARY, SELKIE_MEMBER_FAILED);
    set_status(REPLICA, SELKIE_MEMBER_FAILED);
    assert_string_equal(reason_of(PRIMARY), "returned");
    assert_string_equal(ask("primary." DB, A), "SERVFAIL\n");
    assert_non_null(reply.kept); /* for the warning in the log */
    fail_open("*");
    assert_string_equal(ask("primary." DB, A), "SERVFAIL\n");
    fail_open("db"); /* the operator says that a wrong instance is better than none */
    assert_string_equal(ask("primary." DB, A), "NOERROR\nprimary." DB " A 10.0.0.1\n");
}

DNS_TEST(a_drained_instance_behind_the_cut_replaces_nothing) {
    start_servers();
    SET_DB(REPLICA, .is_draining = true);
    set_status(PRIMARY, SELKIE_MEMBER_FAILED);
    set_status(REPLICA, SELKIE_MEMBER_FAILED);
    assert_string_equal(reason_of(PRIMARY), "returned");
}

DNS_TEST(an_address_that_only_its_machine_can_use_has_its_own_reason) {
    servers[PRIMARY] = add("db1", "10.0.0.1:7946", "");
    offer(servers[PRIMARY], "db", "127.0.0.1:5432", (struct selkie_node_instance){});
    assert_string_equal(reason_of(PRIMARY), "local-address");
}

DNS_TEST(the_time_of_a_reason_changes_only_with_the_reason) {
    start_servers();
    const uint64_t failing_ms = made_up_now_us / 1000;
    made_up_now_us += SELKIE_S(5);
    SET_DB(REPLICA, .health = SELKIE_HEALTH_FAILING, .tags = "other");
    assert_int_equal(judge(REPLICA).since_ms, failing_ms);
    SET_DB(REPLICA, .is_draining = true);
    assert_int_equal(judge(REPLICA).since_ms, failing_ms + 5000);

    SET_DB(REPLICA, .health = SELKIE_HEALTH_PASSING, .tags = "primary");
    made_up_now_us += SELKIE_S(5);
    servers[REPLICA]->is_impaired = true;
    report(servers[REPLICA]);
    set_status(REPLICA, SELKIE_MEMBER_ALIVE); /* a later report */
    assert_string_equal(reason_of(REPLICA), "left-out");
    assert_int_equal(judge(REPLICA).since_ms, failing_ms + 10000);
}
