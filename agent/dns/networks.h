/* Tells clients on private and directly connected networks from public ones. Anybody on the Internet can forge a public
 * source address, and so aim our UDP responses at a victim. A response to a near address stays in our own network. */
#ifndef SELKIE_AGENT_DNS_NETWORKS_H
#define SELKIE_AGENT_DNS_NETWORKS_H

#include "selkie/inet.h"

struct subnet {
    uint8_t ip[16], mask[16]; /* IPv4 is mapped to IPv6, as in struct selkie_inet */
};

/* The subnets of this machine's interfaces. Zeroed, it is empty. */
struct networks {
    struct subnet *subnets;
    size_t count;
};

/* Reads the interfaces again, which is slow on a machine that has many. Keeps the old subnets if that fails. */
void networks_refresh(struct networks *networks);

/* Returns true if the address is private, link-local, or in one of the subnets. */
bool networks_is_near(const struct networks *networks, const struct selkie_inet *address);

void networks_free(struct networks *networks);

#endif
