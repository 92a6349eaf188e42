#include "node/members/peer_transitions.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/state.h"

bool peer_has_data(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    return selkie_member_data(node->engine, member->identity, &size) != NULL;
}

struct selkie_node_member peer_describe_end(const selkie_node *node, const struct selkie_member *member) {
    if (peer_is_known(peer_record_of(node, member->slot)) && !node->host.wants_moves) {
        return member_describe_reported_run(node, member);
    }
    return member_describe(node, member);
}

/* ---- Changing a record ---- */

static struct peer_record *record_at(const selkie_node *node, uint32_t slot) {
    SELKIE_ASSERT(rows_at(node, slot) != NULL);
    return &rows_at(node, slot)->peer;
}

/* Returns NULL, and leaves a gap, if there was no memory for the row. */
static struct peer_record *find_record(selkie_node *node, uint32_t slot) {
    if (rows_at(node, slot) == NULL) {
        change_queue_note_gap(node);
        return NULL;
    }
    return record_at(node, slot);
}

/* Returns NULL if there is no memory. */
static struct peer_labels *copy_labels(selkie_node *node, const struct selkie_node_member *member) {
    const size_t strings_size = selkie_node_copy_member(NULL, member, NULL, 0);
    struct peer_labels *labels = node_allocate(node, sizeof *labels + strings_size);
    if (labels == NULL) {
        return NULL;
    }
    struct selkie_node_member copy;
    (void)selkie_node_copy_member(&copy, member, labels->strings, strings_size);
    labels->size = sizeof *labels + strings_size;
    labels->name = copy.name;
    labels->tags = copy.tags;
    labels->services = copy.services;
    labels->certified_name = copy.certified_name;
    return labels;
}

static void free_labels(selkie_node *node, struct peer_labels *labels) {
    if (labels != NULL) {
        node_release(node, labels, labels->size);
    }
}

/* Takes ownership of the labels. A description of the peer may point to its previous labels, so call this last. */
static void set_state(selkie_node *node, struct peer_record *record, enum peer_state state,
                      struct peer_labels *labels) {
    free_labels(node, record->labels);
    record->labels = labels;
    record->state = state;
    SELKIE_ASSERT(peer_is_known(record) == (labels != NULL));
}

static enum reported_status status_for_host(const struct selkie_node_member *member) {
    if (!member_is_live(member)) {
        return REPORTED_DOWN;
    }
    return member->status == SELKIE_MEMBER_SUSPECT ? REPORTED_SUSPECT : REPORTED_ALIVE;
}

/* Notes what the host learns from a change. A change that is about data leaves the status as it is, even if the member
 * has become suspect. That suspicion is then still reported later. */
static void note_report(struct peer_record *record, enum selkie_node_change change,
                        const struct selkie_node_member *member) {
    switch (change) {
    case SELKIE_NODE_JOINED:
    case SELKIE_NODE_RESTARTED:
        record->status = status_for_host(member);
        record->generation = selkie_inet_generation(&member->address);
        record->is_impaired = member->is_impaired != 0;
        record->is_repeat_due = false;
        break;
    case SELKIE_NODE_UPDATED:
        record->is_repeat_due = false;
        break;
    case SELKIE_NODE_SUSPECTED:
    case SELKIE_NODE_RECOVERED:
    case SELKIE_NODE_LEFT:
    case SELKIE_NODE_FAILED:
        record->status = status_for_host(member);
        break;
    case SELKIE_NODE_FORGOTTEN:
        record->status = REPORTED_NOTHING;
        break;
    case SELKIE_NODE_IMPAIRMENT:
        record->is_impaired = member->is_impaired != 0;
        break;
    default:
        break;
    }
}

/* Queues a change, and notes that the host knows it. Returns false, and leaves a gap, if there is no memory. */
static bool report(selkie_node *node, struct peer_record *record, enum selkie_node_change change,
                   const struct selkie_node_member *described) {
    if (!change_queue_append(node, change, described)) {
        change_queue_note_gap(node);
        return false;
    }
    note_report(record, change, described);
    return true;
}

/* Reports a change after which the member is a peer, with the labels of that change. */
static void report_with_labels(selkie_node *node, struct peer_record *record, enum selkie_node_change change,
                               const struct selkie_member *member) {
    const struct selkie_node_member described = member_describe(node, member);
    struct peer_labels *labels = copy_labels(node, &described);
    if (labels == NULL) {
        change_queue_note_gap(node);
        return;
    }
    if (!report(node, record, change, &described)) {
        free_labels(node, labels);
        return;
    }
    set_state(node, record, peer_has_data(node, member) ? PEER_LISTED : PEER_UNLISTED, labels);
}

/* ---- Transitions that report nothing ---- */

void peer_begin_wait(selkie_node *node, uint32_t slot, uint64_t since_us) {
    struct peer_record *record = find_record(node, slot);
    if (record == NULL || peer_is_waiting(record)) {
        return;
    }
    record->waits_since_us = since_us;
    if (record->state == PEER_LISTED) {
        record->state = PEER_RESTARTING;
    } else if (record->state == PEER_UNLISTED) {
        record->state = PEER_UNLISTED_RESTARTING;
    } else {
        record->state = PEER_JOINING;
    }
}

void peer_extend_wait(selkie_node *node, uint32_t slot, uint64_t since_us) {
    struct peer_record *record = record_at(node, slot);
    SELKIE_ASSERT(peer_is_waiting(record));
    record->waits_since_us = since_us;
}

void peer_begin_crash_loop(selkie_node *node, uint32_t slot, uint64_t since_us) {
    struct peer_record *record = record_at(node, slot);
    SELKIE_ASSERT(record->state == PEER_NONE && record->status == REPORTED_DOWN);
    record->state = PEER_CRASH_LOOP;
    record->waits_since_us = since_us;
}

void peer_end_wait(selkie_node *node, uint32_t slot) {
    if (!peer_is_waiting(peer_record_of(node, slot))) {
        return;
    }
    struct peer_record *record = record_at(node, slot);
    if (record->state == PEER_RESTARTING) {
        record->state = PEER_LISTED;
    } else if (record->state == PEER_UNLISTED_RESTARTING) {
        record->state = PEER_UNLISTED;
    } else {
        record->state = PEER_NONE;
    }
}

void peer_confirm_labels(selkie_node *node, uint32_t slot) {
    struct peer_record *record = record_at(node, slot);
    SELKIE_ASSERT(record->state == PEER_UNLISTED);
    record->state = PEER_LISTED;
}

void peer_restore(selkie_node *node, uint32_t slot, enum reported_status status) {
    struct peer_record *record = record_at(node, slot);
    SELKIE_ASSERT(!peer_is_known(record));
    record->status = status;
}

void peer_clear(selkie_node *node, uint32_t slot) {
    if (rows_at(node, slot) != NULL) {
        set_state(node, record_at(node, slot), PEER_NONE, NULL);
    }
}

/* ---- Transitions that report a change ---- */

void peer_join(selkie_node *node, const struct selkie_member *member) {
    if (!node->changes.has_gaps) {
        report_with_labels(node, record_at(node, member->slot), SELKIE_NODE_JOINED, member);
    }
}

void peer_update(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member) {
    struct peer_record *record = node->changes.has_gaps ? NULL : find_record(node, member->slot);
    if (record == NULL) {
        return;
    }
    if (peer_is_known(record) && !peer_is_waiting(record)) {
        report_with_labels(node, record, change, member);
    } else { /* NAME_TAKEN does not wait for the data if the host wants moves */
        const struct selkie_node_member described = member_describe(node, member);
        (void)report(node, record, change, &described);
    }
}

/* After a revocation or a change of our credential, members are reviewed one by one. So a peer's labels can be invalid
 * before its end has been reported, and must then not be shown as those of a live member again (P41.5). */
static bool may_show_labels(const selkie_node *node, uint32_t slot) {
    return signed_data_still_accepts(node, slot, record_at(node, slot)->labels->certified_name);
}

void peer_suspect_previous_run(selkie_node *node, const struct selkie_member *member) {
    struct peer_record *record = record_at(node, member->slot);
    if (record->status == REPORTED_SUSPECT || node->changes.has_gaps || !may_show_labels(node, member->slot)) {
        return;
    }
    struct selkie_member suspect = *member;
    suspect.state = SELKIE_SUSPECT;
    const struct selkie_node_member described = member_describe_reported_run(node, &suspect);
    (void)report(node, record, SELKIE_NODE_SUSPECTED, &described);
}

void peer_repeat(selkie_node *node, const struct selkie_member *peer) {
    struct peer_record *record = record_at(node, peer->slot);
    record->is_repeat_due = true;
    if (!node->changes.has_gaps && may_show_labels(node, peer->slot)) {
        const struct selkie_node_member described = member_describe_peer(node, peer);
        (void)report(node, record, SELKIE_NODE_UPDATED, &described);
    }
}

bool peer_end(selkie_node *node, enum selkie_node_change change, const struct selkie_member *member) {
    struct peer_record *record = node->changes.has_gaps ? NULL : find_record(node, member->slot);
    if (record == NULL) {
        return false;
    }
    const struct selkie_node_member described = peer_describe_end(node, member);
    if (!report(node, record, change, &described)) {
        return false;
    }
    set_state(node, record, PEER_NONE, NULL);
    return true;
}

/* A gap does not hold these changes back: only members that the engine still has are made up for. */
bool peer_forget(selkie_node *node, const struct selkie_member *member) {
    if (peer_record_of(node, member->slot)->status == REPORTED_NOTHING) {
        return false;
    }
    struct peer_record *record = record_at(node, member->slot);
    const struct selkie_node_member described = peer_describe_end(node, member);
    const enum selkie_node_change end = member_has_left(node, member) ? SELKIE_NODE_LEFT : SELKIE_NODE_FAILED;
    if (peer_is_live_for_host(record) && !report(node, record, end, &described)) {
        return false;
    }
    (void)report(node, record, SELKIE_NODE_FORGOTTEN, &described);
    set_state(node, record, PEER_NONE, NULL);
    return true;
}

void peer_move(selkie_node *node, const struct selkie_member *failed, const struct selkie_member *live) {
    if (node->changes.has_gaps) {
        return;
    }
    struct selkie_node_member described = member_describe(node, live);
    memcpy(&described.former, failed->identity, sizeof described.former);
    described.former_tags = member_describe(node, failed).tags;
    if (!change_queue_append(node, SELKIE_NODE_MOVED, &described)) {
        change_queue_note_gap(node);
        return;
    }
    struct peer_record *record = record_at(node, failed->slot);
    record->status = REPORTED_NOTHING;
    set_state(node, record, PEER_NONE, NULL);
}
