/* A process that crashed and a process that is restarting both refuse packets for a moment. A first refusal therefore
 * only makes the member Suspect. unreachable.c decides when a refusal is conclusive. */
#include "engine/refusal.h"

#include "engine/apply.h"
#include "engine/connection.h"

/* Handles the program's report that this member's machine refused a packet. We accuse an active member as if our probe
 * had failed (P6.18). With early expiry, its suspicion also records the refusal, which may declare it Down. */
void refusal_received(selkie *engine, const void *identity) {
    struct identity refused; /* an aligned copy */
    identity_copy(&engine->type, &refused, identity);
    uint32_t slot = members_find_identity(&engine->members, refused.as.bytes);
    if (slot == SELKIE_NO_SLOT || !members_is_active(&engine->members, slot)) {
        return;
    }
    accuse_member(engine, refused.as.bytes, members_incarnation(&engine->members, slot));
    if (state_has_early_expiry(engine) && members_state(&engine->members, slot) == SELKIE_SUSPECT) {
        handle_refusal(engine, slot);
    }
    connection_adjust(engine);
}
