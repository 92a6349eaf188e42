#include "uv/address_conflict.h"

#include <string.h>

/* Another address of the same interface and another family is no other network. */
static bool is_on_other_network(const struct address_choice *choice, const struct address_facts *facts,
                                const struct local_address *local) {
    const bool is_other_family = selkie_inet_is_v4(&local->address) != selkie_inet_is_v4(&choice->local.address);
    if (is_other_family && strcmp(local->interface_name, choice->local.interface_name) == 0) {
        return false;
    }
    return facts_is_candidate(facts, local) && !local_address_is_last_resort(local) &&
           !local_address_is_on_network(local, &choice->local);
}

bool address_is_guess(const struct address_choice *choice, const struct address_facts *facts) {
    if (!address_reason_is_guess(choice->reason) || facts->member_count > 0) {
        return false;
    }
    for (size_t i = 0; i < facts->interface_count; i++) {
        if (is_on_other_network(choice, facts, &facts->interfaces[i])) {
            return true;
        }
    }
    return false;
}

static bool do_members_decide(const struct address_choice *choice, const struct address_facts *facts) {
    if (choice->home.proof == PROOF_BY_MEMBERS) {
        return true; /* any remote seeds are from `selkie join` */
    }
    return !facts_summarize_seeds(facts).is_any_remote && facts_do_seeds_allow(facts, &choice->local);
}

const struct local_address *address_find_conflicting_source(const struct address_choice *choice,
                                                            const struct address_facts *facts) {
    const struct local_address *ours = &choice->local;
    const struct local_address *to_members = facts_follow_to_members(facts, ours);
    if (to_members == NULL || address_filter_is_set(&facts->filter)) {
        return NULL;
    }
    if (do_members_decide(choice, facts) && local_address_is_on_network(to_members, ours)) {
        return NULL;
    }
    const struct local_address *source = facts_follow_to_answering_seeds(facts, ours);
    if (source == NULL) {
        source = facts_follow_to_seeds(facts, ours);
    }
    if (source == NULL) {
        source = to_members;
    }
    const bool is_second_card = local_address_has_same_subnet(source, ours);
    return !is_second_card && is_on_other_network(choice, facts, source) ? source : NULL;
}

const struct selkie_inet *address_find_other_network(const struct address_choice *choice,
                                                     const struct address_facts *facts) {
    const struct local_address *ours = &choice->local;
    if (address_filter_is_set(&facts->filter) || facts_summarize_seeds(facts).is_any_advertised ||
        !local_address_is_on_network(facts_follow_to_seeds(facts, ours), ours)) {
        return NULL;
    }
    const struct selkie_inet *first_elsewhere = NULL;
    size_t here = 0, elsewhere = 0;
    for (size_t i = 0; i < facts->member_count; i++) {
        const struct local_address *local = facts_follow_to_member(facts, &facts->members[i]);
        if (local == NULL) {
            continue;
        }
        if (local_address_is_on_network(local, ours)) {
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
