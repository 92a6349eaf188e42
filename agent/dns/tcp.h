/* DNS over TCP: each message has a length prefix. A client can pipeline its queries. */
#ifndef SELKIE_AGENT_DNS_TCP_H
#define SELKIE_AGENT_DNS_TCP_H

#include "agent/dns/answer.h"
#include "base/list.h"

#include <uv.h>

struct dns_tcp {
    dns_asked *asked;
    void (*on_error)(void *context, int error); /* a connection cannot be accepted: see http/acceptor.h */
    void *context;
    uv_loop_t *loop;
    uint64_t dropped;        /* clients that were disconnected at the connection limit */
    struct list connections; /* private; the most recently active comes first */
};

/* Serves the queries of a client, and takes ownership of its socket. */
void dns_tcp_serve(struct dns_tcp *tcp, int socket);

/* Disconnects all clients. */
void dns_tcp_stop(struct dns_tcp *tcp);

#endif
