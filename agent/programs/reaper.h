/* PID 1 of a container inherits all orphaned processes there, such as jobs that handlers leave in the background, and
 * has to reap them when they exit. Other processes have no such children. */
#ifndef SELKIE_AGENT_PROGRAMS_REAPER_H
#define SELKIE_AGENT_PROGRAMS_REAPER_H

#include <uv.h>

/* If this is PID 1, reaps orphans until the timer is closed. */
void reaper_start(uv_loop_t *loop, uv_timer_t *timer);

#endif
