#include "node/census/seed_count.h"

#include "node/core/state.h"

bool targets_is_own_address(const selkie_node *node, const struct selkie_inet *address) {
    return selkie_inet_same_address(address, node_self(node));
}

/* Returns true if the address is that of an active member, or of this node. */
static bool is_active_member(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    return targets_is_own_address(node, address) || node_find_active(node, address, &member);
}

bool target_is_missing(const selkie_node *node, const struct target *target) {
    return target->has_our_address || !is_active_member(node, &target->member);
}

/* Debian maps a machine's own name to 127.0.1.1, where a member that binds one address does not answer. */
static bool leads_to_us(const selkie_node *node, const struct target *target) {
    const struct selkie_inet *self = node_self(node);
    if (!target_is_missing(node, target)) {
        return targets_is_own_address(node, &target->member);
    }
    return selkie_inet_is_loopback(&target->address) && !selkie_inet_is_loopback(self) &&
           selkie_inet_port(&target->address) == selkie_inet_port(self);
}

static bool has_our_family(const selkie_node *node, const struct target *target) {
    return selkie_inet_is_v4(&target->address) == selkie_inet_is_v4(node_self(node));
}

/* On loopback, each address of our family stands for a machine of its own. */
static bool has_local_address(const selkie_node *node, const struct target *target) {
    const struct selkie_inet *self = node_self(node);
    if (machines_have_same_ip(&target->member, self)) {
        return true;
    }
    return selkie_inet_is_loopback(&target->member) && !(selkie_inet_is_loopback(self) && has_our_family(node, target));
}

static bool has_left(const selkie_node *node, const struct target *target) {
    struct selkie_member member;
    return selkie_find(node->engine, &target->member, &member) ? member_has_left(node, &member) : target->has_left;
}

static void count_answer(struct seed_count *count, bool is_local, bool is_waiting) {
    count->answered++;
    if (is_local) {
        count->local++;
    }
    if (is_waiting) {
        count->waiting++;
    }
    if (is_local && is_waiting) {
        count->local_waiting++;
    }
}

/* Counts an address that does not lead to us as a seed. A silent address of the other family does not count, because a
 * name often has both for one host. */
static void count_address(const selkie_node *node, const struct target *target, seed_predicate *is_waiting,
                          struct seed_count *count) {
    if (!target_is_missing(node, target)) {
        count->all++;
        count_answer(count, machines_is_local(node, &target->member),
                     is_waiting != NULL && is_waiting(node, &target->member));
        return;
    }
    if (!has_our_family(node, target) && !target->has_answered) {
        return;
    }
    count->all++;
    if (!has_local_address(node, target) && !has_left(node, target)) {
        count->silent++;
    }
}

static void note_place(const selkie_node *node, const struct target *target, struct seed_count *count) {
    if (!target_is_missing(node, target) && targets_is_own_address(node, &target->member)) {
        return;
    }
    if (has_local_address(node, target)) {
        count->has_local = true;
    } else {
        count->has_remote = true;
    }
}

/* Counts the addresses of an entry. An entry without any address that counts is one silent seed. */
static struct seed_count count_addresses(const selkie_node *node, uint32_t entry, seed_predicate *is_waiting,
                                         bool *has_self) {
    const struct seeds *seeds = &node->seeds;
    struct seed_count count = {0};
    bool has_address = false;
    *has_self = false;
    for (const struct target *target = seeds->targets; target < seeds->targets + seeds->target_count; target++) {
        if (target->seed != entry) {
            continue;
        }
        has_address = true;
        note_place(node, target, &count);
        if (leads_to_us(node, target)) {
            *has_self = true;
        } else {
            count_address(node, target, is_waiting, &count);
        }
    }
    if (count.all == 0 && !*has_self) {
        count.all = count.silent = 1;
    }
    if (!has_address) {
        count.has_remote = true;
    }
    return count;
}

/* Several entries are one seed each, because a host can have several addresses. An only entry lists the seeds. */
struct seed_count seed_count_take(const selkie_node *node, seed_predicate *is_waiting) {
    struct seed_count total = {0}, addresses = {0};
    uint32_t entry_count = 0;
    for (uint32_t entry = 0; entry < node->seeds.count; entry++) {
        if (node->seeds.list[entry].is_lan) {
            total.has_lan = true;
            continue;
        }
        bool has_self;
        addresses = count_addresses(node, entry, is_waiting, &has_self);
        entry_count++;
        total.has_remote |= addresses.has_remote;
        total.has_local |= addresses.has_local;
        total.has_own |= !addresses.has_remote && !addresses.has_local;
        if (has_self) {
            total.has_self = true;
            continue;
        }
        total.all++;
        if (addresses.answered > 0) {
            count_answer(&total, addresses.local == addresses.answered, addresses.waiting == addresses.answered);
        } else if (addresses.silent > 0) {
            total.silent++;
        }
    }
    if (entry_count == 1) {
        total.all = addresses.all;
        total.answered = addresses.answered;
        total.silent = addresses.silent;
        total.local = addresses.local;
        total.waiting = addresses.waiting;
        total.local_waiting = addresses.local_waiting;
    }
    return total;
}
