/* Access to the node from the program's threads. */
#ifndef SELKIE_THREAD_CALL_H
#define SELKIE_THREAD_CALL_H

#include <stdbool.h>

#include "selkie/thread.h"

/* Returns false in the child of a fork, which has a copy of the struct, but no thread, and locks that nobody will
 * release. */
bool thread_call_is_possible(const selkie_thread *thread);

/* Locks and returns the node, until thread_call_end. Returns NULL in the child of a fork. */
selkie_node *thread_call_begin(selkie_thread *thread);

/* Unlocks the node, wakes its thread, and returns `result`. With NOT_ALLOWED it notes the missing right. */
int thread_call_end(selkie_thread *thread, int result);

/* Like thread_call_end, for calls that send or acknowledge a message. These come in streams, so the node's thread is
 * woken only if the call has queued a notification or set an earlier timer. */
int thread_call_end_message(selkie_thread *thread, int result);

/* Like selkie_node_strerror for the node's last call, but names a missing right. The node must be locked. */
const char *thread_strerror(const selkie_node *node, int error, char text[SELKIE_ERRMSG_SIZE]);

#endif
