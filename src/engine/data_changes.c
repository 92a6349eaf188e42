/* Sends changed data, like gossip but in packets of its own, and has the data that our program sets. */
#include "engine/data.h"

#include "engine/packet.h"
#include "engine/receivers.h"
#include "engine/state.h"

enum { DATA_TRANSMISSIONS = 10 }; /* the fewest transmissions of a change */

static void put_data_changes(selkie *engine, struct selkie_writer *writer, const void *ctx) {
    data_put_kind(writer, DATA_CHANGES);
    data_put_items(engine, writer, (const struct data_list *)ctx);
}

void data_send_changes(selkie *engine, const void *to, const struct data_list *list) {
    engine->data->items_written = 0;
    packet_send_body(engine, SELKIE_MEMBER_DATA, to, put_data_changes, list);
}

bool data_has_changes(const selkie *engine) {
    return engine->data && engine->data->change_count > 0;
}

/* Returns the place in `changes` for this item: the one that it has, a new one, or that of the change with the fewest
 * transmissions left. */
static uint32_t change_to_overwrite(struct data *data, uint32_t number) {
    uint32_t position = 0;
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (data->changes[i].item == number) {
            return i;
        }
        position = data->changes[i].left < data->changes[position].left ? i : position;
    }
    return data->change_count < DATA_CHANGES_MAX ? data->change_count++ : position;
}

/* Returns how often a change of this item is sent. While we lack much, so do the others: they join with us, or many
 * members have changed their data. They request what they lack, so our copies would mostly come too late. */
static uint8_t change_transmissions(const selkie *engine, uint32_t number) {
    if (engine->data->catching_up && data_at(engine, number)->slot != DATA_OWN) {
        return 1;
    }
    uint8_t maximum = engine->config.max_transmissions;
    return maximum > DATA_TRANSMISSIONS ? maximum : (uint8_t)DATA_TRANSMISSIONS;
}

void data_queue_change(selkie *engine, uint32_t number) {
    struct data *data = engine->data;
    uint32_t position = change_to_overwrite(data, number);
    memmove(data->changes + 1, data->changes, position * sizeof *data->changes);
    data->changes[0].item = number;
    data->changes[0].left = change_transmissions(engine, number);
}

/* Counts a transmission of the first change, and moves it to the end. A change that does not fit into a packet is
 * counted too, or it would block the others. */
static void rotate_changes(struct data *data) {
    struct data_change first = data->changes[0];
    data->change_count--;
    memmove(data->changes, data->changes + 1, data->change_count * sizeof *data->changes);
    if (--first.left > 0) {
        data->changes[data->change_count++] = first;
    }
}

/* Returns how many changes it has dealt with. */
static uint32_t send_queued_changes(selkie *engine, const void *to) {
    struct data *data = engine->data;
    struct data_list list;
    for (list.count = 0; list.count < data->change_count; list.count++) {
        list.items[list.count] = data->changes[list.count].item;
    }
    data_send_changes(engine, to, &list);
    uint32_t sent = data->items_written == 0 ? 1 : data->items_written;
    for (uint32_t i = 0; i < sent; i++) {
        rotate_changes(data);
    }
    return sent;
}

/* P18.29: more has changed than gossip can carry. Requests are faster, and bring each item only once. */
static void switch_to_requests(selkie *engine, const void *peer) {
    struct data *data = engine->data;
    data->catching_up = data->has_mismatch = data->skip_backoff = true;
    identity_copy(&engine->type, &data->peer, peer);
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (data_at(engine, data->changes[i].item)->slot != DATA_OWN) {
            data->changes[i].left = 1;
        }
    }
}

void data_gossip(selkie *engine, uint32_t members) {
    struct receivers receivers = receivers_begin(engine);
    uint32_t queued = engine->data ? engine->data->change_count : 0, sent = 0;
    for (; members > 0 && data_has_changes(engine); members--) {
        uint32_t slot = receivers_next(engine, &receivers);
        if (slot == SELKIE_NO_SLOT) {
            return;
        }
        const void *to = members_identity(&engine->members, slot);
        sent += send_queued_changes(engine, to);
        if (members == 1 && (sent < queued || queued == DATA_CHANGES_MAX)) { /* a full queue drops changes */
            switch_to_requests(engine, to);
        }
    }
}

/* ---- our own data ---- */

int data_set(selkie *engine, const void *bytes, size_t size) {
    if (selkie_data_limit(engine) == 0) {
        return SELKIE_E_UNSUPPORTED;
    }
    if (size > selkie_data_limit(engine)) {
        return SELKIE_E_DATA_TOO_BIG;
    }
    uint32_t number = data_find(engine, DATA_OWN), version = 0;
    if (number != INDEX_NONE) {
        const struct data_item *own = data_at(engine, number);
        version = own->version;
        if (own->size == size && (size == 0 || memcmp(own->bytes, bytes, size) == 0)) {
            return SELKIE_OK;
        }
    } else if (size == 0) {
        return SELKIE_OK;
    }
    number = data_init(engine) ? data_put(engine, DATA_OWN, version + 1, bytes, size) : INDEX_NONE;
    if (number == INDEX_NONE) {
        return SELKIE_E_NO_MEMORY;
    }
    data_queue_change(engine, number);
    return SELKIE_OK;
}

void data_on_identity_change(selkie *engine) {
    uint32_t number = data_find(engine, DATA_OWN);
    if (number != INDEX_NONE) {
        data_set_version(engine, number, 1);
    }
}

void data_on_connected(selkie *engine) {
    uint32_t number = data_find(engine, DATA_OWN);
    if (number != INDEX_NONE) {
        data_queue_change(engine, number);
    }
    if (engine->data) {
        engine->data->catching_up = true;
        engine->data->peer_is_next = false;
    }
}
