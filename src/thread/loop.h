/* The node's thread. */
#ifndef SELKIE_THREAD_LOOP_H
#define SELKIE_THREAD_LOOP_H

struct selkie_thread;

/* The thread's main function; `argument` is the selkie_thread. Runs the loop until all handles are closed. */
void *loop_run(void *argument);

/* Stops the node, and then the loop. The caller holds the node's lock, or no other thread knows `thread` yet. */
void loop_close(struct selkie_thread *thread);

#endif
