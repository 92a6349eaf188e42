#include "node/snapshot/stored_terms.h"

#include "node/core/state.h"

static size_t terms_record_size(const char *name, uint64_t floor) {
    return floor != 0 ? 1 + strlen(name) + 8 + 8 : 0;
}

size_t stored_terms_size(selkie_node *node) {
    size_t size = terms_record_size(FORGOTTEN_ELECTIONS, node->leader.forgotten_floor);
    FOR_EACH_ELECTION(node, election) {
        size += terms_record_size(election->name, election->terms.floor);
    }
    return size;
}

static void put_terms_record(struct selkie_writer *writer, const char *name, uint64_t floor, uint64_t highest) {
    if (floor != 0) {
        selkie_put_u8(writer, (uint8_t)strlen(name));
        selkie_put(writer, name, strlen(name));
        selkie_put_u64(writer, floor);
        selkie_put_u64(writer, highest);
    }
}

void stored_terms_put(selkie_node *node, struct selkie_writer *writer) {
    FOR_EACH_ELECTION(node, election) {
        put_terms_record(writer, election->name, election->terms.floor, election->terms.highest);
        election->terms.given = election->terms.floor;
    }
    put_terms_record(writer, FORGOTTEN_ELECTIONS, node->leader.forgotten_floor, 0); /* P36.30 */
}

bool stored_terms_next(struct selkie_reader *reader, struct terms_record *record) {
    uint8_t size;
    *record = (struct terms_record){0};
    return selkie_get_u8(reader, &size) && size < sizeof record->name && selkie_get(reader, record->name, size) &&
           selkie_get_u64(reader, &record->floor) && selkie_get_u64(reader, &record->highest) &&
           record->highest <= record->floor && record->floor <= SELKIE_NODE_TERM_MAX;
}

void stored_terms_confirm(selkie_node *node) {
    FOR_EACH_ELECTION(node, election) {
        if (election->terms.stored != election->terms.given) {
            election->terms.stored = election->terms.given;
            election->timers[ELECTION_TIMER_ROLE] = node->now;
            node_lower_deadline(node, DEADLINE_LEADER, node->now);
        }
    }
}

void stored_terms_request(selkie_node *node, const struct election *election, uint64_t term) {
    if (term > election->terms.given) {
        snapshot_change(node, true);
    }
}

bool stored_terms_has(const selkie_node *node, const struct election *election, uint64_t term) {
    return node->host.write_snapshot == NULL || term <= election->terms.stored;
}
