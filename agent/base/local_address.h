/* The address at which local programs reach the local member. */
#ifndef SELKIE_AGENT_BASE_LOCAL_ADDRESS_H
#define SELKIE_AGENT_BASE_LOCAL_ADDRESS_H

#include "selkie/inet.h"

/* Returns the advertised address if it belongs to this machine. With --advertise it may belong to a NAT router, which
 * often does not support hairpinning. In that case this returns the local address that routes to the router. */
struct selkie_inet local_address_find(const struct selkie_inet *advertised);

/* Returns true if a connection to the address would stay on this machine. */
bool local_address_is_local(const struct selkie_inet *address);

#endif
