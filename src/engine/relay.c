/* Tracks the probes that we relay as a helper, each in an *entry* of a fixed array. If the target does not reply within
 * four fifths of the round-trip time, the probe is *unanswered*. We then send the origin a nack if it requested one,
 * and remember the target for a few probe cycles, so that we can confirm a suspicion of it (P7.30).
 *
 * An entry stays in use until its timer has fired, so there are never more pending timers than entries (P10.7). */
#include "engine/relay.h"

#include "base/memory.h"
#include "engine/packet.h"
#include "engine/state.h"

static unsigned char *origin_of(const selkie *engine, uint32_t position) {
    return engine->relays.identities + (size_t)2 * position * engine->type.size;
}

static unsigned char *target_of(const selkie *engine, uint32_t position) {
    return origin_of(engine, position) + engine->type.size;
}

size_t relays_bytes(const struct selkie_identity_type *type) {
    return (size_t)2 * RELAYS_MAX * type->size;
}

bool relays_reserve(selkie *engine) {
    if (!relays_are_tracked(&engine->codec)) {
        return true;
    }
    engine->relays.identities = (unsigned char *)memory_allocate(&engine->allocator, relays_bytes(&engine->type));
    return engine->relays.identities != NULL;
}

void relays_free(selkie *engine) {
    if (relays_are_tracked(&engine->codec)) {
        memory_free(&engine->allocator, engine->relays.identities, relays_bytes(&engine->type));
    }
}

void relays_clear(selkie *engine) {
    for (uint32_t position = 0; position < RELAYS_MAX; position++) {
        engine->relays.entries[position].timer_pending = false;
    }
}

/* Computes four fifths, rounded down, without overflow. */
uint64_t relay_nack_after_us(uint64_t probe_rtt_us) {
    return probe_rtt_us - probe_rtt_us / 5 - (probe_rtt_us % 5 != 0);
}

/* Returns a free entry, or RELAYS_MAX. Entries are used round-robin, so that unanswered probes are overwritten as late
 * as possible. */
static uint32_t find_free_relay(const struct relays *relays) {
    for (uint32_t i = 0; i < RELAYS_MAX; i++) {
        uint32_t position = (relays->next_serial + i) % RELAYS_MAX;
        if (!relays->entries[position].timer_pending) {
            return position;
        }
    }
    return RELAYS_MAX;
}

/* Starts tracking a probe that we sent to `target` on behalf of `origin`, and schedules the timer that ends the wait
 * for the reply. Does nothing if all entries are in use. */
void relay_begin(selkie *engine, const void *origin, const void *target, uint8_t probe_number, bool nack_requested) {
    uint32_t position = find_free_relay(&engine->relays);
    if (position == RELAYS_MAX) {
        return;
    }
    struct relay *relay = &engine->relays.entries[position];
    struct timer timer = {TIMER_SEND_NACK, 0, 0, 0, {0}};
    timer.number = position;                     /* tells the handler which entry the timer belongs to */
    timer.serial = engine->relays.next_serial++; /* entries are reused, so this identifies the probe */
    relay->serial = timer.serial;
    relay->answered = false;
    relay->nack_requested = nack_requested;
    relay->probe_number = probe_number;
    relay->forget_at_cycle = 0; /* forgets the unanswered probe that the entry may have recorded */
    memcpy(origin_of(engine, position), origin, engine->type.size);
    memcpy(target_of(engine, position), target, engine->type.size);
    relay->timer_pending = timer_submit(engine, &timer, relay_nack_after_us(engine->config.probe_rtt_us));
}

void relay_answered(selkie *engine, const void *origin, const void *target, uint8_t probe_number) {
    for (uint32_t position = 0; position < RELAYS_MAX; position++) {
        struct relay *relay = &engine->relays.entries[position];
        if (EXTENDED(relay->timer_pending) && relay->probe_number == probe_number &&
            identity_equal(&engine->type, target_of(engine, position), target) &&
            identity_equal(&engine->type, origin_of(engine, position), origin)) {
            relay->answered = true;
        }
    }
}

/* Handles the timer SendNack, which ends the wait for the target's reply. If the probe is unanswered, remembers that,
 * sends the nack if one was requested, copies the target's identity to *target, and returns true. */
bool relay_timeout(selkie *engine, const struct timer *timer, bool stale, struct identity *target) {
    uint32_t position = timer->number % RELAYS_MAX; /* stays in bounds even if the timer is damaged */
    struct relay *relay = &engine->relays.entries[position];
    if (!EXTENDED(relay->timer_pending) || relay->serial != timer->serial) {
        return false; /* the runtime delivered the timer twice */
    }
    relay->timer_pending = false;
    if (stale || relay->answered) {
        return false;
    }
    relay->forget_at_cycle = engine->probe.cycle + RELAY_UNANSWERED_CYCLES;
    engine->relays.forget_all_at_cycle = relay->forget_at_cycle; /* no other entry is remembered longer */
    identity_copy(&engine->type, target, target_of(engine, position));
    if (relay->nack_requested) {
        packet_send(engine, SELKIE_NACK, origin_of(engine, position), target->as.bytes, relay->probe_number);
    }
    return true;
}

/* Returns the first entry from `position` on that records a recent unanswered probe of this member, or RELAYS_MAX. */
static uint32_t find_unanswered(const selkie *engine, const void *identity, uint32_t position) {
    if (!EXTENDED(engine->relays.forget_all_at_cycle > engine->probe.cycle)) {
        return RELAYS_MAX; /* even the latest unanswered probe of any member is too old */
    }
    for (; position < RELAYS_MAX; position++) {
        bool is_recent = engine->relays.entries[position].forget_at_cycle > engine->probe.cycle;
        if (is_recent && identity_equal(&engine->type, target_of(engine, position), identity)) {
            return position;
        }
    }
    return RELAYS_MAX;
}

void relay_forget_unanswered(selkie *engine, const void *source) {
    uint32_t position = 0;
    while ((position = find_unanswered(engine, source, position)) < RELAYS_MAX) {
        engine->relays.entries[position].forget_at_cycle = 0;
    }
}

bool relay_was_unanswered(const selkie *engine, const void *identity) {
    return find_unanswered(engine, identity, 0) < RELAYS_MAX;
}
