/* Stores the member data that arrives in packets. An item's *owner* is the member whose data it is. Stored items are
 * identified by their index, and INDEX_NONE means that there is no item. DATA_OWN is used as the slot of our own data.
 * Items are *requested* if they respond to our data request, and otherwise they are changes that were pushed to us. The
 * hook `check` is a callback with which the program can reject an item. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/accusers.h"
#include "engine/decode.h"
#include "engine/notify.h"
#include "engine/state.h"

enum { DATA_CORRECTIONS_MAX = 16 }; /* P18.15: the maximum number of corrections sent for one packet */

/* One item of a packet. `bytes` points into the packet. */
struct received_data {
    struct received_member owner;
    uint32_t version;
    const unsigned char *bytes;
    size_t size;
};

/* Reads the next item: its owner, a 4-byte version, a 2-byte size, and the data (P18.5). Returns false if it is
 * truncated, too large, or has version 0, since versions start at 1 (P18.6). */
static bool read_data(const selkie *engine, struct selkie_reader *fields, struct received_data *received) {
    uint64_t version = 0, size = 0;
    if (decode_received_member(engine, fields, &received->owner) != SELKIE_OK ||
        !reader_get_number(fields, &version, 4) || !reader_get_number(fields, &size, 2) || version == 0 ||
        size > SELKIE_DATA_MAX) {
        return false;
    }
    received->version = (uint32_t)version;
    received->size = (size_t)size;
    received->bytes = reader_take(fields, received->size);
    return received->bytes != NULL;
}

enum data_precedence { DATA_OLDER, DATA_EQUAL, DATA_NEWER };

/* Returns whether a received item is older than, equal to, or newer than our item at `item_index`. The higher version
 * is newer. At equal versions the higher item hash wins, so that all members choose the same data (P18.3). */
static enum data_precedence compare_data(const selkie *engine, uint32_t item_index,
                                         const struct received_data *received) {
    if (item_index == INDEX_NONE) {
        return DATA_NEWER;
    }
    const struct data_item *stored = data_at(engine, item_index);
    if (stored->version != received->version) {
        return stored->version < received->version ? DATA_NEWER : DATA_OLDER;
    }
    uint64_t item_hash =
        data_item_hash(engine, received->owner.identity.as.bytes, received->version, received->bytes, received->size);
    if (stored->item_hash == item_hash) {
        return DATA_EQUAL;
    }
    return stored->item_hash < item_hash ? DATA_NEWER : DATA_OLDER;
}

static void notify_data(selkie *engine, uint32_t slot) {
    struct selkie_member member;
    describe_with_accuser(engine, slot, &member);
    notify_member(engine, SELKIE_NOTIFY_MEMBER_DATA, &member, NULL);
}

/* Stores newer data of the member in this slot, and notifies the application. Data that we did not request is also
 * queued for gossip (P18.12). Returns false if there is no memory. */
static bool store_received_data(selkie *engine, uint32_t slot, const struct received_data *received, bool requested) {
    uint32_t item_index = data_put(engine, slot, received->version, received->bytes, received->size);
    if (item_index == INDEX_NONE) {
        count(engine, COUNTER_data_refused);
        return false;
    }
    count(engine, COUNTER_data_applied);
    if (requested) {
        count(engine, COUNTER_data_repaired);
    } else {
        data_queue_change(engine, item_index);
    }
    notify_data(engine, slot);
    return true;
}

/* P18.16: another member has newer data of our own identity, which an earlier process must have set. We supersede it by
 * giving our data the next version. If we have no data, an empty item does that. */
static void supersede_version(selkie *engine, uint32_t version) {
    uint32_t item_index = data_find(engine, DATA_OWN);
    if (item_index == INDEX_NONE) {
        item_index = data_put(engine, DATA_OWN, version + 1, NULL, 0);
    } else {
        data_set_version(engine, item_index, version + 1);
    }
    if (item_index == INDEX_NONE) {
        count(engine, COUNTER_data_refused);
    } else {
        data_queue_change(engine, item_index);
    }
}

/* Sets *slot to the slot of the active member with this exact identity, or to DATA_OWN for our own identity. Returns
 * false for any other identity, whose items are ignored (P18.7). */
static bool find_owner(const selkie *engine, const void *identity, uint32_t *slot) {
    if (state_is_us(engine, identity)) {
        *slot = DATA_OWN;
        return true;
    }
    *slot = members_find_identity(&engine->members, identity);
    return *slot != SELKIE_NO_SLOT && members_is_active(&engine->members, *slot);
}

static bool is_valid_data(const selkie *engine, const void *identity, uint32_t version, const void *bytes,
                          size_t size) {
    return !engine->hooks.check || engine->hooks.check(engine->hooks.ctx, identity, version, bytes, size);
}

/* Handles one received item. A newer item of another member is stored, and counted in `result`. A newer item of our own
 * identity stems from an earlier process, so we give our data a still higher version, or report in `result` that there
 * is none. If the item is older, our copy is added to `corrections`, to be sent back (P18.15). */
static void receive_item(selkie *engine, const struct received_data *received, bool requested,
                         struct data_result *result, struct data_list *corrections) {
    uint32_t slot;
    if (!find_owner(engine, received->owner.identity.as.bytes, &slot)) {
        return;
    }
    uint32_t item_index = data_find(engine, slot);
    enum data_precedence precedence = compare_data(engine, item_index, received);
    /* P18.26: the hook sees every item that could replace ours, and every item of our own identity that differs from
     * our data. */
    bool needs_check = precedence == DATA_NEWER || (precedence == DATA_OLDER && slot == DATA_OWN);
    if (needs_check &&
        !is_valid_data(engine, received->owner.identity.as.bytes, received->version, received->bytes, received->size)) {
        return;
    }
    switch (precedence) {
    case DATA_EQUAL:
        break;
    case DATA_OLDER:
        if (corrections->count < DATA_CORRECTIONS_MAX) {
            corrections->items[corrections->count++] = item_index;
        }
        break;
    case DATA_NEWER:
        if (slot == DATA_OWN && received->version == UINT32_MAX) {
            result->versions_exhausted = true;
        } else if (slot == DATA_OWN) {
            supersede_version(engine, received->version);
        } else if (store_received_data(engine, slot, received, requested)) {
            result->stored_count++;
        }
        break;
    }
}

/* Handles the items in `fields` up to the first malformed one, and sends our copy back to `source` for those that are
 * outdated. The result has the number of items that were stored. */
struct data_result data_store_items(selkie *engine, const void *source, struct selkie_reader fields, bool requested) {
    struct data_result result = {0, SELKIE_OK, false};
    struct data_list corrections; /* our items that are newer than those in the packet */
    struct received_data received;
    corrections.count = 0;
    while (fields.left > 0 && result.error == SELKIE_OK) {
        if (read_data(engine, &fields, &received)) {
            receive_item(engine, &received, requested, &result, &corrections);
        } else {
            result.error = SELKIE_E_MALFORMED_PACKET;
        }
    }
    if (corrections.count > 0) {
        data_send_changes(engine, source, &corrections);
    }
    /* P18.14: a new change is forwarded immediately, a few times in each gossip period. */
    if (result.stored_count > 0 && !requested) {
        data_forward_changes(engine);
    }
    return result;
}

/* Passes the stored item of the member at this address to the hook `check` again, because the program's verdict may
 * have changed. Removes the item if the hook now rejects it. In both cases the program is notified of the member's
 * data. */
int data_check_again(selkie *engine, const void *address) {
    uint32_t slot = members_find(&engine->members, address);
    uint32_t item_index = data_find(engine, slot);
    if (item_index == INDEX_NONE) {
        return SELKIE_E_UNKNOWN_MEMBER;
    }
    const struct data_item *item = data_at(engine, item_index);
    struct identity owner; /* an aligned copy for the hook */
    identity_copy(&engine->type, &owner, members_identity(&engine->members, slot));
    if (!is_valid_data(engine, owner.as.bytes, item->version, item->bytes, item->size)) {
        data_remove(engine, slot);
    }
    notify_data(engine, slot);
    return SELKIE_OK;
}
