/* What clients learn of members and services. */
#include "agent/dns/answer.h"
#include "dig.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { MEMBERS_MOST = 1500, A = 1, NS = 2, SOA = 6, PTR = 12, TXT = 16, AAAA = 28, SRV = 33, AXFR = 252, ANY = 255 };

/* ---- A cluster ---- */

static struct selkie_node_member members[MEMBERS_MOST];
static size_t member_count;
static struct dns_responder responder;
static struct dns_reply reply;
static char text[DIG_TEXT_SIZE];

static bool find_member(const void *context, const struct selkie_inet *address, struct selkie_node_member *member) {
    (void)context;
    for (size_t i = 0; i < member_count; i++) {
        if (selkie_inet_same_address(&members[i].address, address)) {
            *member = members[i];
            return true;
        }
    }
    return false;
}

/* `tags`: each ended by a zero, and then an empty one. */
static struct selkie_node_member *add(const char *name, const char *address, const char *tags) {
    struct selkie_node_member *member = &members[member_count++];
    *member = (struct selkie_node_member){.struct_size = sizeof *member, .name = name, .tags = tags};
    assert_true(selkie_inet_parse(&member->address, address));
    directory_follow(&responder.directory, &member->address);
    return member;
}

static uint64_t now(void *context) {
    (void)context;
    return SELKIE_S(1);
}

static int send_nothing(void *context, const struct selkie_inet *to, const void *bytes, size_t size) {
    (void)context, (void)to, (void)bytes, (void)size;
    return 0;
}

/* Returns what makes a member offer the service `web` in this state. It stays until the end of the process. */
static const char *web_service(enum selkie_service_state service_state) {
    static selkie_node *nodes[SELKIE_SERVICE_DRAINING + 1];
    static const struct selkie_host host = {.struct_size = sizeof host, .now = now, .send = send_nothing};
    selkie_node **node = &nodes[service_state];
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host};
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    if (*node == NULL) {
        assert_true(selkie_inet_parse(&options.address, "127.0.0.1:7946"));
        assert_int_equal(selkie_node_new(node, &options), 0);
        assert_int_equal(selkie_node_set_service(*node, "Web", 80, service_state != SELKIE_SERVICE_FAILING), 0);
        assert_int_equal(selkie_node_drain_service(*node, "web", service_state == SELKIE_SERVICE_DRAINING), 0);
    }
    assert_true(selkie_node_next(*node, &cursor, &self));
    return self.services;
}

static int begin(void **state) {
    (void)state;
    member_count = 0;
    responder.directory = (struct directory){.find = find_member};
    return selkie_inet_parse(&responder.local_address, "10.0.0.1:7946") ? 0 : -1;
}

static int end(void **state) {
    (void)state;
    directory_clear(&responder.directory);
    return responder.directory.entries == NULL && responder.directory.registered == NULL ? 0 : -1;
}

/* ---- Clients ---- */

enum { LOCAL = 1, OVER_TCP = 2 };

/* Ask as such a client, and return the answer as text. */
static const char *ask_as(unsigned kind, const char *name, unsigned type, unsigned udp_size) {
    uint8_t question[DIG_QUESTION_SIZE];
    struct dns_client client = {.is_local = (kind & LOCAL) != 0, .uses_tcp = (kind & OVER_TCP) != 0};
    assert_true(selkie_inet_parse(&client.at, client.is_local ? "127.0.0.1:8600" : "10.0.0.99:8600"));
    size_t size = dig_ask(question, name, type, udp_size);
    dns_answer(&responder, &client, question, size, &reply);
    assert_true(dig_read(text, reply.bytes, reply.size));
    size_t most = client.uses_tcp ? 65535 : client.is_local ? 8192 : 4 * size;
    assert_in_range(reply.size, 12, most);
    return text;
}

static const char *ask(const char *name, unsigned type) {
    return ask_as(LOCAL, name, type, 8192);
}

static size_t count(const char *what) {
    size_t found = 0;
    for (const char *at = text; (at = strstr(at, what)) != NULL; at++) {
        found++;
    }
    return found;
}

/* ---- Tests ---- */

#define AUTHORITY "authority selkie SOA ns.selkie hostmaster.selkie 1 3600 600 86400 0\n"

static void each_query_has_its_answer(void **state) {
    static const struct {
        const char *name;
        unsigned type;
        const char *answer;
    } cases[] = {
        {"db.service.selkie", A, "NOERROR\ndb.service.selkie A 10.0.0.5\n"},
        {"DB.Service.Selkie", A, "NOERROR\nDB.Service.Selkie A 10.0.0.5\n"},
        {"db.service.selkie", AAAA, "NOERROR\n" AUTHORITY},
        {"_db._tcp.service.selkie", SRV,
         "NOERROR\n_db._tcp.service.selkie SRV 1 1 5432 db.eu.1.node.selkie\nadditional db.eu.1.node.selkie A "
         "10.0.0.5\n"},
        {"db.service.selkie", ANY,
         "NOERROR\ndb.service.selkie A 10.0.0.5\ndb.service.selkie SRV 1 1 5432 db.eu.1.node.selkie\nadditional "
         "db.eu.1.node.selkie A 10.0.0.5\n"},
        {"cache.service.selkie", AAAA, "NOERROR\ncache.service.selkie AAAA 2001:db8::6\n"},
        {"cache.service.selkie", SRV, "NOERROR\n" AUTHORITY}, /* it has no port */
        {"db.eu.1.node.selkie", A, "NOERROR\ndb.eu.1.node.selkie A 10.0.0.5\n"},
        {"db\1eu.1.node.selkie", A, "NOERROR\ndb\\.eu.1.node.selkie A 10.0.0.5\n"},
        {"db.eu.1.node.selkie", TXT,
         "NOERROR\ndb.eu.1.node.selkie TXT service=db\ndb.eu.1.node.selkie TXT port=5432\n"},
        {"six.node.selkie", ANY, "NOERROR\nsix.node.selkie AAAA 2001:db8::6\nsix.node.selkie TXT service=cache\n"},
        {"six.node.selkie", SRV, "NOERROR\n" AUTHORITY},
        {"0a000005.addr.selkie", A, "NOERROR\n0a000005.addr.selkie A 10.0.0.5\n"},
        {"0a000007.addr.selkie", A, "NXDOMAIN\n" AUTHORITY},
        {"5.0.0.10.in-addr.arpa", PTR, "NOERROR\n5.0.0.10.in-addr.arpa PTR db.eu.1.node.selkie\n"},
        {"5.0.0.10.in-addr.arpa", A,
         "NOERROR\nauthority 5.0.0.10.in-addr.arpa SOA ns.selkie hostmaster.selkie 1 3600 600 86400 0\n"},
        {"7.0.0.10.in-addr.arpa", PTR, "REFUSED\n"},
        {"selkie", SOA, "NOERROR\nselkie SOA ns.selkie hostmaster.selkie 1 3600 600 86400 0\n"},
        {"selkie", NS, "NOERROR\nselkie NS ns.selkie\nadditional ns.selkie A 127.0.0.1\n"},
        {"selkie", 48, "NOERROR\n" AUTHORITY}, /* DNSKEY */
        {"ns.selkie", A, "NOERROR\nns.selkie A 127.0.0.1\n"},
        {"node.selkie", A, "NOERROR\n" AUTHORITY},
        {"nobody.node.selkie", A, "NXDOMAIN\n" AUTHORITY},
        {"nothing.service.selkie", A, "NXDOMAIN\n" AUTHORITY},
        {"selkie", AXFR, "REFUSED\n"},
        {"example.com", A, "REFUSED\n"},
        {"", NS, "REFUSED\n"},
    };
    (void)state;
    add("db.eu.1", "10.0.0.5:7946", "service=db\0port=5432\0");
    add("six", "[2001:db8::6]:7946", "service=cache\0");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_string_equal(ask(cases[i].name, cases[i].type), cases[i].answer);
    }
}

/* Names are for people, so they can be anything. */
static void each_member_has_a_name_that_clients_accept(void **state) {
    char longest[256], target[300], address[400];
    static const char *const names[] = {"", "a b", "n\xc3\xa4me", "-x-", "twin", "twin", "Upper", "a..b", "."};
    enum { NAMES = sizeof names / sizeof *names };
    (void)state;
    memset(longest, 'a', sizeof longest);
    longest[255] = '\0';
    for (unsigned i = 0; i <= NAMES; i++) {
        snprintf(address, sizeof address, "10.0.1.%u:7946", i);
        add(i < NAMES ? names[i] : longest, address, "service=web\0port=80\0");
    }
    (void)ask("web.service.selkie", A);
    assert_int_equal(count(" A 10.0.1."), NAMES + 1);
    for (unsigned i = 0; i <= NAMES; i++) {
        snprintf(address, sizeof address, "%u.1.0.10.in-addr.arpa", i);
        assert_int_equal(sscanf(ask(address, PTR), "NOERROR\n%*s PTR %299s", target), 1);
        assert_int_equal(target[strspn(target, "abcdefghijklmnopqrstuvwxyz0123456789.-")], '\0');
        snprintf(address, sizeof address, " A 10.0.1.%u\n", i);
        assert_non_null(strstr(ask(target, A), address));
        assert_int_equal(count(" A "), 1);
        (void)ask("_web._tcp.service.selkie", SRV);
        snprintf(address, sizeof address, " SRV 1 1 80 %s\n", target);
        assert_int_equal(count(address), 1);
    }
    assert_string_equal(ask("a b.node.selkie", A), "NOERROR\na\\032b.node.selkie A 10.0.1.1\n");
    (void)ask("twin.node.selkie", A);
    assert_int_equal(count(" A "), 2);
}

static void near_members_come_first_and_share_the_load(void **state) {
    static const uint32_t times_us[] = {60000, 300, 900, 0, 1800, 3000, 7000};
    unsigned first[8] = {0}, fifth[8] = {0};
    char address[30];
    (void)state;
    for (unsigned i = 0; i < 7; i++) {
        snprintf(address, sizeof address, "10.0.0.%u:7946", i);
        add("", address, "service=web\0port=80\0")->round_trip_us = times_us[i];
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

static void distances_are_measured_again(void **state) {
    struct selkie_node_member *near = add("near", "10.0.0.1:7946", "service=web\0port=80\0");
    (void)state;
    add("far", "10.0.0.2:7946", "service=web\0port=80\0")->round_trip_us = 9000;
    assert_non_null(strstr(ask("web.service.selkie", A), "A 10.0.0.1\nweb.service.selkie A 10.0.0.2\n"));
    near->round_trip_us = 60000;
    responder.hosts.now_ms += 1000; /* it was not measured before */
    assert_non_null(strstr(ask("web.service.selkie", A), "A 10.0.0.2\nweb.service.selkie A 10.0.0.1\n"));
    near->round_trip_us = 300;
    responder.hosts.now_ms += 10000;
    assert_non_null(strstr(ask("web.service.selkie", A), "A 10.0.0.1\nweb.service.selkie A 10.0.0.2\n"));
}

static void answers_are_as_large_as_the_client_may_have_them(void **state) {
    static char names[60][20], addresses[60][20];
    (void)state;
    for (unsigned i = 0; i < 60; i++) {
        snprintf(names[i], sizeof names[i], "web-%u.example", i);
        snprintf(addresses[i], sizeof addresses[i], "10.0.0.%u:7946", i);
        add(names[i], addresses[i], "service=web\0port=80\0");
    }
    (void)ask_as(LOCAL, "_web._tcp.service.selkie", SRV, 8192);
    assert_int_equal(count("\n_web"), 60);
    assert_int_equal(count("\nadditional"), 60);
    assert_null(strstr(text, "cut"));
    (void)ask_as(LOCAL | OVER_TCP, "_web._tcp.service.selkie", SRV, 0);
    assert_int_equal(count("\nadditional"), 60);
    (void)ask_as(LOCAL, "_web._tcp.service.selkie", SRV, 1232);
    assert_in_range(reply.size, 1180, 1232);
    assert_non_null(strstr(text, "NOERROR cut\n"));
    (void)ask_as(LOCAL, "_web._tcp.service.selkie", SRV, 0);
    assert_in_range(reply.size, 460, 512);
    (void)ask_as(0, "web.service.selkie", A, 8192); /* at most four times the question */
    assert_in_range(count(" A "), 4, 12);
    assert_non_null(strstr(text, "NOERROR cut\n"));
    (void)ask_as(OVER_TCP, "web.service.selkie", A, 0);
    assert_int_equal(count(" A "), 60);
}

static void members_come_and_go(void **state) {
    struct selkie_node_member *member = add("web-1", "10.0.0.5:7946", "service=web\0port=80\0");
    (void)state;
    member->status = SELKIE_MEMBER_SUSPECT;
    assert_non_null(strstr(ask("web.service.selkie", A), "10.0.0.5"));
    member->status = SELKIE_MEMBER_FAILED;
    directory_follow(&responder.directory, &member->address);
    assert_string_equal(ask("web.service.selkie", A), "NXDOMAIN\n" AUTHORITY);
    assert_string_equal(ask("web-1.node.selkie", A), "NXDOMAIN\n" AUTHORITY);
    assert_string_equal(ask("5.0.0.10.in-addr.arpa", PTR), "REFUSED\n");
    member->status = SELKIE_MEMBER_ALIVE;
    member->name = "web-2";
    member->tags = "service=db\0";
    directory_follow(&responder.directory, &member->address);
    assert_non_null(strstr(ask("web-2.node.selkie", A), "10.0.0.5"));
    assert_non_null(strstr(ask("db.service.selkie", A), "10.0.0.5"));
    assert_string_equal(ask("web.service.selkie", A), "NXDOMAIN\n" AUTHORITY);
    assert_string_equal(ask("web-1.node.selkie", A), "NXDOMAIN\n" AUTHORITY);
}

static void services_that_fail_or_drain_are_left_out(void **state) {
    struct selkie_node_member *one = add("one", "10.0.0.1:7946", ""), *two = add("two", "10.0.0.2:7946", "");
    (void)state;
    assert_string_equal(ask("web.service.selkie", A), "NXDOMAIN\n" AUTHORITY);
    one->services = two->services = web_service(SELKIE_SERVICE_PASSING);
    directory_follow(&responder.directory, &one->address);
    directory_follow(&responder.directory, &two->address);
    (void)ask("web.service.selkie", A);
    assert_int_equal(count(" A "), 2);
    assert_string_equal(ask("_WEB._tcp.service.selkie", AAAA), "NOERROR\n" AUTHORITY);

    one->services = web_service(SELKIE_SERVICE_FAILING);
    directory_follow(&responder.directory, &one->address);
    assert_string_equal(ask("web.service.selkie", A), "NOERROR\nweb.service.selkie A 10.0.0.2\n");
    assert_null(reply.failing);
    assert_non_null(strstr(ask("one.node.selkie", A), "10.0.0.1"));

    two->services = web_service(SELKIE_SERVICE_FAILING); /* all fail, so the checks may be wrong */
    directory_follow(&responder.directory, &two->address);
    (void)ask("_web._tcp.service.selkie", SRV);
    assert_int_equal(count(" SRV 1 1 80 "), 2);
    assert_string_equal(reply.failing->name, "web.service");

    two->services = web_service(SELKIE_SERVICE_DRAINING); /* somebody wants it out of use */
    directory_follow(&responder.directory, &two->address);
    assert_string_equal(ask("web.service.selkie", A), "NOERROR\nweb.service.selkie A 10.0.0.1\n");
    one->services = two->services;
    directory_follow(&responder.directory, &one->address);
    assert_string_equal(ask("web.service.selkie", A), "NXDOMAIN\n" AUTHORITY);
    assert_null(reply.failing);
}

/* As agents on one machine do. */
static void members_at_one_address_give_one_record(void **state) {
    (void)state;
    add("a", "10.0.0.5:7001", "service=web\0port=80\0");
    add("b", "10.0.0.5:7002", "service=web\0port=81\0");
    add("!", "10.0.0.5:7003", "service=web\0port=82\0");
    add("?", "10.0.0.5:7004", "service=web\0port=82\0");
    assert_string_equal(ask("web.service.selkie", A), "NOERROR\nweb.service.selkie A 10.0.0.5\n");
    (void)ask("web.service.selkie", SRV);
    assert_int_equal(count("\nweb.service.selkie SRV "), 3);
    assert_int_equal(count("\nadditional 0a000005.addr.selkie A 10.0.0.5"), 1);
    (void)ask("5.0.0.10.in-addr.arpa", PTR);
    assert_int_equal(count(" PTR "), 3);
}

/* The address that others use may be that of a router, and loopback addresses mean nothing elsewhere. */
static void each_client_gets_addresses_that_it_reaches(void **state) {
    struct selkie_node_member *self = add("self", "203.0.113.1:7946", "service=web\0port=80\0");
    (void)state;
    self->is_self = true;
    directory_follow(&responder.directory, &self->address);
    add("local", "127.0.0.1:7946", "service=db\0port=80\0");
    assert_non_null(strstr(ask("web.service.selkie", A), " A 10.0.0.1\n"));
    assert_non_null(strstr(ask("_web._tcp.service.selkie", SRV), "additional self.node.selkie A 10.0.0.1\n"));
    assert_non_null(strstr(ask_as(0, "web.service.selkie", A, 0), " A 203.0.113.1\n"));
    assert_non_null(strstr(ask("db.service.selkie", A), " A 127.0.0.1\n"));
    assert_non_null(strstr(ask_as(0, "db.service.selkie", A, 0), " A 10.0.0.99\n"));
}

/* Returns the sum of what is behind each " A ", in any order. */
static unsigned long sum_of_addresses(void) {
    unsigned long sum = 0;
    for (const char *at = text; (at = strstr(at, " A 10.0.")) != NULL; at++) {
        unsigned high, low;
        assert_int_equal(sscanf(at, " A 10.0.%u.%u", &high, &low), 2);
        sum += (high * 256UL + low) * (high * 256UL + low);
    }
    return sum;
}

/* Otherwise haproxy replaces servers each time that it asks. */
static void truncated_answers_have_a_stable_subset(void **state) {
    static char addresses[MEMBERS_MOST][20];
    (void)state;
    for (unsigned i = 0; i < MEMBERS_MOST; i++) {
        snprintf(addresses[i], sizeof addresses[i], "10.0.%u.%u:7946", i / 256, i % 256);
        add("", addresses[i], "service=web\0port=80\0");
    }
    for (unsigned kind = LOCAL; kind <= (LOCAL | OVER_TCP); kind += OVER_TCP) {
        static char first[DIG_TEXT_SIZE];
        (void)ask_as(kind, "web.service.selkie", A, 8192);
        unsigned long sum = sum_of_addresses();
        assert_in_range(count(" A "), 480, HOSTS_MAX);
        assert_int_equal(strncmp(text, "NOERROR cut", 11) == 0, kind == LOCAL);
        memcpy(first, text, sizeof first);
        assert_string_not_equal(ask_as(kind, "web.service.selkie", A, 8192), first);
        assert_int_equal(sum_of_addresses(), sum);
    }
}

/* A record for each tag, and further strings for what is longer than one. */
static void long_tags_are_whole(void **state) {
    static char tags[606];
    (void)state;
    memset(tags, 'x', 600);
    tags[1] = '=';
    add("a", "10.0.0.5:7946", tags);
    assert_int_equal(strlen(ask("a.node.selkie", TXT)), strlen("NOERROR\na.node.selkie TXT\n") + 600 + 3);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void) {
    const struct CMUnitTest tests[] = {
        TEST(each_query_has_its_answer),
        TEST(each_member_has_a_name_that_clients_accept),
        TEST(near_members_come_first_and_share_the_load),
        TEST(distances_are_measured_again),
        TEST(answers_are_as_large_as_the_client_may_have_them),
        TEST(members_come_and_go),
        TEST(services_that_fail_or_drain_are_left_out),
        TEST(members_at_one_address_give_one_record),
        TEST(each_client_gets_addresses_that_it_reaches),
        TEST(truncated_answers_have_a_stable_subset),
        TEST(long_tags_are_whole),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
