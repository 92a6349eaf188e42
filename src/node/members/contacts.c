#include "node/members/contacts.h"

#include <string.h>

#include "base/panic.h"
#include "node/core/codec.h"
#include "node/core/fnv.h"
#include "node/core/state.h"

enum { ROOM_FIRST = 64, SMOOTHING = 8 };

struct contact *contacts_find(const struct contacts *contacts, uint32_t slot) {
    return slot < contacts->room ? &contacts->contacts[slot] : NULL;
}

static size_t table_size(uint32_t room) {
    return room * (sizeof(struct contact) + sizeof(uint32_t));
}

static void free_table(selkie_node *node) {
    struct contacts *contacts = &node->contacts;
    node_release(node, contacts->contacts, table_size(contacts->room));
}

/* ---- The index by name: a list for each remainder of the hash. Links are slots plus 1, and 0 ends a list ---- */

uint32_t contacts_hash_name(const char *name) {
    uint32_t hash = fnv_add_string(FNV_INIT, name);
    return hash != 0 ? hash : 1;
}

static uint32_t *list_of(const struct contacts *contacts, uint32_t hash) {
    return &contacts->named[hash % contacts->room];
}

static void add_to_list(struct contacts *contacts, uint32_t slot) {
    uint32_t *first = list_of(contacts, contacts->contacts[slot].name_hash);
    contacts->contacts[slot].next_named = *first;
    *first = slot + 1;
}

static void remove_from_list(struct contacts *contacts, uint32_t slot) {
    struct contact *contact = &contacts->contacts[slot];
    if (contact->name_hash == 0) {
        return;
    }
    uint32_t *link = list_of(contacts, contact->name_hash);
    while (*link != slot + 1) {
        SELKIE_ASSERT(*link != 0); /* a member with a name is in the list of that name */
        link = &contacts->contacts[*link - 1].next_named;
    }
    *link = contact->next_named;
    contact->name_hash = 0;
}

static void rebuild_lists(struct contacts *contacts) {
    for (uint32_t slot = 0; slot < contacts->room; slot++) {
        if (contacts->contacts[slot].name_hash != 0) {
            add_to_list(contacts, slot);
        }
    }
}

uint32_t contacts_next_named(const struct contacts *contacts, uint32_t hash, uint32_t link) {
    do {
        link = link == 0 ? *list_of(contacts, hash) : contacts->contacts[link - 1].next_named;
    } while (link != 0 && contacts->contacts[link - 1].name_hash != hash);
    return link;
}

/* ---- The table ---- */

struct contact *contacts_at(selkie_node *node, uint32_t slot) {
    struct contacts *contacts = &node->contacts;
    uint32_t room = contacts->room == 0 ? ROOM_FIRST : contacts->room;
    while (slot >= room) {
        room *= 2;
    }
    if (room > contacts->room) {
        struct contact *larger = node_allocate(node, table_size(room));
        if (larger == NULL) {
            return NULL;
        }
        memset(larger, 0, table_size(room));
        if (contacts->contacts != NULL) {
            memcpy(larger, contacts->contacts, contacts->room * sizeof *larger);
        }
        free_table(node);
        contacts->contacts = larger;
        contacts->named = (uint32_t *)(larger + room);
        contacts->room = room;
        rebuild_lists(contacts);
    }
    return &contacts->contacts[slot];
}

/* ---- Data of members that are down ---- */

static void drop_data(selkie_node *node, struct contact *contact) {
    node_release(node, contact->data, contact->data_size);
    contact->data = NULL;
    contact->data_size = 0;
}

void contacts_keep_data(selkie_node *node, struct contact *contact, const void *data, size_t size) {
    drop_data(node, contact);
    contact->data = size > 0 ? node_allocate(node, size) : NULL;
    if (contact->data != NULL) {
        memcpy(contact->data, data, size);
        contact->data_size = size;
    }
}

static void keep_data_of(selkie_node *node, const struct selkie_member *member) {
    struct contact *contact = contacts_at(node, member->slot);
    size_t size;
    const void *data = selkie_member_data(node->engine, member->identity, &size);
    if (contact != NULL && size > 0) {
        contacts_keep_data(node, contact, data, size);
    }
}

const void *contacts_data(const selkie_node *node, const struct selkie_member *member, size_t *size) {
    const void *data = selkie_member_data(node->engine, member->identity, size);
    const struct contact *contact = data == NULL ? contacts_find(&node->contacts, member->slot) : NULL;
    if (contact == NULL) {
        return data;
    }
    *size = contact->data_size;
    return contact->data;
}

const char *contacts_name(const selkie_node *node, const struct selkie_member *member) {
    size_t size;
    const void *data = contacts_data(node, member, &size);
    return tags_read(data, size).name;
}

void contacts_note_name(selkie_node *node, const struct selkie_member *member) {
    const char *name = contacts_name(node, member);
    struct contact *contact = contacts_at(node, member->slot);
    if (contact == NULL) {
        return;
    }
    remove_from_list(&node->contacts, member->slot);
    if (name[0] != '\0') {
        contact->name_hash = contacts_hash_name(name);
        add_to_list(&node->contacts, member->slot);
    }
}

/* ---- Following the engine ---- */

static void note_status(selkie_node *node, const struct selkie_notification *notification) {
    const struct selkie_member *member = &notification->member;
    struct contact *contact = contacts_at(node, member->slot);
    if (contact == NULL) {
        return;
    }
    contact->since_us = node->now;
    if (notification->kind == SELKIE_NOTIFY_RENAME || contact->known_since == 0) {
        contact->known_since = node->now;
    }
    if (member->state == SELKIE_ALIVE) {
        contact->silent_since = 0;
    } else if (contact->silent_since == 0) {
        contact->silent_since = node->now;
    }
    contact->failed = member->state == SELKIE_DOWN && (member->flags & SELKIE_LEFT) == 0;
    contact->replaced = contact->replaced && member->state == SELKIE_DOWN;
}

void contacts_note(selkie_node *node, const struct selkie_notification *notification) {
    switch (notification->kind) {
    case SELKIE_NOTIFY_MEMBER_UP:
    case SELKIE_NOTIFY_RENAME:
    case SELKIE_NOTIFY_MEMBER_SUSPECT:
    case SELKIE_NOTIFY_MEMBER_REFUTED:
    case SELKIE_NOTIFY_MEMBER_DOWN:
        note_status(node, notification);
        break;
    case SELKIE_NOTIFY_MEMBER_DATA:
        contacts_note_name(node, &notification->member);
        break;
    default:
        break;
    }
}

void contacts_notify(selkie_node *node, const struct selkie_notification *notification) {
    struct contact *contact = contacts_find(&node->contacts, notification->member.slot);
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN) {
        keep_data_of(node, &notification->member);
    } else if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA && contact != NULL) {
        drop_data(node, contact);
    }
    if (notification->kind == SELKIE_NOTIFY_MEMBER_REMOVED && contact != NULL) {
        drop_data(node, contact);
        remove_from_list(&node->contacts, notification->member.slot);
        *contact = (struct contact){0};
    }
}

void contacts_free(selkie_node *node) {
    for (uint32_t i = 0; i < node->contacts.room; i++) {
        drop_data(node, &node->contacts.contacts[i]);
    }
    free_table(node);
}

/* ---- Round-trip times ---- */

static bool read_header(const void *payload, size_t size, enum selkie_message message, struct selkie_header *header,
                        struct selkie_inet identities[3]) {
    struct selkie_reader reader = {payload, size, false};
    struct selkie_codec codec;
    if (*reader.next != message) {
        return false;
    }
    codec_fill(&codec);
    *header = (struct selkie_header){.struct_size = sizeof *header};
    return codec.decode_header(&codec, &reader, header, &identities[0], &identities[1], &identities[2]) == 0;
}

void contacts_sent(selkie_node *node, const void *payload, size_t size) {
    struct contacts *contacts = &node->contacts;
    struct selkie_header header;
    struct selkie_inet identities[3];
    if (read_header(payload, size, SELKIE_PING, &header, identities)) {
        contacts->probes = true;
        contacts->probed = identities[1];
        contacts->probed_at = node->now;
        contacts->probe_number = header.probe_number;
    }
}

void contacts_received(selkie_node *node, const void *payload, size_t size) {
    struct contacts *contacts = &node->contacts;
    struct selkie_header header;
    struct selkie_inet identities[3];
    struct selkie_member member;
    if (!contacts->probes || !read_header(payload, size, SELKIE_ACK, &header, identities) ||
        header.probe_number != contacts->probe_number ||
        memcmp(&identities[0], &contacts->probed, sizeof contacts->probed) != 0) {
        return;
    }
    contacts->probes = false;
    uint64_t took_us = node->now - contacts->probed_at;
    node->stats.probes_timed++;
    node->stats.probes_time_us += took_us;
    struct contact *contact =
        selkie_find(node->engine, &contacts->probed, &member) ? contacts_at(node, member.slot) : NULL;
    if (contact != NULL && took_us < UINT32_MAX / SMOOTHING) {
        uint32_t sample = took_us > 0 ? (uint32_t)took_us : 1, before = contact->round_trip_us;
        contact->round_trip_us = before == 0 ? sample : ((SMOOTHING - 1) * before + sample) / SMOOTHING;
    }
}
