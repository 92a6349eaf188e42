/* Asks the system for this machine's addresses: those of its active interfaces, and the source address of a route. */
#ifndef SELKIE_UV_INTERFACES_H
#define SELKIE_UV_INTERFACES_H

#include "uv/local_address.h"

#include <stddef.h>

/* Lists the addresses that other members may be able to reach. The caller frees *addresses. Returns 0, or a libuv
 * error, which says nothing about the addresses. */
int interfaces_list(struct local_address **addresses, size_t *count);

/* Finds the source address for packets to `to`, without sending a packet. Returns false if there is no route. */
bool interfaces_source(const struct selkie_inet *to, struct selkie_inet *source);

#endif
