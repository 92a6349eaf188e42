/* What `selkie status` says about failed members and their services. */
#define _POSIX_C_SOURCE 200809L
#include "agent/runtime/agent_state.h"
#include "agent/status/earlier_failures.h"
#include "agent/status/services.h"
#include "reader.h"

static void expect_finding(struct service_tally tally, const char *expected) {
    static const struct dns_settings defaults;
    struct findings findings = {0};
    tally.dns = tally.dns != nullptr ? tally.dns : &defaults;
    while (service_tally_continue(&tally)) {
    }
    service_tally_report(&tally, &findings);
    assert_string_equal(findings.items[FINDING_SERVICE_DOWN].text, expected);
    findings_free(&findings);
    service_tally_free(&tally);
}

/* The service's only instance is lost in a gossip cut. */
static void expect_finding_in_cut(const char *name, const char *expected) {
    crash(2);
    crash(3);
    expect_finding((struct service_tally){.catalog = catalog, .lost.counts = json_pack("{s:i}", name, 1)}, expected);
}

CLUSTER_TEST(dns_hands_out_a_failing_instance_only_if_its_service_fails_open) {
    OFFER(3, "db", .health = SELKIE_HEALTH_FAILING);
    expect_finding((struct service_tally){.catalog = catalog}, "db has no instance in use: 1 failing.");
    expect_finding((struct service_tally){.catalog = catalog, .dns = &(struct dns_settings){.fail_open = "db"}},
                   "db has no passing instance: 1 failing. DNS still hands out its instances.");
}

CLUSTER_TEST(dns_still_hands_out_a_kept_instance) {
    OFFER(2, "web");
    expect_finding_in_cut("web", "web has no passing instance: 1 lost. DNS still hands out its instances.");
}

CLUSTER_TEST(a_kept_instance_without_a_dns_name_is_not_called_unused) {
    PUBLISH(2, "web.v2", .id = "a");
    expect_finding_in_cut("web.v2", "web.v2 has no passing instance: 1 lost.");
}

CLUSTER_TEST(a_strict_instance_is_not_in_use) {
    OFFER(2, "db", .is_strict = true);
    expect_finding_in_cut("db", "db has no instance in use: 1 lost.");
}

CLUSTER_TEST(no_instance_is_in_use_if_the_agent_keeps_none) {
    OFFER(2, "web");
    catalog_set_keep_failed(catalog, 0);
    expect_finding_in_cut("web", "web has no instance in use: 1 lost.");
}

CLUSTER_TEST(only_an_agent_with_its_name_hides_a_member_that_failed_before_our_start) {
    static struct agent agent;
    agent.member.node = node_of(READER);
    agent.catalog = catalog;
    network_crash(&network, 3);
    network.options.runs_jobs = false;
    start_named(3, "host");
    RUN_UNTIL(catalog_find_name(catalog, "host").count == 1, 20)
    assert_int_equal(earlier_failures_find_unknown(&agent, "10.0.0.99:7946 m2\n").count, 0);
    assert_int_equal(earlier_failures_find_unknown(&agent, "10.0.0.99:7946 host\n").count, 1);
}
