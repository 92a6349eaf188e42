/* Makes sure that a supervised command ends: also if its supervisor is frozen, and also the descendants that have left
 * its process group. Linux only. */
#ifndef SELKIE_AGENT_CLIENT_CONTAINMENT_H
#define SELKIE_AGENT_CLIENT_CONTAINMENT_H

#include "cli/error.h"

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

struct containment {
#ifdef __linux__
    timer_t timer;
#endif
    pid_t *inherited; /* children that this process had before it was executed, as after `helper & exec selkie run` */
    size_t inherited_count;
};

/* Makes this process adopt the orphans among its descendants. */
bool containment_init(struct containment *containment, struct error *error);
void containment_free(struct containment *containment);

/* The kernel kills this process at that time of selkie_clock_with_sleep_us, even if it is stopped, and the command dies
 * with it (child.h). 0: never. */
void containment_set_deadline(const struct containment *containment, uint64_t deadline_us);

/* The command has exited: kills all its descendants, and returns when they are gone. */
void containment_kill_descendants(const struct containment *containment);

#endif
