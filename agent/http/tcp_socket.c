#include "agent/http/tcp_socket.h"

#include "agent/base/address_text.h"
#include "base/host_port.h"
#include "cli/platform/sockets.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

enum { TEXT_SIZE = 100, CLIENTS_WAITING = 1024 };

/* On error, returns -1 and sets errno. An IPv6 socket on the wildcard address also accepts IPv4. */
static int listen_at(const struct selkie_inet *address) {
    static const int no = 0, yes = 1;
    struct sockaddr_storage at;
    int family = selkie_inet_is_v4(address) ? AF_INET : AF_INET6, file = socket(family, SOCK_STREAM, 0);
    socklen_t size = selkie_inet_to_sockaddr(address, family, &at);
    if (file < 0) {
        return -1;
    }
    (void)setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
    if (family == AF_INET6) {
        (void)setsockopt(file, IPPROTO_IPV6, IPV6_V6ONLY, &no, sizeof no);
    }
    if (fcntl(file, F_SETFD, FD_CLOEXEC) == 0 && fcntl(file, F_SETFL, O_NONBLOCK) == 0 &&
        bind(file, (const struct sockaddr *)&at, size) == 0 && listen(file, CLIENTS_WAITING) == 0) {
        return file;
    }
    int why = errno;
    close(file);
    errno = why;
    return -1;
}

/* Reads the port that the system chose for port 0. */
static bool read_bound(int file, struct selkie_inet *bound) {
    struct sockaddr_storage at;
    socklen_t size = sizeof at;
    return getsockname(file, (struct sockaddr *)&at, &size) == 0 &&
           selkie_inet_from_sockaddr(bound, (const struct sockaddr *)&at, size);
}

/* The IPv6 wildcard includes IPv4. */
bool tcp_socket_covers(const struct selkie_inet *outer, const struct selkie_inet *inner) {
    if (selkie_inet_port(outer) == 0 || selkie_inet_port(outer) != selkie_inet_port(inner)) {
        return false;
    }
    if (selkie_inet_is_unspecified(outer)) {
        return !selkie_inet_is_v4(outer) || selkie_inet_is_v4(inner);
    }
    return memcmp(outer->ip, inner->ip, sizeof outer->ip) == 0;
}

const char *tcp_socket_advice(int number) {
    if (number == EADDRINUSE) {
        return ": does another program use this port?";
    }
    if (number == EACCES) {
        return ": only root, and programs with CAP_NET_BIND_SERVICE, may use ports below 1024";
    }
    return number == EADDRNOTAVAIL ? ": this machine has no such address" : "";
}

int tcp_socket_open(const char *text, unsigned port, struct selkie_inet *bound, struct error *error) {
    if (!address_text_read(text, port, bound, error)) {
        return -1;
    }
    const bool is_only_port = host_port_split(text).host_length == 0;
    int file = listen_at(bound);
    if (file < 0 && socket_lacks_family(errno) && is_only_port) { /* all addresses, without IPv6 */
        char ipv4[TEXT_SIZE];
        snprintf(ipv4, sizeof ipv4, "0.0.0.0%s", text);
        (void)address_text_read(ipv4, port, bound, error);
        file = listen_at(bound);
    }
    if (file < 0 || !read_bound(file, bound)) {
        error_set(error, "%s%s", strerror(errno), tcp_socket_advice(errno));
        return -1;
    }
    return file;
}
