/* Questions and answers over TCP, each behind its size. A client can send several questions without waiting. */
#ifndef SELKIE_AGENT_DNS_TCP_H
#define SELKIE_AGENT_DNS_TCP_H

#include "agent/dns/answer.h"

#include <uv.h>

struct dns_connection;

struct dns_tcp {
    dns_asked *asked;
    void (*complain)(void *context, int error); /* a client has to wait: see http/acceptor.h */
    void *context;
    uv_loop_t *loop;
    uint64_t dropped;                   /* clients that were disconnected because there were too many */
    struct dns_connection *connections; /* its own; the one that asked last comes first */
};

/* Answer the questions of a client, whose socket this takes over. */
void dns_tcp_serve(struct dns_tcp *tcp, int socket);

/* Disconnect all clients. */
void dns_tcp_stop(struct dns_tcp *tcp);

#endif
