#include "uv/address_facts.h"

#include <string.h>

#include "uv/address.h"

/* ---- Interfaces ---- */

static const struct local_address *find_interface(const struct address_facts *facts, const struct selkie_inet *ip) {
    for (size_t i = 0; i < facts->interface_count; i++) {
        if (local_address_has_ip(&facts->interfaces[i], ip)) {
            return &facts->interfaces[i];
        }
    }
    return NULL;
}

static bool is_remote(const struct address_facts *facts, const struct selkie_inet *ip) {
    return !selkie_inet_is_loopback(ip) && find_interface(facts, ip) == NULL;
}

const struct local_address *facts_find_usable(const struct address_facts *facts, const struct selkie_inet *ip) {
    const struct local_address *local = find_interface(facts, ip);
    if (local == NULL || !address_filter_matches(&facts->filter, local)) {
        return NULL;
    }
    /* A self-assigned address is only a substitute for a lease, even if the system keeps both. */
    if (address_is_self_assigned(ip) && facts_find_best_rated(facts, local) != NULL) {
        return NULL;
    }
    return local;
}

bool facts_is_excluded(const struct address_facts *facts, const struct selkie_inet *ip) {
    const struct local_address *local = find_interface(facts, ip);
    return local != NULL && address_filter_is_set(&facts->filter) && !address_filter_matches(&facts->filter, local);
}

/* The loopback interface often has addresses that many machines share, so only a route or the filter selects them. */
bool facts_is_candidate(const struct address_facts *facts, const struct local_address *local) {
    const bool may_be_shared = local->is_on_loopback_interface && !address_filter_is_set(&facts->filter);
    return !may_be_shared && address_filter_matches(&facts->filter, local);
}

const struct local_address *facts_find_best_rated(const struct address_facts *facts, const struct local_address *lost) {
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->interface_count; i++) {
        const struct local_address *local = &facts->interfaces[i];
        if (!facts_is_candidate(facts, local) || (lost != NULL && !local_address_can_replace(local, lost))) {
            continue;
        }
        if (best == NULL || local_address_rating(local) > local_address_rating(best)) {
            best = local;
        }
    }
    return best;
}

const struct local_address *facts_prefer_stable(const struct address_facts *facts, const struct local_address *local) {
    for (size_t i = 0; local->is_transient && i < facts->interface_count; i++) {
        const struct local_address *other = &facts->interfaces[i];
        /* The same prefix length excludes floating addresses without a subnet. */
        const bool is_beside = local_address_is_on_network(other, local) && local_address_has_same_subnet(other, local);
        if (is_beside && !other->is_transient && address_filter_matches(&facts->filter, other)) {
            return other;
        }
    }
    return local;
}

/* ---- Routes ---- */

/* A route over loopback or a local bridge says nothing about the network of the other machines. */
const struct local_address *facts_follow(const struct address_facts *facts, const struct route *route) {
    const struct local_address *local = facts_find_usable(facts, &route->source);
    if (local == NULL || address_filter_is_set(&facts->filter)) {
        return local;
    }
    /* A network without DHCP has only self-assigned addresses, and they are right for it. */
    const bool is_on_link = address_is_self_assigned(&local->address) && address_is_self_assigned(&route->to);
    return local_address_is_last_resort(local) && !is_on_link ? NULL : local;
}

static const struct local_address *prefer(const struct local_address *preferred, const struct local_address *best,
                                          const struct local_address *next) {
    const bool is_better =
        local_address_is_on_network(next, preferred) && !local_address_is_on_network(best, preferred);
    return best == NULL || is_better ? next : best;
}

/* A member on this machine is reached from its own address, whichever network that is on. */
const struct local_address *facts_follow_to_member(const struct address_facts *facts, const struct route *member) {
    return is_remote(facts, &member->to) ? facts_follow(facts, member) : NULL;
}

const struct local_address *facts_follow_to_members(const struct address_facts *facts,
                                                    const struct local_address *preferred) {
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->member_count; i++) {
        best = prefer(preferred, best, facts_follow_to_member(facts, &facts->members[i]));
    }
    return best;
}

/* Our own address without a subnet may be a floating one. It counts only if it is our home. */
const struct local_address *facts_follow_to_seed(const struct address_facts *facts, const struct seed_facts *seed) {
    const struct local_address *local = facts_follow(facts, &seed->route);
    const bool may_float = local != NULL && local->prefix_bits == ADDRESS_BITS && !is_remote(facts, &seed->route.to);
    return may_float && !local_address_has_ip(local, &facts->home.to) ? NULL : local;
}

const struct local_address *facts_follow_to_seeds(const struct address_facts *facts,
                                                  const struct local_address *preferred) {
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->seed_count; i++) {
        best = prefer(preferred, best, facts_follow_to_seed(facts, &facts->seeds[i]));
    }
    return best;
}

const struct local_address *facts_follow_to_answering_seeds(const struct address_facts *facts,
                                                            const struct local_address *preferred) {
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (!facts->seeds[i].is_silent) {
            best = prefer(preferred, best, facts_follow_to_seed(facts, &facts->seeds[i]));
        }
    }
    return best;
}

const struct local_address *facts_follow_to_contact(const struct address_facts *facts) {
    switch (facts->contact_kind) {
    case CONTACT_NONE:
        break;
    case CONTACT_REQUEST:
        return facts_follow_to_member(facts, &facts->contact);
    case CONTACT_REPLY: /* a program on this machine may follow its agent */
        return facts_follow(facts, &facts->contact);
    }
    return NULL;
}

bool facts_does_contact_arrive_on(const struct address_facts *facts, const struct local_address *network) {
    return local_address_is_on_network(facts_follow_to_member(facts, &facts->contact_source), network);
}

/* Members on this machine say nothing about the network, so they must not take all slots. */
bool facts_has_slot_for_member(const struct address_facts *facts, const struct selkie_inet *member) {
    return facts->member_count < (is_remote(facts, member) ? ROUTED_MEMBERS_MAX : ROUTED_MEMBERS_MAX / 2);
}

/* ---- Seeds ---- */

static bool is_seed_remote(const struct address_facts *facts, const struct seed_facts *seed) {
    if (seed->address_count > 1 && seed->is_member) {
        return true; /* even if the first address of the name is ours */
    }
    return seed->address_count > 0 && is_remote(facts, &seed->route.to);
}

static bool is_seed_on_link(const struct address_facts *facts, const struct seed_facts *seed) {
    const struct local_address *local = facts_follow_to_member(facts, &seed->route);
    return local != NULL && local_address_is_in_subnet(local, &seed->route.to);
}

struct seed_summary facts_summarize_seeds(const struct address_facts *facts) {
    struct seed_summary summary = {.leave_choice = facts_follow_to_seeds(facts, NULL) == NULL};
    for (size_t i = 0; i < facts->seed_count; i++) {
        const struct seed_facts *seed = &facts->seeds[i];
        summary.is_any_remote |= is_seed_remote(facts, seed);
        summary.is_any_undecided |= seed->is_silent || (seed->address_count != 1 && !seed->is_self);
        summary.is_any_resolving |= seed->is_resolving;
        summary.is_any_advertised |= seed->is_advertised;
        summary.is_any_on_link |= is_seed_on_link(facts, seed);
        summary.leave_choice |= seed->address_count > 1;
    }
    return summary;
}

bool facts_has_seed_at(const struct address_facts *facts, const struct selkie_inet *ip) {
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (memcmp(facts->seeds[i].route.to.ip, ip->ip, sizeof ip->ip) == 0) {
            return true;
        }
    }
    return false;
}

bool facts_do_seeds_allow(const struct address_facts *facts, const struct local_address *network) {
    return facts_summarize_seeds(facts).leave_choice ||
           local_address_is_on_network(facts_follow_to_seeds(facts, network), network);
}

bool facts_has_specific_route_to_seed(const struct address_facts *facts, const struct local_address *network) {
    const struct route *default_route = &facts->default_routes[selkie_inet_is_v4(&network->address) ? 0 : 1];
    const bool has_default_route = local_address_has_ip(network, &default_route->source);
    for (size_t i = 0; i < facts->seed_count; i++) {
        const struct seed_facts *seed = &facts->seeds[i];
        const bool is_specific = !has_default_route || local_address_is_in_subnet(network, &seed->route.to);
        if (is_specific && local_address_is_on_network(facts_follow_to_seed(facts, seed), network)) {
            return true;
        }
    }
    return false;
}
