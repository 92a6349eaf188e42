/* Keeps, for each open subject, which observers have noticed, and when. */
#include "lab/run/detection.h"

#include "cli/memory.h"
#include "lab/run/bitset.h"

#include <stdlib.h>

/* Which members noticed it, and when. */
struct notices {
    uint8_t *observers; /* a bitset */
    uint64_t *times_us;
    uint32_t count;
    size_t room;
};

struct open_subject {
    uint32_t subject; /* its number */
    uint64_t generation;
    bool ends_life;
    uint8_t *observers; /* a bitset */
    uint32_t observer_count;
    uint32_t removed_suspecting; /* removed observers that had noticed the suspicion */
    bool was_unknown;            /* it began without observers, so the members that learn of it become observers */
    struct notices suspected, down;
    struct open_subject *earlier; /* about the same member */
};

void detection_init(struct detection *detection, uint32_t members) {
    *detection = (struct detection){.members = members};
    detection->open = memory_zeroed(members, sizeof(void *));
    detection->open_members = memory_zeroed(members, sizeof *detection->open_members);
}

/* ---- Closing ---- */

/* When so many had noticed. */
static uint64_t time_of(const struct notices *notices, uint64_t count) {
    return count > 0 && count <= notices->count ? notices->times_us[count - 1] : NEVER;
}

static uint64_t share_rounded_up(uint32_t all, uint64_t numerator, uint64_t denominator) {
    return (all * numerator + denominator - 1) / denominator;
}

static void take_times(struct detection_times *times, const struct notices *notices, uint32_t observers) {
    times->observers = observers;
    times->first_us = time_of(notices, 1);
    times->half_us = time_of(notices, share_rounded_up(observers, 1, 2));
    times->most_us = time_of(notices, share_rounded_up(observers, 99, 100));
    times->all_us = time_of(notices, observers);
    times->times_us = notices->times_us;
    times->count = notices->count;
}

/* Removes the subject from its list. */
static void close_subject(struct detection *detection, struct open_subject **link) {
    struct open_subject *open = *link;
    *link = open->earlier;
    struct subject *subject = &detection->subjects[open->subject];
    subject->observers = open->observer_count;
    subject->informed = open->down.count;
    take_times(&subject->suspected, &open->suspected, open->observer_count + open->removed_suspecting);
    take_times(&subject->down, &open->down, open->observer_count);
    free(open->observers);
    free(open->suspected.observers);
    free(open->down.observers);
    free(open);
}

void detection_finish(struct detection *detection) {
    for (uint32_t i = 0; i < detection->open_count; i++) {
        while (detection->open[detection->open_members[i]] != NULL) {
            close_subject(detection, &detection->open[detection->open_members[i]]);
        }
    }
    detection->open_count = 0;
}

void detection_free(struct detection *detection) {
    detection_finish(detection);
    free(detection->open);
    free(detection->open_members);
}

/* ---- Opening ---- */

static void set_end(struct detection *detection, const struct open_subject *open, uint64_t now_us) {
    struct subject *subject = &detection->subjects[open->subject];
    if (subject->until_us == NEVER) {
        subject->until_us = now_us;
    }
}

/* An earlier subject stays open while its event or the effects last, so that the next event does not hide them. */
static void close_former_subjects(struct detection *detection, const struct subject *next, bool ends_life,
                                  uint64_t settled_us) {
    struct open_subject **link = &detection->open[next->member];
    while (*link != NULL) {
        const struct subject *former = &detection->subjects[(*link)->subject];
        /* Notices of a life that has ended name its generation, so they are never about the next event. */
        const bool has_settled = !(*link)->ends_life && former->until_us < settled_us;
        if (ends_life || former->event == next->event || has_settled) {
            set_end(detection, *link, next->at_us);
            close_subject(detection, link);
        } else {
            link = &(*link)->earlier;
        }
    }
}

void detection_begin(struct detection *detection, const struct subject *subject,
                     const struct subject_context *context) {
    if (detection->open[subject->member] == NULL) {
        detection->open_members[detection->open_count++] = subject->member;
    }
    close_former_subjects(detection, subject, context->ends_life, context->settled_us);
    struct open_subject *open = memory_zeroed(1, sizeof *open);
    open->earlier = detection->open[subject->member];
    detection->open[subject->member] = open;
    size_t size = bitset_size(detection->members);
    detection->subjects =
        memory_for_one_more(detection->subjects, detection->count, &detection->room, sizeof *detection->subjects);
    detection->subjects[detection->count] = *subject;
    detection->subjects[detection->count].until_us = detection->subjects[detection->count].first_ping_us = NEVER;
    open->subject = detection->count++;
    open->generation = context->generation;
    open->ends_life = context->ends_life;
    open->observers = memory_zeroed(1, size);
    open->suspected.observers = memory_zeroed(1, size);
    open->down.observers = memory_zeroed(1, size);
    for (uint32_t observer = 0; observer < detection->members; observer++) {
        if (observer != subject->member && context->observes(context->ctx, observer, subject->member)) {
            bitset_put(open->observers, observer, true);
            open->observer_count++;
        }
    }
    open->was_unknown = open->observer_count == 0;
}

/* ---- While it is open ---- */

void detection_event_ended(struct detection *detection, uint32_t event, uint32_t member, uint64_t now_us) {
    for (const struct open_subject *open = detection->open[member]; open != NULL; open = open->earlier) {
        if (detection->subjects[open->subject].event == event && !open->ends_life) {
            set_end(detection, open, now_us);
        }
    }
}

void detection_member_started(struct detection *detection, uint32_t member, uint64_t now_us) {
    for (const struct open_subject *open = detection->open[member]; open != NULL; open = open->earlier) {
        if (open->ends_life) {
            set_end(detection, open, now_us);
        }
    }
}

void detection_ping(struct detection *detection, uint32_t member, uint64_t now_us) {
    for (const struct open_subject *open = detection->open[member]; open != NULL; open = open->earlier) {
        struct subject *subject = &detection->subjects[open->subject];
        if (subject->first_ping_us == NEVER) {
            subject->first_ping_us = now_us - subject->at_us;
        }
    }
}

static bool is_about(const struct open_subject *open, uint64_t generation) {
    return open->ends_life ? generation == open->generation : generation >= open->generation;
}

void detection_learned(struct detection *detection, uint32_t observer, uint32_t member, uint64_t generation) {
    for (struct open_subject *open = detection->open[member]; open != NULL; open = open->earlier) {
        const bool is_on = detection->subjects[open->subject].until_us == NEVER;
        const bool is_counted =
            bitset_get(open->observers, observer) || bitset_get(open->suspected.observers, observer);
        if (open->was_unknown && is_on && !is_counted && is_about(open, generation)) {
            bitset_put(open->observers, observer, true);
            open->observer_count++;
        }
    }
}

static void add_notice(struct notices *notices, uint32_t observer, uint64_t after_us) {
    if (!bitset_get(notices->observers, observer)) {
        bitset_put(notices->observers, observer, true);
        notices->times_us =
            memory_for_one_more(notices->times_us, notices->count, &notices->room, sizeof *notices->times_us);
        notices->times_us[notices->count++] = after_us;
    }
}

void detection_notice(struct detection *detection, uint32_t observer, uint32_t member, uint64_t generation,
                      bool is_down, uint64_t now_us) {
    for (struct open_subject *open = detection->open[member]; open != NULL; open = open->earlier) {
        if (!bitset_get(open->observers, observer) || !is_about(open, generation)) {
            continue;
        }
        uint64_t after_us = now_us - detection->subjects[open->subject].at_us;
        add_notice(&open->suspected, observer, after_us);
        if (is_down) {
            add_notice(&open->down, observer, after_us);
        }
    }
}

void detection_remove_observer(struct detection *detection, uint32_t observer) {
    for (uint32_t i = 0; i < detection->open_count; i++) {
        for (struct open_subject *open = detection->open[detection->open_members[i]]; open != NULL;
             open = open->earlier) {
            if (bitset_get(open->observers, observer) && !bitset_get(open->down.observers, observer)) {
                bitset_put(open->observers, observer, false);
                open->observer_count--;
                open->removed_suspecting += bitset_get(open->suspected.observers, observer);
            }
        }
    }
}
