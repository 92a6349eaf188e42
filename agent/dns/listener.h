/* An address at which DNS questions are taken, over UDP and TCP. */
#ifndef SELKIE_AGENT_DNS_LISTENER_H
#define SELKIE_AGENT_DNS_LISTENER_H

#include "agent/dns/tcp.h"
#include "agent/dns/udp.h"
#include "agent/http/acceptor.h"
#include "cli/error.h"

struct dns_listener {
    struct dns_listener *next; /* of the caller */
    struct selkie_inet wanted; /* the address of the settings */
    struct selkie_inet bound;  /* the same, with the port that the system chose for port 0 */
    /* The rest is its own. */
    struct dns_udp udp;
    struct acceptor clients;
    uv_timer_t end;
};

/* Take questions at an address, whose text is as for --bind. `tcp` serves the clients over TCP, and its function answers
 * those over UDP, too. Returns NULL if that is not possible. */
struct dns_listener *dns_listener_open(struct dns_tcp *tcp, const char *address, struct error *error);

/* Take no more questions, and free the listener. Clients that are connected stay. */
void dns_listener_close(struct dns_listener *listener);

#endif
