/* Updates are decoded in groups, so that the members of a whole group can be looked up together. That takes a third
 * less time if the member table does not fit into the CPU caches. */
#include "engine/received_updates.h"

#include "base/cursor.h"
#include "engine/update.h"

struct group {
    uint32_t count;
    uint32_t slots[MEMBERS_BATCH]; /* looked up before any update of the group is applied */
    struct selkie_member updates[MEMBERS_BATCH];
    struct identity storage[2]; /* aligned storage for all identities; long identities make the group smaller */
};

/* Decodes the next group of at most `left` updates. Each update uses two aligned buffers of the group's storage: one
 * for its identity, and one for its accuser. */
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

/* ---- validating ---- */

/* Returns true if an update certainly has no effect. Even an update that is not newer can matter if it is an
 * accusation, has the flag SELKIE_LEFT, or is about our own address. */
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

/* `bytes` holds `count` updates in the packed format. Returns how many of them, from the start, are byte for byte equal
 * to our record of another Alive member, and so change nothing. */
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

/* For the packed codec: skips the leading updates that are equal to our records, without decoding them, and returns
 * their number. This saves a fifth of the time for a packet of known updates. */
static uint32_t skip_unchanged(const selkie *engine, struct selkie_reader *reader, uint32_t count) {
    size_t size = engine->codec.member_min;
    uint32_t skipped = 0, batch, unchanged;
    do {
        uint32_t left = count - skipped;
        batch = left < MEMBERS_BATCH ? left : (uint32_t)MEMBERS_BATCH;
        if (batch * size > reader->left) {
            batch = (uint32_t)(reader->left / size); /* do not read past the end of a truncated packet */
        }
        unchanged = count_unchanged(engine, reader->next, batch);
        reader_take(reader, unchanged * size);
        skipped += unchanged;
    } while (unchanged == MEMBERS_BATCH);
    return skipped;
}

int check_received_updates(const selkie *engine, struct selkie_reader *reader, uint32_t count, bool *all_known) {
    struct group group;
    uint32_t left = engine->has_packed_codec ? count - skip_unchanged(engine, reader, count) : count;
    /* With the packed codec, any update that was not skipped may be new. With other codecs, each decoded group is
     * compared with the table. */
    *all_known = left == 0 || !engine->has_packed_codec;
    for (; left > 0; left -= group.count) {
        int error = decode_group(engine, reader, left, &group);
        if (error != SELKIE_OK) {
            return error;
        }
        if (*all_known && !is_group_known(engine, &group)) {
            *all_known = false;
        }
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
