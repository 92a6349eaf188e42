/* What a node knows of members beyond its engine: how long probes take, since when they have their status, what the
 * host was told, and the data of those that are down. By slot. */
#ifndef SELKIE_NODE_MEMBERS_CONTACTS_H
#define SELKIE_NODE_MEMBERS_CONTACTS_H

#include "selkie/node.h"

struct contact {
    uint32_t round_trip_us;         /* smoothed; 0: not measured */
    bool waits_for_data;            /* it joined or restarted, and the host is told when its data arrives */
    uint64_t waits_since;           /* when that happened */
    unsigned told_status;           /* 1 + the status that the host was told of; 0: it does not know the member */
    uint32_t told_labels;           /* hash of the name and tags that the host was told of */
    uint32_t told_services;         /* the same of its services */
    uint64_t told_generation;       /* that the host was told of */
    uint64_t since_us;              /* when it got its status; 0: not known */
    uint64_t known_since;           /* when this identity became a member here */
    uint64_t silent_since;          /* when it became suspect, or down without that; 0: it is alive */
    bool failed;                    /* it was down without a farewell, and has not been back since */
    bool replaced;                  /* it failed, and a later member has its name: duplicate_names.h */
    uint32_t name_hash, next_named; /* for the index by name; name_hash 0: it has no name */
    void *data;                     /* the last data of one that is down; NULL: none */
    size_t data_size;
};

struct contacts {
    struct contact *contacts;
    uint32_t *named; /* lists of members by name. It follows the contacts in memory, and has as much room */
    uint32_t room;

    /* The probe under way. */
    struct selkie_inet probed;
    uint64_t probed_at;
    uint8_t probe_number;
    bool probes;
};

/* Returns NULL if nothing is known of the member. */
struct contact *contacts_find(const struct contacts *contacts, uint32_t slot);

/* The same, but makes a place for it. Returns NULL if there is no memory. */
struct contact *contacts_at(selkie_node *node, uint32_t slot);

/* A payload of the engine is sent or came: if it is a Ping or an Ack, take the time. */
void contacts_sent(selkie_node *node, const void *payload, size_t size);
void contacts_received(selkie_node *node, const void *payload, size_t size);

/* The data of a member, also if it is down. */
const void *contacts_data(const selkie_node *node, const struct selkie_member *member, size_t *size);

const char *contacts_name(const selkie_node *node, const struct selkie_member *member);

/* The name of a member is known from now on: put it into the index. */
void contacts_note_name(selkie_node *node, const struct selkie_member *member);

/* Returns the next member, as slot plus 1, whose name has this hash; 0: there is none. `link` is the one before, or 0.
 * It is cheap: look at the members only if their contact says that they matter, because all may have one name by
 * mistake. */
uint32_t contacts_next_named(const struct contacts *contacts, uint32_t hash, uint32_t link);
uint32_t contacts_hash_name(const char *name);

/* Keeps a copy of this data of a member that is down, if there is memory. */
void contacts_keep_data(selkie_node *node, struct contact *contact, const void *data, size_t size);

/* Follows the engine. First note times and names, so that they are right when the host is told of a change. After that
 * keep the data of a member that went down, and forget members with it. */
void contacts_note(selkie_node *node, const struct selkie_notification *notification);
void contacts_notify(selkie_node *node, const struct selkie_notification *notification);

void contacts_free(selkie_node *node);

#endif
