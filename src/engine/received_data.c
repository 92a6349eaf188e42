/* Stores the member data that arrives in packets. */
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

/* Reads the next item (P18.5). Returns false if it is malformed (P18.6). */
static bool read_data(const selkie *engine, struct selkie_reader *fields, struct received_data *received) {
    uint64_t version = 0, size = 0;
    if (receive_member(engine, fields, &received->owner) != SELKIE_OK || !reader_get_number(fields, &version, 4) ||
        !reader_get_number(fields, &size, 2) || version == 0 || size > SELKIE_DATA_MAX) {
        return false;
    }
    received->version = (uint32_t)version;
    received->size = (size_t)size;
    received->bytes = reader_take(fields, received->size);
    return received->bytes != NULL;
}

enum data_precedence { DATA_OLDER, DATA_KNOWN, DATA_NEWER };

/* P18.3: compares a received item with our item `number`. The higher version is newer. At equal versions the higher
 * item hash wins, so that all members choose the same data. */
static enum data_precedence compare_data(const selkie *engine, uint32_t number, const struct received_data *received) {
    if (number == INDEX_NONE) {
        return DATA_NEWER;
    }
    const struct data_item *stored = data_at(engine, number);
    if (stored->version != received->version) {
        return stored->version < received->version ? DATA_NEWER : DATA_OLDER;
    }
    uint64_t item_hash =
        data_item_hash(engine, received->owner.identity.as.bytes, received->version, received->bytes, received->size);
    if (stored->item_hash == item_hash) {
        return DATA_KNOWN;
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
    uint32_t number = data_put(engine, slot, received->version, received->bytes, received->size);
    if (number == INDEX_NONE) {
        count(engine, COUNTER_data_refused);
        return false;
    }
    count(engine, COUNTER_data_applied);
    if (requested) {
        count(engine, COUNTER_data_repaired);
    } else {
        data_queue_change(engine, number);
    }
    notify_data(engine, slot);
    return true;
}

/* P18.16: another member has newer data of our own identity, which an earlier process must have set. We supersede it by
 * giving our data the next version. If we have no data, an empty item does that. */
static void supersede_version(selkie *engine, uint32_t version) {
    uint32_t number = data_find(engine, DATA_OWN);
    if (number == INDEX_NONE) {
        number = data_put(engine, DATA_OWN, version + 1, NULL, 0);
    } else {
        data_set_version(engine, number, version + 1);
    }
    if (number == INDEX_NONE) {
        count(engine, COUNTER_data_refused);
    } else {
        data_queue_change(engine, number);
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

/* Handles one received item. If our copy is newer, its number is added to `newer`, to be sent back (P18.15). */
static void receive_item(selkie *engine, const struct received_data *received, bool requested,
                         struct data_result *result, struct data_list *newer) {
    uint32_t slot;
    if (!find_owner(engine, received->owner.identity.as.bytes, &slot)) {
        return;
    }
    uint32_t number = data_find(engine, slot);
    enum data_precedence precedence = compare_data(engine, number, received);
    /* P18.26: the hook sees every item that could replace ours, and every item of our own identity that differs from
     * our data. */
    bool is_checked = precedence == DATA_NEWER || (precedence == DATA_OLDER && slot == DATA_OWN);
    if (is_checked &&
        !is_valid_data(engine, received->owner.identity.as.bytes, received->version, received->bytes, received->size)) {
        return;
    }
    switch (precedence) {
    case DATA_KNOWN:
        break;
    case DATA_OLDER:
        if (newer->count < DATA_CORRECTIONS_MAX) {
            newer->items[newer->count++] = number;
        }
        break;
    case DATA_NEWER:
        if (slot == DATA_OWN && received->version == UINT32_MAX) {
            result->versions_exhausted = true;
        } else if (slot == DATA_OWN) {
            supersede_version(engine, received->version);
        } else if (store_received_data(engine, slot, received, requested)) {
            result->count++;
        }
        break;
    }
}

struct data_result data_store_items(selkie *engine, const void *source, struct selkie_reader fields, bool requested) {
    struct data_result result = {0, SELKIE_OK, false};
    struct data_list newer; /* our items that are newer than those in the packet */
    struct received_data received;
    newer.count = 0;
    while (fields.left > 0 && result.error == SELKIE_OK) {
        if (read_data(engine, &fields, &received)) {
            receive_item(engine, &received, requested, &result, &newer);
        } else {
            result.error = SELKIE_E_MALFORMED_PACKET;
        }
    }
    if (newer.count > 0) {
        data_send_changes(engine, source, &newer);
    }
    /* P18.14: the first new change in each gossip period is forwarded immediately, to speed up its propagation. */
    if (result.count > 0 && !requested && !engine->data->has_forwarded) {
        engine->data->has_forwarded = true;
        data_gossip(engine, engine->config.periodic_gossip.members);
    }
    return result;
}

int data_check_again(selkie *engine, const void *address) {
    uint32_t slot = members_find(&engine->members, address);
    uint32_t number = data_find(engine, slot);
    if (number == INDEX_NONE) {
        return SELKIE_E_UNKNOWN_MEMBER;
    }
    const struct data_item *item = data_at(engine, number);
    struct identity owner;
    identity_copy(&engine->type, &owner, members_identity(&engine->members, slot));
    if (!is_valid_data(engine, owner.as.bytes, item->version, item->bytes, item->size)) {
        data_remove(engine, slot);
    }
    notify_data(engine, slot);
    return SELKIE_OK;
}
