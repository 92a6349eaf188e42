#include "agent/base/systemd.h"

#include "agent/base/handle.h"
#include "agent/base/line_queue.h"
#include "cli/memory.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* The variable lists several directories if the unit does. */
bool systemd_path(char *path, size_t size, const char *directory_variable, const char *file) {
    const char *directories = getenv(directory_variable);
    int length = directories != NULL ? (int)strcspn(directories, ":") : 0;
    if (length == 0 || (size_t)length + 1 + strlen(file) >= size) {
        return false;
    }
    snprintf(path, size, "%.*s/%s", length, directories, file);
    return true;
}

/* Asking systemctl would cost a process for each attempt of a command that waits for the agent. */
bool systemd_has_unit(void) {
    static const char *const paths[] = {"/etc/systemd/system/selkie.service", "/run/systemd/system/selkie.service",
                                        "/usr/local/lib/systemd/system/selkie.service",
                                        "/usr/lib/systemd/system/selkie.service", "/lib/systemd/system/selkie.service"};
    if (access("/run/systemd/system", F_OK) != 0) { /* see sd_booted(3) */
        return false;
    }
    for (size_t i = 0; i < sizeof paths / sizeof *paths; i++) {
        if (access(paths[i], F_OK) == 0) {
            return true;
        }
    }
    return false;
}

static bool find_usual_socket(struct sockaddr_un *usual) {
    *usual = (struct sockaddr_un){.sun_family = AF_UNIX};
    return systemd_path(usual->sun_path, sizeof usual->sun_path, "RUNTIME_DIRECTORY", "agent.sock");
}

static void remove_if_nobody_listens(const struct sockaddr_un *address) {
    const int file = socket(AF_UNIX, SOCK_STREAM, 0);
    if (file < 0) {
        return;
    }
    (void)fcntl(file, F_SETFL, O_NONBLOCK);
    const int failed = connect(file, (const struct sockaddr *)address, sizeof *address);
    if (failed != 0 && (errno == ENOENT || errno == ECONNREFUSED)) {
        (void)unlink(address->sun_path);
    }
    close(file);
}

/* An agent that a handler starts inherits the directory: the link must keep pointing to the service's agent. */
void systemd_link_socket(const char *path) {
    struct sockaddr_un usual;
    struct stat about;
    if (path[0] != '/' || !find_usual_socket(&usual) || strcmp(path, usual.sun_path) == 0) {
        return;
    }
    if (lstat(usual.sun_path, &about) == 0 && S_ISSOCK(about.st_mode)) {
        remove_if_nobody_listens(&usual); /* an agent that was killed leaves its socket behind */
    }
    (void)!symlink(path, usual.sun_path);
}

void systemd_remove_stale_link(void) {
    struct sockaddr_un usual;
    struct stat about;
    if (find_usual_socket(&usual) && lstat(usual.sun_path, &about) == 0 && S_ISLNK(about.st_mode)) {
        remove_if_nobody_listens(&usual);
    }
}

/* Programs that the service starts inherit the variable, though their standard error may be another file. */
bool systemd_reads_log(void) {
    const char *journal = getenv("JOURNAL_STREAM");
    char own[60];
    struct stat about;
    if (journal == NULL || fstat(STDERR_FILENO, &about) != 0) {
        return false;
    }
    snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)about.st_dev, (uintmax_t)about.st_ino);
    return strcmp(own, journal) == 0;
}

/* ---- Notifications ---- */

enum { STATE_SIZE = 64, QUEUED_STATES_MAX = 16 };

/* The socket stays open: an agent that has run out of descriptors is not hung. */
static struct {
    int socket;
    struct sockaddr_un address;
    socklen_t address_size;
} manager = {.socket = -1};

static bool open_socket(void) {
    const char *path = getenv("NOTIFY_SOCKET");
    const size_t length = path != NULL ? strlen(path) : 0;
    if (manager.socket < 0 && length > 0 && length < sizeof manager.address.sun_path) {
        manager.address.sun_family = AF_UNIX;
        memcpy(manager.address.sun_path, path, length);
        if (path[0] == '@') { /* an abstract socket */
            manager.address.sun_path[0] = '\0';
        }
        manager.address_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + length);
        manager.socket = socket(AF_UNIX, SOCK_DGRAM, 0);
    }
    return manager.socket >= 0 && fcntl(manager.socket, F_SETFD, FD_CLOEXEC) == 0;
}

static void send_state(const char *state, size_t size, int flags) {
    (void)sendto(manager.socket, state, size, flags, (struct sockaddr *)&manager.address, manager.address_size);
}

static void send_line(const char *line, size_t size) {
    send_state(line, size - 1, 0);
}

void systemd_notify(const char *state) {
    static char ring[QUEUED_STATES_MAX * STATE_SIZE];
    static struct line_queue queue = {.ring = ring, .capacity = sizeof ring, .write_line = send_line};
    char line[STATE_SIZE];
    if (open_socket()) {
        snprintf(line, sizeof line, "%s\n", state);
        line_queue_add(&queue, line);
    }
}

/* Returns how long systemd waits for "WATCHDOG=1" from this process, or 0: see sd_watchdog_enabled(3). */
static uint64_t systemd_watchdog_timeout_us(void) {
    const char *timeout = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    bool is_watched = timeout != NULL && (pid == NULL || strtol(pid, NULL, 10) == getpid());
    return is_watched ? strtoull(timeout, NULL, 10) : 0;
}

/* ---- The watchdog ---- */

enum { PINGS_PER_TIMEOUT = 4 /* so that a late or lost ping restarts nothing */ };

struct watchdog {
    uv_timer_t timer;
};

static void on_tick(uv_timer_t *timer) {
    static const char state[] = "WATCHDOG=1";
    (void)timer;
    send_state(state, sizeof state - 1, MSG_DONTWAIT);
}

struct watchdog *watchdog_start(uv_loop_t *loop) {
    uint64_t period_ms = systemd_watchdog_timeout_us() / 1000 / PINGS_PER_TIMEOUT;
    if (period_ms == 0 || !open_socket()) {
        return NULL;
    }
    struct watchdog *watchdog = memory_zeroed(1, sizeof *watchdog);
    (void)uv_timer_init(loop, &watchdog->timer);
    watchdog->timer.data = watchdog;
    (void)uv_timer_start(&watchdog->timer, on_tick, 0, period_ms);
    return watchdog;
}

void watchdog_stop(struct watchdog *watchdog) {
    if (watchdog != NULL) {
        uv_close((uv_handle_t *)&watchdog->timer, free_handle_data);
    }
}
