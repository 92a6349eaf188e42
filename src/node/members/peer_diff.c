#include "node/members/peer_diff.h"

#include <string.h>

#include "node/core/state.h"
#include "node/members/instance_list.h"
#include "node/members/peer_names.h"
#include "node/members/peer_transitions.h"

static bool is_same_text(const char *a, const char *b) {
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool is_same_tags(const char *a, const char *b) {
    const size_t size = tags_list_size(a);
    return size == tags_list_size(b) && memcmp(a, b, size) == 0;
}

static bool has_name_and_tags(const struct peer_labels *labels, const struct selkie_node_member *member) {
    return is_same_text(labels->name, member->name) && is_same_tags(labels->tags, member->tags) &&
           is_same_text(labels->certified_name, member->certified_name);
}

static bool has_services(const struct peer_labels *labels, const struct selkie_node_member *member) {
    const size_t size = instance_list_size(labels->services);
    return size == instance_list_size(member->services) && memcmp(labels->services, member->services, size) == 0;
}

void peer_diff_report_data(selkie_node *node, const struct selkie_member *member) {
    const struct peer_record *record = peer_record_of(node, member->slot);
    if (!peer_is_known(record)) {
        return; /* its JOINED fell into a gap, and will have this data */
    }
    const struct selkie_node_member described = member_describe(node, member);
    const bool is_update = record->is_repeat_due || !has_name_and_tags(record->labels, &described);
    /* Late data can equal our report. A host that reads the list only at changes needs one anyway (P31.68). */
    const bool enters_list = record->state == PEER_UNLISTED && peer_has_data(node, member);
    if (is_update || (enters_list && !node->host.wants_moves)) {
        peer_names_report(node, SELKIE_NODE_UPDATED, member);
    } else if (!has_services(record->labels, &described)) {
        peer_update(node, SELKIE_NODE_SERVICES, member);
    } else if (enters_list) {
        peer_confirm_labels(node, member->slot);
    }
    if (record->is_impaired != described.is_impaired) {
        peer_update(node, SELKIE_NODE_IMPAIRMENT, member);
    }
}

void peer_diff_report_active(selkie_node *node, const struct selkie_member *member) {
    const struct peer_record *record = peer_record_of(node, member->slot);
    const struct selkie_inet identity = node_identity_of(member);
    struct selkie_member alive = *member;
    alive.state = SELKIE_ALIVE;
    alive.accuser = NULL;
    if (!peer_is_known(record)) {
        peer_names_report(node, SELKIE_NODE_JOINED, &alive);
    } else if (record->generation != selkie_inet_generation(&identity)) {
        peer_names_report(node, SELKIE_NODE_RESTARTED, &alive);
    } else {
        peer_diff_report_data(node, member->state == SELKIE_DOWN ? &alive : member);
    }
    const bool is_suspect_for_host = record->status == REPORTED_SUSPECT;
    if (member->state == SELKIE_SUSPECT && !is_suspect_for_host) {
        peer_update(node, SELKIE_NODE_SUSPECTED, member);
    } else if (member->state == SELKIE_ALIVE && is_suspect_for_host) {
        peer_update(node, SELKIE_NODE_RECOVERED, member);
    }
}

void peer_diff_report_down(selkie_node *node, const struct selkie_member *member) {
    if (signed_data_was_missing(node, member) && !peer_is_live_for_host(peer_record_of(node, member->slot))) {
        return;
    }
    if (member->flags & SELKIE_LEFT || signed_data_is_revoked(node, member->slot)) {
        peer_names_end(node, SELKIE_NODE_LEFT, member);
    } else {
        peer_names_fail_or_move(node, member);
    }
}
