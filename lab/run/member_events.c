/* An event that cannot happen to a member yet waits for it, as long as the event is on. The end of an event undoes
 * nothing that another event still asks for. network_faults.c has the effects on the network. */
#include "lab/run/member_events.h"

#include "cli/memory.h"
#include "lab/run/member_actions.h"

#include <stdlib.h>

/* ---- The events of a member ---- */

/* NULL: the event is off, or not about this member. */
static enum effect *effect_on(const struct occurrence *occurrence, uint32_t member) {
    for (uint32_t i = 0; occurrence->is_on && i < occurrence->count; i++) {
        if (occurrence->members[i] == member) {
            return &occurrence->effects[i];
        }
    }
    return NULL;
}

/* Of several events of this kind, the last one in the scenario counts. NULL: none is on for this member. */
static const struct event *event_in_force(const struct driver *driver, enum event_kind kind, uint32_t member) {
    for (uint32_t i = driver->occurrence_count; i-- > 0;) {
        const struct occurrence *occurrence = &driver->occurrences[i];
        const enum effect *effect = event_of(occurrence)->kind == kind ? effect_on(occurrence, member) : NULL;
        if (effect != NULL && *effect != EFFECT_OVER) {
            return event_of(occurrence);
        }
    }
    return NULL;
}

static bool ends_life(enum event_kind kind) {
    return kind == EVENT_CRASH || kind == EVENT_LEAVE;
}

/* Sets a condition of the member's machine, which lasts whether or not the member runs. */
static void update_machine(struct driver *driver, enum event_kind kind, uint32_t member) {
    static const struct event none;
    if (kind != EVENT_BLOCK && kind != EVENT_SLOW && kind != EVENT_CLOCK && kind != EVENT_BANDWIDTH) {
        return;
    }
    const struct event *event = event_in_force(driver, kind, member);
    event = event != NULL ? event : &none;
    if (kind == EVENT_BLOCK) {
        selkie_sim_block(driver->sim, member, event != &none);
    } else if (kind == EVENT_SLOW) {
        selkie_sim_slow(driver->sim, member, event->amount);
    } else if (kind == EVENT_CLOCK) {
        selkie_sim_clock(driver->sim, member, event->clock_ppm);
    } else {
        selkie_sim_bandwidth(driver->sim, member, event->amount, (uint32_t)event->queue);
    }
}

/* ---- Events happen ---- */

/* A crash or a leave ends the measurement of the member's impairments, so they happen again in its next life. */
static void suspend_impairments(struct driver *driver, uint32_t member) {
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        const struct event *event = event_of(&driver->occurrences[i]);
        const bool outlasts_process = event_impairs(event) && event->kind != EVENT_PAUSE;
        enum effect *effect = outlasts_process ? effect_on(&driver->occurrences[i], member) : NULL;
        if (effect != NULL) {
            *effect = EFFECT_WAITING;
        }
    }
}

/* Returns false if the event has to wait. */
static bool apply(struct driver *driver, enum event_kind kind, uint32_t member) {
    const bool can_happen = kind == EVENT_LEAVE ? member_can_leave(driver, member) : member_runs(driver, member);
    if (can_happen && ends_life(kind)) {
        suspend_impairments(driver, member);
    }
    if (kind == EVENT_CRASH) {
        crash_member(driver, member);
    } else if (kind == EVENT_LEAVE) {
        leave_with_member(driver, member);
    } else if (kind == EVENT_PAUSE) {
        pause_member(driver, member);
    }
    return can_happen;
}

static void apply_waiting_events(struct driver *driver, uint32_t member) {
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        const struct occurrence *occurrence = &driver->occurrences[i];
        enum effect *effect = effect_on(occurrence, member);
        if (effect != NULL && *effect == EFFECT_WAITING && apply(driver, event_of(occurrence)->kind, member)) {
            *effect = EFFECT_APPLIED;
            recorder_event_began(driver->recorder, occurrence->event, &member, 1);
        }
    }
}

/* ---- Members start ---- */

/* A new process is not affected by what stopped the former one. */
static void forget_former_process(struct driver *driver, uint32_t member) {
    for (uint32_t i = 0; i < driver->occurrence_count; i++) {
        const enum event_kind kind = event_of(&driver->occurrences[i])->kind;
        enum effect *effect =
            ends_life(kind) || kind == EVENT_PAUSE ? effect_on(&driver->occurrences[i], member) : NULL;
        if (effect != NULL && (ends_life(kind) || *effect == EFFECT_APPLIED)) {
            *effect = EFFECT_OVER;
        }
    }
}

void member_events_start(struct driver *driver, uint32_t member) {
    if (member_runs(driver, member)) {
        return;
    }
    if (driver->has_started[member]) {
        forget_former_process(driver, member);
    }
    start_member(driver, member);
    apply_waiting_events(driver, member);
}

static void join_or_restart(const struct occurrence *occurrence) {
    struct driver *driver = occurrence->driver;
    for (uint32_t i = 0; i < occurrence->count; i++) {
        const uint32_t member = occurrence->members[i];
        occurrence->effects[i] = EFFECT_APPLIED;
        if (event_of(occurrence)->kind == EVENT_JOIN) {
            member_events_start(driver, member);
        } else if (driver->has_started[member]) {
            crash_member(driver, member);
            member_events_start(driver, member);
        }
    }
}

/* ---- Events begin and end ---- */

void member_events_begin(struct occurrence *occurrence) {
    struct driver *driver = occurrence->driver;
    const enum event_kind kind = event_of(occurrence)->kind;
    if (kind == EVENT_JOIN || kind == EVENT_RESTART) {
        join_or_restart(occurrence);
        return;
    }
    uint32_t *affected = memory_zeroed(occurrence->count, sizeof *affected), count = 0;
    for (uint32_t i = 0; i < occurrence->count; i++) {
        const uint32_t member = occurrence->members[i];
        occurrence->effects[i] = EFFECT_WAITING;
        update_machine(driver, kind, member);
        if (apply(driver, kind, member)) {
            occurrence->effects[i] = EFFECT_APPLIED;
            affected[count++] = member;
        }
    }
    recorder_event_began(driver->recorder, occurrence->event, affected, count);
    free(affected);
}

static bool has_to_stay_down(const struct driver *driver, uint32_t member) {
    return event_in_force(driver, EVENT_CRASH, member) != NULL || event_in_force(driver, EVENT_LEAVE, member) != NULL;
}

static void end_for_member(struct driver *driver, const struct event *event, uint32_t member) {
    if (ends_life(event->kind)) {
        if (driver->has_started[member] && !has_to_stay_down(driver, member)) {
            member_events_start(driver, member);
        }
    } else if (event->kind == EVENT_PAUSE) {
        if (event_in_force(driver, EVENT_PAUSE, member) == NULL && member_runs(driver, member)) {
            resume_member(driver, member, event->notices_pause);
            apply_waiting_events(driver, member);
        }
    } else {
        update_machine(driver, event->kind, member);
    }
}

void member_events_end(struct occurrence *occurrence) {
    for (uint32_t i = 0; i < occurrence->count; i++) {
        end_for_member(occurrence->driver, event_of(occurrence), occurrence->members[i]);
        recorder_event_ended(occurrence->driver->recorder, occurrence->event, occurrence->members[i]);
    }
}
