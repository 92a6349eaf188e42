/* DNS over UDP. */
#ifndef SELKIE_AGENT_DNS_UDP_H
#define SELKIE_AGENT_DNS_UDP_H

#include "agent/dns/answer.h"
#include "base/list.h"

#include <uv.h>

struct dns_udp {
    dns_asked *asked;
    void *context;
    uv_poll_t poll; /* private, like the following fields */
    int socket;
    struct selkie_inet at;
    struct list held; /* queries that wait for their answer */
    size_t held_count;
    uv_timer_t retry;
};

/* Serves queries on this address, whose port must not be 0. Returns 0 or a libuv error. */
int dns_udp_start(struct dns_udp *udp, uv_loop_t *loop, const struct selkie_inet *at);

void dns_udp_stop(struct dns_udp *udp);

#endif
