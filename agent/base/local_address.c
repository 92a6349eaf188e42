#include "agent/base/local_address.h"

#include <string.h>
#include <unistd.h>
#include <uv.h>

static bool is_own(const struct selkie_inet *address) {
    uv_interface_address_t *interfaces;
    int count;
    bool found = false;
    if (uv_interface_addresses(&interfaces, &count) != 0) {
        return true;
    }
    for (int i = 0; i < count; i++) {
        struct selkie_inet own;
        found = found || (selkie_inet_from_sockaddr(&own, (const struct sockaddr *)&interfaces[i].address,
                                                    sizeof interfaces[i].address) &&
                          memcmp(own.ip, address->ip, sizeof own.ip) == 0);
    }
    uv_free_interface_addresses(interfaces, count);
    return found;
}

/* Connecting a UDP socket sends nothing. */
static bool find_source(const struct selkie_inet *to, struct selkie_inet *source) {
    struct sockaddr_storage at;
    socklen_t size = selkie_inet_to_sockaddr(to, AF_UNSPEC, &at);
    int file = socket(at.ss_family, SOCK_DGRAM, 0);
    bool good = file >= 0 && connect(file, (const struct sockaddr *)&at, size) == 0;
    size = sizeof at;
    good = good && getsockname(file, (struct sockaddr *)&at, &size) == 0 &&
           selkie_inet_from_sockaddr(source, (const struct sockaddr *)&at, size);
    if (file >= 0) {
        close(file);
    }
    return good;
}

struct selkie_inet local_address_find(const struct selkie_inet *advertised) {
    static const struct selkie_inet loopback = {.ip = {[10] = 0xff, [11] = 0xff, [12] = 127, [15] = 1}};
    struct selkie_inet source;
    if (selkie_inet_is_loopback(advertised) || is_own(advertised)) {
        return *advertised;
    }
    bool is_known = !selkie_inet_is_placeholder(advertised) && find_source(advertised, &source);
    return is_known ? source : loopback;
}

bool local_address_is_local(const struct selkie_inet *address) {
    struct selkie_inet source;
    if (selkie_inet_is_loopback(address) || selkie_inet_is_unspecified(address)) {
        return true;
    }
    return find_source(address, &source) && memcmp(source.ip, address->ip, sizeof source.ip) == 0;
}
