/* Which members we name to others after we may have missed changes. While we were paused or cut off, others may have
 * declared members down, and forgotten them. A newcomer that learned these from us would take them for alive. So until
 * we agree with another member, we only name members that have answered us or joined since. */
#ifndef SELKIE_ENGINE_KNOWN_ALIVE_H
#define SELKIE_ENGINE_KNOWN_ALIVE_H

#include "selkie/selkie.h"

enum { KNOWN_ALIVE_MAX = 8 }; /* enough for a newcomer to find the others */

struct known_alive_member {
    uint64_t identity_hash;
    uint32_t slot;
};

struct known_alive {
    bool view_outdated; /* we name only these members */
    uint32_t count;     /* the latest of them are in `members` */
    struct known_alive_member members[KNOWN_ALIVE_MAX];
};

/* We may have missed changes. */
void known_alive_begin(selkie *engine);

/* We agree with another member, or know none. */
void known_alive_end(selkie *engine);

/* A member answered us, or became active. */
void known_alive_add(selkie *engine, const void *identity);

/* Returns true if we may name this member. */
bool known_alive_allows(const selkie *engine, const void *identity);

/* The number of these members, and the slot of the nth, or SELKIE_NO_SLOT if it is not active any more. */
uint32_t known_alive_count(const selkie *engine);
uint32_t known_alive_at(const selkie *engine, uint32_t nth);

#endif
