/* The network of network.h with the limits of real machines: links with a rate and a drop-tail queue, timers that count
 * milliseconds, and sockets with Linux's default receive buffer. Members send each other streams of messages. */
#ifndef LINE_H
#define LINE_H

#include "network.h"

struct line_options {
    unsigned members;
    uint64_t seed;
    uint64_t rtt_us;
    double mbit;          /* the rate of each member's link */
    unsigned queue_bytes; /* of that link. A full queue also drops small datagrams, like a queue that counts packets */
    double loss;          /* the share of datagrams that are lost at random, in each direction */
    uint64_t read_us;     /* members read their sockets only this often; 0: at once */
    bool limits_incoming; /* the links limit what members receive, and not what they send */
    bool is_policed;      /* the queue is a token bucket: it drops the same datagrams, but delays none */
    bool is_plaintext;    /* faster to simulate */
};

/* What happened in line_stream. */
struct line_result {
    double mb_per_s;           /* payload that all receivers got together */
    double tcp_mb_per_s;       /* payload of the TCP flow */
    uint64_t offered, dropped; /* datagrams at the busiest link */
    uint64_t overflowed;       /* datagrams that did not fit into a socket's buffer */
    uint64_t datagrams;        /* of all members */
    uint64_t retransmits;      /* segments */
    unsigned suspicions;       /* of members that run, counted at each member that reports one */
    unsigned failures;         /* likewise */
    uint64_t detection_us;     /* from line_crash until all members had reported the failure; 0: they have not */
};

/* Who sends to whom. */
struct line_load {
    unsigned senders; /* members 1 to `senders` */
    bool is_for_all;  /* otherwise they send to member 0 */
    size_t size;      /* of a message */
};

extern struct network line_network;

/* Forms a cluster, and then applies the limits. */
void line_init(const struct line_options *options);
void line_free(void);

/* Changes the RTT, the rate, the queue or the loss. */
void line_change(const struct line_options *options);

/* Starts a model of a TCP flow with CUBIC, which shares the link of member 1 and always has data to send. */
void line_start_tcp(void);

/* Stops the last member. */
void line_crash(void);

/* Lets the senders send as much as they can for this time. */
struct line_result line_stream(const struct line_load *load, uint64_t duration_us);

/* Starts a cluster with an RTT of 1 to 2 ms, and then one more member. As soon as they learn of each other, either the
 * newcomer sends 100 messages to each member or each member to the newcomer. Returns the longest time that such a batch
 * took to arrive. */
uint64_t line_first_messages(unsigned members, uint64_t seed, bool newcomer_sends);

#endif
