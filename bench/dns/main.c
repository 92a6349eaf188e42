/* What an answer of `selkie agent --dns` costs, without the network's share.
 *
 *     bench_dns
 *
 * A node knows 3, 1,000 or 10,000 members, which all have the service that is asked for. Each figure is the median of
 * 9 repetitions, in microseconds of CPU time. UDP has a limit of 512 bytes, and EDNS of 8,192. A service's selection is made once a
 * second, which the median leaves out. bench/dns_server adds the system calls, and compares with dnsmasq. */
#include "agent/dns/answer.h"
#include "cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum { REPETITIONS = 9, QUESTIONS = 200, A = 1, SRV = 33, EDNS_SIZE = 11, UDP_MAX = 8192 };

enum transport { UDP, EDNS, TCP };

static const struct dns_settings settings = {.domain = DNS_DEFAULT_DOMAIN};
static struct dns_responder responder = {.settings = &settings};
static struct dns_reply reply;

static bool find_member(const void *node, const struct selkie_inet *address, struct selkie_node_member *member) {
    return selkie_node_find((const selkie_node *)node, address, member);
}

static size_t write_question(uint8_t bytes[DNS_QUESTION_MAX], const char *name, uint8_t type, bool has_edns) {
    static const uint8_t edns[EDNS_SIZE] = {[2] = 41, [3] = UDP_MAX >> 8};
    memset(bytes, 0, DNS_QUESTION_AT);
    bytes[5] = 1;
    bytes[11] = has_edns;
    size_t end = DNS_QUESTION_AT + dns_write_name(bytes + DNS_QUESTION_AT, name);
    memcpy(bytes + end, (const uint8_t[]){0, type, 0, 1}, 4);
    memcpy(bytes + end + 4, edns, sizeof edns);
    return end + 4 + (has_edns ? sizeof edns : 0);
}

static int compare(const void *a, const void *b) {
    double one = *(const double *)a, other = *(const double *)b;
    return (one > other) - (one < other);
}

static double answer_us(const char *name, uint8_t type, enum transport transport) {
    uint8_t question[DNS_QUESTION_MAX];
    double times[REPETITIONS];
    const struct dns_client client = {.is_local = true, .uses_tcp = transport == TCP, .at = responder.local_address};
    size_t size = write_question(question, name, type, transport == EDNS);
    for (unsigned i = 0; i < REPETITIONS; i++) {
        clock_t start = clock();
        responder.hosts.now_ms = selkie_clock_us() / 1000;
        for (unsigned j = 0; j < QUESTIONS; j++) {
            dns_answer(&responder, &client, question, size, &reply);
        }
        times[i] = (double)(clock() - start) * 1e6 / CLOCKS_PER_SEC / QUESTIONS;
        demand(reply.result == DNS_WAS_ANSWERED, name);
    }
    qsort(times, REPETITIONS, sizeof *times, compare);
    return times[REPETITIONS / 2];
}

static void follow_all(const selkie_node *node) {
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    responder.directory = (struct directory){.find = find_member, .context = node};
    while (selkie_node_next(node, &cursor, &member)) {
        directory_follow(&responder.directory, &member.address);
    }
}

int main(void) {
    static const char service[] = "web.service.selkie";
    static const unsigned counts[] = {3, 1000, 10000};
    demand(selkie_inet_parse(&responder.local_address, "10.0.0.1:7946"), "an address");
    printf("members  one member  A, UDP  A, EDNS  SRV, EDNS  A, TCP  SRV, TCP\n");
    for (unsigned i = 0; i < sizeof counts / sizeof *counts; i++) {
        selkie_node *node = cluster_form(counts[i]);
        follow_all(node);
        printf("%7u  %10.1f  %6.1f  %7.1f  %9.1f  %6.1f  %8.1f\n", counts[i], answer_us("web-2.node.selkie", A, UDP),
               answer_us(service, A, UDP), answer_us(service, A, EDNS), answer_us(service, SRV, EDNS),
               answer_us(service, A, TCP), answer_us(service, SRV, TCP));
        directory_clear(&responder.directory);
        selkie_node_free(node);
    }
    return 0;
}
