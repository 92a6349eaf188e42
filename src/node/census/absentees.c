#include "node/census/absentees.h"

#include "node/core/state.h"
#include "selkie/private/members.h"
#include "selkie/services.h"

/* Returns true for a member of the snapshot that has not left, and has not returned in this run. A member that the
 * engine only knows from gossip has not returned yet: gossip can name a member that is gone, even as alive or suspect.
 * Only the arrival of its data shows that it runs. */
static bool has_not_returned(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    if (member->status == SELKIE_MEMBER_LEFT || selkie_inet_same_address(&member->identity, node_self(node))) {
        return false;
    }
    return !selkie_find(node->engine, &member->identity, &found) || remembered_is_only_gossiped(node, member, &found);
}

bool absentee_is_absent(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    return has_not_returned(node, member) && !node_find_active(node, &member->identity, &found);
}

bool absentee_is_suspect(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    if (!selkie_find(node->engine, &member->identity, &found) || found.state != SELKIE_SUSPECT) {
        return false;
    }
    return has_not_returned(node, member);
}

bool absentee_is_only_from_snapshot(const selkie_node *node, const struct member_history *history) {
    return history != NULL && history->known_since == node->created_at;
}

bool absentee_is_expected_back(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    if (!selkie_find(node->engine, &member->identity, &found)) {
        return absentee_is_absent(node, member);
    }
    if (found.state != SELKIE_DOWN) {
        return absentee_is_suspect(node, member);
    }
    if (member_counts_as_left(node, &found)) {
        return false;
    }
    const struct member_history *history = history_find(node, found.slot);
    if (absentee_is_only_from_snapshot(node, history)) {
        return history->freshness != SNAPSHOT_EXPIRED;
    }
    return absentee_is_absent(node, member);
}

/* Returns true if the snapshot has data of the member, and no member of this run has its name. Otherwise the entry is
 * probably the former address of a member that now runs elsewhere. */
static bool has_unused_name(const selkie_node *node, const struct remembered *member) {
    return member->data_size > 0 && !duplicate_names_is_in_use(node, member->data, member->data_size);
}

/* After the last step, every absent member has been listed as failed. The engine drops those in due time. */
static bool was_dropped(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    return node->absent.step == ABSENT_DONE && !selkie_find(node->engine, &member->identity, &found);
}

bool absentee_is_missed(const selkie_node *node, const struct remembered *member) {
    return !was_dropped(node, member) && absentee_is_expected_back(node, member) && has_unused_name(node, member);
}

bool absentee_is_only_suspected(const selkie_node *node, const struct selkie_member *member) {
    struct remembered former;
    return member->state == SELKIE_SUSPECT && remembered_find_former(node, member->identity, &former) &&
           has_not_returned(node, &former);
}

/* The catalog of an agent loses nothing without a client. */
static bool is_worth_waiting_for(const selkie_node *node, const struct remembered *member) {
    return !tags_is_agent(node) || machines_read_kind(member->data, member->data_size) != SELKIE_KIND_CLIENT;
}

/* Such a member remains absent until the last step gives it its name from the snapshot. */
static bool has_left_meanwhile(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    return selkie_find(node->engine, &member->identity, &found) && member_has_left(node, &found);
}

bool selkie_node_next_awaited(const selkie_node *node, size_t *offset, struct selkie_inet *address, const char **name) {
    if (node->absent.step == ABSENT_DONE) {
        return false;
    }
    struct remembered member;
    while (remembered_next_former(node, offset, &member)) {
        if (has_not_returned(node, &member) && !has_left_meanwhile(node, &member) && has_unused_name(node, &member) &&
            is_worth_waiting_for(node, &member)) {
            *address = member.identity;
            *name = tags_read(member.data, member.data_size).name;
            return true;
        }
    }
    return false;
}

bool selkie_node_awaits_absent(const selkie_node *node) {
    size_t offset = 0;
    struct selkie_inet address;
    const char *name;
    return selkie_node_next_awaited(node, &offset, &address, &name);
}

/* Returns how long the member has been down. Returns 0 if it is unknown or not down, and UINT64_MAX if all that we know
 * of it comes from an outdated snapshot. */
uint64_t selkie_node_failure_age(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_member member;
    if (!selkie_find(node->engine, address, &member) || member.state != SELKIE_DOWN) {
        return 0;
    }
    const struct member_history *history = history_find(node, member.slot);
    const bool is_outdated = history != NULL && history->freshness != SNAPSHOT_CURRENT;
    if (is_outdated || remembered_has_expired(node, &member)) {
        return UINT64_MAX;
    }
    return history_status_age(history, selkie_node_now(node));
}
