/* UDP sockets for members whose identity is a struct selkie_inet. */
#define _GNU_SOURCE /* for the platform layer */

#include "selkie/inet.h"

#include "platform/sockets.h"
#include "platform/tuning.h"

/* Binds the socket, and writes the bound port to *at, because the system chooses it if it was 0. */
static bool bind_and_get_port(int fd, struct selkie_inet *at) {
    struct sockaddr_storage address;
    struct selkie_inet bound;
    socklen_t size = selkie_inet_to_sockaddr(at, AF_UNSPEC, &address);
    if (!socket_bind(fd, &address, size) || !socket_get_address(fd, &address, &size) ||
        !selkie_inet_from_sockaddr(&bound, (struct sockaddr *)&address, size)) {
        return false;
    }
    selkie_inet_set_port(at, selkie_inet_port(&bound));
    return true;
}

/* Opens a UDP socket and binds it to *at. If the port is 0, *at receives the port that the system chose. Returns the
 * socket, or -1. */
int selkie_inet_open(struct selkie_inet *at) {
    int family = selkie_inet_is_v4(at) ? AF_INET : AF_INET6;
    int fd = socket_open(family);
    if (fd < 0) {
        return -1;
    }
    /* Make an IPv6 socket dual-stack, because the default differs between systems. */
    const bool is_configured = family != AF_INET6 || socket_set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0);
    if (!is_configured || !bind_and_get_port(fd, at)) {
        socket_close(fd);
        return -1;
    }
    return fd;
}

/* Returns true if a send or receive that has just failed should be retried. After selkie_inet_enable_icmp_errors, a
 * call can fail with the ICMP error of an earlier packet. That failure clears the error, so the next call usually
 * succeeds. */
static bool should_retry_socket_call(unsigned attempts) {
    enum { ATTEMPTS_MAX = 3 }; /* more than two, because another ICMP error can arrive between two attempts */
    return attempts < ATTEMPTS_MAX && errno != EAGAIN && errno != EWOULDBLOCK;
}

/* Sends one datagram, and returns false with errno set if that fails. A send can fail with the ICMP error of an earlier
 * packet, so it is retried a few times. */
bool selkie_inet_send(int socket, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct sockaddr_storage address;
    socklen_t address_size;
    /* The form of the destination depends on the socket's family, so look that up first. */
    if (!socket_get_address(socket, &address, &address_size)) {
        return false;
    }
    address_size = selkie_inet_to_sockaddr(to, address.ss_family, &address);
    if (address_size == 0) {
        errno = EAFNOSUPPORT;
        return false;
    }
    for (unsigned attempts = 1;; attempts++) {
        bool sent = socket_send(socket, bytes, size, &address, address_size);
        if (sent || !should_retry_socket_call(attempts)) {
            return sent;
        }
    }
}

/* Receives one datagram, and writes its sender to *from unless that is NULL. Returns its size, or 0 if there is none or
 * on an error. A receive can fail with the ICMP error of an earlier packet, so it is retried a few times. */
size_t selkie_inet_receive(int socket, void *bytes, size_t size, struct selkie_inet *from) {
    struct sockaddr_storage address;
    socklen_t address_size;
    struct selkie_inet source;
    ptrdiff_t received;
    unsigned attempts = 0;
    do {
        received = socket_receive(socket, bytes, size, &address, &address_size);
    } while (received < 0 && should_retry_socket_call(++attempts));
    if (received < 0) {
        return 0;
    }
    if (from != NULL && selkie_inet_from_sockaddr(&source, (struct sockaddr *)&address, address_size)) {
        *from = source;
    }
    return (size_t)received;
}

bool selkie_inet_enable_icmp_errors(int socket) {
    return socket_enable_refusals(socket);
}

bool selkie_inet_next_icmp_error(int socket, struct selkie_inet *by) {
    return socket_next_refusal(socket, by);
}
