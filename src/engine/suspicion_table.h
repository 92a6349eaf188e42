/* The table of running suspicions: the suspect, its incarnation, and its accusers. It finds the latest suspicion of an
 * address. suspicion.c decides how long they last. */
#ifndef SELKIE_ENGINE_SUSPICION_TABLE_H
#define SELKIE_ENGINE_SUSPICION_TABLE_H

#include "engine/identity.h"
#include "engine/index.h"

#define SUSPICION_NONE UINT32_MAX

/* Values of `accuser` that are no slot. SUSPICION_OURS: we ourselves. SELKIE_NO_SLOT: unknown. */
#define SUSPICION_OURS (SELKIE_NO_SLOT - 1)

/* In the table it is between the suspect's identity and the hashes of its accusers. */
struct suspicion {
    uint32_t serial;                /* the serial of its timer */
    uint32_t extension_ms;          /* extra time because this process was paused. In a free place: the next free one */
    uint32_t accuser;               /* the slot of the latest accuser */
    uint16_t incarnation;           /* the suspect's incarnation */
    uint16_t start_period;          /* how many periodic gossips there were before it began: the lowest bits */
    uint8_t required_confirmations; /* with this many it takes the shortest time */
    uint8_t confirmations;          /* the number of confirmations so far */
    uint8_t checkpoints;   /* how often its timer was due. Each time, one confirmation fewer is enough to end it */
    uint8_t factor;        /* its longest time is this many times its shortest */
    uint8_t reminders;     /* how often the suspect was told in the last call, which ends the suspicion */
    uint8_t timers;        /* timers in flight: the place stays taken until they are back */
    bool is_running : 1;   /* it has not ended */
    bool is_indexed : 1;   /* it is in the index, as the latest suspicion of its address */
    bool we_accuse : 1;    /* we are one of the accusers */
    bool sign_of_life : 1; /* somebody got a packet from the suspect since the suspicion began */
    bool early_checkpoint_pending : 1; /* its timer comes first when it may end early. That does not count as a stage */
    bool early_checkpoint_reached : 1; /* it may end early from now on */

    /* unreachable.h */
    bool has_refusal : 1;      /* the suspect's machine refused a packet */
    bool is_reported_down : 1; /* another member said that the suspect is down */
    bool
        has_conclusive_refusal : 1; /* its machine refused a packet when a program that restarts would have run again */
};

struct suspicion_table {
    const struct selkie_identity_type *type;
    struct pages items;
    struct index index;     /* finds the latest suspicion of an address */
    uint32_t accusers;      /* accusers that each suspicion has room for; 0: the index is not used */
    uint32_t used;          /* places that were ever used */
    uint32_t free;          /* the first free one of those */
    uint32_t serial;        /* the serial of the next suspicion */
    uint32_t oldest_serial; /* older ones are stale: see suspicion_table_make_stale */
};

/* Makes a table of at most `limit` suspicions (UINT32_MAX: no limit), each with room for the hashes of `accusers`
 * accusers. */
void suspicion_table_init(struct suspicion_table *suspicions, const struct selkie_identity_type *type,
                          const struct selkie_allocator *allocator, const struct hash_key *hash_key, uint32_t limit,
                          uint32_t accusers);
bool suspicion_table_reserve(struct suspicion_table *suspicions, uint32_t count);
void suspicion_table_free(struct suspicion_table *suspicions);
uint64_t suspicion_table_bytes(const struct selkie_identity_type *type, uint32_t limit, uint32_t accusers);

/* Adds a suspicion without an accuser, as the latest of its address. Returns its number. If there is no room, returns
 * SUSPICION_NONE, and no suspicion of that address can be found any more. */
uint32_t suspicion_table_add(struct suspicion_table *suspicions, const void *identity, uint16_t incarnation);

/* Ends a suspicion. Its place is free when no timer of it is in flight. */
void suspicion_table_remove(struct suspicion_table *suspicions, uint32_t number);

/* A timer of the suspicion came back. Returns false if the suspicion has ended. */
bool suspicion_table_timer_fired(struct suspicion_table *suspicions, uint32_t number);

/* Returns the suspicion that a timer belongs to, or SUSPICION_NONE if its place is free or has another one. */
uint32_t suspicion_table_of_timer(const struct suspicion_table *suspicions, uint32_t number, uint32_t serial);

/* Returns the running suspicion of this identity at this incarnation, or SUSPICION_NONE. */
uint32_t suspicion_table_find(const struct suspicion_table *suspicions, const void *identity, uint16_t incarnation);

/* Makes all suspicions stale: their timers have no effect any more. */
void suspicion_table_make_stale(struct suspicion_table *suspicions);

/* Removes all suspicions, because their timers are lost. */
void suspicion_table_clear(struct suspicion_table *suspicions);

/* Returns the first running suspicion from `number` on that is not stale, or SUSPICION_NONE. */
uint32_t suspicion_table_next(const struct suspicion_table *suspicions, uint32_t number);

struct suspicion *suspicion_table_at(const struct suspicion_table *suspicions, uint32_t number);
const void *suspicion_table_identity(const struct suspicion_table *suspicions, uint32_t number); /* not aligned */

/* Returns the hashes of its accusers: the first, and one for each confirmation. 0 stands for an unknown accuser. */
uint32_t *suspicion_table_accusers(const struct suspicion_table *suspicions, uint32_t number);

#endif
