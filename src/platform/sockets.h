/* UDP sockets. Functions that fail set errno. A socket is an int on Windows too: its handles have 32 significant bits. */
#ifndef SELKIE_PLATFORM_SOCKETS_H
#define SELKIE_PLATFORM_SOCKETS_H

#include <stdbool.h>
#include <stddef.h>

#include "platform/errors.h"
#include "selkie/inet.h"

/* Returns a socket that does not block and that child processes do not inherit, or -1. EAFNOSUPPORT: the system lacks
 * the family. */
static inline int socket_open(int family);

/* Leaves errno as it is. */
static inline void socket_close(int socket);

static inline bool socket_set_option(int socket, int level, int name, int value);
static inline bool socket_get_option(int socket, int level, int name, int *value);
static inline bool socket_bind(int socket, const struct sockaddr_storage *address, socklen_t size);
static inline bool socket_connect(int socket, const struct sockaddr_storage *address, socklen_t size);
static inline bool socket_get_address(int socket, struct sockaddr_storage *address, socklen_t *size);

static inline bool socket_send(int socket, const void *bytes, size_t size, const struct sockaddr_storage *to,
                               socklen_t to_size);

/* Returns the size of the next datagram, which is truncated to `size`, or -1. EAGAIN: there is none. */
static inline ptrdiff_t socket_receive(int socket, void *bytes, size_t size, struct sockaddr_storage *from,
                                       socklen_t *from_size);

#ifdef _WIN32
#include "platform/windows/sockets.h"
#else
#include "platform/posix/sockets.h"
#endif

#endif
