/* platform/threads.h on Windows. */
#ifndef SELKIE_PLATFORM_WINDOWS_THREADS_H
#define SELKIE_PLATFORM_WINDOWS_THREADS_H

struct signal_mask {
    char unused;
};

static inline void signals_block(struct signal_mask *before) {
    before->unused = 0;
}

static inline void signals_restore(const struct signal_mask *before) {
    (void)before;
}

static inline int process_on_fork(void (*prepare)(void), void (*in_parent)(void), void (*in_child)(void)) {
    (void)prepare, (void)in_parent, (void)in_child;
    return 0;
}

/* Only sockets can be polled. These block, because a byte may still be in transit when it is read. */
static inline int wakeup_open(struct wakeup *wakeup) {
    uv_os_sock_t ends[2];
    winsock_start();
    const int error = uv_socketpair(SOCK_STREAM, 0, ends, 0, 0);
    if (error == 0) {
        *wakeup = (struct wakeup){.reader = (int)ends[0], .writer = (int)ends[1]};
        (void)socket_set_option(wakeup->writer, IPPROTO_TCP, TCP_NODELAY, 1);
    }
    return error;
}

static inline void wakeup_close(const struct wakeup *wakeup) {
    socket_close(wakeup->reader);
    socket_close(wakeup->writer);
}

static inline bool wakeup_wait(int reader, int timeout_ms) {
    WSAPOLLFD readable = {(SOCKET)reader, POLLIN, 0};
    return WSAPoll(&readable, 1, timeout_ms) >= 0;
}

static inline bool wakeup_set(const struct wakeup *wakeup, bool is_readable) {
    enum { TRANSIT_MS = 1000 };
    char byte = 0;
    if (!is_readable) {
        return recv((SOCKET)wakeup->reader, &byte, 1, 0) == 1;
    }
    const bool is_sent = send((SOCKET)wakeup->writer, &byte, 1, 0) == 1;
    (void)wakeup_wait(wakeup->reader, is_sent ? TRANSIT_MS : 0); /* unlike a pipe, a socket is not readable at once */
    return is_sent;
}

static inline void code_keep_loaded(void) {
    static const wchar_t here = 0;
    HMODULE module;
    (void)GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN, &here, &module);
}

/* A completion port cannot be polled, so this takes one packet and puts it back. */
static inline void loop_wait(uv_loop_t *loop, int timeout_ms) {
    const DWORD timeout = timeout_ms < 0 ? INFINITE : (DWORD)timeout_ms;
    OVERLAPPED *overlapped = NULL;
    ULONG_PTR key;
    DWORD size;
    if (GetQueuedCompletionStatus(loop->iocp, &size, &key, &overlapped, timeout) || overlapped != NULL) {
        (void)PostQueuedCompletionStatus(loop->iocp, size, key, overlapped);
    }
}

static inline void loop_close_in_child(const uv_loop_t *loop) {
    (void)loop;
}

static inline void stderr_try_write(const char *text) {
    OutputDebugStringA(text);
}

#endif
