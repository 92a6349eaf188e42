/* Updates are decoded in groups. So the engine finds the members of a whole group at once, which takes a third less
 * time if the member table does not fit into the processor's caches. */
#include "engine/received_updates.h"

#include "base/cursor.h"
#include "engine/update.h"

struct group {
    uint32_t count;
    uint32_t slots[MEMBERS_BATCH]; /* of the members' addresses, before any update of the group is applied */
    struct selkie_member updates[MEMBERS_BATCH];
    struct identity storage[2]; /* for the identities of all updates. If they are long, the group is smaller */
};

/* Decodes the next updates, at most `left` of them. */
static int decode_group(const selkie *engine, struct selkie_reader *reader, uint32_t left, struct group *group) {
    size_t align = _Alignof(struct identity), size = (engine->type.size + align - 1) / align * align;
    unsigned char *position = group->storage[0].as.bytes, *end = position + sizeof group->storage;
    int error = SELKIE_OK;
    group->count = 0;
    while (group->count < left && group->count < MEMBERS_BATCH && (size_t)(end - position) >= 2 * size) {
        error = decode_member(engine, reader, &group->updates[group->count], position, position + size);
        if (error != SELKIE_OK) {
            break;
        }
        position += 2 * size;
        group->count++;
    }
    return error;
}

static void find_group(const selkie *engine, struct group *group) {
    const void *addresses[MEMBERS_BATCH];
    for (uint32_t i = 0; i < group->count; i++) {
        addresses[i] = group->updates[i].identity;
    }
    members_find_several(&engine->members, addresses, group->count, group->slots);
}

/* ---- checking ---- */

/* Returns true if an update certainly changes nothing. */
static bool is_known(const selkie *engine, uint32_t slot, const struct selkie_member *update) {
    return members_compare(&engine->members, slot, update) == MEMBERS_NOT_NEWER && update->state != SELKIE_SUSPECT &&
           update->flags == 0 && !state_has_our_address(engine, update->identity);
}

static bool is_group_known(const selkie *engine, struct group *group) {
    bool known = true;
    find_group(engine, group);
    for (uint32_t i = 0; i < group->count && known; i++) {
        known = is_known(engine, group->slots[i], &group->updates[i]);
    }
    return known;
}

/* Returns how many of the members at `bytes` are written there as the table would write them. So these updates change
 * nothing. Stops at the first other one. */
static uint32_t count_unchanged(const selkie *engine, const unsigned char *bytes, uint32_t count) {
    size_t size = engine->codec.member_min;
    const void *addresses[MEMBERS_BATCH];
    uint32_t slots[MEMBERS_BATCH], unchanged = 0;
    for (uint32_t i = 0; i < count; i++) {
        addresses[i] = bytes + i * size;
    }
    members_find_several(&engine->members, addresses, count, slots);
    while (unchanged < count &&
           members_matches_packed(&engine->members, slots[unchanged], (const unsigned char *)addresses[unchanged]) &&
           !state_has_our_address(engine, addresses[unchanged])) {
        unchanged++;
    }
    return unchanged;
}

/* Skips the first updates as long as their bytes show that they change nothing. Returns their number. This saves a
 * fifth of the time of a packet of known updates. */
static uint32_t skip_unchanged(const selkie *engine, struct selkie_reader *reader, uint32_t count) {
    size_t size = engine->codec.member_min;
    uint32_t skipped = 0, batch, unchanged;
    do {
        uint32_t left = count - skipped;
        batch = left < MEMBERS_BATCH ? left : (uint32_t)MEMBERS_BATCH;
        batch = batch * size <= reader->left ? batch : (uint32_t)(reader->left / size);
        unchanged = count_unchanged(engine, reader->next, batch);
        reader_take(reader, unchanged * size);
        skipped += unchanged;
    } while (unchanged == MEMBERS_BATCH);
    return skipped;
}

int check_received_updates(const selkie *engine, struct selkie_reader *reader, uint32_t count, bool *all_known) {
    struct group group;
    uint32_t left = engine->has_packed_codec ? count - skip_unchanged(engine, reader, count) : count;
    *all_known = left == 0 || !engine->has_packed_codec; /* skip_written stops at an update that may be new */
    for (; left > 0; left -= group.count) {
        int error = decode_group(engine, reader, left, &group);
        if (error != SELKIE_OK) {
            return error;
        }
        *all_known = *all_known && is_group_known(engine, &group);
    }
    return SELKIE_OK;
}

/* ---- applying ---- */

void apply_received_updates(selkie *engine, struct selkie_reader reader, uint32_t count, bool disseminate) {
    struct group group;
    int error = SELKIE_OK;
    for (; count > 0 && error == SELKIE_OK; count -= group.count) {
        error = decode_group(engine, &reader, count, &group);
        find_group(engine, &group);
        if (members_is_large(&engine->members)) {
            update_queue_prefetch(&engine->update_queue, group.slots, group.count);
        }
        for (uint32_t i = 0; i < group.count; i++) {
            handle_update(engine, group.slots[i], &group.updates[i], disseminate);
        }
    }
}
