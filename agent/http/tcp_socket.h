/* Sockets that listen for clients over TCP. */
#ifndef SELKIE_AGENT_HTTP_TCP_SOCKET_H
#define SELKIE_AGENT_HTTP_TCP_SOCKET_H

#include "cli/error.h"
#include "selkie/inet.h"

/* Listen at an address, whose text is as for --bind. `port`: if the text has none. Returns the socket, and where it
 * listens, or -1. */
int tcp_socket_open(const char *text, unsigned port, struct selkie_inet *bound, struct error *error);

/* Returns what to do about an error of bind, a text that can follow that of the error; "" if that is plain. */
const char *tcp_socket_advice(int number);

#endif
