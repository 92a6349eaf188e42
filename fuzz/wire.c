#include "fuzz/wire.h"

#include <string.h>

#include "fuzz/input.h"
#include "node/transport/envelope.h"

static void keep_datagram(struct host *host, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct wire *wire = (struct wire *)host->target;
    struct datagram *datagram = &wire->sent[wire->count++ % WIRE_DATAGRAMS];
    datagram->from = host_address(1 + (unsigned)(host - wire->hosts));
    datagram->to = *to;
    datagram->size = size;
    memcpy(datagram->bytes, bytes, size);
}

struct datagram *wire_take(struct wire *wire) {
    if (wire->count - wire->next > WIRE_DATAGRAMS) {
        wire->next = wire->count - WIRE_DATAGRAMS;
    }
    return wire->next < wire->count ? &wire->sent[wire->next++ % WIRE_DATAGRAMS] : NULL;
}

void wire_deliver(struct wire *wire, const struct datagram *datagram) {
    const struct datagram copy = *datagram; /* what the node sends may take its place */
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        struct selkie_inet address = host_address(1 + i);
        if (selkie_inet_same_address(&address, &copy.to)) {
            selkie_node_receive(wire->hosts[i].node, &copy.from, copy.bytes, copy.size);
        }
    }
}

void wire_wait(struct wire *wire, uint64_t time_us) {
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        wire->hosts[i].now += time_us;
    }
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        selkie_node_wake(wire->hosts[i].node);
    }
}

/* How long neither of them has anything to do, in microseconds. */
static uint64_t idle_time(const struct wire *wire, uint64_t most) {
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        int wait_ms = selkie_node_wait_ms(wire->hosts[i].node);
        uint64_t wait = SELKIE_MS(wait_ms > 0 ? (unsigned)wait_ms : 1u);
        most = wait_ms >= 0 && wait < most ? wait : most;
    }
    return most;
}

void wire_run(struct wire *wire, uint64_t time_us) {
    while (time_us > 0) {
        for (const struct datagram *datagram; (datagram = wire_take(wire)) != NULL;) {
            wire_deliver(wire, datagram);
        }
        uint64_t step = idle_time(wire, time_us);
        wire_wait(wire, step);
        time_us -= step;
    }
}

struct selkie_inet wire_identity(unsigned last_byte) {
    struct selkie_inet identity = host_address(last_byte);
    selkie_inet_set_generation(&identity, 1000000);
    return identity;
}

void wire_inject(struct wire *wire, unsigned to, const unsigned char *payload, size_t size) {
    struct datagram datagram = {.from = host_address(WIRE_MALICIOUS), .to = host_address(to)};
    size_t prefix = selkie_cluster_prefix("selkie", datagram.bytes);
    memcpy(datagram.bytes + prefix, payload, size);
    datagram.size = prefix + size;
    wire_deliver(wire, &datagram);
}

void wire_announce(struct wire *wire, unsigned to) {
    static const unsigned char identity[] = {10, 0, 0, 0, 0x1f, 0x0a, 0, 0, 0, 0x0f, 0x42, 0x40};
    unsigned char packet[28] = {SELKIE_ANNOUNCE};
    memcpy(packet + 2, identity, sizeof identity);
    memcpy(packet + 16, identity, sizeof identity);
    packet[5] = WIRE_MALICIOUS;
    packet[19] = (unsigned char)to;
    wire_inject(wire, to, packet, sizeof packet);
    const struct selkie_inet malicious = wire_identity(WIRE_MALICIOUS);
    struct selkie_node_member member;
    FUZZ_MUST(selkie_node_find(wire->hosts[to - 1].node, &malicious, &member));
}

void wire_begin(struct wire *wire, const struct selkie_node_options *options) {
    wire_begin_unlike(wire, options, options);
}

void wire_begin_unlike(struct wire *wire, const struct selkie_node_options *first,
                       const struct selkie_node_options *second) {
    wire->count = wire->next = 0;
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        struct selkie_node_options own = i == 0 ? *first : *second;
        struct host *host = &wire->hosts[i];
        host->target = wire;
        host->sent = keep_datagram;
        host->now = SELKIE_S(1000);
        host->random = i + 1;
        own.address = wire_identity(1 + i);
        host_start(host, &own);
        FUZZ_MUST(selkie_node_join(host->node, "10.0.0.1") == 0);
    }
    wire_run(wire, SELKIE_S(2));
}

void wire_end(struct wire *wire) {
    for (unsigned i = 0; i < WIRE_NODES; i++) {
        host_look(&wire->hosts[i]);
        host_end(&wire->hosts[i]);
    }
}
