#include "uv/address.h"

bool address_is_link_local(const struct selkie_inet *address) {
    return address->ip[0] == 0xfe && (address->ip[1] & 0xc0) == 0x80;
}

bool address_is_self_assigned(const struct selkie_inet *address) {
    return selkie_inet_is_v4(address) && address->ip[12] == 169 && address->ip[13] == 254;
}

/* 10/8, 172.16/12 and 192.168/16 (RFC 1918), and 100.64/10 (RFC 6598). */
static bool is_private_v4(const uint8_t v4[4]) {
    switch (v4[0]) {
    case 10:
        return true;
    case 100:
        return (v4[1] & 0xc0) == 64;
    case 172:
        return (v4[1] & 0xf0) == 16;
    case 192:
        return v4[1] == 168;
    default:
        return false;
    }
}

/* IPv4 ranks above IPv6, because not all members have IPv6. */
unsigned address_rating(const struct selkie_inet *address) {
    const uint8_t *ip = address->ip;
    if (selkie_inet_member_validate(address) != NULL || selkie_inet_is_loopback(address) ||
        selkie_inet_is_placeholder(address)) {
        return 0;
    }
    if (!selkie_inet_is_v4(address)) {
        if ((ip[0] & 0xe0) == 0x20) { /* global unicast */
            return 3;
        }
        return (ip[0] & 0xfe) == 0xfc ? 2 : 0; /* unique local */
    }
    if (address_is_self_assigned(address)) {
        return 1;
    }
    return is_private_v4(ip + 12) ? 4 : 5;
}
