/* The addresses of a machine's interfaces as values: their subnets, how useful they are to other members, and the
 * filter with which `advertise` selects among them. There are no system calls here; interfaces.h has those. */
#ifndef SELKIE_UV_LOCAL_ADDRESS_H
#define SELKIE_UV_LOCAL_ADDRESS_H

#include "selkie/inet.h"

enum {
    INTERFACE_NAME = 64,
    ADDRESS_BITS = 128,
    IPV4_PREFIX_BITS = 96 /* an IPv4 address is stored as an IPv6 address with a prefix of this length */
};

/* An address that other members may be able to reach. */
struct local_address {
    struct selkie_inet address;
    unsigned prefix_bits; /* of its subnet, out of ADDRESS_BITS */
    char interface_name[INTERFACE_NAME];
    bool is_on_loopback_interface;
    bool is_transient; /* a temporary or deprecated IPv6 address: it works, but will expire */
};

/* All zeros: any address passes. */
struct address_filter {
    char interface_name[INTERFACE_NAME]; /* "": any */
    struct selkie_inet range;            /* port 0: any */
    unsigned range_bits;                 /* out of ADDRESS_BITS */
    bool needs_ipv4;                     /* the node's socket has no IPv6 */
};

bool local_address_has_ip(const struct local_address *local, const struct selkie_inet *address);
bool local_address_is_in_subnet(const struct local_address *local, const struct selkie_inet *address);

/* Returns true if `local` is in the subnet of `network`, and on its device. Either may be NULL. */
bool local_address_is_on_network(const struct local_address *local, const struct local_address *network);

/* Returns true if both have the same subnet and prefix length, on whichever devices. */
bool local_address_has_same_subnet(const struct local_address *a, const struct local_address *b);

/* Returns true if `local` may be the next lease after `lost`: it has the same device and family, and is no last
 * resort. */
bool local_address_can_replace(const struct local_address *local, const struct local_address *lost);

/* Returns true for a self-assigned address, or the address of a bridge for containers or virtual machines, which is
 * often the same on many machines. */
bool local_address_is_last_resort(const struct local_address *local);

/* Higher is better, and 0 means that other members cannot reach the address. */
unsigned local_address_rating(const struct local_address *local);

/* Returns true if the text is meant as a filter, and not as an address. */
bool address_filter_is_meant(const char *text);

/* Parses "interface:NAME", or a range such as "10.0.0.0/8". Returns false for any other text. */
bool address_filter_read(struct address_filter *filter, const char *text);

/* Returns true if the filter names an interface or a range. */
bool address_filter_is_set(const struct address_filter *filter);

/* Returns true for a range of loopback, link-local or multicast addresses. */
bool address_filter_is_futile(const struct address_filter *filter);

bool address_filter_matches(const struct address_filter *filter, const struct local_address *local);

#endif
