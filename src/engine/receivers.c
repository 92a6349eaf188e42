/* Sends one message to several random members: gossip, periodic tasks, broadcasts. */
#include "engine/receivers.h"

#include "engine/packet.h"

struct spread_choice spread_begin(selkie *engine) {
    struct spread_choice choice;
    choice.sample = members_sample_active(&engine->members);
    choice.passed_count = 0;
    return choice;
}

uint32_t spread_choose(const selkie *engine, struct spread_choice *choice) {
    uint32_t slot = members_sample_next(&choice->sample);
    if (!state_refutable_down(engine)) {
        return slot;
    }
    while (slot != SELKIE_NO_SLOT && choice->passed_count < SPREAD_PASSED_MAX &&
           members_state(&engine->members, slot) == SELKIE_SUSPECT) {
        choice->passed[choice->passed_count++] = slot;
        slot = members_sample_next(&choice->sample);
    }
    return slot == SELKIE_NO_SLOT && choice->passed_count > 0 ? choice->passed[--choice->passed_count] : slot;
}

static void spread(selkie *engine, struct members_sample sample, enum selkie_message message, uint32_t count) {
    struct spread_choice choice;
    choice.sample = sample;
    choice.passed_count = 0;
    members_sample_fetch(sample, count);
    for (; count > 0; count--) {
        uint32_t slot = message == SELKIE_GOSSIP ? spread_choose(engine, &choice) : members_sample_next(&choice.sample);
        if (slot == SELKIE_NO_SLOT) {
            return;
        }
        packet_send(engine, message, members_identity(&engine->members, slot), NULL, 0);
    }
}

void spread_to_active(selkie *engine, enum selkie_message message, uint32_t count) {
    spread(engine, members_sample_active(&engine->members), message, count);
}

void spread_to_down(selkie *engine, enum selkie_message message, uint32_t count) {
    struct members *members = &engine->members;
    bool all = !state_refutable_down(engine); /* otherwise members that left never return under the same identity */
    spread(engine, all ? members_sample_down(members) : members_sample_failed(members), message, count);
}

void spread_broadcasts(selkie *engine) {
    struct members_sample sample = members_sample_active(&engine->members);
    uint32_t sent = 0, slot;
    while (sent < engine->config.num_indirect_probes && engine->broadcasts.backlog.count > 0 &&
           (slot = members_sample_next(&sample)) != SELKIE_NO_SLOT) {
        struct identity identity;
        identity_copy(&engine->type, &identity, members_identity(&engine->members, slot));
        if (broadcasts_wanted(&engine->broadcasts, identity.as.bytes)) {
            packet_send(engine, SELKIE_BROADCAST, identity.as.bytes, NULL, 0);
            sent++;
        }
    }
}
