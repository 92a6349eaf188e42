/* What a node knows about its machine, its seeds and its members when it chooses an address, and the questions that
 * address_choice.h asks about that. advertise.c gathers the facts.
 *
 * The *route to* an address is the source address that the system picks for it. A *network* is a subnet on one device.
 * A *contact* is a Who or a Me from a member that has proved that it runs (host.contact).
 *
 * Each returned address points into `interfaces`, so equal addresses are equal pointers. NULL means none. */
#ifndef SELKIE_UV_ADDRESS_FACTS_H
#define SELKIE_UV_ADDRESS_FACTS_H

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
    bool is_member;     /* it leads to an active member */
    bool is_self;       /* only this node answers there */
    bool is_silent;     /* a reply is overdue */
    bool is_resolving;  /* its first lookup has not ended */
    bool is_advertised; /* a member advertises its address, or it is this node */
};

enum contact_kind { CONTACT_NONE, CONTACT_REQUEST, CONTACT_REPLY };

struct address_facts {
    uint64_t now_ms; /* above 0 */
    struct address_filter filter;
    const struct local_address *interfaces;
    size_t interface_count;
    struct route default_routes[2];                 /* IPv4, and then IPv6 */
    struct seed_facts seeds[SELKIE_NODE_SEEDS_MAX]; /* without `lan` */
    size_t seed_count;
    bool searches_lan;
    struct route members[ROUTED_MEMBERS_MAX]; /* to some of the other active members */
    size_t member_count;
    bool knows_members;               /* also failed ones, and those that have left */
    const struct selkie_inet *former; /* at the start only: the address in the snapshot, or NULL */
    struct route home;                /* to the home of the present choice */
    enum contact_kind contact_kind;
    struct route contact;        /* to the address that the contact advertises */
    struct route contact_source; /* to the source of its datagram */
};

/* ---- Interfaces ---- */

/* Returns the address if this machine has it, and the node may advertise it. */
const struct local_address *facts_find_usable(const struct address_facts *facts, const struct selkie_inet *ip);

/* Returns true if this machine has the address, but `advertise` excludes it. */
bool facts_is_excluded(const struct address_facts *facts, const struct selkie_inet *ip);

/* Returns true if the node may take the address although no route leads from it. */
bool facts_is_candidate(const struct address_facts *facts, const struct local_address *local);

/* Returns the best-rated candidate. Unless `lost` is NULL, only those count that can replace it. */
const struct local_address *facts_find_best_rated(const struct address_facts *facts, const struct local_address *lost);

/* Returns `local`, unless it is transient and its network also has a usable address that is stable. */
const struct local_address *facts_prefer_stable(const struct address_facts *facts, const struct local_address *local);

/* ---- Routes. Of several routes, one from the network `preferred` wins, and otherwise the first ---- */

/* Returns the address from which a route leaves, or NULL if the route does not count. */
const struct local_address *facts_follow(const struct address_facts *facts, const struct route *route);

const struct local_address *facts_follow_to_member(const struct address_facts *facts, const struct route *member);
const struct local_address *facts_follow_to_members(const struct address_facts *facts,
                                                    const struct local_address *preferred);

const struct local_address *facts_follow_to_seed(const struct address_facts *facts, const struct seed_facts *seed);
const struct local_address *facts_follow_to_seeds(const struct address_facts *facts,
                                                  const struct local_address *preferred);
const struct local_address *facts_follow_to_answering_seeds(const struct address_facts *facts,
                                                            const struct local_address *preferred);

const struct local_address *facts_follow_to_contact(const struct address_facts *facts);
bool facts_does_contact_arrive_on(const struct address_facts *facts, const struct local_address *network);

/* Returns true if the route to this member is to be added to `members`. */
bool facts_has_slot_for_member(const struct address_facts *facts, const struct selkie_inet *member);

/* ---- Seeds ---- */

struct seed_summary {
    bool is_any_remote;    /* on another machine */
    bool is_any_undecided; /* it may yet lead to another machine */
    bool is_any_resolving, is_any_advertised;
    bool is_any_on_link; /* on another machine, with no router in between */
    bool leave_choice;   /* they name no network, or a name has several addresses */
};

struct seed_summary facts_summarize_seeds(const struct address_facts *facts);

bool facts_has_seed_at(const struct address_facts *facts, const struct selkie_inet *ip);

/* Returns true if the seeds leave a choice, or the route to one of them leaves from this network. */
bool facts_do_seeds_allow(const struct address_facts *facts, const struct local_address *network);

/* Returns true if a route to a seed leaves from this network, and is not just the default route. */
bool facts_has_specific_route_to_seed(const struct address_facts *facts, const struct local_address *network);

#endif
