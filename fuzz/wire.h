/* Two nodes, 10.0.0.1 and 10.0.0.2, and the datagrams between them, which the target can touch on their way. */
#ifndef SELKIE_FUZZ_WIRE_H
#define SELKIE_FUZZ_WIRE_H

#include "fuzz/host.h"

enum { WIRE_NODES = 2, WIRE_DATAGRAMS = 128, WIRE_ROOM = 1500 };
enum { WIRE_MALICIOUS = 3 }; /* the last byte of the address of a member that the target plays */

struct datagram {
    struct selkie_inet from, to;
    unsigned char bytes[WIRE_ROOM];
    size_t size;
};

struct wire {
    struct host hosts[WIRE_NODES];
    struct datagram sent[WIRE_DATAGRAMS]; /* the latest: number n is at n % WIRE_DATAGRAMS */
    unsigned count;                       /* that were sent */
    unsigned next;                        /* the number of the next one to deliver */
};

/* Make both nodes and let them join. The options are for both, but for the address. */
void wire_begin(struct wire *wire, const struct selkie_node_options *options);
void wire_begin_unlike(struct wire *wire, const struct selkie_node_options *first,
                       const struct selkie_node_options *second);
void wire_end(struct wire *wire);

/* The next datagram on its way; NULL: there is none. If nobody takes them, the oldest ones get lost. */
struct datagram *wire_take(struct wire *wire);

/* Hand it to the node that it is for, if there is one. */
void wire_deliver(struct wire *wire, const struct datagram *datagram);

/* Let time pass, and wake both nodes. Nothing is delivered. */
void wire_wait(struct wire *wire, uint64_t time_us);

/* Let time pass while everything arrives. */
void wire_run(struct wire *wire, uint64_t time_us);

/* Returns the identity of a node or of the malicious member, by the last byte of its address. */
struct selkie_inet wire_identity(unsigned last_byte);

/* Delivers a plaintext payload from the malicious member to the node with this last byte. */
void wire_inject(struct wire *wire, unsigned to, const unsigned char *payload, size_t size);

/* Makes the malicious member known to a node, which would otherwise drop all that it sends. */
void wire_announce(struct wire *wire, unsigned to);

#endif
