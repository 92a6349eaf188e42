/* The effects of events on their members. Events can overlap, and can begin before a member starts. */
#ifndef SELKIE_LAB_RUN_MEMBER_EVENTS_H
#define SELKIE_LAB_RUN_MEMBER_EVENTS_H

#include "lab/run/driver_state.h"

/* Call these after changing `is_on`. They tell the recorder. */
void member_events_begin(struct occurrence *occurrence);
void member_events_end(struct occurrence *occurrence);

/* Starts a member that does not run. The events that waited for it happen immediately. */
void member_events_start(struct driver *driver, uint32_t member);

#endif
