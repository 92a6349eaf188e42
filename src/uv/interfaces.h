/* This machine's addresses: those of its active interfaces, and the source address of a route. */
#ifndef SELKIE_UV_INTERFACES_H
#define SELKIE_UV_INTERFACES_H

#include "selkie/inet.h"

enum { INTERFACE_NAME = 64 };

/* An interface address that the node can advertise, with the node's port. */
struct local_address {
    struct selkie_inet address;
    char interface_name[INTERFACE_NAME];
};

/* Finds the interface that currently has this address. Returns false if there is none, or if other members cannot reach
 * the address. */
bool interfaces_find(const struct selkie_inet *address, struct local_address *local);

/* Finds the best-rated address of all interfaces; only IPv4 if `family` is AF_INET. Returns false if there is none. */
bool interfaces_best(int family, struct local_address *local);

/* Finds the source address for packets to `to`, without sending a packet. Returns false if there is no route. */
bool interfaces_source(const struct selkie_inet *to, struct selkie_inet *source);

/* Returns true for an address of last resort: a self-assigned address, or the address of a bridge for containers or
 * virtual machines, which is often the same on many machines. */
bool interfaces_is_last_resort(const struct local_address *local);

#endif
