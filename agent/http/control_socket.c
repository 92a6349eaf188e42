#define _DEFAULT_SOURCE /* lchown */
#include "agent/http/control_socket.h"

#include "agent/base/systemd.h"
#include "cli/value.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <unistd.h>

enum {
    CLIENTS_WAITING = 4096, /* beyond the backlog, a client with a non-blocking socket fails instead of waiting */
    CONNECT_SECONDS = 5
};

/* ---- Paths ---- */

/* A directory that only this user can write to. */
static const char *own_directory(char directory[SOCKET_PATH_SIZE]) {
    const char *runtime = getenv("XDG_RUNTIME_DIR");
    if (runtime != NULL && runtime[0] == '/' && strlen(runtime) < SOCKET_PATH_SIZE) {
        snprintf(directory, SOCKET_PATH_SIZE, "%s", runtime);
    } else {
        snprintf(directory, SOCKET_PATH_SIZE, "/tmp/selkie-%u", (unsigned)geteuid());
    }
    return directory;
}

void control_socket_default(char path[SOCKET_PATH_SIZE]) {
    char directory[SOCKET_PATH_SIZE];
    if (systemd_path(path, SOCKET_PATH_SIZE, "RUNTIME_DIRECTORY", "agent.sock")) {
        return;
    }
    if (geteuid() == 0) {
        snprintf(path, SOCKET_PATH_SIZE, "%s", SOCKET_OF_SYSTEM);
    } else if (snprintf(path, SOCKET_PATH_SIZE, "%s/selkie.sock", own_directory(directory)) >= (int)SOCKET_PATH_SIZE) {
        snprintf(path, SOCKET_PATH_SIZE, "/tmp/selkie-%u/selkie.sock", (unsigned)geteuid());
    }
}

/* Creates the directory of the default path if it is missing. In /tmp it may belong to another user, who could
 * impersonate the agent. */
static bool make_default_directory(const char *path, struct error *error) {
    char directory[SOCKET_PATH_SIZE];
    struct stat about;
    snprintf(directory, sizeof directory, "%s", path);
    *strrchr(directory, '/') = '\0';
    bool is_root = geteuid() == 0;
    (void)mkdir(directory, is_root ? 0755 : 0700); /* if this fails, so does opening the socket */
    if (is_root || lstat(directory, &about) != 0) {
        return true;
    }
    if (!S_ISDIR(about.st_mode) || about.st_uid != geteuid()) {
        return error_set(error, "the directory %s belongs to another user: choose another path with --socket",
                         directory);
    }
    return true;
}

static bool make_address(const char *path, struct sockaddr_un *address, struct error *error) {
    *address = (struct sockaddr_un){.sun_family = AF_UNIX};
    int length = snprintf(address->sun_path, sizeof address->sun_path, "%s", path);
    return length < (int)sizeof address->sun_path || error_set(error, "the path of the socket is too long: %s", path);
}

/* ---- Listening ---- */

static bool is_socket(const char *path) {
    struct stat about;
    return lstat(path, &about) == 0 && S_ISSOCK(about.st_mode);
}

/* On error, returns -1 and sets errno. EAGAIN means that an agent is there, but its backlog is full. */
static int connect_to(const struct sockaddr_un *address) {
    static const struct timeval wait = {.tv_sec = CONNECT_SECONDS};
    int file = socket(AF_UNIX, SOCK_STREAM, 0);
    if (file >= 0) {
        (void)setsockopt(file, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait);
    }
    if (file >= 0 && connect(file, (const struct sockaddr *)address, sizeof *address) != 0) {
        int why = errno;
        close(file);
        errno = why;
        file = -1;
    }
    return file;
}

/* Removes the socket of a dead agent. Returns false, and sets errno, if there may be one that stays. Whatever else has
 * the path is left for `bind` to report. */
static bool remove_stale(const struct sockaddr_un *address) {
    struct stat about;
    if (lstat(address->sun_path, &about) != 0) {
        return errno == ENOENT;
    }
    if (!S_ISSOCK(about.st_mode)) {
        return true;
    }
    const int file = connect_to(address);
    if (file >= 0) {
        close(file);
        return true;
    }
    if (errno == ECONNREFUSED) {
        return unlink(address->sun_path) == 0 || errno == ENOENT;
    }
    return errno != EMFILE && errno != ENFILE && errno != ENOMEM && errno != ENOBUFS;
}

/* Returns false if there is no such group, or the socket cannot be given to it. */
static bool set_socket_group(const char *path) {
    const struct group *group = getgrnam(SOCKET_GROUP);
    struct stat about;
    if (group == NULL) {
        return false;
    }
    if (stat(path, &about) == 0 && about.st_gid == group->gr_gid) {
        return true;
    }
    return chown(path, (uid_t)-1, group->gr_gid) == 0;
}

static void give_to_group(const char *path) {
    const bool is_shared = set_socket_group(path);
    (void)chmod(path, is_shared ? 0660 : 0600);
}

/* Returns a socket whose file has this mode from the start. On error, returns -1 and sets errno. */
static int bind_to(const struct sockaddr_un *address, mode_t mode) {
    if (!remove_stale(address)) {
        return -1;
    }
    int file = socket(AF_UNIX, SOCK_STREAM, 0);
    if (file < 0) {
        return -1;
    }
    const mode_t before = umask(0777 & ~mode);
    const bool good =
        fcntl(file, F_SETFD, FD_CLOEXEC) == 0 && bind(file, (const struct sockaddr *)address, sizeof *address) == 0;
    const int why = errno;
    (void)umask(before);
    if (!good) {
        close(file);
    }
    errno = why;
    return good ? file : -1;
}

int control_socket_open(const char *path, struct error *error) {
    struct sockaddr_un address;
    char usual[SOCKET_PATH_SIZE];
    control_socket_default(usual);
    if ((strcmp(path, usual) == 0 && !make_default_directory(path, error)) || !make_address(path, &address, error)) {
        return -1;
    }
    int file = bind_to(&address, 0600);
    if (file >= 0 && listen(file, CLIENTS_WAITING) == 0) {
        give_to_group(path);
        return file;
    }
    if (errno == EADDRINUSE && is_socket(path)) {
        error_set(error, "another agent uses the socket %s: a second agent needs its own --socket PATH", path);
    } else {
        error_set(error, "cannot open the socket %s: %s: choose another path with --socket", path, strerror(errno));
    }
    if (file >= 0) {
        close(file);
    }
    return -1;
}

bool control_socket_find_group(const char *group, gid_t *gid, struct error *error) {
    uint64_t number;
    *gid = (gid_t)-1;
    if (group[0] == '\0') {
        return true;
    }
    const struct group *found = getgrnam(group);
    if (found == NULL && !parse_count(group, 0, UINT32_MAX - 1, &number, error)) {
        return error_set(error, "there is no group \"%s\"", group);
    }
    *gid = found != NULL ? found->gr_gid : (gid_t)number;
    return true;
}

/* Nobody can connect before `listen`, and by then the file has its group. Clients may be able to write to the
 * directory, so no call here follows a symbolic link. */
int control_socket_open_for_clients(const char *path, const char *group, struct error *error) {
    struct sockaddr_un address;
    gid_t gid;
    if (!make_address(path, &address, error) || !control_socket_find_group(group, &gid, error)) {
        return -1;
    }
    const bool has_group = group[0] != '\0';
    const int file = bind_to(&address, has_group ? 0660 : 0600);
    if (file < 0) {
        error_set(error, "%s", errno == EADDRINUSE ? "another process uses this path" : strerror(errno));
        return -1;
    }
    if (has_group && lchown(path, (uid_t)-1, gid) != 0) {
        error_set(error,
                  "cannot give the socket to the group %s: %s: the agent must be in that group, under systemd with "
                  "SupplementaryGroups=%s",
                  group, strerror(errno), group);
    } else if (listen(file, CLIENTS_WAITING) != 0) {
        error_set(error, "%s", strerror(errno));
    } else {
        return file;
    }
    (void)unlink(path);
    close(file);
    return -1;
}

/* ---- Connecting ---- */

static bool is_no_agent_error(int error) {
    return error == ENOENT || error == ECONNREFUSED;
}

/* Connect to the agent of this user, or else to that of the system. In /tmp somebody else could have made a socket. */
static int connect_to_default(struct sockaddr_un *address) {
    struct stat about;
    address->sun_family = AF_UNIX;
    control_socket_default(address->sun_path);
    bool is_own = lstat(address->sun_path, &about) == 0 && about.st_uid == geteuid();
    int file = is_own ? connect_to(address) : -1;
    if (file < 0 && (!is_own || is_no_agent_error(errno))) {
        snprintf(address->sun_path, sizeof address->sun_path, "%s", SOCKET_OF_SYSTEM);
        file = connect_to(address);
    }
    return file;
}

/* Returns the name of the group that may use a socket. */
static const char *group_of(const char *path) {
    struct stat about;
    const bool is_shared = stat(path, &about) == 0 && (about.st_mode & S_IWGRP) != 0;
    const struct group *group = is_shared ? getgrgid(about.st_gid) : NULL;
    return group != NULL ? group->gr_name : SOCKET_GROUP;
}

#define UNIT_ADVICE "see `systemctl status selkie`, and start the agent with `systemctl start selkie`"
#define SOCKET_ADVICE ", or pass --socket if it has another socket"

/* Never advise `selkie agent`. If a configured agent is only down, that command starts one without its settings, which
 * confirms writes that the cluster never gets, and keeps the real agent from starting. */
static void explain_no_agent(const char *path, struct error *error) {
    static const char system_directory[] = PLATFORM_RUN_DIRECTORY "/";
    const bool is_default = path[0] == '\0';
    const bool is_of_system = is_default || strncmp(path, system_directory, strlen(system_directory)) == 0;
    if (is_of_system && systemd_has_unit()) {
        error_set(error, "no agent is running %s%s: " UNIT_ADVICE "%s", is_default ? "on this machine" : "at ", path,
                  is_default ? SOCKET_ADVICE : "");
    } else if (is_default) {
        error_set(error, "no agent is running on this machine: pass --socket if it has another socket");
    } else {
        error_set(error, "no agent is running at %s", path);
    }
}

int control_socket_connect(const char *path, bool *no_agent, struct error *error) {
    struct sockaddr_un address;
    *no_agent = false;
    if (!make_address(path, &address, error)) {
        return -1;
    }
    int file = path[0] != '\0' ? connect_to(&address) : connect_to_default(&address);
    if (file >= 0) {
        return file;
    }
    int why = errno;
    *no_agent = is_no_agent_error(why);
    if (why == ECONNREFUSED && !is_socket(address.sun_path)) {
        error_set(error, "%s is not the socket of an agent", address.sun_path);
    } else if (*no_agent) {
        explain_no_agent(path, error);
    } else if (why == EAGAIN) {
        error_set(error, "the agent at %s does not respond: is it stopped?", address.sun_path);
    } else if (why == EACCES) {
        error_set(error, "permission denied for %s: run as root, or as a member of the group %s", address.sun_path,
                  group_of(address.sun_path));
    } else {
        error_set(error, "cannot connect to %s: %s", address.sun_path, strerror(why));
    }
    return -1;
}
