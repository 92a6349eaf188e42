/* What the operator should know about a choice of address_choice.h: that it is only a guess, or that the routes or the
 * other members contradict it. The node stays where it is, because only the operator knows which network is right. */
#ifndef SELKIE_UV_ADDRESS_CONFLICT_H
#define SELKIE_UV_ADDRESS_CONFLICT_H

#include "uv/address_choice.h"

/* Returns true if the address is one of several networks, no route has decided, and no member uses it yet. */
bool address_is_guess(const struct address_choice *choice, const struct address_facts *facts);

/* If the node has members, but the routes to its seeds or members leave from another network, returns that address of
 * this machine. Otherwise NULL. */
const struct local_address *address_find_conflicting_source(const struct address_choice *choice,
                                                            const struct address_facts *facts);

/* If the seeds were named on another network than most members use, returns the address of such a member. Otherwise
 * NULL. */
const struct selkie_inet *address_find_other_network(const struct address_choice *choice,
                                                     const struct address_facts *facts);

#endif
