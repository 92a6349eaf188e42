/* platform/sockets.h on Windows. */
#ifndef SELKIE_PLATFORM_WINDOWS_SOCKETS_H
#define SELKIE_PLATFORM_WINDOWS_SOCKETS_H

#include <limits.h>
#include <mswsock.h>
#include <ws2tcpip.h>

static inline bool winsock_succeeded(int result) {
    if (result < 0) {
        errno = windows_errno();
    }
    return result >= 0;
}

/* Winsock counts its users, and stays loaded until the process ends. */
static inline void winsock_start(void) {
    WSADATA unused;
    (void)WSAStartup(MAKEWORD(2, 2), &unused);
}

static inline void socket_close(int socket) {
    closesocket((SOCKET)socket);
}

static inline int socket_open(int family) {
    u_long on = 1, off = 0;
    DWORD size;
    winsock_start();
    const SOCKET opened = WSASocketW(family, SOCK_DGRAM, 0, NULL, 0, WSA_FLAG_OVERLAPPED | WSA_FLAG_NO_HANDLE_INHERIT);
    if (!winsock_succeeded(opened != INVALID_SOCKET ? 0 : -1)) {
        return -1;
    }
    if (!winsock_succeeded(ioctlsocket(opened, (long)FIONBIO, &on))) {
        closesocket(opened);
        return -1;
    }
    /* Otherwise each datagram to a closed port would fail a later receive. */
    (void)WSAIoctl(opened, SIO_UDP_CONNRESET, &off, sizeof off, NULL, 0, &size, NULL, NULL);
    return (int)opened;
}

static inline bool socket_set_option(int socket, int level, int name, int value) {
    return winsock_succeeded(setsockopt((SOCKET)socket, level, name, (const char *)&value, sizeof value));
}

static inline bool socket_get_option(int socket, int level, int name, int *value) {
    int size = sizeof *value;
    return winsock_succeeded(getsockopt((SOCKET)socket, level, name, (char *)value, &size));
}

static inline bool socket_bind(int socket, const struct sockaddr_storage *address, socklen_t size) {
    return winsock_succeeded(bind((SOCKET)socket, (const struct sockaddr *)address, size));
}

static inline bool socket_connect(int socket, const struct sockaddr_storage *address, socklen_t size) {
    return winsock_succeeded(connect((SOCKET)socket, (const struct sockaddr *)address, size));
}

static inline bool socket_get_address(int socket, struct sockaddr_storage *address, socklen_t *size) {
    *size = sizeof *address;
    return winsock_succeeded(getsockname((SOCKET)socket, (struct sockaddr *)address, size));
}

static inline bool socket_send(int socket, const void *bytes, size_t size, const struct sockaddr_storage *to,
                               socklen_t to_size) {
    const int length = size < INT_MAX ? (int)size : INT_MAX;
    return winsock_succeeded(sendto((SOCKET)socket, bytes, length, 0, (const struct sockaddr *)to, to_size));
}

static inline ptrdiff_t socket_receive(int socket, void *bytes, size_t size, struct sockaddr_storage *from,
                                       socklen_t *from_size) {
    const int capacity = size < INT_MAX ? (int)size : INT_MAX;
    *from_size = sizeof *from;
    const int received = recvfrom((SOCKET)socket, bytes, capacity, 0, (struct sockaddr *)from, from_size);
    if (winsock_succeeded(received)) {
        return received;
    }
    return errno == EMSGSIZE ? capacity : -1;
}

#endif
