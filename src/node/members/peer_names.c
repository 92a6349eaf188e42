#include "node/members/peer_names.h"

#include <stdio.h>
#include <string.h>

#include "node/core/state.h"
#include "node/members/peer_transitions.h"

/* A transition frees the labels of a peer, so a name that is needed afterwards has to be copied. */
struct name_copy {
    char text[SELKIE_DATA_MAX];
};

static void copy_name(struct name_copy *copy, const char *name) {
    snprintf(copy->text, sizeof copy->text, "%s", name);
}

/* A member has just given up this name, so a host that keeps members by name has no entry for it, or a wrong one. If a
 * peer has the name, UPDATED brings that peer back (P31.70). */
static void repeat_peer_named(selkie_node *node, const char *name) {
    struct selkie_member peer;
    if (!node->host.wants_moves && duplicate_names_find_peer(node, name, &peer)) {
        peer_repeat(node, &peer);
    }
}

/* ---- Giving up a name ---- */

void peer_names_end(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member) {
    struct name_copy name;
    copy_name(&name, peer_describe_end(node, member).name);
    if (peer_end(node, change, member)) {
        repeat_peer_named(node, name.text);
    }
}

void peer_names_forget(selkie_node *node, const struct selkie_member *member) {
    struct name_copy name;
    copy_name(&name, peer_describe_end(node, member).name);
    if (peer_forget(node, member)) {
        repeat_peer_named(node, name.text);
    }
}

void peer_names_fail_or_move(selkie_node *node, const struct selkie_member *member) {
    struct selkie_member live;
    if (!duplicate_names_find_replacement(node, member, &live)) {
        peer_names_end(node, SELKIE_NODE_FAILED, member);
        return;
    }
    duplicate_names_mark_replaced(node, member);
    if (node->host.wants_moves) {
        peer_move(node, member, &live);
    } else {
        peer_names_forget(node, member);
    }
}

/* ---- Getting a name ---- */

static void forget_replaced_members(selkie_node *node, const struct selkie_member *live) {
    struct selkie_member failed;
    for (struct member_row *row = NULL; duplicate_names_next_failed(node, live, &row, &failed);) {
        duplicate_names_mark_replaced(node, &failed);
        peer_names_forget(node, &failed);
    }
}

/* Returns "" for a member that is no peer. */
static const char *reported_name(const selkie_node *node, uint32_t slot) {
    const struct peer_record *record = peer_record_of(node, slot);
    return peer_is_known(record) ? record->labels->name : "";
}

/* RESTARTED and UPDATED can bring another name, so that the peer gives up its former one. */
static void update_peer(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member) {
    struct name_copy former;
    copy_name(&former, reported_name(node, member->slot));
    peer_update(node, change, member);
    if (former.text[0] != '\0' && strcmp(reported_name(node, member->slot), former.text) != 0) {
        repeat_peer_named(node, former.text);
    }
}

static void check_for_own_name(selkie_node *node, const struct selkie_member *member) {
    const char *own = tags_own_name(node);
    if (own[0] == '\0' || strcmp(member_describe(node, member).name, own) != 0) {
        return;
    }
    if (duplicate_names_may_be_predecessor(node, member)) {
        /* It may be our own previous process, whose crash has not been detected yet. Check again later. */
        node->deadlines[DEADLINE_NAME] = node->created_at + DUPLICATE_NAMES_OVERLAP_US;
    } else {
        peer_names_report_taken(node, member);
    }
}

void peer_names_report(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member) {
    forget_replaced_members(node, member);
    if (change == SELKIE_NODE_JOINED) {
        peer_join(node, member);
    } else {
        update_peer(node, change, member);
    }
    check_for_own_name(node, member);
}

void peer_names_report_taken(selkie_node *node, const struct selkie_member *member) {
    const struct selkie_node_member described = member_describe(node, member);
    problem_report(node, PROBLEM_NAME, &described.address, described.name);
    peer_update(node, SELKIE_NODE_NAME_TAKEN, member);
}
