/* Listening TCP sockets. */
#ifndef SELKIE_AGENT_HTTP_TCP_SOCKET_H
#define SELKIE_AGENT_HTTP_TCP_SOCKET_H

#include "cli/error.h"
#include "selkie/inet.h"

/* Listens on an address, written as for --bind; `port` is the default port. Returns the socket and its bound address,
 * or -1. */
int tcp_socket_open(const char *text, unsigned port, struct selkie_inet *bound, struct error *error);

/* Returns advice to append to the message of a bind error, or "" if the error explains itself. */
const char *tcp_socket_advice(int number);

/* Returns true if a socket at `outer` also gets the connections to `inner`. Port 0 covers nothing. */
bool tcp_socket_covers(const struct selkie_inet *outer, const struct selkie_inet *inner);

#endif
