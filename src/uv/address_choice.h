/* Chooses the advertised address of a node that listens on all addresses. The choice is a pure function of the previous
 * choice and of facts about the machine, which advertise.c gathers. docs/configuration.md has the promise to users.
 *
 * The *route to* an address is the source address that the system picks for it. A *contact* is a Who or a Me from a
 * member that has proved that it runs (host.contact). The first of these rules that applies decides:
 *
 * 1. A starting node takes the address in its snapshot, unless its seeds now name another network.
 * 2. An address stays while it is *in use*: a route to a member or a seed leaves from its subnet. Afterwards it is
 *    *held* for 30 s, because a route may change for a moment.
 * 3. At a contact, the node takes the route to its seeds, or else the route to the contact.
 * 4. A node that no member knows guesses: the route to its seeds, the default route, or the best-rated address.
 * 5. If the interface has lost the address and has another of that family, the node takes that one.
 *
 * The seeds precede the contact, so that no order of starts, and no stranger, changes the addresses of a cluster.
 * Without a contact, a known member keeps even an address that it has lost: a tunnel may only be restarting. */
#ifndef SELKIE_UV_ADDRESS_CHOICE_H
#define SELKIE_UV_ADDRESS_CHOICE_H

#include "selkie/node.h"

#include "uv/local_address.h"

enum { ROUTED_MEMBERS_MAX = 16 };

struct route {
    struct selkie_inet to;
    struct selkie_inet source; /* zeros: there is no route */
};

struct seed_facts {
    struct route route; /* to its preferred address */
    uint64_t address_count;
    bool is_lan;
    bool is_resolving;  /* its first lookup has not ended */
    bool is_advertised; /* a member advertises its address, or it is this node */
};

enum contact_kind { CONTACT_NONE, CONTACT_REQUEST, CONTACT_REPLY };

struct address_facts {
    uint64_t now_ms; /* above 0 */
    struct address_filter filter;
    const struct local_address *interfaces;
    size_t interface_count;
    struct route default_routes[2]; /* IPv4, and then IPv6 */
    struct seed_facts seeds[SELKIE_NODE_SEEDS_MAX];
    size_t seed_count;
    struct route members[ROUTED_MEMBERS_MAX]; /* to some of the other active members */
    size_t member_count;
    bool knows_members;               /* also failed ones, and those that have left */
    const struct selkie_inet *former; /* the address in the snapshot, or NULL */
    enum contact_kind contact_kind;
    struct route contact;
};

enum address_reason {
    ADDRESS_GIVEN, /* by the options: there is nothing to choose */
    ADDRESS_NONE,  /* the node waits for an address */
    ADDRESS_OF_SNAPSHOT,
    ADDRESS_TO_SEEDS,
    ADDRESS_TO_MEMBERS,
    ADDRESS_REPLACED,
    ADDRESS_OF_DEFAULT_ROUTE,
    ADDRESS_BEST_RATED
};

struct address_choice {
    struct local_address local;
    enum address_reason reason;
    bool has_started; /* there has been a contact or a member, so the snapshot no longer decides */
    bool is_in_use;
    uint64_t held_until_ms;
    uint64_t first_ignored_ms; /* when we began to ignore requests from another network; 0: we do not */
    bool ignores_contact;      /* the request in the facts is to get no reply */
};

/* Returns the next choice. The first one follows {.reason = ADDRESS_NONE}. */
struct address_choice address_choose(const struct address_choice *present, const struct address_facts *facts);

/* ---- What follows from a choice ---- */

/* Returns true if the machine has the chosen address. */
bool address_is_assigned(const struct address_choice *choice, const struct address_facts *facts);

/* Returns true if the address is one of several networks, no route has decided, and no member uses it yet. */
bool address_is_guess(const struct address_choice *choice, const struct address_facts *facts);

/* Returns true if a contact with the member at the end of this route would move the node. */
bool address_needs_contact(const struct address_choice *choice, const struct address_facts *facts,
                           const struct route *member);

/* If the seeds were named on another network than most members use, returns the address of such a member. Otherwise
 * NULL. The node stays where it is: one of the two networks is wrong, and only the operator knows which. */
const struct selkie_inet *address_find_other_network(const struct address_choice *choice,
                                                     const struct address_facts *facts);

#endif
