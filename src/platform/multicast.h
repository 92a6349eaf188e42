/* What discovery on the local network needs of UDP sockets. Functions that fail set errno. */
#ifndef SELKIE_PLATFORM_MULTICAST_H
#define SELKIE_PLATFORM_MULTICAST_H

#include "platform/sockets.h"

/* Lets several sockets bind one port, and each receive every broadcast. */
static inline bool socket_share_port(int socket);

/* Takes the name as libuv reports it. Returns 0 if there is no such interface. */
static inline unsigned interface_index(const char *name);

/* Sends from this source address, on the interface in the scope of `to`. */
static inline bool socket_send_from(int socket, const void *bytes, size_t size, const struct in6_addr *source,
                                    const struct sockaddr_in6 *to);

#ifdef _WIN32
#include "platform/windows/multicast.h"
#else
#include "platform/posix/multicast.h"
#endif

#endif
