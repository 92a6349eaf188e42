/* Notices and partition recovery (P9). A notice tells a member that we consider it Suspect or Down, so that it can
 * refute if it is alive. */
#ifndef SELKIE_ENGINE_RECOVERY_H
#define SELKIE_ENGINE_RECOVERY_H

#include "selkie/selkie.h"

/* Most Suspect and Down members have really failed. If every member sent notices to all of them, the traffic after a
 * mass failure would grow with the square of the cluster size. So each member sends only a limited number (P9.5,
 * P9.11). Together, the members still reach every suspect several times. */
enum {
    RECOVERY_NOTICES_MAX = 32, /* for each probe cycle: enough for the grace periods of three suspects */
    RECOVERY_FAILED_MAX = 16   /* the number of failed members that get a notice in one recovery */
};

/* The progress of a partition recovery, which sends notices to a few failed members and suspects in each gossip
 * period. */
struct recovery {
    uint32_t failed_remaining; /* failed members that still have to get a notice */
    uint32_t failed_offset;    /* a random offset into the failed members, if there are too many */
    bool suspects_remain;      /* the suspicions from `next_suspect` on still have to be visited */
    uint32_t next_suspect;
    uint32_t limited_notices_sent; /* rate-limited notices since recovery_reset_notice_limit */
};

/* Tells a member that we consider it Suspect or Down, or that its address has another identity (P4.8). If the member
 * cannot refute that, it gets a TurnUndead instead of a notice. */
void send_notice(selkie *engine, const void *identity);

/* Sends a TurnUndead to this inactive sender if another identity has replaced it (P9.12). If its type names no
 * generation, it
 * takes the identity in a notice for a former one of its own, and only a TurnUndead makes it rejoin. */
void recovery_renew_replaced(selkie *engine, const void *identity);

/* Tells a sender which identity has replaced it, if one has, so that it can overtake that generation (P9.13). */
void recovery_name_winner(selkie *engine, const void *identity);

/* Like send_notice, but does nothing once RECOVERY_NOTICES_MAX such notices have been sent in this probe cycle
 * (P9.11). */
void send_limited_notice(selkie *engine, const void *identity);

/* Sends our record of the member in this slot to the sender of the current packet, which missed that member's
 * refutation (P7.35). Counts towards the limit of send_limited_notice. */
void recovery_correct_sender(selkie *engine, uint32_t slot);

/* Resets that limit. Called when a probe cycle begins, and when a suspect turns out to be alive, since others may be
 * too. */
void recovery_reset_notice_limit(selkie *engine);

/* Confirms a repeated leave update with a notice (P9.10). A node that leaves waits for this (src/node/join/leave.c). */
void recovery_confirm_leave(selkie *engine, const void *identity);

/* Starts a partition recovery (P9.5). Called when a failed member returns or we refute a suspicion, since both suggest
 * that a partition has healed. */
void recovery_begin(selkie *engine);

/* Sends the next notices of the recovery: to up to `count` failed members, and up to `count` suspects. */
void recovery_continue(selkie *engine, uint32_t count);

/* Sends an Announce to a random failed member (P6.4). Prefers recent failures, because those members are the most
 * likely to return. */
void announce_to_recent_failure(selkie *engine);

#endif
