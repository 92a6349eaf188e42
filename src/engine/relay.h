/* Tracks the probes that we relay as a helper, for two purposes:
 *
 * The origin of the probe may have requested a nack, which tells it that we are reachable but the target did not reply
 * (P10.9). Only members without refutable_down request nacks.
 *
 * We also remember for a while which targets did not reply. If such a member becomes Suspect, we can confirm the
 * suspicion without another probe (P7.30). */
#ifndef SELKIE_ENGINE_RELAY_H
#define SELKIE_ENGINE_RELAY_H

#include "selkie/codec.h"

#include "engine/identity.h"
#include "engine/plain.h"
#include "engine/timer.h"

enum {
    RELAYS_MAX = HAS_EXTENSIONS ? 16 : 1, /* an array cannot be empty */
    RELAY_UNANSWERED_CYCLES = 3           /* an unanswered probe is remembered for this many probe cycles */
};

struct relay {
    uint32_t serial;          /* the serial of its timer */
    bool timer_pending;       /* its timer is pending, so this entry is in use */
    bool answered;            /* the target has replied */
    bool nack_requested;      /* the origin requested a nack */
    uint8_t probe_number;     /* the probe number */
    uint32_t forget_at_cycle; /* if the target did not reply: the probe cycle in which that is forgotten */
};

struct relays {
    struct relay entries[RELAYS_MAX];
    unsigned char *identities;    /* the origin and the target of each entry; NULL unless relays_are_tracked */
    uint32_t next_serial;         /* the serial of the next relay */
    uint32_t forget_all_at_cycle; /* the maximum over all entries, which lets most searches end immediately */
};

/* Returns true if an engine with this codec tracks the probes that it relays. Like foca, the plain build never does. */
static inline bool relays_are_tracked(const struct selkie_codec *codec) {
    return HAS_EXTENSIONS && (codec->can & SELKIE_CAN_NACK) != 0;
}

/* Allocates the storage for the identities. Returns false if there is no memory. */
bool relays_reserve(selkie *engine);
size_t relays_bytes(const struct selkie_identity_type *type);
void relays_free(selkie *engine);

/* Returns how long a helper waits for the target's reply (P10.6). */
uint64_t relay_nack_after_us(uint64_t probe_rtt_us);

/* Frees all entries, because their timers were lost. */
void relays_clear(selkie *engine);

/* Starts tracking a probe that we sent to `target` on behalf of `origin`. Does nothing if all entries are in use
 * (P10.7). */
void relay_begin(selkie *engine, const void *origin, const void *target, uint8_t probe_number, bool nack_requested);

/* Records that `target` replied to that probe, which cancels the nack (P10.8). */
void relay_answered(selkie *engine, const void *origin, const void *target, uint8_t probe_number);

/* Handles the timer SendNack. If the target has not replied, sends the nack if one was requested, copies the target's
 * identity to *target, and returns true. */
bool relay_timeout(selkie *engine, const struct timer *timer, bool stale, struct identity *target);

/* Forgets the unanswered probes of `source`, because a packet from it has arrived. */
void relay_forget_unanswered(selkie *engine, const void *source);

/* Returns true if this member recently failed to reply to a relayed probe, and has sent us nothing since. */
bool relay_was_unanswered(const selkie *engine, const void *identity);

#endif
