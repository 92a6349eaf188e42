/* Reads the node's own state, for the checkers. */
#include "inside.h"

#include "node/core/state.h"

size_t inside_waiting_bytes(const selkie_node *node) {
    return node->pairwise.started.waiting_bytes;
}

size_t inside_unconfirmed_sessions(const selkie_node *node) {
    return node->pairwise.answered.by_hello.count;
}

unsigned inside_availability(const selkie_node *node, const struct selkie_inet *address) {
    return availability_of(node, address);
}

bool inside_is_revoked(const selkie_node *node, uint32_t slot) {
    return signed_data_is_revoked(node, slot);
}

size_t inside_row_count(const selkie_node *node) {
    return node->rows.by_address.count;
}

bool inside_has_row(const selkie_node *node, const struct selkie_row *row) {
    const struct member_row *found =
        row->slot != SELKIE_NO_SLOT ? rows_at(node, row->slot) : rows_find(node, &row->identity);
    return found != NULL && node_same_identity(&found->identity, &row->identity) && found->standing == row->standing &&
           found->source == row->source;
}

bool inside_has_gaps(const selkie_node *node) {
    return node->changes.has_gaps;
}

static bool has_voted(const struct election *election, uint32_t id) {
    FOR_EACH_GRANT (&election->grants, grant) {
        if (grant->voter.id == id) {
            return true;
        }
    }
    return id == election->own.record.id;
}

static bool has_holder(const struct election *election, const struct seat_list *list) {
    FOR_EACH_SEAT (list, seat) {
        if (seat_is_held(seat) && has_voted(election, seat->id)) {
            return true;
        }
    }
    return false;
}

bool inside_has_won_with_holders(const selkie_node *node, const char *election) {
    const struct election *found = table_find(node, election);
    const struct voter_set *set = &found->own.record.set;
    return has_holder(found, &set->current) && (set->next.count == 0 || has_holder(found, &set->next));
}
