/* Tells down members that we believe them to be down, so that they can refute it if they are back. */
#ifndef SELKIE_ENGINE_RECOVERY_H
#define SELKIE_ENGINE_RECOVERY_H

#include "selkie/selkie.h"

/* Most suspect and down members have really failed. If each member told each of them, the packets of a mass failure
 * would grow with the square of the cluster. So each member sends a limited number of notices. Together they still tell
 * everybody several times. */
enum {
    RECOVERY_NOTICES_MAX = 32, /* to suspects, in a probe cycle: enough for the last calls of three suspects */
    RECOVERY_FAILED_MAX = 16   /* failed members that are told after a member returned */
};

/* After a member returned, other failed members and the suspects are told what we believe about them, a few at a
 * time. */
struct recovery {
    uint32_t failed; /* how many failed members are still to be told, the latest first */
    uint32_t offset; /* if not all of them are told: where we begin. Other members begin elsewhere */
    bool suspects;   /* suspects from `next_suspect` on are still to be told */
    uint32_t next_suspect;
    uint32_t notices; /* to suspects, since recovery_reset_notice_limit */
};

/* Tells a member that it is suspect or down here, or that its address has another identity. It gets a notice, or a
 * TurnUndead if it is down and cannot refute that. */
void send_notice(selkie *engine, const void *identity);

/* The same for a member whose suspicion ends soon, or has just ended. It is not told if RECOVERY_NOTICES_MAX others
 * were. */
void send_limited_notice(selkie *engine, const void *identity);

/* Tells the source of the current packet about the member in this slot, which has refuted what the packet says. That
 * counts as such a notice. */
void recovery_correct_sender(selkie *engine, uint32_t slot);

/* Starts to count these notices again: a new probe cycle begins, or a member turned out to be alive, and so others may
 * be, too. */
void recovery_reset_notice_limit(selkie *engine);

/* Sends a notice to a member that repeats its leave update. If it is a node, it waits for that
 * (src/node/join/leave.c). */
void recovery_confirm_leave(selkie *engine, const void *identity);

/* Starts telling them. A member returned, or others suspected us, so a partition may have healed. */
void recovery_begin(selkie *engine);

/* Tells the next `count` failed members and suspects. */
void recovery_continue(selkie *engine, uint32_t count);

/* Sends an Announce to a failed member. The latest to fail are the most likely to return. */
void recovery_announce(selkie *engine);

#endif
