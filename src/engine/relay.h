/* Probes that we relayed as a helper.
 *
 * We may owe the asker a nack: the message that we are alive, but got no answer from the target. Only members without
 * refutable_down ask for nacks. And we remember for a while which targets did not answer: if we hear that such a member is
 * suspect, we can confirm that. */
#ifndef SELKIE_ENGINE_RELAY_H
#define SELKIE_ENGINE_RELAY_H

#include "engine/identity.h"
#include "engine/timer.h"

enum {
    RELAYS_MAX = 16,
    RELAY_UNANSWERED_CYCLES = 3 /* probe cycles for which we remember that a target did not answer */
};

struct relay {
    uint32_t serial; /* the serial of its timer */
    bool is_pending; /* its timer is in flight, so the place is taken */
    bool answered;
    bool nack_requested;
    uint8_t number;            /* the number of the probe */
    uint32_t unanswered_until; /* the probe cycle in which we forget that the target did not answer */
};

struct relays {
    struct relay entries[RELAYS_MAX];
    unsigned char *identities; /* of each relay: the asker's, then the target's. NULL: the codec has no nacks */
    uint32_t serial;           /* the serial of the next relay */
    uint32_t unanswered_until; /* the latest of all relays */
};

/* Returns false if there is no memory. */
bool relays_reserve(selkie *engine);
size_t relays_bytes(const struct selkie_identity_type *type);
void relays_free(selkie *engine);

/* Returns how long a helper waits for the target's answer. */
uint64_t relay_nack_after_us(uint64_t probe_rtt_us);

/* Forgets all relays, because their timers are lost. */
void relays_clear(selkie *engine);

/* We sent a probe to `target` for `asker`, which may want a nack if there is no answer. */
void relay_begin(selkie *engine, const void *origin, const void *target, uint8_t number, bool nack_requested);

/* `target` answered that probe. */
void relay_answered(selkie *engine, const void *origin, const void *target, uint8_t number);

/* Handles the timer SendNack. Returns true if the target did not answer, and copies its identity to *target. */
bool relay_timeout(selkie *engine, const struct timer *timer, bool stale, struct identity *target);

/* A packet came from `source`. */
void relay_on_packet(selkie *engine, const void *source);

/* Returns true if we could not reach this member lately, and have not heard it since. */
bool relay_was_unanswered(const selkie *engine, const void *identity);

#endif
