#include "node/members/history.h"

#include <string.h>

#include "node/core/state.h"

const struct member_history *history_find(const selkie_node *node, uint32_t slot) {
    const struct member_slot *state = slots_find(node, slot);
    return state != NULL ? &state->history : NULL;
}

/* ---- Data of members that are down ---- */

static void drop_data(selkie_node *node, struct member_history *history) {
    node_release(node, history->data, history->data_size);
    history->data = NULL;
    history->data_size = 0;
}

/* If there is no memory, the member is listed without its name and tags. */
static void retain_data(selkie_node *node, struct member_history *history, const void *data, size_t size) {
    drop_data(node, history);
    history->data = size > 0 ? node_allocate(node, size) : NULL;
    if (history->data != NULL) {
        memcpy(history->data, data, size);
        history->data_size = size;
    }
}

const void *history_data(const selkie_node *node, const struct selkie_member *member, size_t *size) {
    const void *data = selkie_member_data(node->engine, member->identity, size);
    const struct member_history *history = data == NULL ? history_find(node, member->slot) : NULL;
    if (history == NULL) {
        return data;
    }
    *size = history->data_size;
    return history->data;
}

const char *history_name(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    const void *data = history_data(node, member, &size);
    return tags_read(data, size).name;
}

void history_restore(selkie_node *node, const struct selkie_member *member, uint64_t since_us, const void *data,
                     size_t size) {
    struct member_history *history = &slots_find(node, member->slot)->history;
    history->known_since = history->silent_since = node->created_at;
    history->since_us = since_us;
    history->failed = (member->flags & SELKIE_LEFT) == 0;
    retain_data(node, history, data, size);
}

void history_free(selkie_node *node) {
    for (uint32_t slot = 0; slot < node->slots.capacity; slot++) {
        drop_data(node, &node->slots.items[slot].history);
    }
}

/* ---- Following the engine ---- */

static bool changes_status(const struct selkie_notification *notification) {
    return notification->kind == SELKIE_NOTIFY_MEMBER_UP || notification->kind == SELKIE_NOTIFY_RENAME ||
           notification->kind == SELKIE_NOTIFY_MEMBER_SUSPECT || notification->kind == SELKIE_NOTIFY_MEMBER_REFUTED ||
           notification->kind == SELKIE_NOTIFY_MEMBER_DOWN;
}

void history_update_status(selkie_node *node, const struct selkie_notification *notification) {
    const struct selkie_member *member = &notification->member;
    struct member_slot *state = changes_status(notification) ? slots_reserve(node, member->slot) : NULL;
    if (state == NULL) {
        return;
    }
    struct member_history *history = &state->history;
    history->since_us = node->now;
    if (notification->kind == SELKIE_NOTIFY_RENAME || history->known_since == 0) {
        history->known_since = node->now;
    }
    if (member->state == SELKIE_ALIVE) {
        history->silent_since = 0;
    } else if (history->silent_since == 0) {
        history->silent_since = node->now;
    }
    history->failed = member->state == SELKIE_DOWN && (member->flags & SELKIE_LEFT) == 0;
}

void history_update_data(selkie_node *node, const struct selkie_notification *notification) {
    const struct selkie_member *member = &notification->member;
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        struct member_slot *state = slots_reserve(node, member->slot);
        size_t size;
        const void *data = selkie_member_data(node->engine, member->identity, &size);
        if (state != NULL && size > 0) {
            retain_data(node, &state->history, data, size);
        }
    } else if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA || notification->kind == SELKIE_NOTIFY_MEMBER_REMOVED) {
        struct member_slot *state = slots_find(node, member->slot);
        if (state != NULL) {
            drop_data(node, &state->history);
        }
    }
}
