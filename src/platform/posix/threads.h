/* platform/threads.h on POSIX. */
#ifndef SELKIE_PLATFORM_POSIX_THREADS_H
#define SELKIE_PLATFORM_POSIX_THREADS_H

#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/select.h>

struct signal_mask {
    sigset_t signals;
};

static inline void signals_block(struct signal_mask *before) {
    static const int faults[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL};
    sigset_t others;
    sigfillset(&others);
    for (size_t i = 0; i < sizeof faults / sizeof *faults; i++) {
        sigdelset(&others, faults[i]);
    }
    (void)pthread_sigmask(SIG_SETMASK, &others, &before->signals);
}

static inline void signals_restore(const struct signal_mask *before) {
    (void)pthread_sigmask(SIG_SETMASK, &before->signals, NULL);
}

static inline int process_on_fork(void (*prepare)(void), void (*in_parent)(void), void (*in_child)(void)) {
    return -pthread_atfork(prepare, in_parent, in_child);
}

static inline void wakeup_close(const struct wakeup *wakeup) {
    close(wakeup->reader);
    close(wakeup->writer);
}

static inline int wakeup_open(struct wakeup *wakeup) {
    int ends[2];
    if (pipe(ends) != 0) {
        return -errno;
    }
    *wakeup = (struct wakeup){.reader = ends[0], .writer = ends[1]};
    for (unsigned i = 0; i < 2; i++) {
        if (fcntl(ends[i], F_SETFL, O_NONBLOCK) != 0 || fcntl(ends[i], F_SETFD, FD_CLOEXEC) != 0) {
            const int error = -errno;
            wakeup_close(wakeup);
            return error;
        }
    }
    return 0;
}

static inline bool wakeup_set(const struct wakeup *wakeup, bool is_readable) {
    char byte = 0;
    return (is_readable ? write(wakeup->writer, &byte, 1) : read(wakeup->reader, &byte, 1)) == 1;
}

static inline bool wakeup_wait(int reader, int timeout_ms) {
    struct pollfd readable = {reader, POLLIN, 0};
    return poll(&readable, 1, timeout_ms) >= 0;
}

static inline void code_keep_loaded(void) {
#ifdef __APPLE__
    static const char here = 0;
    Dl_info module;
    if (dladdr(&here, &module) != 0) {
        (void)dlopen(module.dli_fname, RTLD_LAZY | RTLD_NOLOAD | RTLD_NODELETE);
    }
#endif
}

#if defined(__linux__) && !defined(SELKIE_PORTABLE)
static inline void loop_wait(uv_loop_t *loop, int timeout_ms) {
    (void)wakeup_wait(uv_backend_fd(loop), timeout_ms);
}

static inline void loop_close_in_child(const uv_loop_t *loop) {
    close(uv_backend_fd(loop));
}
#else
/* A child does not inherit a kqueue. Its number may belong to another file by now, such as a pipe that libuv's own fork
 * handler has opened. */
static inline void loop_close_in_child(const uv_loop_t *loop) {
    (void)loop;
}

_Static_assert(sizeof(fd_set) * 8 == FD_SETSIZE, "an array of sets is one larger set");

/* The descriptor is a kqueue, which the poll of macOS does not support. It may be too high for one fd_set; macOS
 * accepts a larger set because of _DARWIN_C_SOURCE. */
static inline void loop_wait(uv_loop_t *loop, int timeout_ms) {
    const int file = uv_backend_fd(loop);
    const size_t index = (size_t)file / FD_SETSIZE;
    fd_set one;
    FD_ZERO(&one);
    fd_set *sets = index == 0 ? &one : (fd_set *)calloc(index + 1, sizeof one);
    if (sets == NULL) {
        (void)poll(NULL, 0, 1); /* the caller runs the loop, and waits again */
        return;
    }
    FD_SET(file % FD_SETSIZE, &sets[index]);
    struct timeval timeout = {.tv_sec = timeout_ms / 1000, .tv_usec = timeout_ms % 1000 * 1000};
    (void)select(file + 1, sets, NULL, NULL, timeout_ms < 0 ? NULL : &timeout);
    if (sets != &one) {
        free(sets);
    }
}
#endif

static inline void stderr_try_write(const char *text) {
    /* An inherited descriptor does not close on exec. So a descriptor 2 that does is a file which the program has
     * opened after closing its standard error. */
    const int flags = fcntl(STDERR_FILENO, F_GETFD);
    if (flags < 0 || (flags & FD_CLOEXEC) != 0) {
        return;
    }
    struct pollfd output = {STDERR_FILENO, POLLOUT, 0};
    if (poll(&output, 1, 0) == 1 && output.revents == POLLOUT) {
        (void)!write(STDERR_FILENO, text, strlen(text));
    }
}

#endif
