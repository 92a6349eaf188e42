/* Classification of addresses. */
#ifndef SELKIE_UV_ADDRESS_H
#define SELKIE_UV_ADDRESS_H

#include "selkie/inet.h"

/* Returns true for an IPv6 link-local address (fe80::/10). Sending to such an address requires an interface index,
 * which struct selkie_inet does not store. */
bool address_is_link_local(const struct selkie_inet *address);

/* Returns true for a self-assigned IPv4 address (169.254.0.0/16), which a machine uses when it has no other. */
bool address_is_self_assigned(const struct selkie_inet *address);

/* Rates an address for advertising. Higher is better, and 0 means that other members cannot reach it. */
unsigned address_rating(const struct selkie_inet *address);

#endif
