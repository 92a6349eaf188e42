#include "uv/address_choice.h"

#include <string.h>

#include "base/panic.h"
#include "uv/address.h"

enum {
    HOLD_MS = 30000,
    HEAD_START_MS = 1000,
    REQUEST_GAP_MS = 10000 /* longer than a joining node waits between two requests */
};

/* ---- Interfaces ---- */

static const struct local_address *find_interface(const struct address_facts *facts, const struct selkie_inet *ip) {
    for (size_t i = 0; i < facts->interface_count; i++) {
        if (local_address_has_ip(&facts->interfaces[i], ip)) {
            return &facts->interfaces[i];
        }
    }
    return NULL;
}

static bool is_on_this_machine(const struct address_facts *facts, const struct selkie_inet *ip) {
    return find_interface(facts, ip) != NULL;
}

bool address_is_assigned(const struct address_choice *choice, const struct address_facts *facts) {
    return is_on_this_machine(facts, &choice->local.address);
}

/* A route may prefer another address of our subnet, such as a floating one. That is no reason to move. */
static bool is_on_our_network(const struct address_choice *choice, const struct address_facts *facts,
                              const struct local_address *local) {
    return local_address_is_in_subnet(&choice->local, &local->address) && address_is_assigned(choice, facts);
}

/* The loopback interface often has addresses that many machines share, so only a route or the filter selects them. */
static bool is_candidate(const struct address_facts *facts, const struct local_address *local) {
    const bool may_be_shared = local->is_on_loopback_interface && !address_filter_is_set(&facts->filter);
    return !may_be_shared && address_filter_matches(&facts->filter, local);
}

static const struct local_address *choose_better(const struct local_address *best, const struct local_address *other) {
    return best == NULL || local_address_rating(other) > local_address_rating(best) ? other : best;
}

static const struct local_address *find_best_rated(const struct address_facts *facts) {
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->interface_count; i++) {
        if (is_candidate(facts, &facts->interfaces[i])) {
            best = choose_better(best, &facts->interfaces[i]);
        }
    }
    return best;
}

/* ---- Routes ---- */

/* Version 0.6 followed no route from such an address. A site that works without it keeps its addresses. */
static bool must_not_displace(const struct address_choice *choice, const struct address_facts *facts,
                              const struct local_address *local) {
    const bool was_ignored = local->is_on_loopback_interface || address_is_self_assigned(&local->address) ||
                             strncmp(local->interface_name, "br-", strlen("br-")) == 0;
    return was_ignored && choice->reason == ADDRESS_OF_SNAPSHOT && address_is_assigned(choice, facts) &&
           !is_on_our_network(choice, facts, local);
}

/* Returns the address from which a route leaves, or NULL if the route does not count. A route over loopback or a local
 * bridge says nothing about the network of the other machines. */
static const struct local_address *follow(const struct address_choice *choice, const struct address_facts *facts,
                                          const struct route *route) {
    const struct local_address *local = find_interface(facts, &route->source);
    if (local == NULL || !address_filter_matches(&facts->filter, local)) {
        return NULL;
    }
    if (address_filter_is_set(&facts->filter)) {
        return local;
    }
    /* A network without DHCP has only self-assigned addresses, and they are right for it. */
    const bool is_on_link = address_is_self_assigned(&local->address) && address_is_self_assigned(&route->to);
    if (local_address_is_last_resort(local) && !is_on_link) {
        return NULL;
    }
    return must_not_displace(choice, facts, local) ? NULL : local;
}

/* A member on this machine is reached from its own address, whichever network that is on. */
static const struct local_address *follow_to_member(const struct address_choice *choice,
                                                    const struct address_facts *facts, const struct route *member) {
    return is_on_this_machine(facts, &member->to) ? NULL : follow(choice, facts, member);
}

static const struct local_address *follow_to_seed(const struct address_choice *choice,
                                                  const struct address_facts *facts, const struct seed_facts *seed) {
    const struct local_address *local = follow(choice, facts, &seed->route);
    if (local == NULL || seed->is_lan) {
        return NULL; /* `lan` searches on all networks, so it names none */
    }
    /* Our own address without a subnet may be a floating one. It counts only if the members already know us by it. */
    const bool may_float = local->prefix_bits == ADDRESS_BITS && local_address_has_ip(local, &seed->route.to);
    const bool is_known = choice->reason == ADDRESS_OF_SNAPSHOT && is_on_our_network(choice, facts, local);
    return may_float && !is_known ? NULL : local;
}

/* If the routes to the seeds differ, one on our network wins, and otherwise the first. */
static const struct local_address *follow_to_seeds(const struct address_choice *choice,
                                                   const struct address_facts *facts) {
    const struct local_address *first = NULL;
    for (size_t i = 0; i < facts->seed_count; i++) {
        const struct local_address *local = follow_to_seed(choice, facts, &facts->seeds[i]);
        if (local != NULL && is_on_our_network(choice, facts, local)) {
            return local;
        }
        if (first == NULL) {
            first = local;
        }
    }
    return first;
}

static const struct local_address *follow_to_contact(const struct address_choice *choice,
                                                     const struct address_facts *facts) {
    switch (facts->contact_kind) {
    case CONTACT_NONE:
        break;
    case CONTACT_REQUEST:
        return follow_to_member(choice, facts, &facts->contact);
    case CONTACT_REPLY: /* a program on this machine may follow its agent */
        return follow(choice, facts, &facts->contact);
    }
    return NULL;
}

static const struct local_address *follow_default_route(const struct address_choice *choice,
                                                        const struct address_facts *facts) {
    const struct local_address *ipv4 = follow(choice, facts, &facts->default_routes[0]);
    return ipv4 != NULL ? ipv4 : follow(choice, facts, &facts->default_routes[1]);
}

static bool reaches_seeds_from_our_network(const struct address_choice *choice, const struct address_facts *facts) {
    const struct local_address *local = follow_to_seeds(choice, facts);
    return local != NULL && is_on_our_network(choice, facts, local);
}

/* ---- Taking an address ---- */

static void take(struct address_choice *choice, const struct local_address *local, enum address_reason reason) {
    if (!local_address_has_ip(&choice->local, &local->address)) {
        choice->is_in_use = false;
        choice->held_until_ms = 0;
    }
    choice->local = *local;
    choice->reason = reason;
}

/* Takes the source address of a route, unless our address is on that network already. */
static void take_network(struct address_choice *choice, const struct address_facts *facts,
                         const struct local_address *local, enum address_reason reason) {
    if (!is_on_our_network(choice, facts, local)) {
        take(choice, local, reason);
    } else if (choice->reason != ADDRESS_OF_SNAPSHOT) {
        choice->reason = reason;
    }
}

/* ---- Rule 1: the snapshot ---- */

/* Only seeds with one address each name a network beyond doubt. */
static bool seeds_name_other_network(const struct address_choice *choice, const struct address_facts *facts) {
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (facts->seeds[i].is_lan || facts->seeds[i].address_count != 1) {
            return false;
        }
    }
    const struct local_address *local = follow_to_seeds(choice, facts);
    return local != NULL && !is_on_our_network(choice, facts, local);
}

static bool is_any_seed_resolving(const struct address_facts *facts) {
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (facts->seeds[i].is_resolving) {
            return true;
        }
    }
    return false;
}

static bool has_met_member(const struct address_choice *choice, const struct address_facts *facts) {
    return facts->member_count > 0 || follow_to_contact(choice, facts) != NULL;
}

/* Returns false if the snapshot's address is not to be used. */
static bool resume(struct address_choice *choice, const struct address_facts *facts) {
    const struct local_address *former = facts->former != NULL ? find_interface(facts, facts->former) : NULL;
    if (former == NULL || !address_filter_matches(&facts->filter, former)) {
        return false;
    }
    const struct address_choice resumed = {.local = *former, .reason = ADDRESS_OF_SNAPSHOT};
    if (seeds_name_other_network(&resumed, facts)) {
        /* The members of the snapshot may have answered at the former address before the names were resolved. */
        take_network(choice, facts, follow_to_seeds(&resumed, facts), ADDRESS_TO_SEEDS);
        return false;
    }
    take(choice, former, ADDRESS_OF_SNAPSHOT);
    if (has_met_member(choice, facts) && !is_any_seed_resolving(facts)) {
        choice->has_started = true;
        choice->held_until_ms = facts->now_ms + HOLD_MS;
    }
    return true;
}

/* ---- Rule 2: an address in use ---- */

static bool is_in_use(const struct address_choice *choice, const struct address_facts *facts) {
    for (size_t i = 0; i < facts->member_count; i++) {
        const struct local_address *local = follow_to_member(choice, facts, &facts->members[i]);
        if (local != NULL && is_on_our_network(choice, facts, local)) {
            return true;
        }
    }
    return facts->member_count > 0 && reaches_seeds_from_our_network(choice, facts);
}

static bool is_guessed(enum address_reason reason) {
    return reason == ADDRESS_OF_DEFAULT_ROUTE || reason == ADDRESS_BEST_RATED;
}

static void note_use(struct address_choice *choice, const struct address_facts *facts) {
    const bool was_in_use = choice->is_in_use;
    choice->is_in_use = is_in_use(choice, facts);
    if (was_in_use && !choice->is_in_use) {
        choice->held_until_ms = facts->now_ms + HOLD_MS;
    }
    if (choice->is_in_use && is_guessed(choice->reason)) {
        choice->reason = ADDRESS_TO_MEMBERS;
    }
}

static bool must_stay(const struct address_choice *choice, const struct address_facts *facts) {
    const bool is_held = facts->now_ms < choice->held_until_ms && address_is_assigned(choice, facts);
    return choice->is_in_use || is_held;
}

/* ---- Rule 3: a contact ---- */

static bool searches_lan(const struct address_facts *facts) {
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (facts->seeds[i].is_lan) {
            return true;
        }
    }
    return false;
}

static bool leaves_ipv4(const struct address_choice *choice, const struct local_address *local) {
    return selkie_inet_is_v4(&choice->local.address) && !selkie_inet_is_v4(&local->address);
}

/* A member that knows us by a name asks at all its addresses, and IPv4 has to win, because not all members have IPv6.
 * Likewise `lan` asks on all networks, and ours has to win, because the other members make the same guess. */
static bool may_race_with_our_network(const struct address_choice *choice, const struct address_facts *facts,
                                      const struct local_address *local) {
    if (facts->contact_kind != CONTACT_REQUEST || is_on_our_network(choice, facts, local)) {
        return false;
    }
    return leaves_ipv4(choice, local) || searches_lan(facts);
}

/* Returns true during the first second of a series of such requests. */
static bool give_head_start(struct address_choice *choice, uint64_t now_ms) {
    const bool is_new_series =
        choice->first_ignored_ms == 0 || now_ms - choice->first_ignored_ms >= HEAD_START_MS + REQUEST_GAP_MS;
    if (is_new_series) {
        choice->first_ignored_ms = now_ms;
    }
    return now_ms - choice->first_ignored_ms < HEAD_START_MS;
}

static void accept_contact(struct address_choice *choice, const struct address_facts *facts,
                           const struct local_address *to_contact) {
    const struct local_address *to_seeds = follow_to_seeds(choice, facts);
    if (to_seeds != NULL) {
        take_network(choice, facts, to_seeds, ADDRESS_TO_SEEDS);
        return;
    }
    if (may_race_with_our_network(choice, facts, to_contact) && give_head_start(choice, facts->now_ms)) {
        choice->ignores_contact = true;
        return;
    }
    choice->first_ignored_ms = 0; /* this network has won, and the join may take more than one request */
    take_network(choice, facts, to_contact, ADDRESS_TO_MEMBERS);
}

/* ---- Rule 4: a guess ---- */

/* Not all members have IPv6, and a lost IPv4 address usually returns with the next lease. */
static bool waits_for_ipv4(const struct address_choice *choice, const struct address_facts *facts,
                           const struct local_address *local) {
    const bool is_lost = choice->reason != ADDRESS_NONE && !address_is_assigned(choice, facts);
    return is_lost && leaves_ipv4(choice, local);
}

static void guess(struct address_choice *choice, const struct address_facts *facts) {
    const struct local_address *local = follow_to_seeds(choice, facts);
    if (local != NULL) {
        take_network(choice, facts, local, ADDRESS_TO_SEEDS);
        return;
    }
    local = follow_default_route(choice, facts);
    if (local != NULL && !waits_for_ipv4(choice, facts, local)) {
        take_network(choice, facts, local, ADDRESS_OF_DEFAULT_ROUTE);
        return;
    }
    local = find_best_rated(facts);
    if (local == NULL || waits_for_ipv4(choice, facts, local)) {
        return;
    }
    const bool is_better = local_address_is_last_resort(&choice->local) && !local_address_is_last_resort(local);
    if (is_better || !address_is_assigned(choice, facts)) {
        take(choice, local, ADDRESS_BEST_RATED);
    }
}

/* ---- Rule 5: a replaced address ---- */

static bool can_replace(const struct address_choice *choice, const struct local_address *local) {
    return local != NULL && strcmp(local->interface_name, choice->local.interface_name) == 0 &&
           selkie_inet_is_v4(&local->address) == selkie_inet_is_v4(&choice->local.address) &&
           !local_address_is_last_resort(local);
}

/* The source address of a route comes first, because the interface may also have floating and temporary addresses. */
static const struct local_address *find_replacement(const struct address_choice *choice,
                                                    const struct address_facts *facts) {
    for (size_t i = 0; i < facts->member_count; i++) {
        const struct local_address *local = follow_to_member(choice, facts, &facts->members[i]);
        if (can_replace(choice, local)) {
            return local;
        }
    }
    const struct local_address *to_seeds = follow_to_seeds(choice, facts);
    if (can_replace(choice, to_seeds)) {
        return to_seeds;
    }
    const struct local_address *best = NULL;
    for (size_t i = 0; i < facts->interface_count; i++) {
        const struct local_address *local = &facts->interfaces[i];
        if (is_candidate(facts, local) && can_replace(choice, local)) {
            best = choose_better(best, local);
        }
    }
    return best;
}

static void replace_lost_address(struct address_choice *choice, const struct address_facts *facts) {
    const struct local_address *local = find_replacement(choice, facts);
    if (local != NULL) {
        take(choice, local, ADDRESS_REPLACED);
    }
}

/* ---- The choice ---- */

struct address_choice address_choose(const struct address_choice *present, const struct address_facts *facts) {
    SELKIE_ASSERT(present->reason != ADDRESS_GIVEN);
    struct address_choice choice = *present;
    choice.ignores_contact = false;
    if (!choice.has_started) {
        if (resume(&choice, facts)) {
            return choice;
        }
        choice.has_started = has_met_member(&choice, facts);
    }
    note_use(&choice, facts);
    if (must_stay(&choice, facts)) {
        return choice;
    }
    const struct local_address *to_contact = follow_to_contact(&choice, facts);
    const bool is_lost = !address_is_assigned(&choice, facts);
    if (to_contact != NULL) {
        accept_contact(&choice, facts, to_contact);
    } else if (!facts->knows_members && (!choice.has_started || is_lost)) {
        guess(&choice, facts);
    } else if (is_lost) {
        replace_lost_address(&choice, facts);
    }
    return choice;
}

/* ---- What follows from a choice ---- */

/* Another address of the same interface and another family is no other network. */
static bool is_on_other_network(const struct address_choice *choice, const struct address_facts *facts,
                                const struct local_address *local) {
    const bool is_other_family = selkie_inet_is_v4(&local->address) != selkie_inet_is_v4(&choice->local.address);
    if (is_other_family && strcmp(local->interface_name, choice->local.interface_name) == 0) {
        return false;
    }
    return is_candidate(facts, local) && !local_address_is_last_resort(local) &&
           !is_on_our_network(choice, facts, local);
}

bool address_is_guess(const struct address_choice *choice, const struct address_facts *facts) {
    if (!is_guessed(choice->reason) || facts->member_count > 0) {
        return false;
    }
    for (size_t i = 0; i < facts->interface_count; i++) {
        if (is_on_other_network(choice, facts, &facts->interfaces[i])) {
            return true;
        }
    }
    return false;
}

bool address_needs_contact(const struct address_choice *choice, const struct address_facts *facts,
                           const struct route *member) {
    const struct local_address *local = follow_to_member(choice, facts, member);
    return !must_stay(choice, facts) && local != NULL && !is_on_our_network(choice, facts, local);
}

static bool is_any_seed_advertised(const struct address_facts *facts) {
    for (size_t i = 0; i < facts->seed_count; i++) {
        if (facts->seeds[i].is_advertised && !facts->seeds[i].is_lan) {
            return true;
        }
    }
    return false;
}

const struct selkie_inet *address_find_other_network(const struct address_choice *choice,
                                                     const struct address_facts *facts) {
    if (address_filter_is_set(&facts->filter) || is_any_seed_advertised(facts) ||
        !reaches_seeds_from_our_network(choice, facts)) {
        return NULL;
    }
    const struct selkie_inet *first_elsewhere = NULL;
    size_t here = 0, elsewhere = 0;
    for (size_t i = 0; i < facts->member_count; i++) {
        const struct local_address *local = follow_to_member(choice, facts, &facts->members[i]);
        if (local == NULL) {
            continue;
        }
        if (is_on_our_network(choice, facts, local)) {
            here++;
            continue;
        }
        if (first_elsewhere == NULL) {
            first_elsewhere = &facts->members[i].to;
        }
        elsewhere++;
    }
    return elsewhere > here ? first_elsewhere : NULL;
}
