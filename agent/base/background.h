/* Runs a blocking function, such as name resolution, in its own thread. The loop keeps running, and the process can
 * exit before the function returns. */
#ifndef SELKIE_AGENT_BASE_BACKGROUND_H
#define SELKIE_AGENT_BASE_BACKGROUND_H

#include <stddef.h>
#include <uv.h>

enum { BACKGROUND_RESULT_MAX = 4096 }; /* one atomic write to a pipe */

/* Runs in the thread. Writes at most BACKGROUND_RESULT_MAX bytes to `result`, and returns their number. */
typedef size_t background_work(const char *text, void *result);

/* Starts the work. `done` is called once, later, in the loop. If the work could not start, this returns a libuv error
 * and `done` is not called. */
int background_start(uv_loop_t *loop, background_work *work, const char *text,
                     void (*done)(void *context, const void *result, size_t size), void *context);

/* Starts a thread that receives no signals, and that nobody joins. Returns 0 or an errno. */
int background_run_detached(void *(*function)(void *argument), void *argument);

#endif
