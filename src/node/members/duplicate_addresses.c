#include "node/members/duplicate_addresses.h"

#include "base/fnv.h"
#include "node/core/codec.h"
#include "node/core/state.h"

#define SERIES_GAP_MAX_US SELKIE_S(300) /* ARP caches may favour one machine for minutes */

enum {
    SERIES_MIN = 4,       /* a new process whose clock is behind may have to replace a few of its predecessors */
    RENEWAL_STEP_MAX = 16 /* a renewal adds 1 or 2 to a generation, and a restart the time since the last start */
};

/* Counts that one process has taken an address from another, and warns once that has happened SERIES_MIN times in a
 * series. A long gap starts a new series. */
static void count_takeover(selkie_node *node, struct takeovers *takeovers, const struct selkie_inet *address,
                           const char *details) {
    takeovers->count = node->now - takeovers->latest_at <= SERIES_GAP_MAX_US ? takeovers->count + 1 : 1;
    takeovers->latest_at = node->now;
    if (takeovers->count >= SERIES_MIN) {
        problem_report(node, PROBLEM_ADDRESS, address, details);
    }
}

/* Records the name and the generation in a member's new data. Counts a takeover if the name has changed while the
 * generation has risen only slightly, as it does in a renewal and not in a restart. The name must differ, because a
 * program that keeps crashing while its clock is behind also raises its generation in small steps. */
static void note_holder(selkie_node *node, const struct selkie_member *member) {
    struct member_row *row = rows_at(node, member->slot);
    const char *name = history_name(node, member);
    if (name[0] == '\0') {
        return;
    }
    const struct selkie_inet identity = node_identity_of(member);
    const uint64_t generation = selkie_inet_generation(&identity);
    const uint32_t name_hash = fnv_add_string(FNV_INIT, name);
    struct address_holder *holder = &row->holder;
    if (name_hash != holder->name_hash && generation - holder->generation <= RENEWAL_STEP_MAX) {
        count_takeover(node, &holder->takeovers, &identity,
                       "members with different names keep replacing each other there; give each its own address");
    }
    holder->generation = generation;
    holder->name_hash = name_hash;
}

/* Call this after we have rejoined. Returns true if we had to exceed the generation of another identity at our address.
 * Only then does our generation rise by more than 1: in any other rejoin it stays the same, or rises by exactly 1. */
static bool has_outbid_other_identity(const selkie_node *node, const struct selkie_inet *former) {
    return selkie_inet_generation(node_self(node)) - selkie_inet_generation(former) > 1;
}

void duplicate_addresses_notify(selkie_node *node, const struct selkie_notification *notification) {
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA) {
        note_holder(node, &notification->member);
    } else if (notification->kind == SELKIE_NOTIFY_REJOIN &&
               has_outbid_other_identity(node, notification->old_identity)) {
        count_takeover(node, &node->takeovers, node_self(node),
                       "another member keeps replacing this one there; give each its own address");
    }
}

/* The machine that we replace may hear only that its identity is Down, and then takes the next generation. If we took
 * that one too, both would have one identity, and never notice each other again. */
bool duplicate_addresses_renew(void *node, void *identity) {
    const struct selkie_identity_type *type = codec_identity_type();
    const bool is_own = node_same_identity(identity, node_self(node));
    if (!type->renew(type->ctx, identity)) {
        return false;
    }
    if (!is_own) {
        (void)type->renew(type->ctx, identity); /* at the maximum, one step has to do */
    }
    return true;
}
