/* platform/sockets.h on POSIX. */
#ifndef SELKIE_PLATFORM_POSIX_SOCKETS_H
#define SELKIE_PLATFORM_POSIX_SOCKETS_H

#include <arpa/inet.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

static inline void socket_close(int socket) {
    const int error = errno;
    close(socket);
    errno = error;
}

/* macOS has no SOCK_CLOEXEC. */
static inline int socket_open(int family) {
    const int opened = socket(family, SOCK_DGRAM, 0);
    if (opened < 0 && errno == EPROTONOSUPPORT) { /* how a FreeBSD jail reports that it lacks the family */
        errno = EAFNOSUPPORT;
    }
    if (opened >= 0 && (fcntl(opened, F_SETFD, FD_CLOEXEC) != 0 || fcntl(opened, F_SETFL, O_NONBLOCK) != 0)) {
        socket_close(opened);
        return -1;
    }
    return opened;
}

static inline bool socket_set_option(int socket, int level, int name, int value) {
    return setsockopt(socket, level, name, &value, sizeof value) == 0;
}

static inline bool socket_get_option(int socket, int level, int name, int *value) {
    socklen_t size = sizeof *value;
    return getsockopt(socket, level, name, value, &size) == 0;
}

static inline bool socket_bind(int socket, const struct sockaddr_storage *address, socklen_t size) {
    return bind(socket, (const struct sockaddr *)address, size) == 0;
}

static inline bool socket_connect(int socket, const struct sockaddr_storage *address, socklen_t size) {
    return connect(socket, (const struct sockaddr *)address, size) == 0;
}

static inline bool socket_get_address(int socket, struct sockaddr_storage *address, socklen_t *size) {
    *size = sizeof *address;
    address->ss_family = AF_UNSPEC; /* the analyser does not see that getsockname writes it */
    return getsockname(socket, (struct sockaddr *)address, size) == 0;
}

static inline bool socket_send(int socket, const void *bytes, size_t size, const struct sockaddr_storage *to,
                               socklen_t to_size) {
    return sendto(socket, bytes, size, 0, (const struct sockaddr *)to, to_size) >= 0;
}

static inline ptrdiff_t socket_receive(int socket, void *bytes, size_t size, struct sockaddr_storage *from,
                                       socklen_t *from_size) {
    *from_size = sizeof *from;
    return recvfrom(socket, bytes, size, 0, (struct sockaddr *)from, from_size);
}

#endif
