/* Opens a UDP socket for members with the identity selkie_inet, sends and receives. */
#define _GNU_SOURCE /* for the platform layer */

#include "selkie/inet.h"

#include "platform/sockets.h"
#include "platform/tuning.h"

/* Binds the socket. If the system chose the port, it is written to *at. */
static bool bind_to(int fd, struct selkie_inet *at) {
    struct sockaddr_storage address;
    struct selkie_inet chosen;
    socklen_t size = selkie_inet_to_sockaddr(at, AF_UNSPEC, &address);
    if (!socket_bind(fd, &address, size) || !socket_get_address(fd, &address, &size) ||
        !selkie_inet_from_sockaddr(&chosen, (struct sockaddr *)&address, size)) {
        return false;
    }
    selkie_inet_set_port(at, selkie_inet_port(&chosen));
    return true;
}

int selkie_inet_open(struct selkie_inet *at) {
    int family = selkie_inet_is_v4(at) ? AF_INET : AF_INET6;
    int fd = socket_open(family);
    if (fd < 0) {
        return -1;
    }
    if ((family == AF_INET6 && !socket_set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, 0)) || !bind_to(fd, at)) {
        socket_close(fd);
        return -1;
    }
    return fd;
}

/* With selkie_inet_enable_icmp_errors a call can fail because an earlier packet was refused. That clears the error, so the
 * call is worth another try. */
static bool may_be_about_another_packet(unsigned tries) {
    enum { TRIES = 3 }; /* while they are made, more packets can be refused */
    return tries < TRIES && errno != EAGAIN && errno != EWOULDBLOCK;
}

bool selkie_inet_send(int socket, const struct selkie_inet *to, const void *bytes, size_t size) {
    struct sockaddr_storage address;
    socklen_t address_size;
    if (!socket_get_address(socket, &address, &address_size)) {
        return false;
    }
    address_size = selkie_inet_to_sockaddr(to, address.ss_family, &address);
    if (address_size == 0) {
        errno = EAFNOSUPPORT;
        return false;
    }
    for (unsigned tries = 1;; tries++) {
        bool sent = socket_send(socket, bytes, size, &address, address_size);
        if (sent || !may_be_about_another_packet(tries)) {
            return sent;
        }
    }
}

size_t selkie_inet_receive(int socket, void *bytes, size_t size, struct selkie_inet *from) {
    struct sockaddr_storage address;
    socklen_t address_size;
    struct selkie_inet source;
    ptrdiff_t received;
    unsigned tries = 0;
    do {
        received = socket_receive(socket, bytes, size, &address, &address_size);
    } while (received < 0 && may_be_about_another_packet(++tries));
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
