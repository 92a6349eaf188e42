#include "agent/dns/networks.h"

#include "cli/memory.h"

#include <stdlib.h>
#include <string.h>
#include <uv.h>

enum { IPV4_AT = 12 /* the offset in an IPv4-mapped IPv6 address */ };

/* RFC 1918, the shared address space of RFC 6598, unique local addresses (RFC 4193), and link-local addresses. */
static bool is_private(const struct selkie_inet *address) {
    const uint8_t *ip = address->ip, *v4 = ip + IPV4_AT;
    if (!selkie_inet_is_v4(address)) {
        const bool is_unique_local = (ip[0] & 0xfe) == 0xfc;
        const bool is_link_local = ip[0] == 0xfe && (ip[1] & 0xc0) == 0x80;
        return is_unique_local || is_link_local;
    }
    switch (v4[0]) {
    case 10:
        return true;
    case 100:
        return (v4[1] & 0xc0) == 64;
    case 169:
        return v4[1] == 254;
    case 172:
        return (v4[1] & 0xf0) == 16;
    case 192:
        return v4[1] == 168;
    default:
        return false;
    }
}

static bool is_in_subnet(const struct subnet *subnet, const struct selkie_inet *address) {
    for (size_t i = 0; i < sizeof subnet->ip; i++) {
        if (((subnet->ip[i] ^ address->ip[i]) & subnet->mask[i]) != 0) {
            return false;
        }
    }
    return true;
}

bool networks_is_near(const struct networks *networks, const struct selkie_inet *address) {
    bool is_near = is_private(address);
    for (size_t i = 0; i < networks->count && !is_near; i++) {
        is_near = is_in_subnet(&networks->subnets[i], address);
    }
    return is_near;
}

static bool read_subnet(struct subnet *subnet, const uv_interface_address_t *interface) {
    struct selkie_inet address;
    if (!selkie_inet_from_sockaddr(&address, (const struct sockaddr *)&interface->address, sizeof interface->address)) {
        return false;
    }
    memcpy(subnet->ip, address.ip, sizeof subnet->ip);
    if (selkie_inet_is_v4(&address)) {
        memset(subnet->mask, 0xff, IPV4_AT);
        memcpy(subnet->mask + IPV4_AT, &interface->netmask.netmask4.sin_addr, sizeof subnet->mask - IPV4_AT);
    } else {
        memcpy(subnet->mask, &interface->netmask.netmask6.sin6_addr, sizeof subnet->mask);
    }
    return true;
}

void networks_refresh(struct networks *networks) {
    uv_interface_address_t *interfaces;
    int count;
    if (uv_interface_addresses(&interfaces, &count) != 0) {
        return;
    }
    networks->subnets = memory_resize(networks->subnets, (size_t)count + 1, sizeof *networks->subnets);
    networks->count = 0;
    for (int i = 0; i < count; i++) {
        networks->count += read_subnet(&networks->subnets[networks->count], &interfaces[i]);
    }
    uv_free_interface_addresses(interfaces, count);
}

void networks_free(struct networks *networks) {
    free(networks->subnets);
    *networks = (struct networks){.subnets = NULL};
}
