/* The table of tracked suspicions. Each entry has the suspect's identity and incarnation, and its accusers. An entry is
 * identified by its number, and the latest entry of an address can be looked up. suspicion.c decides how long
 * suspicions last. */
#ifndef SELKIE_ENGINE_SUSPICION_TABLE_H
#define SELKIE_ENGINE_SUSPICION_TABLE_H

#include "engine/identity.h"
#include "engine/index.h"

#define SUSPICION_NONE UINT32_MAX

/* Besides a slot, `latest_accuser_slot` can be ACCUSER_IS_US, or SELKIE_NO_SLOT if the accuser is unknown. */
#define ACCUSER_IS_US (SELKIE_NO_SLOT - 1)

/* An entry of the table consists of the suspect's identity, this struct, the hashes of the accusers, and the index
 * link. */
struct suspicion {
    uint32_t serial;                   /* its timers carry this number, because entries are reused */
    uint32_t extension_ms;             /* time to add for pauses; in a free entry, the next free entry */
    uint32_t latest_accuser_slot;      /* the slot of the latest accuser */
    uint16_t incarnation;              /* the suspect's incarnation */
    uint16_t start_period;             /* the low 16 bits of engine->gossip_periods when the suspicion began */
    uint8_t required_confirmations;    /* K: with this many confirmations, it lasts the minimum timeout */
    uint8_t confirmations;             /* C: the number of confirmations so far */
    uint8_t checkpoints_reached;       /* the number of checkpoints reached, without the early one */
    uint8_t max_timeout_factor;        /* the maximum timeout is this many times the minimum timeout */
    uint8_t reminders_sent;            /* reminders sent in the grace period; 0 if that has not begun */
    uint8_t pending_timers;            /* pending timers; the entry stays in use until all have fired */
    bool is_running : 1;               /* the suspicion has not ended */
    bool is_indexed : 1;               /* it is in the index, as the latest suspicion of its address */
    bool we_accuse : 1;                /* we are one of the accusers */
    bool has_sign_of_life : 1;         /* some member has received a packet from the suspect */
    bool early_checkpoint_pending : 1; /* the next checkpoint is the early checkpoint */
    bool early_checkpoint_reached : 1; /* the early checkpoint has been reached */

    /* Used by unreachable.c */
    bool has_refusal : 1;            /* the suspect's machine refused a packet */
    bool is_reported_down : 1;       /* another member reported the suspect Down */
    bool has_conclusive_refusal : 1; /* a refusal came after the restart window (P6.20) */
};

struct suspicion_table {
    const struct selkie_identity_type *type;
    struct pages entries;
    struct index index;     /* finds the latest suspicion of an address */
    uint32_t max_accusers;  /* the number of accusers that an entry can store; with 0, the index is not used */
    uint32_t used_entries;  /* the number of entries that were ever used */
    uint32_t free_entry;    /* the head of the list of free entries */
    uint32_t next_serial;   /* the serial of the next suspicion */
    uint32_t oldest_serial; /* suspicions with older serials are stale */
};

/* Initialises a table of at most `limit` suspicions (UINT32_MAX: no limit), each with space for the hashes of
 * `accusers` accusers. */
void suspicion_table_init(struct suspicion_table *suspicions, const struct selkie_identity_type *type,
                          const struct selkie_allocator *allocator, const struct hash_key *hash_key, uint32_t limit,
                          uint32_t accusers);
bool suspicion_table_reserve(struct suspicion_table *suspicions, uint32_t count);
void suspicion_table_free(struct suspicion_table *suspicions);
uint64_t suspicion_table_bytes(const struct selkie_identity_type *type, uint32_t limit, uint32_t accusers);

/* Adds a suspicion without an accuser, and returns its number, or SUSPICION_NONE if the table is full. In both cases,
 * an earlier suspicion of the same address can no longer be looked up. */
uint32_t suspicion_table_add(struct suspicion_table *suspicions, const void *identity, uint16_t incarnation);

/* Ends a suspicion. Its entry is freed as soon as none of its timers is pending (P7.22). */
void suspicion_table_remove(struct suspicion_table *suspicions, uint32_t entry);

/* Records that a timer of the suspicion has fired. Returns false if the suspicion has already ended. */
bool suspicion_table_timer_fired(struct suspicion_table *suspicions, uint32_t entry);

/* Returns `entry` if that entry still holds the suspicion with this serial, and SUSPICION_NONE otherwise. */
uint32_t suspicion_table_of_timer(const struct suspicion_table *suspicions, uint32_t entry, uint32_t serial);

/* Returns the running suspicion of this identity at this incarnation, or SUSPICION_NONE. */
uint32_t suspicion_table_find(const struct suspicion_table *suspicions, const void *identity, uint16_t incarnation);

/* Makes all current suspicions stale. They can no longer be looked up, but keep their entries until their timers
 * fire. */
void suspicion_table_make_stale(struct suspicion_table *suspicions);

/* Removes all suspicions immediately, because their timers were lost. */
void suspicion_table_clear(struct suspicion_table *suspicions);

/* Returns the first suspicion from `entry` on that is running and not stale, or SUSPICION_NONE. */
uint32_t suspicion_table_next(const struct suspicion_table *suspicions, uint32_t entry);

struct suspicion *suspicion_table_at(const struct suspicion_table *suspicions, uint32_t entry);
const void *suspicion_table_identity(const struct suspicion_table *suspicions, uint32_t entry); /* not aligned */

/* Returns the array of accuser hashes: the first accuser, and then one for each confirmation. 0 means an unknown
 * accuser. */
uint32_t *suspicion_table_accusers(const struct suspicion_table *suspicions, uint32_t entry);

#endif
