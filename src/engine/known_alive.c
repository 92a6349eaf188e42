/* After a pause or a refutation, our view may be outdated: it may have members that the others have removed. Until our
 * digest matches another member's, our Feeds and Shares therefore list only members that are known to be alive, because
 * they have replied to us or become active since (P17.23, P17.24). A ring buffer holds the latest of them. */
#include "engine/known_alive.h"

#include "engine/state.h"

void known_alive_restrict_lists(selkie *engine) {
    engine->known_alive.view_outdated = true;
    engine->known_alive.added_count = 0;
}

void known_alive_lift_restriction(selkie *engine) {
    engine->known_alive.view_outdated = false;
}

uint32_t known_alive_count(const selkie *engine) {
    uint32_t count = engine->known_alive.added_count;
    return count < KNOWN_ALIVE_MAX ? count : (uint32_t)KNOWN_ALIVE_MAX;
}

/* Returns the index of this identity in the list, or KNOWN_ALIVE_MAX if it is not there. */
static uint32_t find_known_alive(const selkie *engine, uint64_t identity_hash) {
    for (uint32_t i = 0; i < known_alive_count(engine); i++) {
        if (engine->known_alive.members[i].identity_hash == identity_hash) {
            return i;
        }
    }
    return KNOWN_ALIVE_MAX;
}

/* Notes that this member is alive, so that Feeds and Shares may list it. Does nothing unless our view is outdated and
 * the member is in our table. */
void known_alive_add(selkie *engine, const void *identity) {
    struct known_alive *known_alive = &engine->known_alive;
    uint32_t slot = EXTENDED(known_alive->view_outdated) ? members_find(&engine->members, identity) : SELKIE_NO_SLOT;
    if (slot == SELKIE_NO_SLOT) {
        return;
    }
    uint64_t hash = state_identity_hash(engine, identity);
    uint32_t position = find_known_alive(engine, hash);
    bool is_listed = position != KNOWN_ALIVE_MAX;
    if (!is_listed) {
        position = known_alive->added_count++ % KNOWN_ALIVE_MAX; /* if the list is full, the oldest entry */
    }
    known_alive->members[position].identity_hash = hash;
    known_alive->members[position].slot = slot;
}

bool known_alive_allows(const selkie *engine, const void *identity) {
    return !engine->known_alive.view_outdated ||
           find_known_alive(engine, state_identity_hash(engine, identity)) != KNOWN_ALIVE_MAX;
}

/* Returns the slot of the nth member of the list, or SELKIE_NO_SLOT if that member is no longer active. */
uint32_t known_alive_at(const selkie *engine, uint32_t nth) {
    const struct known_alive_member *member = &engine->known_alive.members[nth];
    if (!members_slot_in_use(&engine->members, member->slot) || !members_is_active(&engine->members, member->slot)) {
        return SELKIE_NO_SLOT;
    }
    if (state_identity_hash(engine, members_identity(&engine->members, member->slot)) != member->identity_hash) {
        return SELKIE_NO_SLOT; /* the slot now belongs to another identity */
    }
    return member->slot;
}
