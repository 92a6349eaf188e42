#include "agent/client/job_process.h"

#include "agent/client/process_tree.h"
#include "selkie/schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/prctl.h>
#endif

enum {
    EXIT_CANNOT_RUN = 126,
    EXIT_NO_PROGRAM = 127,
    EXIT_SIGNAL = 128,
    LAST_SIGNAL = 64,
    GUARD_REPLY_MS = 1000,
    STOPPED_POLL_MS = 100,
    SIGNAL_SPREAD_MS = 20 /* service managers signal the processes of a service one by one */
};

/* What the wrapper tells the guard in place of the number of a signal. */
enum { WRAPPER_STOPS = -1, WRAPPER_HAS_CONTINUED = -2 };

struct received_signal {
    int number;
    pid_t sender; /* 0: the kernel */
};

/* Carries a struct received_signal from the handler to the loop. The wrapper and the guard each have their own. */
static int signal_pipe[2] = {-1, -1};

/* ---- Receiving signals ---- */

static void on_signal(int number, siginfo_t *info, void *context) {
    int saved = errno;
    const struct received_signal received = {.number = number, .sender = info->si_pid};
    (void)context;
    (void)!write(signal_pipe[1], &received, sizeof received);
    errno = saved;
}

static bool open_signal_pipe(void) {
    if (pipe(signal_pipe) != 0) {
        return false;
    }
    (void)fcntl(signal_pipe[0], F_SETFL, O_NONBLOCK);
    (void)fcntl(signal_pipe[1], F_SETFL, O_NONBLOCK);
    return true;
}

static void close_pair(const int files[2]) {
    close(files[0]);
    close(files[1]);
}

/* Also catches the signals that were ignored: the command may install a handler for them. */
static void catch_signals(void) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO | SA_RESTART};
    sigset_t none;
    sigfillset(&action.sa_mask); /* nested handlers would reverse the order of signals */
    for (int number = 1; number <= LAST_SIGNAL; number++) {
        if (number != SIGSEGV && number != SIGBUS && number != SIGFPE && number != SIGILL) {
            (void)sigaction(number, &action, NULL);
        }
    }
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

static bool is_job_control_stop(int number) {
    return number == SIGTSTP || number == SIGTTIN || number == SIGTTOU;
}

static bool next_signal(struct received_signal *received) {
    return read(signal_pipe[0], received, sizeof *received) == sizeof *received;
}

/* The other end of a pipe must notice when the command closes it. */
static void release_stream(int stream) {
    int null = open("/dev/null", O_RDWR);
    if (null >= 0) {
        (void)dup2(null, stream);
        close(null);
    }
}

/* ---- The guard ---- */

/* Whoever signals processes by the name `selkie run` must not reach the guard, or the signal would seem to be one for
 * the whole group. */
static void rename_guard(const struct job_process *process) {
    for (char **word = process->command_line; *word != NULL; word++) {
        memset(*word, 0, strlen(*word));
    }
#ifdef __linux__
    (void)prctl(PR_SET_NAME, "job-guard");
#endif
}

/* Returns true if the guard has received the same signal from the same sender. `copies` has the last of each number. */
static bool take_copy(struct received_signal copies[LAST_SIGNAL + 1], const struct received_signal *wanted) {
    struct received_signal received, *copy = &copies[wanted->number];
    while (next_signal(&received)) {
        copies[received.number] = received;
    }
    bool has_copy = copy->number == wanted->number && copy->sender == wanted->sender;
    copy->number = 0;
    /* A signal to stop and SIGCONT discard each other while they are pending, so the wrapper may have missed one. */
    if (is_job_control_stop(wanted->number)) {
        copies[SIGCONT].number = 0;
    } else if (wanted->number == SIGCONT) {
        copies[SIGTSTP].number = copies[SIGTTIN].number = copies[SIGTTOU].number = 0;
    }
    return has_copy;
}

/* Only its parent is told when the command continues, so the guard has to poll. It does so until the wrapper's next
 * message, because a SIGCONT can arrive before the wrapper has stopped. */
static void watch_stopped_command(const struct job_process *process, int wrapper) {
    for (int ready; (ready = poll(&(struct pollfd){.fd = wrapper, .events = POLLIN}, 1, STOPPED_POLL_MS)) <= 0;) {
        /* A signal may be a SIGCONT for the group. Another one would discard a SIGTSTP that follows it. */
        if (ready == 0 && !process_is_stopped(process->pid)) {
            (void)kill(process->wrapper, SIGCONT);
        }
    }
}

/* Replies to each signal of the wrapper with the same signal if it has a copy, and otherwise with zeros. */
static void serve_wrapper(const struct job_process *process, int wrapper) {
    struct received_signal copies[LAST_SIGNAL + 1] = {{0}}, wanted;
    while (read(wrapper, &wanted, sizeof wanted) == sizeof wanted) {
        if (wanted.number == WRAPPER_STOPS) {
            watch_stopped_command(process, wrapper);
        }
        if (wanted.number < 0) {
            continue;
        }
        bool has_copy = take_copy(copies, &wanted);
        if (!has_copy) {
            (void)poll(&(struct pollfd){.fd = signal_pipe[0], .events = POLLIN}, 1, SIGNAL_SPREAD_MS);
            has_copy = take_copy(copies, &wanted);
        }
        (void)send(wrapper, has_copy ? &wanted : &(struct received_signal){0}, sizeof wanted, MSG_NOSIGNAL);
    }
}

/* The work of a script is done by its children, and they can be found only while it lives. That is why the command has
 * no PR_SET_PDEATHSIG. Children die first: while their parent is stopped, no other process can get their IDs. */
static void kill_command(const struct job_process *process) {
    size_t count;
    /* If the wrapper's exit orphans a process group with stopped processes, the whole group gets SIGHUP. */
    while (getppid() == process->wrapper) {
        (void)poll(NULL, 0, 1);
    }
    pid_t *tree = process_tree_freeze(process->pid, &count);
    for (size_t i = count; i-- > 0;) {
        if (kill(tree[i], SIGKILL) == 0) {
            tree[i] = 0;
        }
    }
    for (size_t i = 0; i < count; i++) {
        while (tree[i] != 0 && kill(tree[i], SIGKILL) != 0 && errno == EPERM) {
            process->on_orphaned(process->context);
        }
    }
    free(tree);
}

static _Noreturn void become_guard(const struct job_process *process, int wrapper) {
    rename_guard(process);
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        release_stream(stream);
    }
    close_pair(signal_pipe);
    if (!open_signal_pipe()) {
        _exit(EXIT_FAILURE);
    }
    catch_signals();
    serve_wrapper(process, wrapper);
    kill_command(process);
    _exit(EXIT_SUCCESS);
}

/* Without a guard the job still runs, but it outlives the wrapper, and gets signals for the group twice. */
static void start_guard(struct job_process *process, const int gate[2]) {
    int ends[2];
    process->guard_socket = -1;
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) {
        return;
    }
    process->guard = fork();
    if (process->guard == 0) {
        close(ends[0]);
        close_pair(gate);
        become_guard(process, ends[1]);
    }
    close(ends[1]);
    process->guard_socket = ends[0];
}

static void stop_guard(struct job_process *process) {
    if (process->guard > 0) {
        (void)kill(process->guard, SIGKILL);
        (void)waitpid(process->guard, NULL, 0);
    }
    close(process->guard_socket);
}

/* In doubt the answer is no: a lost signal is worse than a duplicate. */
static bool has_reached_group(const struct job_process *process, const struct received_signal *received) {
    struct pollfd guard = {.fd = process->guard_socket, .events = POLLIN};
    struct received_signal reply;
    int ready;
    while (poll(&guard, 1, 0) > 0 && read(guard.fd, &reply, sizeof reply) > 0) { /* replies that came too late */
    }
    if (send(guard.fd, received, sizeof *received, MSG_NOSIGNAL) < 0) {
        return false;
    }
    while ((ready = poll(&guard, 1, GUARD_REPLY_MS)) < 0 && errno == EINTR) {
    }
    return ready > 0 && read(guard.fd, &reply, sizeof reply) == sizeof reply && reply.number == received->number;
}

/* ---- Starting ---- */

int job_process_exec(char **words) {
    signal(SIGXFSZ, SIG_DFL); /* which this program ignored */
    execvp(words[0], words);
    int why = errno;
    fprintf(stderr, "selkie run: %s: %s\n", words[0], strerror(why));
    return why == ENOENT ? EXIT_NO_PROGRAM : EXIT_CANNOT_RUN;
}

/* What the command inherits from the wrapper's caller. */
struct signal_state {
    sigset_t mask;
    struct sigaction child_action;
};

static void restore_signals(const struct signal_state *state) {
    (void)sigaction(SIGCHLD, &state->child_action, NULL);
    (void)sigprocmask(SIG_SETMASK, &state->mask, NULL);
}

static _Noreturn void become_command(const struct job_process *process, const struct signal_state *inherited,
                                     const int gate[2]) {
    char byte;
    close(gate[1]);
    (void)!read(gate[0], &byte, 1);
    close(gate[0]);
    if (getppid() != process->wrapper) {
        _exit(EXIT_CANNOT_RUN);
    }
    close_pair(signal_pipe);
    restore_signals(inherited);
    _exit(job_process_exec(process->words));
}

/* The command is forked before the guard, so the guard never has a signal that the command has missed. It then waits
 * until the pipe `gate` is closed, so it never runs unguarded. */
static bool start_processes(struct job_process *process, const int gate[2]) {
    struct signal_state inherited;
    struct sigaction keep_status = {.sa_handler = SIG_DFL}; /* an ignored SIGCHLD discards exit statuses */
    sigset_t all;
    process->wrapper = getpid();
    sigfillset(&all);
    sigemptyset(&keep_status.sa_mask);
    (void)sigprocmask(SIG_SETMASK, &all, &inherited.mask);
    (void)sigaction(SIGCHLD, &keep_status, &inherited.child_action);
    process->pid = fork();
    if (process->pid == 0) {
        become_command(process, &inherited, gate);
    }
    if (process->pid < 0) {
        restore_signals(&inherited);
        return false;
    }
    start_guard(process, gate);
    catch_signals();
    return true;
}

bool job_process_start(struct job_process *process) {
    int gate[2];
    if (pipe(gate) != 0) {
        return false;
    }
    bool has_started = open_signal_pipe() && start_processes(process, gate);
    close_pair(gate);
    if (!has_started) {
        close_pair(signal_pipe);
        return false;
    }
    release_stream(STDIN_FILENO);
    release_stream(STDOUT_FILENO);
    return true;
}

/* ---- Waiting ---- */

static void forward(struct job_process *process, const struct received_signal *received) {
    int number = received->number;
    if (number == SIGCHLD || received->sender == getpid()) { /* such as SIGPIPE, after a warning */
        return;
    }
    if (process->guard > 0 && received->sender == process->guard) {
        return;
    }
    if (is_job_control_stop(number)) {
        process->must_stop = true;
    } else if (number == SIGCONT) {
        process->must_stop = false;
    }
    if (!has_reached_group(process, received)) {
        (void)kill(process->pid, number);
    }
}

/* Returns true if the command has exited. As process 1 of a container, the wrapper also inherits orphans. */
static bool reap(struct job_process *process) {
    int status;
    for (pid_t child; (child = waitpid(-1, &status, WNOHANG | WUNTRACED | WCONTINUED)) > 0;) {
        bool has_exited = WIFEXITED(status) || WIFSIGNALED(status);
        if (child == process->pid && has_exited) {
            process->status = status;
            return true;
        }
        if (child == process->pid) {
            process->stop_signal = WIFSTOPPED(status) ? WSTOPSIG(status) : 0;
        } else if (child == process->guard && has_exited) {
            process->guard = 0;
        }
    }
    return false;
}

static void tell_guard(const struct job_process *process, int news) {
    const struct received_signal message = {.number = news};
    (void)send(process->guard_socket, &message, sizeof message, MSG_NOSIGNAL);
}

/* Whoever stops only the command will also continue only the command. So unless the guard can see that, the wrapper
 * stops only if it was asked to, as by Ctrl-Z. */
static void stop_with_command(struct job_process *process) {
    struct sigaction stop = {.sa_handler = SIG_DFL}, catching;
    int number = process->stop_signal;
    bool is_watched = number != 0 && process->guard > 0 && process_is_stopped(process->pid);
    if (number == 0 || !(is_watched || process->must_stop)) {
        return;
    }
    process->stop_signal = 0;
    process->must_stop = false;
    if (is_watched) {
        tell_guard(process, WRAPPER_STOPS);
    }
    sigemptyset(&stop.sa_mask);
    bool was_caught = sigaction(number, &stop, &catching) == 0; /* all but SIGSTOP */
    (void)raise(number);
    tell_guard(process, WRAPPER_HAS_CONTINUED);
    if (was_caught) {
        (void)sigaction(number, &catching, NULL);
    }
}

static int time_left_ms(uint64_t begin_us, int timeout_ms) {
    uint64_t waited_ms = (selkie_clock_us() - begin_us) / 1000;
    return timeout_ms < 0 ? -1 : waited_ms < (uint64_t)timeout_ms ? timeout_ms - (int)waited_ms : 0;
}

enum job_process_event job_process_wait(struct job_process *process, int file, int timeout_ms) {
    uint64_t begin_us = selkie_clock_us();
    for (;;) {
        struct pollfd files[] = {{.fd = signal_pipe[0], .events = POLLIN}, {.fd = file, .events = POLLIN}};
        for (struct received_signal received; next_signal(&received);) {
            forward(process, &received);
        }
        if (reap(process)) {
            stop_guard(process);
            return JOB_PROCESS_EXITED;
        }
        stop_with_command(process);
        int ready = poll(files, 2, time_left_ms(begin_us, timeout_ms));
        if (ready == 0) {
            return JOB_PROCESS_TIMEOUT;
        }
        if (ready > 0 && files[0].revents == 0) {
            return JOB_PROCESS_READABLE;
        }
    }
}

bool job_process_linger(int file, int timeout_ms, bool *is_interrupted) {
    uint64_t begin_us = selkie_clock_us();
    for (;;) {
        struct pollfd files[] = {{.fd = signal_pipe[0], .events = POLLIN}, {.fd = file, .events = POLLIN}};
        int ready = poll(files, 2, time_left_ms(begin_us, timeout_ms));
        if (ready == 0 || files[1].revents != 0) {
            return ready != 0;
        }
        for (struct received_signal received; next_signal(&received);) {
            if (received.number == SIGTERM || received.number == SIGINT) {
                *is_interrupted = true;
                return false;
            }
        }
    }
}

/* Process 1 of a container cannot kill itself, and exits as a shell would. */
int job_process_exit(const struct job_process *process) {
    if (WIFEXITED(process->status)) {
        return WEXITSTATUS(process->status);
    }
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0}); /* the command's core dump is the one that matters */
#ifdef __linux__
    (void)prctl(PR_SET_DUMPABLE, 0); /* a core_pattern with a pipe ignores the limit */
#endif
    signal(WTERMSIG(process->status), SIG_DFL);
    (void)raise(WTERMSIG(process->status));
    return EXIT_SIGNAL + WTERMSIG(process->status);
}
