/* The table of members: one row for each address that the engine or the snapshot knows. selkie/private/members.h
 * defines the two enums that are the state of a row. history.c decides how they follow the engine.
 *
 * A row is allocated on its own, so it stays in place, and outlasts its member until its removal has been reported.
 * If there is no memory for a row, the engine has the member alone until changes_run has added the row. We accept no
 * data of such a member. */
#ifndef SELKIE_NODE_MEMBERS_ROWS_H
#define SELKIE_NODE_MEMBERS_ROWS_H

#include "base/hash_table.h"
#include "base/list.h"
#include "node/events/senders.h"
#include "node/members/duplicate_addresses.h"
#include "node/members/forgetting.h"
#include "node/members/peer_state.h"
#include "node/members/signed_data.h"
#include "node/members/summary.h"
#include "node/messages/peers.h"
#include "selkie/private/members.h"

struct member_row {
    struct selkie_inet identity;
    uint32_t slot;                    /* in the engine; SELKIE_NO_SLOT: only the snapshot has it */
    uint32_t index, remembered_index; /* in rows.items: now, and at the start */

    enum selkie_standing standing, reported_standing; /* only row_set writes `standing` and `source` */
    enum selkie_source source, reported_source;
    struct list_link changed_link; /* in rows.changed */
    struct hash_link address_link;
    struct hash_link name_link; /* its hash is 0 while the member is not in the index of names */

    struct remembered *remembered; /* its entry in the snapshot, until data arrives; NULL: none */

    /* See history.h. */
    int64_t since_us;      /* when it got its status, which can be before the host's clock began; 0: unknown */
    uint64_t known_since;  /* when this identity became a member here */
    uint64_t silent_since; /* when it became suspect, or down without a suspicion; 0: it is alive */
    void *data;            /* the last data of a member that is down; NULL: none */
    size_t data_size;
    char *reported_by;     /* the certified name of the peer that first reported the status; NULL: none */
    uint32_t name_hash;    /* of the name in `data`, and kept until new data arrives; 0: no name */
    bool has_failed;       /* we have listed it as failed, and the engine's record has not changed since */
    bool may_have_flapped; /* its address is active again after a failure, and no data has arrived yet */

    uint8_t kind;     /* an enum selkie_member_kind: see machines.h */
    bool is_impaired; /* it is counted in struct impairment */
    struct member_rtt rtt;
    struct address_holder holder;
    struct peer_record peer;
    struct data_summary summary;
    struct data_signer signer;
    struct event_sender event_sender;
    struct forgetting_member forgetting;
    struct peer channels;
    uint64_t kv_horizon; /* of this identity's ephemeral entries: see kv/replays.h */
};

struct rows {
    /* The first `remembered_count` items are for the members of the snapshot, and one for each slot follows. A row
     * moves when the engine gets its address. That is forwards, so a cursor does not miss the row. */
    struct member_row **items;
    uint32_t remembered_count, capacity;
    struct hash_table by_address, by_name;
    struct list changed; /* the rows whose changes have not been reported */
    selkie_row_cb *follower;
    void *follower_ctx;
    uint64_t flap_count; /* see selkie_node_flap_count */
};

/* These return NULL if there is no such row. rows_find_reported also finds a row whose removal is unreported.
 * core/state.h has rows_at. */
struct member_row *rows_find(const selkie_node *node, const struct selkie_inet *address);
struct member_row *rows_find_reported(const selkie_node *node, const struct selkie_inet *address);

/* Returns the next row that is not at our own address, or NULL. Start with *index 0. */
struct member_row *rows_next(const selkie_node *node, uint32_t *index);

/* Declares `row`, and visits those rows. The body may remove rows. */
#define FOR_EACH_ROW(node, row)                                                                                        \
    for (uint32_t row##_index = 0; row##_index != UINT32_MAX; row##_index = UINT32_MAX)                                \
        for (struct member_row * row; (row = rows_next(node, &row##_index)) != NULL;)

/* Gets the engine's record of a row. Returns false if it has none, as while the engine removes it. */
bool row_find_record(const selkie_node *node, const struct member_row *row, struct selkie_member *member);

enum selkie_standing member_standing(const selkie_node *node, uint32_t slot);

/* Returns for how long the member has had its status; 0 if that is not known. `row` may be NULL. */
uint64_t row_status_age(const selkie_node *node, const struct member_row *row);

/* Returns a record in the state PEER_NONE if the slot has no row. */
const struct peer_record *peer_record_of(const selkie_node *node, uint32_t slot);

/* Puts the row of this address into the slot, and creates it if there is none. The slot SELKIE_NO_SLOT is only for
 * reading the snapshot. The caller then sets the state. Returns NULL if there is no memory. */
struct member_row *rows_add(selkie_node *node, const struct selkie_inet *identity, uint32_t slot);

/* Sets the state of a row, and has the row reported. */
void row_set(selkie_node *node, struct member_row *row, enum selkie_standing standing, enum selkie_source source);

/* Has a row reported after any other change that struct selkie_row_change shows. */
void row_mark_changed(selkie_node *node, struct member_row *row);

void name_index_remove(selkie_node *node, struct member_row *row);

void rows_remove(selkie_node *node, struct member_row *row);

/* For a member that the engine has removed. Removes its row, unless the member is still awaited. */
void rows_release_slot(selkie_node *node, struct member_row *row);

/* Notes that the row is being reported as it is now. Frees it if it was removed. */
void row_mark_reported(selkie_node *node, struct member_row *row);

void rows_free(selkie_node *node);

#endif
