/* DNS does not fall back to an instance that kept failing while another passed. */
#include "made_up.h"
#include "responder.h"

#include <stdio.h>

enum { SERVERS = 3, MANY = 20 /* enough for the cache of selections */ };

static struct selkie_node_member *servers[MANY + 1];

static void set_health(unsigned number, enum selkie_health health) {
    offer(servers[number], "db", "0.0.0.0:5432", (struct selkie_node_instance){.health = health});
}

static void set_status(unsigned number, enum selkie_member_status status) {
    servers[number]->status = status;
    report(servers[number]);
}

/* Server 1 is the primary, and the check of the others fails. */
static void start_servers(unsigned server_count) {
    static char names[MANY + 1][16];
    char address[32];
    for (unsigned number = 1; number <= server_count; number++) {
        snprintf(names[number], sizeof names[number], "db%u", number);
        snprintf(address, sizeof address, "10.0.0.%u:7946", number);
        servers[number] = add(names[number], address, "");
        set_health(number, number == 1 ? SELKIE_HEALTH_PASSING : SELKIE_HEALTH_FAILING);
    }
}

/* Returns the numbers of the first three servers in the answer. */
static const char *answered(void) {
    static char numbers[SERVERS + 1];
    char *end = numbers;
    (void)ask("db.service.selkie", A);
    for (char digit = '1'; digit < '1' + SERVERS; digit++) {
        if (count((const char[]){'.', digit, '\n', '\0'}) > 0) {
            *end++ = digit;
        }
    }
    *end = '\0';
    return numbers;
}

DNS_TEST(replicas_are_no_fallback_however_the_primary_is_lost) {
    start_servers(MANY);
    assert_string_equal(answered(), "1");
    set_status(1, SELKIE_MEMBER_FAILED);
    assert_string_equal(answered(), "");
    assert_int_equal(reply.result, DNS_WAS_MISSING);
    set_status(1, SELKIE_MEMBER_LEFT);
    assert_string_equal(answered(), "");
    /* A primary that returns is a fallback, both before its first result and with a broken check. */
    servers[1]->status = SELKIE_MEMBER_ALIVE;
    set_health(1, SELKIE_HEALTH_UNCHECKED);
    assert_string_equal(answered(), "1");
    set_health(1, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "1");
}

DNS_TEST(a_drain_of_the_primary_is_a_loss) {
    start_servers(SERVERS);
    offer(servers[1], "db", "0.0.0.0:5432", (struct selkie_node_instance){.is_draining = true});
    assert_string_equal(answered(), "");
}

DNS_TEST(only_a_pass_in_the_last_minute_keeps_an_instance_as_a_fallback) {
    start_servers(SERVERS);
    for (unsigned number = 2; number <= 3; number++) {
        set_health(number, SELKIE_HEALTH_PASSING);
        made_up_now_us += SELKIE_S(100); /* the end of the pass counts, and not its beginning */
    }
    set_health(2, SELKIE_HEALTH_FAILING);
    made_up_now_us += SELKIE_S(2);
    set_health(3, SELKIE_HEALTH_FAILING);
    made_up_now_us += SELKIE_S(59);
    set_health(1, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "13");
    made_up_now_us += SELKIE_S(3600); /* time alone makes no standby */
    set_health(2, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "13");
}

DNS_TEST(a_promoted_replica_is_no_standby_any_more) {
    start_servers(SERVERS);
    set_status(1, SELKIE_MEMBER_LEFT);
    set_health(2, SELKIE_HEALTH_PASSING);
    assert_string_equal(answered(), "2");
    set_health(2, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "2");
}

DNS_TEST(replicas_that_restart_during_the_loss_are_no_fallback) {
    start_servers(SERVERS);
    set_status(2, SELKIE_MEMBER_LEFT);
    set_health(3, SELKIE_HEALTH_UNCHECKED);
    set_status(1, SELKIE_MEMBER_FAILED);
    assert_string_equal(answered(), "");
    servers[2]->status = SELKIE_MEMBER_ALIVE;
    set_health(2, SELKIE_HEALTH_FAILING);
    set_health(3, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "");
}

DNS_TEST(replicas_that_are_drained_during_the_loss_are_no_fallback) {
    const struct selkie_node_instance drained = {.health = SELKIE_HEALTH_FAILING, .is_draining = true};
    start_servers(SERVERS);
    offer(servers[2], "db", "0.0.0.0:5432", drained);
    set_health(3, SELKIE_HEALTH_PASSING); /* a former primary, which has failed only since its drain */
    offer(servers[3], "db", "0.0.0.0:5432", drained);
    made_up_now_us += SELKIE_S(60);
    set_status(1, SELKIE_MEMBER_FAILED);
    set_health(2, SELKIE_HEALTH_FAILING);
    set_health(3, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "");
}

DNS_TEST(an_instance_that_passed_until_it_left_is_a_fallback) {
    start_servers(2);
    set_health(2, SELKIE_HEALTH_PASSING);
    set_status(2, SELKIE_MEMBER_LEFT);
    made_up_now_us += SELKIE_S(120);
    set_status(1, SELKIE_MEMBER_LEFT);
    servers[2]->status = SELKIE_MEMBER_ALIVE;
    set_health(2, SELKIE_HEALTH_FAILING);
    assert_string_equal(answered(), "2");
}

DNS_TEST(a_standby_stays_one_through_a_restart_but_not_through_a_long_absence) {
    start_servers(SERVERS);
    for (unsigned number = 1; number <= SERVERS; number++) {
        set_status(number, SELKIE_MEMBER_LEFT);
    }
    made_up_now_us += SELKIE_S(15 * 60 - 1);
    servers[2]->status = SELKIE_MEMBER_ALIVE;
    set_health(2, SELKIE_HEALTH_UNCHECKED);
    assert_string_equal(answered(), "");
    made_up_now_us += SELKIE_S(1);
    set_status(3, SELKIE_MEMBER_ALIVE);
    assert_string_equal(answered(), "3"); /* it is failing, and the starting standby does not displace it */
}

DNS_TEST(without_a_loss_all_failing_instances_are_a_fallback) {
    servers[1] = add("db1", "10.0.0.1:7946", "");
    set_health(1, SELKIE_HEALTH_FAILING);
    offer(servers[1], "web", "0.0.0.0:80", (struct selkie_node_instance){.health = SELKIE_HEALTH_PASSING});
    offer(servers[1], "web", "0.0.0.0:80", (struct selkie_node_instance){.health = SELKIE_HEALTH_FAILING});
    assert_string_equal(answered(), "1");
}
