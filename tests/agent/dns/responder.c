#include "responder.h"

#include "agent/made_up_row.h"

#include "made_up.h"

#include <stdio.h>
#include <string.h>

struct dns_settings settings;
struct dns_responder responder;
struct catalog_view view;
struct dns_reply reply;
char text[DIG_TEXT_SIZE];

/* ---- Members ---- */

static struct selkie_node_member members[MEMBERS_MAX];
static selkie_node *nodes[MEMBERS_MAX]; /* only to encode the instances of a member */
static size_t member_count;
static selkie_node *own_node;
static struct catalog *catalog;

static uint64_t find_round_trip_us(const selkie_node *node, const struct selkie_inet *address) {
    (void)node;
    for (size_t i = 0; i < member_count; i++) {
        if (selkie_inet_same_address(&members[i].address, address)) {
            return members[i].min_round_trip_us;
        }
    }
    return 0;
}

void report(const struct selkie_node_member *member) {
    made_up_report(catalog, SELKIE_NODE_UPDATED, member);
}

struct selkie_node_member *add(const char *name, const char *address, const char *tags) {
    struct selkie_node_member *member = &members[member_count++];
    *member = (struct selkie_node_member){.struct_size = sizeof *member, .name = name, .tags = tags};
    assert_true(selkie_inet_parse(&member->address, address));
    report(member);
    return member;
}

void offer_record(const struct selkie_node_member *member, struct instance_record record) {
    made_up_record(catalog, &member->address, &record);
}

void offer(struct selkie_node_member *member, const char *service, const char *address,
           struct selkie_node_instance instance) {
    selkie_node **node = member->is_self ? &own_node : &nodes[member - members];
    struct selkie_cursor cursor = {0};
    struct selkie_node_member self;
    if (*node == NULL) {
        *node = made_up_node("", "127.0.0.1:7946");
    }
    instance.struct_size = sizeof instance;
    instance.service = service;
    assert_true(selkie_inet_parse(&instance.address, address));
    assert_int_equal(selkie_node_set_instance(*node, &instance), 0);
    assert_int_equal(selkie_node_drain_instance(*node, service, &instance.address, instance.is_draining), 0);
    assert_true(selkie_node_next(*node, &cursor, &self));
    member->services = self.services;
    report(member);
}

struct selkie_node_member *add_offering(const char *name, const char *address, const char *service, uint16_t port) {
    char own_address[sizeof "0.0.0.0:65535"];
    snprintf(own_address, sizeof own_address, "0.0.0.0:%u", port);
    struct selkie_node_member *member = add(name, address, "");
    offer(member, service, own_address, (struct selkie_node_instance){0});
    return member;
}

static void start_responder(const char *name, const char *address) {
    member_count = 0;
    settings = (struct dns_settings){.domain = DNS_DEFAULT_DOMAIN};
    own_node = made_up_node(name, address);
    catalog = made_up_catalog(own_node);
    dns_responder_init(&responder, catalog, own_node, &settings, 0);
    view.readiness = CATALOG_READY;
    responder.view = &view;
    responder.hosts.round_trip_us = find_round_trip_us;
    assert_true(selkie_inet_parse(&responder.local_address, "10.0.0.1:7946"));
}

struct selkie_node_member *add_self(const char *address) {
    (void)responder_tear_down(NULL);
    start_responder("self", address);
    struct selkie_node_member *self = add("self", address, "");
    self->is_self = true;
    return self;
}

int responder_set_up(void **state) {
    (void)state;
    start_responder("agent", "127.0.0.99:7946");
    return 0;
}

int responder_tear_down(void **state) {
    (void)state;
    dns_responder_free(&responder);
    catalog_free(catalog);
    selkie_node_free(own_node);
    for (size_t i = 0; i < member_count; i++) {
        selkie_node_free(nodes[i]);
        nodes[i] = NULL;
    }
    return 0;
}

/* ---- Clients ---- */

const char *ask_as(unsigned kind, const char *name, unsigned type, unsigned udp_size) {
    uint8_t question[DIG_QUESTION_SIZE];
    struct dns_client client = {.is_local = (kind & LOCAL) != 0, .uses_tcp = (kind & OVER_TCP) != 0};
    const char *from = client.is_local ? "127.0.0.1:1" : (kind & PRIVATE) != 0 ? "172.17.0.2:1" : "198.51.100.7:1";
    assert_true(selkie_inet_parse(&client.from, from));
    assert_true(selkie_inet_parse(&client.at, client.is_local ? "127.0.0.1:8600" : "10.0.0.99:8600"));
    size_t size = dig_ask(question, name, type, udp_size);
    dns_answer(&responder, &client, question, size, &reply);
    assert_true(dig_read(text, reply.bytes, reply.size));
    assert_in_range(reply.size, 12, client.uses_tcp ? 65535 : kind != 0 ? 8192 : 4 * size);
    return text;
}

const char *ask(const char *name, unsigned type) {
    return ask_as(LOCAL, name, type, 8192);
}

size_t count(const char *what) {
    size_t found = 0;
    for (const char *at = text; (at = strstr(at, what)) != NULL; at++) {
        found++;
    }
    return found;
}
