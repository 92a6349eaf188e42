/* Listens for DNS queries on one address, over UDP and TCP. */
#ifndef SELKIE_AGENT_DNS_LISTENER_H
#define SELKIE_AGENT_DNS_LISTENER_H

#include "agent/dns/tcp.h"
#include "agent/dns/udp.h"
#include "agent/http/acceptor.h"
#include "cli/error.h"

struct dns_listener {
    struct dns_listener *next; /* for the caller's list */
    struct selkie_inet wanted; /* the configured address */
    struct selkie_inet bound;  /* the same, with the port that the system chose for port 0 */
    /* The remaining fields are private. */
    struct dns_udp udp;
    struct acceptor clients;
    uv_timer_t end;
};

/* Listens on an address, written as for --bind. `tcp` serves the TCP clients, and its callback also answers UDP
 * queries. Returns NULL on error. */
struct dns_listener *dns_listener_open(struct dns_tcp *tcp, const char *address, struct error *error);

/* Stops listening, and frees the listener. Established TCP connections stay open. */
void dns_listener_close(struct dns_listener *listener);

#endif
