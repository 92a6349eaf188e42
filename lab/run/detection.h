/* Measures how fast the observers of an event notice it: makes the subjects of the result. */
#ifndef SELKIE_LAB_RUN_DETECTION_H
#define SELKIE_LAB_RUN_DETECTION_H

#include "lab/result/result.h"

struct open_subject;

struct detection {
    uint32_t members;
    struct open_subject **open; /* for each member, a list of the subjects that others can still notice */
    uint32_t *open_members;     /* those that have one */
    uint32_t open_count;
    struct subject *subjects;
    uint32_t count;
    size_t room;
};

void detection_init(struct detection *detection, uint32_t members);
void detection_free(struct detection *detection); /* the subjects stay */

struct subject_context {
    uint64_t generation; /* of the member's identity */
    bool ends_life;      /* if the member comes back, that is another life */
    uint64_t settled_us; /* the member's events that ended before this time have no further effects */
    bool (*observes)(void *ctx, uint32_t observer, uint32_t member);
    void *ctx;
};

/* Something happened to a member. */
void detection_begin(struct detection *detection, const struct subject *subject, const struct subject_context *context);

/* The event ended for a member. A crash or a leave lasts until the member starts again. */
void detection_event_ended(struct detection *detection, uint32_t event, uint32_t member, uint64_t now_us);
void detection_member_started(struct detection *detection, uint32_t member, uint64_t now_us);

/* A healthy member has learned that another member is active. */
void detection_learned(struct detection *detection, uint32_t observer, uint32_t member, uint64_t generation);

/* A Ping was sent to a member. */
void detection_ping(struct detection *detection, uint32_t member, uint64_t now_us);

/* An observer suspects a member, or declares it down. */
void detection_notice(struct detection *detection, uint32_t observer, uint32_t member, uint64_t generation,
                      bool is_down, uint64_t now_us);

/* A member is no longer an observer of what it has not noticed yet. */
void detection_remove_observer(struct detection *detection, uint32_t observer);

/* The run has ended. */
void detection_finish(struct detection *detection);

#endif
