/* Closes the sockets of all nodes in the child of a fork. The child has no thread that would read them, and they would
 * keep the ports in use after the parent has exited. */
#ifndef SELKIE_THREAD_FORK_H
#define SELKIE_THREAD_FORK_H

#include <sys/types.h>

struct selkie_thread;

/* Make forks in other threads wait, so that no child sees a socket that is open but not registered, or closed but still
 * registered. Do not wait for a node's lock in between. fork_block returns 0, or a libuv error and then blocks nothing. */
int fork_block(void);
void fork_unblock(void);

/* Both require that forks are blocked. Unregistering a thread that is not registered has no effect. */
void fork_register(struct selkie_thread *thread);
void fork_unregister(struct selkie_thread *thread);

/* Returns getpid(), usually without a system call: each call on a node checks whether it runs in a child. */
pid_t fork_process_id(void);

#endif
