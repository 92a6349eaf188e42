/* What the agent needs of sockets, and each system offers in its own way. */
#ifndef SELKIE_CLI_PLATFORM_SOCKETS_H
#define SELKIE_CLI_PLATFORM_SOCKETS_H

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <sys/types.h>

/* The directory of the sockets of system services. */
#ifdef __linux__
#define PLATFORM_RUN_DIRECTORY "/run"
#else
#define PLATFORM_RUN_DIRECTORY "/var/run"
#endif

/* Returns true if this errno of `socket` means that the system lacks the address family, such as IPv6. A FreeBSD jail
 * reports that as EPROTONOSUPPORT. */
static inline bool socket_lacks_family(int error) {
    return error == EAFNOSUPPORT || error == EPROTONOSUPPORT;
}

/* Gets the user at the other end of a Unix socket. */
bool socket_peer_uid(int socket, uid_t *uid);

/* The kernel buffers megabytes for a TCP client that has stalled or vanished, which hides that from the sender. Linux
 * reports them with TIOCOUTQ. Elsewhere, and under gVisor, this keeps the buffer small, so that the sender's writes
 * stall. TCP_USER_TIMEOUT is no alternative: it also resets steady readers whose window opens in small steps. */
void socket_expose_stalls(int socket);

/* Makes recvmsg report the IPv4 address that a datagram was sent to. */
void socket_enable_destination_v4(int socket);

/* Returns false if this control message is not that report. Otherwise it can then be passed to sendmsg, to send from
 * that address on whichever interface has the route. */
bool socket_read_destination_v4(struct cmsghdr *control, struct in_addr *destination);

#endif
