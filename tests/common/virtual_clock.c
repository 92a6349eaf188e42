/* For LD_PRELOAD. The test that listens at $VIRTUAL_CLOCK sets the clocks of the process, and decides when its event
 * loop runs. _virtual_clock.py is the other end.
 *
 *     test                                       process
 *      | ---- its turn: both clocks -------------> |  runs until its loop would block
 *      | <--- its next timer, and its epoll fd --- |  waits for its next turn
 *
 * Other threads run freely. Child processes have the real clocks. */
#define _GNU_SOURCE

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_MS INT64_C(1000000)
#define NS_PER_S INT64_C(1000000000)

enum { READING_NS = 100 }; /* each reading advances the clocks, so that a loop with a time limit ends */

static int test_socket = -1;
static pthread_t main_thread;
static _Atomic int64_t uptime_ns, boot_date_ns;

static void require(bool holds, const char *what) {
    if (!holds) {
        perror(what);
        _exit(EXIT_FAILURE);
    }
}

/* ---- Turns ---- */

static void wait_for_turn(void) {
    struct {
        int64_t uptime_ns, boot_date_ns;
    } turn;
    ssize_t size;
    do {
        size = recv(test_socket, &turn, sizeof turn, 0);
    } while (size < 0 && errno == EINTR);
    require(size == sizeof turn, "virtual clock: the test has ended");
    if (turn.uptime_ns > uptime_ns) {
        uptime_ns = turn.uptime_ns;
    }
    boot_date_ns = turn.boot_date_ns;
}

/* The test watches the loop's descriptor for input. It needs the descriptor only once. */
static void end_turn(int loop, int64_t deadline_ns) {
    static bool has_sent_loop;
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof loop)] = {0};
    struct iovec data = {&deadline_ns, sizeof deadline_ns};
    struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1};
    if (!has_sent_loop) {
        message.msg_control = control;
        message.msg_controllen = sizeof control;
        struct cmsghdr *header = CMSG_FIRSTHDR(&message);
        *header =
            (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof loop), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
        memcpy(CMSG_DATA(header), &loop, sizeof loop);
        has_sent_loop = true;
    }
    require(sendmsg(test_socket, &message, MSG_NOSIGNAL) > 0, "virtual clock: the test has ended");
}

__attribute__((constructor)) static void connect_to_test(void) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    const char *path = getenv("VIRTUAL_CLOCK");
    require(path != NULL, "virtual clock: VIRTUAL_CLOCK is not set");
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    test_socket = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    require(test_socket >= 0, "virtual clock: socket");
    require(connect(test_socket, (const struct sockaddr *)&address, sizeof address) == 0, address.sun_path);
    main_thread = pthread_self();
    unsetenv("LD_PRELOAD");
    wait_for_turn();
}

static int real_epoll_wait(int loop, struct epoll_event *events, int capacity, int timeout_ms) {
    return (int)syscall(SYS_epoll_pwait, loop, events, capacity, timeout_ms, NULL, 0);
}

int epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout) {
    if (timeout == 0 || !pthread_equal(pthread_self(), main_thread)) {
        return real_epoll_wait(epfd, events, maxevents, timeout);
    }
    const int64_t deadline_ns = timeout < 0 ? INT64_MAX : uptime_ns + timeout * NS_PER_MS;
    int count = real_epoll_wait(epfd, events, maxevents, 0);
    while (count == 0 && uptime_ns < deadline_ns) {
        end_turn(epfd, deadline_ns);
        wait_for_turn();
        count = real_epoll_wait(epfd, events, maxevents, 0);
    }
    return count;
}

/* Later versions of libuv call this one. Its mask is only for profilers. */
int epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *ss) {
    (void)ss;
    return epoll_wait(epfd, events, maxevents, timeout);
}

/* ---- Clocks ---- */

static int64_t to_ns(struct timespec time) {
    return time.tv_sec * NS_PER_S + time.tv_nsec;
}

static struct timespec from_ns(int64_t ns) {
    return (struct timespec){.tv_sec = ns / NS_PER_S, .tv_nsec = ns % NS_PER_S};
}

int clock_gettime(clockid_t clock_id, struct timespec *tp) {
    const bool is_wall_clock = clock_id == CLOCK_REALTIME || clock_id == CLOCK_REALTIME_COARSE;
    const int64_t now_ns = atomic_fetch_add(&uptime_ns, READING_NS);
    *tp = from_ns(is_wall_clock ? boot_date_ns + now_ns : now_ns);
    return 0;
}

time_t time(time_t *timer) {
    const time_t now = (boot_date_ns + uptime_ns) / NS_PER_S;
    if (timer != NULL) {
        *timer = now;
    }
    return now;
}

/* A wait for another thread takes real time. libuv gives its conditions the monotonic clock. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex, const struct timespec *abstime) {
    struct timespec now;
    (void)syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
    const int64_t left_ns = to_ns(*abstime) - uptime_ns;
    const struct timespec deadline = from_ns(to_ns(now) + (left_ns > 0 ? left_ns : 0));
    return pthread_cond_clockwait(cond, mutex, CLOCK_MONOTONIC, &deadline);
}

/* ---- The disk, which would seem a hundred times slower than it is ---- */

int fsync(int fd) {
    (void)fd;
    return 0;
}

int fdatasync(int fildes) {
    (void)fildes;
    return 0;
}
