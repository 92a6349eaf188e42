/* What the libraries' threads need besides POSIX threads. Functions that return int return a libuv error, or else 0. */
#ifndef SELKIE_PLATFORM_THREADS_H
#define SELKIE_PLATFORM_THREADS_H

#include <stdbool.h>
#include <uv.h>

#include "platform/sockets.h"

/* ---- Signals and forks, which Windows does not have ---- */

struct signal_mask;

/* Blocks signals in this thread and in those that it starts, so that they go to the program's threads. Faults stay
 * unblocked, so that the program's handlers can report them. */
static inline void signals_block(struct signal_mask *before);
static inline void signals_restore(const struct signal_mask *before);

/* As pthread_atfork. */
static inline int process_on_fork(void (*prepare)(void), void (*in_parent)(void), void (*in_child)(void));

/* ---- A descriptor that a program can poll: a pipe, or on Windows a socket ---- */

struct wakeup {
    int reader, writer;
};

static inline int wakeup_open(struct wakeup *wakeup);
static inline void wakeup_close(const struct wakeup *wakeup);

/* Makes the reader readable, or no longer so. Call it only for a change. */
static inline bool wakeup_set(const struct wakeup *wakeup, bool is_readable);

/* Waits until the reader is readable, or for the timeout. Returns false if a signal has interrupted the wait. */
static inline bool wakeup_wait(int reader, int timeout_ms);

/* ---- Others ---- */

/* Keeps this code loaded for a thread that may outlast its plugin. With ELF, the linker's -z nodelete does that. */
static inline void code_keep_loaded(void);

/* Waits until a loop has events, without running it. A negative timeout never ends. */
static inline void loop_wait(uv_loop_t *loop, int timeout_ms);

/* Closes the descriptor of a parent's loop in the child of a fork, if the child has inherited it. */
static inline void loop_close_in_child(const uv_loop_t *loop);

/* Writes to stderr only if that cannot block. Windows cannot tell, so there the text goes to a debugger. */
static inline void stderr_try_write(const char *text);

#ifdef _WIN32
#include "platform/windows/threads.h"
#else
#include "platform/posix/threads.h"
#endif

#endif
