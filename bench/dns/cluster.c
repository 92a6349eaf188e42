#include "cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "selkie/deprecated_node.h"

enum { DATAGRAM_SIZE = 1500, WAITING_MOST = 64, STEPS = 1000, STEP_US = 10000 };

struct datagram {
    struct selkie_inet from;
    size_t size;
    unsigned char bytes[DATAGRAM_SIZE];
};

/* A node, with what other nodes sent it. */
struct side {
    selkie_node *node;
    struct selkie_inet address;
    struct side *other; /* the only one that it reaches */
    uint64_t now;
    struct datagram waiting[WAITING_MOST];
    size_t count;
};

void demand(bool holds, const char *what) {
    if (!holds) {
        fprintf(stderr, "bench_dns: %s\n", what);
        exit(1);
    }
}

/* ---- The host ---- */

static uint64_t now(void *ctx) {
    return ((const struct side *)ctx)->now;
}

static int send_datagram(void *ctx, const struct selkie_inet *to, const void *bytes, size_t size) {
    const struct side *side = ctx;
    struct side *other = side->other;
    if (selkie_inet_same_address(to, &other->address) && other->count < WAITING_MOST && size <= DATAGRAM_SIZE) {
        struct datagram *datagram = &other->waiting[other->count++];
        datagram->from = side->address;
        datagram->size = size;
        memcpy(datagram->bytes, bytes, size);
    }
    return 0;
}

static void start(struct side *side, unsigned number, uint32_t max_members) {
    struct selkie_host host = {.struct_size = sizeof host, .ctx = side, .now = now, .send = send_datagram};
    struct selkie_node_options options = {.struct_size = sizeof options, .host = &host, .trusted_network = true};
    char text[40], name[20];
    snprintf(text, sizeof text, "10.%u.%u.%u:7946", number >> 16, number >> 8 & 255, number & 255);
    snprintf(name, sizeof name, "web-%u", number);
    options.name = name;
    options.max_members = max_members;
    options.failed_after_us = SELKIE_NODE_FAILED_AFTER_MAX;
    demand(selkie_inet_parse(&options.address, text), text);
    selkie_inet_set_generation(&options.address, 1);
    side->address = options.address;
    demand(selkie_node_new(&side->node, &options) == 0, "a node");
    demand(selkie_node_set_service(side->node, "web", 8080, true) == 0, "a service");
}

/* ---- Joining ---- */

static void proceed(struct side *side) {
    side->now += STEP_US;
    for (size_t i = 0; i < side->count; i++) {
        const struct datagram *datagram = &side->waiting[i];
        selkie_node_receive(side->node, &datagram->from, datagram->bytes, datagram->size);
    }
    side->count = 0;
    selkie_node_wake(side->node);
}

static bool knows_service(const struct side *one, const struct side *other) {
    struct selkie_node_member member;
    struct selkie_node_service service;
    struct selkie_cursor cursor = {0};
    return selkie_node_find(one->node, &other->address, &member) &&
           selkie_node_next_service(&member, &cursor, &service);
}

/* The newcomer remembers no other member, so it tells this one its service. It stops when the first node knows its service. */
static void join(struct side *first, struct side *newcomer) {
    char seed[SELKIE_INET_TEXT_SIZE];
    demand(selkie_node_join(newcomer->node, selkie_inet_format(&first->address, seed)) == 0, "a seed");
    for (unsigned i = 0; i < STEPS && !knows_service(first, newcomer); i++) {
        proceed(newcomer);
        proceed(first);
    }
    demand(knows_service(first, newcomer), "a member joins");
    selkie_node_free(newcomer->node);
    first->count = newcomer->count = 0;
}

selkie_node *cluster_form(unsigned count) {
    static struct side first, newcomer;
    first = (struct side){.other = &newcomer, .now = SELKIE_S(1000)};
    start(&first, 1, count);
    for (unsigned i = 2; i <= count; i++) {
        newcomer = (struct side){.other = &first, .now = first.now};
        start(&newcomer, i, 1);
        join(&first, &newcomer);
    }
    return first.node;
}
