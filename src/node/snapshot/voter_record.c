#include "node/snapshot/voter_record.h"

#include "base/minmax.h"
#include "node/core/state.h"

#define WAIT_UNIT_US SELKIE_MS(10)

enum { RECORD_IS_PRESENT = 1, RECORD_IS_STORED = 2, NAME_IS_STATELESS = 1, WAIT_WHILE_HELD = UINT16_MAX };

/* Rounds up. */
static void put_wait(struct selkie_writer *writer, uint64_t free_at, uint64_t now) {
    const uint64_t units = free_at > now ? (free_at - now - 1) / WAIT_UNIT_US + 1 : 0;
    selkie_put_u16(writer, free_at == NEVER ? WAIT_WHILE_HELD : (uint16_t)min_u64(units, WAIT_WHILE_HELD - 1));
}

/* A wait gets the same margin for drifting clocks as a vote. */
static bool get_wait(struct selkie_reader *reader, uint64_t *free_at, uint64_t now) {
    uint16_t units;
    if (!selkie_get_u16(reader, &units)) {
        return false;
    }
    *free_at = units == WAIT_WHILE_HELD ? NEVER : now + units * WAIT_UNIT_US * VOTE_US / LEASE_US;
    return true;
}

static void put_seats(struct selkie_writer *writer, const struct seat_list *list, uint64_t now) {
    selkie_put_u8(writer, (uint8_t)list->count);
    FOR_EACH_SEAT (list, seat) {
        selkie_put_u32(writer, seat->name.is_stateless ? seat->name.hash | NAME_IS_STATELESS : seat->name.hash);
        selkie_put_u32(writer, seat->id);
        put_wait(writer, seat->free_at, now);
    }
}

static bool get_seat(struct selkie_reader *reader, struct seat *seat, uint64_t now) {
    uint32_t name;
    if (!selkie_get_u32(reader, &name) || !selkie_get_u32(reader, &seat->id) ||
        !get_wait(reader, &seat->free_at, now)) {
        return false;
    }
    seat->name = (struct seat_name){name & ~(uint32_t)NAME_IS_STATELESS, (name & NAME_IS_STATELESS) != 0};
    return seat->id != 0 || seat->free_at != NEVER; /* a held seat has an ID */
}

static bool get_seats(struct selkie_reader *reader, struct seat_list *list, uint64_t now) {
    uint8_t count;
    if (!selkie_get_u8(reader, &count) || count > SEATS_MAX) {
        return false;
    }
    list->count = count;
    FOR_EACH_SEAT (list, seat) {
        if (!get_seat(reader, seat, now)) {
            return false;
        }
    }
    return true;
}

size_t voter_record_size(const struct voter_record *record) {
    return VOTER_RECORD_SIZE_MIN + (size_t)(record->set.current.count + record->set.next.count) * SEAT_SIZE;
}

void voter_record_put(struct selkie_writer *writer, const struct voter_record *record, uint64_t now) {
    selkie_put_u8(writer, record->is_stored ? RECORD_IS_PRESENT | RECORD_IS_STORED : RECORD_IS_PRESENT);
    selkie_put_u32(writer, record->id);
    selkie_put_u32(writer, record->stopped_id);
    put_wait(writer, record->stopped_free_at, now);
    selkie_put_u64(writer, record->floor);
    selkie_put_u64(writer, record->set.term);
    selkie_put_u32(writer, record->set.number);
    put_seats(writer, &record->set.current, now);
    put_seats(writer, &record->set.next, now);
}

bool voter_record_get(struct selkie_reader *reader, struct voter_record *record, uint64_t now) {
    uint8_t flags;
    *record = (struct voter_record){};
    if (!selkie_get_u8(reader, &flags) || (flags & RECORD_IS_PRESENT) == 0) {
        return true;
    }
    record->is_present = true;
    record->is_stored = (flags & RECORD_IS_STORED) != 0;
    struct voter_set *set = &record->set;
    const bool is_complete = selkie_get_u32(reader, &record->id) && selkie_get_u32(reader, &record->stopped_id) &&
                             get_wait(reader, &record->stopped_free_at, now) &&
                             selkie_get_u64(reader, &record->floor) && selkie_get_u64(reader, &set->term) &&
                             selkie_get_u32(reader, &set->number) && get_seats(reader, &set->current, now) &&
                             get_seats(reader, &set->next, now);
    return is_complete && record->floor <= SELKIE_NODE_TERM_MAX && set->term <= record->floor;
}
