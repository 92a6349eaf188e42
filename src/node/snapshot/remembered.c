#include "node/snapshot/remembered.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"

#define REMEMBERED_FOR_MS (UINT64_C(24) * 3600 * 1000)

enum {
    ENTRY_MAX = 1 + 24 + 1 + 8 + 2, /* and the data */
    SECTION_MAX = 256 << 10         /* further members are not stored */
};

/* ---- An entry: flags of the identity 1, identity, status 1, time 8, size 2, data ---- */

static void put_entry(struct selkie_writer *writer, const struct remembered *member) {
    codec_put_marked_identity(writer, &member->identity);
    selkie_put_u8(writer, (uint8_t)member->status);
    selkie_put_u64(writer, member->since_ms);
    selkie_put_u16(writer, (uint16_t)member->data_size);
    selkie_put(writer, member->data, member->data_size);
}

static bool get_entry(struct selkie_reader *reader, struct remembered *member) {
    uint8_t status;
    uint16_t size;
    if (!codec_get_marked_identity(reader, &member->identity) || !selkie_get_u8(reader, &status) ||
        !selkie_get_u64(reader, &member->since_ms) || !selkie_get_u16(reader, &size) || size > reader->left) {
        return false;
    }
    member->status = (enum selkie_member_status)status;
    member->data = reader->next;
    member->data_size = size;
    reader->next += size;
    reader->left -= size;
    return status <= SELKIE_MEMBER_FAILED && status != SELKIE_MEMBER_SUSPECT && size <= SELKIE_DATA_MAX;
}

/* ---- The previous run ---- */

bool remembered_read(selkie_node *node, struct selkie_reader reader) {
    struct snapshot *snapshot = &node->snapshot;
    if (snapshot->remembered != NULL || reader.left == 0) {
        return true;
    }
    snapshot->remembered = node_allocate(node, reader.left);
    if (snapshot->remembered == NULL) {
        return false;
    }
    memcpy(snapshot->remembered, reader.next, reader.left);
    snapshot->remembered_size = reader.left;
    return true;
}

void remembered_free(selkie_node *node) {
    struct snapshot *snapshot = &node->snapshot;
    node_release(node, snapshot->remembered, snapshot->remembered_size);
}

static bool is_recent(const selkie_node *node, uint64_t since_ms) {
    uint64_t now_ms = node_date(node, node->now);
    return since_ms > now_ms || now_ms - since_ms < REMEMBERED_FOR_MS;
}

bool remembered_next_former(const selkie_node *node, size_t *offset, struct remembered *member) {
    const struct snapshot *snapshot = &node->snapshot;
    if (snapshot->remembered == NULL) {
        return false;
    }
    struct selkie_reader reader = {snapshot->remembered + *offset, snapshot->remembered_size - *offset, false};
    while (reader.left > 0 && get_entry(&reader, member)) {
        if (member->status == SELKIE_MEMBER_ALIVE || is_recent(node, member->since_ms)) {
            *offset = snapshot->remembered_size - reader.left;
            return true;
        }
    }
    return false;
}

/* ---- The next run ---- */

/* Describes a member of the engine. Returns false if it is not worth storing: it was replaced, was forced to leave
 * after it had failed, or left long ago. */
static bool describe_member(const selkie_node *node, const struct selkie_member *member, struct remembered *described) {
    const struct member_history *history = history_find(node, member->slot);
    bool is_down = member->state == SELKIE_DOWN, has_left = is_down && (member->flags & SELKIE_LEFT) != 0;
    uint64_t since = is_down && history != NULL && history->since_us != 0 ? history->since_us : node->now;
    memcpy(&described->identity, member->identity, sizeof described->identity);
    described->status = SELKIE_MEMBER_ALIVE;
    if (is_down) {
        described->status = has_left ? SELKIE_MEMBER_LEFT : SELKIE_MEMBER_FAILED;
    }
    described->since_ms = node_date(node, since);
    described->data = history_data(node, member, &described->data_size);
    if (described->data == NULL) {
        described->data_size = 0;
    }
    if (history != NULL && (duplicate_names_is_replaced(node, member->slot) || (has_left && history->failed))) {
        return false;
    }
    return !has_left || is_recent(node, described->since_ms); /* P33.8 */
}

static bool is_known(const selkie_node *node, const struct remembered *member) {
    struct selkie_member found;
    return selkie_find(node->engine, &member->identity, &found);
}

static bool is_self(const selkie_node *node, const struct remembered *member) {
    return selkie_inet_same_address(&member->identity, node_self(node));
}

bool remembered_next(const selkie_node *node, struct remembered_cursor *cursor, struct remembered *member) {
    struct selkie_member present;
    while (!cursor->present_done && selkie_next(node->engine, &cursor->present, &present)) {
        if (describe_member(node, &present, member) && !is_self(node, member)) {
            return true;
        }
    }
    cursor->present_done = true;
    while (remembered_next_former(node, &cursor->former, member)) {
        if (!is_self(node, member) && !is_known(node, member) &&
            (member->status == SELKIE_MEMBER_LEFT || node->now - node->created_at < SELKIE_MS(REMEMBERED_FOR_MS))) {
            return true;
        }
    }
    return false;
}

size_t remembered_size(const selkie_node *node) {
    struct remembered_cursor cursor = {.former = 0};
    struct remembered member;
    size_t size = 0;
    while (size < SECTION_MAX && remembered_next(node, &cursor, &member)) {
        size += ENTRY_MAX + member.data_size;
    }
    return min_size(size, SECTION_MAX);
}

/* Writes either the members that have left or all others, as far as they fit. */
static void put_members(const selkie_node *node, struct selkie_writer *writer, bool left, size_t *space) {
    struct remembered_cursor cursor = {.former = 0};
    struct remembered member;
    while (*space >= ENTRY_MAX && remembered_next(node, &cursor, &member)) {
        size_t size = ENTRY_MAX + member.data_size;
        if ((member.status == SELKIE_MEMBER_LEFT) != left || size > *space) {
            continue;
        }
        put_entry(writer, &member);
        *space -= size;
    }
}

/* Members that have left come first, because key rotation depends on them. */
void remembered_put(const selkie_node *node, struct selkie_writer *writer) {
    size_t space = remembered_size(node);
    put_members(node, writer, true, &space);
    put_members(node, writer, false, &space);
}
