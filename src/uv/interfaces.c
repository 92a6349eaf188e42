#define _GNU_SOURCE /* for the platform layer */

#include "uv/interfaces.h"

#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "platform/tuning.h"
#include "uv/address.h"

/* ---- Interfaces ---- */

/* Returns true for a bridge that only connects this machine's containers or virtual machines. */
static bool is_local_bridge(const char *name) {
    static const char *const prefixes[] = {"docker", "br-", "podman", "cni", "virbr", "lxcbr", "lxdbr", "incusbr"};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++) {
        if (strncmp(name, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

bool interfaces_is_last_resort(const struct local_address *local) {
    return address_is_self_assigned(&local->address) || is_local_bridge(local->interface_name);
}

/* Rates an interface address. Higher is better, and 0 means that other members cannot reach it. */
static unsigned rate(const struct local_address *local) {
    unsigned rating = address_rating(&local->address);
    return rating == 0 || interfaces_is_last_resort(local) ? rating : rating + 10;
}

static bool convert(const uv_interface_address_t *from, struct local_address *local) {
    const struct sockaddr *socket = (const struct sockaddr *)&from->address;
    snprintf(local->interface_name, sizeof local->interface_name, "%s", from->name);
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
        if (!convert(&all[i], &local)) {
            continue;
        }
        const bool has_family = family != AF_INET || selkie_inet_is_v4(&local.address);
        const bool has_ip = ip == NULL || memcmp(ip, local.address.ip, sizeof local.address.ip) == 0;
        if (has_family && has_ip && rate(&local) > rating) {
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

/* Connecting a UDP socket selects a route without sending anything. */
static bool find_source(int socket, const struct selkie_inet *to, struct selkie_inet *source) {
    struct sockaddr_storage address;
    socklen_t size = selkie_inet_to_sockaddr(to, AF_UNSPEC, &address);
    socket_prefer_stable_source(socket); /* temporary IPv6 addresses change daily */
    if (size == 0 || !socket_connect(socket, &address, size)) {
        return false;
    }
    return socket_get_address(socket, &address, &size) &&
           selkie_inet_from_sockaddr(source, (const struct sockaddr *)&address, size);
}

bool interfaces_source(const struct selkie_inet *to, struct selkie_inet *source) {
    int opened = socket_open(selkie_inet_is_v4(to) ? AF_INET : AF_INET6);
    if (opened < 0) {
        return false;
    }
    bool found = find_source(opened, to, source);
    socket_close(opened);
    return found;
}
