/* Takes in the data of members from packets. */
#include "engine/data.h"

#include "base/cursor.h"
#include "engine/accusers.h"
#include "engine/decode.h"
#include "engine/notify.h"
#include "engine/state.h"

enum { DATA_CORRECTIONS_MAX = 16 }; /* items that are sent back to a member whose data is older */

struct received_data {
    struct received_member owner;
    uint32_t version;
    const unsigned char *bytes;
    size_t size;
};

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
    return stored->item_hash == item_hash ? DATA_KNOWN : stored->item_hash < item_hash ? DATA_NEWER : DATA_OLDER;
}

static void notify_data(selkie *engine, uint32_t slot) {
    struct selkie_member member;
    describe_with_accuser(engine, slot, &member);
    notify_member(engine, SELKIE_NOTIFY_MEMBER_DATA, &member, NULL);
}

/* Keeps newer data of the member in this slot. Returns false if there is no memory. */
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

/* Another member has newer data of ours, which a former process set under the same identity. Our version has to exceed
 * that one. If we have no data, we say so with an empty item. */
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

/* Finds the slot of an active member with this identity, or DATA_OWN. Returns false if there is none. */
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

static void receive_item(selkie *engine, const struct received_data *received, bool requested,
                         struct data_result *result, struct data_list *newer) {
    uint32_t slot;
    if (!find_owner(engine, received->owner.identity.as.bytes, &slot)) {
        return;
    }
    uint32_t number = data_find(engine, slot);
    enum data_precedence precedence = compare_data(engine, number, received);
    bool is_checked = precedence == DATA_NEWER || (precedence == DATA_OLDER && slot == DATA_OWN);
    if (is_checked &&
        !is_valid_data(engine, received->owner.identity.as.bytes, received->version, received->bytes, received->size)) {
        return; /* P18.26 */
    }
    if (precedence == DATA_OLDER && newer->count < DATA_CORRECTIONS_MAX) {
        newer->items[newer->count++] = number;
    } else if (precedence == DATA_NEWER && slot == DATA_OWN && received->version == UINT32_MAX) {
        result->versions_exhausted = true;
    } else if (precedence == DATA_NEWER && slot == DATA_OWN) {
        supersede_version(engine, received->version);
    } else if (precedence == DATA_NEWER) {
        result->count += store_received_data(engine, slot, received, requested) ? 1 : 0;
    }
}

struct data_result data_store_items(selkie *engine, const void *source, struct selkie_reader fields, bool requested) {
    struct data_result result = {0, SELKIE_OK, false};
    struct data_list newer; /* our items, where the packet has older ones */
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
