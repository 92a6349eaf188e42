/* Gossips changed member data in MemberData messages (P18.12, P18.13), and manages our own data. */
#include "engine/data.h"

#include "engine/packet.h"
#include "engine/receivers.h"
#include "engine/state.h"

enum { DATA_TRANSMISSIONS = 10 }; /* the minimum number of transmissions of a change */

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

/* Returns the index in `changes` that this item overwrites: its own if it is already queued, otherwise a new one. If
 * the queue is full, the change with the fewest transmissions left is replaced (P18.12). */
static uint32_t change_to_overwrite(struct data *data, uint32_t number) {
    uint32_t position = 0;
    for (uint32_t i = 0; i < data->change_count; i++) {
        if (data->changes[i].item == number) {
            return i;
        }
        if (data->changes[i].left < data->changes[position].left) {
            position = i;
        }
    }
    if (data->change_count < DATA_CHANGES_MAX) {
        return data->change_count++;
    }
    return position;
}

/* Returns how often to send a change of this item (P18.13). While we are catching up, other members usually are too:
 * they joined with us, or many members changed their data. They request what they are missing, so we forward the data
 * of others only once. */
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
    /* Shift the earlier changes back by one, which overwrites the chosen entry and frees the front. */
    memmove(data->changes + 1, data->changes, position * sizeof *data->changes);
    data->changes[0].item = number;
    data->changes[0].left = change_transmissions(engine, number);
}

/* Counts one transmission of the first change. Moves the change to the end of the queue, or drops it if that was its
 * last transmission. */
static void rotate_changes(struct data *data) {
    struct data_change first = data->changes[0];
    data->change_count--;
    memmove(data->changes, data->changes + 1, data->change_count * sizeof *data->changes);
    if (--first.left > 0) {
        data->changes[data->change_count++] = first;
    }
}

/* Sends one packet of changes, and returns how many changes were counted as transmitted. */
static uint32_t send_queued_changes(selkie *engine, const void *to) {
    struct data *data = engine->data;
    struct data_list list;
    for (list.count = 0; list.count < data->change_count; list.count++) {
        list.items[list.count] = data->changes[list.count].item;
    }
    data_send_changes(engine, to, &list);
    /* A change that fits into no packet is counted too, because it would otherwise block the queue. */
    uint32_t sent = data->items_written == 0 ? 1 : data->items_written;
    for (uint32_t i = 0; i < sent; i++) {
        rotate_changes(data);
    }
    return sent;
}

/* P18.29: more has changed than gossip can carry, so we switch to requests, which transfer each item only once. The
 * queued data of other members is sent one last time. */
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
        /* After the last packet of the round: gossip is overloaded if some changes were not sent at all, or if the
         * queue was full and so may have dropped changes. */
        if (members == 1 && (sent < queued || queued == DATA_CHANGES_MAX)) {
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
            return SELKIE_OK; /* P18.9: the data is unchanged */
        }
    } else if (size == 0) {
        return SELKIE_OK; /* there is no data to clear */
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
