/* Requests and responses scan the member table in parts, so that no single call takes long (P17.18).
 *
 * A *scan* is one pass over the table, and a *part* is the range of slots that one call visits. */
#include "engine/repair.h"

#include "engine/state.h"

enum { SCAN_PART_SLOTS = 2048 }; /* slots scanned in one call, which takes under 100 us */

bool repair_in_slice(const struct repair_request *request, uint64_t hash) {
    return request->slice_count <= 1 || (hash >> 32) % request->slice_count == request->slice;
}

struct repair_part repair_part_begin(const selkie *engine, const struct repair_scan *scan) {
    uint32_t table_end = engine->members.used_slots;
    uint32_t remaining = table_end > scan->next_slot ? table_end - scan->next_slot : 0;
    uint32_t length = remaining < SCAN_PART_SLOTS ? remaining : (uint32_t)SCAN_PART_SLOTS;
    struct repair_part part = {scan->next_slot, scan->next_slot + length};
    return part;
}

uint32_t repair_part_next(const selkie *engine, struct repair_part *part) {
    while (part->slot < part->end) {
        if (members_slot_in_use(&engine->members, part->slot++)) {
            return part->slot - 1;
        }
    }
    return SELKIE_NO_SLOT;
}

/* Records that a part has been scanned. Returns true if it was the last one. Otherwise schedules the timer RepairPart
 * for the next part, and abandons the scan if the runtime rejects that timer. */
bool repair_part_end(selkie *engine, struct repair_scan *scan, enum repair_scan_kind kind, struct repair_part part) {
    scan->next_slot = part.end;
    if (part.end >= engine->members.used_slots) {
        scan->is_running = false;
        return true;
    }
    struct timer timer = {TIMER_REPAIR_PART, 0, 0, 0, {0}};
    timer.number = (uint32_t)kind; /* tells the handler which of the two scans to continue */
    timer.serial = ++scan->serial;
    scan->is_running = timer_submit(engine, &timer, SELKIE_MS(1));
    return false;
}
