#include "uv/interfaces.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "uv/address.h"

/* ---- Interfaces ---- */

/* Returns true for a bridge that only connects this machine's containers or virtual machines. */
static bool is_local_bridge(const char *interface) {
    static const char *const prefixes[] = {"docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncmp(interface, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

bool interfaces_is_last_resort(const struct local_address *local) {
    return address_is_self_assigned(&local->address) || is_local_bridge(local->interface);
}

/* Rates an interface address. Higher is better, and 0 means that other members cannot reach it. */
static unsigned rate(const struct local_address *local) {
    unsigned rating = address_rating(&local->address);
    return rating == 0 || interfaces_is_last_resort(local) ? rating : rating + 10;
}

static bool convert(const uv_interface_address_t *from, struct local_address *local) {
    const struct sockaddr *socket = (const struct sockaddr *)&from->address;
    snprintf(local->interface, sizeof local->interface, "%s", from->name);
    if (from->is_internal || !selkie_inet_from_sockaddr(&local->address, socket, sizeof from->address)) {
        return false;
    }
    selkie_inet_set_port(&local->address, 1); /* a valid address needs a port */
    return rate(local) > 0;
}

/* Finds the best-rated interface address that equals `ip`, or the best of all if `ip` is NULL. */
static bool search(const uint8_t *ip, int family, struct local_address *best) {
    uv_interface_address_t *all;
    struct local_address local;
    unsigned rating = 0;
    int count;
    if (uv_interface_addresses(&all, &count) != 0) {
        return false;
    }
    for (int i = 0; i < count; i++) {
        bool usable = convert(&all[i], &local) && (family != AF_INET || selkie_inet_is_v4(&local.address)) &&
                      (ip == NULL || memcmp(ip, local.address.ip, sizeof local.address.ip) == 0);
        if (usable && rate(&local) > rating) {
            rating = rate(&local);
            *best = local;
        }
    }
    uv_free_interface_addresses(all, count);
    return rating > 0;
}

bool interfaces_find(const struct selkie_inet *address, struct local_address *local) {
    return search(address->ip, AF_UNSPEC, local);
}

bool interfaces_best(int family, struct local_address *local) {
    return search(NULL, family, local);
}

/* ---- Routes ---- */

/* Temporary IPv6 addresses change daily, so prefer a stable source address (RFC 5014). */
static void prefer_stable_address(int socket) {
#ifdef IPV6_ADDR_PREFERENCES
    static const int public_source = 2; /* IPV6_PREFER_SRC_PUBLIC, which glibc does not have */
    (void)setsockopt(socket, IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &public_source, sizeof public_source);
#else
    (void)socket;
#endif
}

/* Connecting a UDP socket selects a route without sending anything. */
static bool find_source(int socket, const struct selkie_inet *to, struct selkie_inet *source) {
    struct sockaddr_storage address;
    socklen_t size = selkie_inet_to_sockaddr(to, AF_UNSPEC, &address);
    prefer_stable_address(socket);
    if (size == 0 || connect(socket, (const struct sockaddr *)&address, size) != 0) {
        return false;
    }
    size = sizeof address;
    return getsockname(socket, (struct sockaddr *)&address, &size) == 0 &&
           selkie_inet_from_sockaddr(source, (const struct sockaddr *)&address, size);
}

bool interfaces_source(const struct selkie_inet *to, struct selkie_inet *source) {
    int opened = socket(selkie_inet_is_v4(to) ? AF_INET : AF_INET6, SOCK_DGRAM, 0);
    if (opened < 0) {
        return false;
    }
    (void)fcntl(opened, F_SETFD, FD_CLOEXEC); /* macOS has no SOCK_CLOEXEC */
    bool found = find_source(opened, to, source);
    close(opened);
    return found;
}
