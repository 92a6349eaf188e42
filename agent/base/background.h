/* Runs a function that blocks, such as a look-up of a name, in a thread of its own. The loop goes on, and the process can
 * end before the function does. */
#ifndef SELKIE_AGENT_BASE_BACKGROUND_H
#define SELKIE_AGENT_BASE_BACKGROUND_H

#include <stddef.h>
#include <uv.h>

enum { BACKGROUND_RESULT_MOST = 4096 }; /* a pipe takes so much in one piece */

/* Work on a text in the thread. Write at most BACKGROUND_RESULT_MOST bytes to `result`, and return how many. */
typedef size_t background_work(const char *text, void *result);

/* Start the work. `done` gets the result in the loop, later and once. Returns an error of libuv if the work did not
 * start; then `done` is not called. */
int background_start(uv_loop_t *loop, background_work *work, const char *text,
                     void (*done)(void *context, const void *result, size_t size), void *context);

#endif
