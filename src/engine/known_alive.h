/* Limits which members we pass on to others while our view is outdated (P17.23, P17.24).
 *
 * While we were paused or cut off, the other members may have declared some members Down and removed them. A joining
 * member that learned these from us would consider them alive. So until our digest matches that of another member, our
 * Feeds and Shares list only the members that have recently replied to us or become active. */
#ifndef SELKIE_ENGINE_KNOWN_ALIVE_H
#define SELKIE_ENGINE_KNOWN_ALIVE_H

#include "selkie/selkie.h"

#include "engine/plain.h"

/* Enough for a joining member to find the rest of the cluster. The plain build uses none, but an array cannot be
 * empty. */
enum { KNOWN_ALIVE_MAX = HAS_EXTENSIONS ? 8 : 1 };

struct known_alive_member {
    uint64_t identity_hash;
    uint32_t slot;
};

struct known_alive {
    bool view_outdated;   /* Feeds and Shares may list only the members below */
    uint32_t added_count; /* the number of members added so far; the ring buffer `members` has the latest */
    struct known_alive_member members[KNOWN_ALIVE_MAX];
};

/* Marks our view as outdated, and empties the list of members that are known to be alive. */
void known_alive_restrict_lists(selkie *engine);

/* Lifts the restriction, because our digest matched that of another member, or because we are no longer Connected. */
void known_alive_lift_restriction(selkie *engine);

/* Adds a member that replied to us or became active. Does nothing unless our view is outdated. */
void known_alive_add(selkie *engine, const void *identity);

/* Returns true if a Feed or Share may list this member. That is true of every member unless our view is outdated. */
bool known_alive_allows(const selkie *engine, const void *identity);

/* Return the length of the list, and the slot of its nth member. The slot is SELKIE_NO_SLOT if that member is no longer
 * active. */
uint32_t known_alive_count(const selkie *engine);
uint32_t known_alive_at(const selkie *engine, uint32_t nth);

#endif
