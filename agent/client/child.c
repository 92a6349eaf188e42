#include "agent/client/child.h"

#include "cli/memory.h"
#include "selkie/schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#ifdef __linux__
#include <sys/prctl.h>
#endif

enum {
    EXIT_CANNOT_RUN = 126, /* these three as in shells */
    EXIT_NO_PROGRAM = 127,
    EXIT_SIGNAL = 128,
    FROM_TERMINAL = 0x80, /* a flag in the bytes of the signal pipe */
    OWN_FILES_MAX = 1024  /* the wrapper's own files have lower numbers */
};

static const int caught[] = {SIGTERM, SIGINT, SIGQUIT, SIGHUP, SIGUSR1, SIGUSR2, SIGCHLD};
enum { CAUGHT_COUNT = sizeof caught / sizeof *caught };

static int signal_pipe[2] = {-1, -1};

static bool open_pipe(int ends[2]) {
    if (pipe(ends) != 0) {
        return false;
    }
    (void)fcntl(ends[0], F_SETFD, FD_CLOEXEC);
    (void)fcntl(ends[1], F_SETFD, FD_CLOEXEC);
    return true;
}

/* ---- Signals ---- */

static void on_signal(int number, siginfo_t *info, void *context) {
    int saved = errno;
    bool is_from_terminal = (number == SIGINT || number == SIGQUIT) && info->si_code != SI_USER;
    unsigned char byte = (unsigned char)(is_from_terminal ? number | FROM_TERMINAL : number);
    (void)context;
    (void)!write(signal_pipe[1], &byte, 1);
    errno = saved;
}

static bool is_ignored(int number) {
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/* A signal that is ignored, as under nohup, stays ignored for the wrapper and the command. */
void child_catch_signals(void) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART | SA_NOCLDSTOP};
    sigset_t signals;
    if (!open_pipe(signal_pipe)) {
        return; /* child_start reports it */
    }
    (void)fcntl(signal_pipe[0], F_SETFL, O_NONBLOCK);
    (void)fcntl(signal_pipe[1], F_SETFL, O_NONBLOCK);
    sigemptyset(&action.sa_mask);
    sigemptyset(&signals);
    for (size_t i = 0; i < CAUGHT_COUNT; i++) {
        if (caught[i] == SIGCHLD || !is_ignored(caught[i])) {
            (void)sigaction(caught[i], &action, NULL);
            sigaddset(&signals, caught[i]);
        }
    }
    (void)sigprocmask(SIG_UNBLOCK, &signals, NULL);
    signal(SIGPIPE, SIG_IGN); /* a message to a closed log must not take the command down */
}

bool child_is_stop_signal(int number) {
    return number == SIGTERM || number == SIGINT || number == SIGQUIT;
}

void child_forward(const struct child *child, int number) {
    if (child->pid != 0 && number != child->terminal_signal) {
        (void)kill(child->pid, number);
    }
}

void child_signal_group(const struct child *child, int number) {
    if (child->pid != 0) {
        (void)kill(child->has_own_group ? -child->pid : child->pid, number);
    }
}

/* ---- The forked processes, which begin with all signals blocked ---- */

struct launch {
    char **words;
    char *const *environment;
    pid_t wrapper;
    sigset_t mask; /* the wrapper's usual signal mask */
    int gate[2];   /* a pipe with one byte once the guard runs, so the command never has unguarded descendants */
    int report[2]; /* a pipe that carries the errno of a failed exec */
};

static void restore_signals(const sigset_t *mask) {
    for (size_t i = 0; i < CAUGHT_COUNT; i++) {
        if (!is_ignored(caught[i])) {
            signal(caught[i], SIG_DFL);
        }
    }
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
    (void)sigprocmask(SIG_SETMASK, mask, NULL);
}

static _Noreturn void become_command(const struct child *child, const struct launch *launch) {
    if (child->has_own_group) {
        (void)setpgid(0, 0);
    }
#ifdef __linux__
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL); /* in case the guard is killed together with the wrapper */
#endif
    char byte;
    close(launch->gate[1]);
    if (getppid() != launch->wrapper || read(launch->gate[0], &byte, 1) != 1) {
        _exit(EXIT_CANNOT_RUN);
    }
    for (char *const *variable = launch->environment; variable != NULL && *variable != NULL; variable++) {
        size_t length = strcspn(*variable, "=");
        char *name = memory_copy_part(*variable, length);
        (void)setenv(name, *variable + length + 1, 1);
        free(name);
    }
    restore_signals(&launch->mask);
    execvp(launch->words[0], launch->words);
    int why = errno;
    (void)!write(launch->report[1], &why, sizeof why);
    _exit(EXIT_CANNOT_RUN);
}

/* The guard joins the command's group, so the group's id cannot be reused while the guard lives. It closes the
 * wrapper's files, since the agent must notice when the wrapper closes a connection. */
static _Noreturn void become_guard(const struct child *child, int lifeline) {
    char byte;
    if (child->has_own_group) {
        (void)setpgid(0, child->pid);
    }
    for (int file = 0; file < OWN_FILES_MAX; file++) {
        if (file != lifeline) {
            close(file);
        }
    }
    (void)!read(lifeline, &byte, 1);
    child_signal_group(child, SIGKILL);
    _exit(EXIT_SUCCESS);
}

/* ---- Exit ---- */

static void wait_for(pid_t process) {
    while (waitpid(process, NULL, 0) < 0 && errno == EINTR) {
    }
}

/* Kills what is left of the command, and reaps it and the guard. */
static void clean_up(struct child *child) {
    child_signal_group(child, SIGKILL);
    if (child->guard != 0) {
        (void)kill(child->guard, SIGKILL);
        wait_for(child->guard);
        close(child->lifeline);
    }
    wait_for(child->pid);
    child->pid = child->guard = 0;
}

/* Returns true if the command has exited. As process 1 of a container, the wrapper also inherits orphans. WNOWAIT keeps
 * the command's id reserved until its group has been killed. */
static bool reap(struct child *child) {
    for (;;) {
        siginfo_t info;
        memset(&info, 0, sizeof info);
        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) {
            return false;
        }
        if (info.si_pid == child->pid) {
            child->exit_status = info.si_code == CLD_EXITED ? info.si_status : EXIT_SIGNAL + info.si_status;
            clean_up(child);
            return true;
        }
        wait_for(info.si_pid);
        if (info.si_pid == child->guard) {
            child->guard = 0;
            close(child->lifeline);
        }
    }
}

/* ---- Starting ---- */

static bool is_in_foreground(void) {
    int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    if (terminal < 0) {
        return false;
    }
    bool is_foreground = tcgetpgrp(terminal) == getpgrp();
    close(terminal);
    return is_foreground;
}

/* The functions that start something return 0 or an errno. */
static int start_guard(struct child *child) {
    int lifeline[2];
    if (!open_pipe(lifeline)) {
        return errno;
    }
    pid_t process = fork();
    if (process == 0) {
        close(lifeline[1]);
        become_guard(child, lifeline[0]);
    }
    int why = process < 0 ? errno : 0;
    close(lifeline[0]);
    if (process < 0) {
        close(lifeline[1]);
        return why;
    }
    child->guard = process;
    child->lifeline = lifeline[1];
    return 0;
}

static int start_command(struct child *child, struct launch *launch) {
    pid_t process = fork();
    if (process == 0) {
        become_command(child, launch);
    }
    if (process < 0) {
        return errno;
    }
    child->pid = process;
    if (child->has_own_group) {
        (void)setpgid(process, process); /* the guard may need the group before the command has created it */
    }
    int why = start_guard(child);
    if (why == 0) {
        close(launch->report[1]);
        launch->report[1] = -1;
        (void)!write(launch->gate[1], "", 1);
        (void)!read(launch->report[0], &why, sizeof why); /* a successful exec closes the pipe */
    }
    return why;
}

static void close_pipe(const int ends[2]) {
    for (size_t i = 0; i < 2; i++) {
        if (ends[i] >= 0) {
            close(ends[i]);
        }
    }
}

static int start_both(struct child *child, struct launch *launch) {
    sigset_t all;
    sigfillset(&all);
    (void)sigprocmask(SIG_SETMASK, &all, &launch->mask);
    int why = open_pipe(launch->gate) && open_pipe(launch->report) ? start_command(child, launch) : errno;
    close_pipe(launch->gate);
    close_pipe(launch->report);
    (void)sigprocmask(SIG_SETMASK, &launch->mask, NULL);
    if (why != 0 && child->pid != 0) {
        clean_up(child);
    }
    return why;
}

bool child_start(struct child *child, const struct arguments *arguments, size_t first, char *const *environment,
                 struct error *error) {
    size_t count = arguments->word_count - first;
    struct launch launch = {.words = memory_zeroed(count + 1, sizeof *launch.words),
                            .environment = environment,
                            .wrapper = getpid(),
                            .gate = {-1, -1},
                            .report = {-1, -1}};
    for (size_t i = 0; i < count; i++) {
        launch.words[i] = (char *)arguments->words[first + i].text;
    }
    *child = (struct child){.has_own_group = !is_in_foreground()};
    int why = signal_pipe[0] < 0 ? EMFILE : start_both(child, &launch);
    free(launch.words);
    if (why != 0) {
        child->exit_status = why == ENOENT ? EXIT_NO_PROGRAM : EXIT_CANNOT_RUN;
        return error_set(error, "%s: %s", arguments->words[first].text, strerror(why));
    }
    return true;
}

/* ---- Waiting ---- */

static bool next_signal(struct child *child, int *number) {
    unsigned char byte;
    while (read(signal_pipe[0], &byte, 1) == 1) {
        if (byte != SIGCHLD) {
            *number = byte & ~FROM_TERMINAL;
            child->terminal_signal = (byte & FROM_TERMINAL) != 0 && !child->has_own_group ? *number : 0;
            return true;
        }
    }
    return false;
}

enum child_event child_wait(struct child *child, int file, int timeout_ms, int *number) {
    uint64_t begin_us = selkie_clock_us();
    for (;;) {
        struct pollfd files[] = {{.fd = signal_pipe[0], .events = POLLIN}, {.fd = file, .events = POLLIN}};
        if (next_signal(child, number)) {
            return CHILD_SIGNAL;
        }
        if (reap(child)) {
            return CHILD_EXITED;
        }
        uint64_t waited_ms = (selkie_clock_us() - begin_us) / 1000;
        int rest_ms = timeout_ms < 0 ? -1 : waited_ms < (uint64_t)timeout_ms ? timeout_ms - (int)waited_ms : 0;
        int ready = poll(files, 2, rest_ms);
        if (ready == 0) {
            return CHILD_TIMEOUT;
        }
        if (ready > 0 && files[0].revents == 0) {
            return CHILD_READABLE;
        }
    }
}
