#include "agent/supervisor/wrapper.h"

#include "agent/base/line_queue.h"
#include "agent/supervisor/executable.h"
#include "cli/memory.h"
#include "cli/platform/processes.h"
#include "cli/value.h"
#include "selkie/schedule.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { EXIT_SIGNAL = 128 };

static const struct supervisor_policy policies[] = {
    [WRAPPER_JOB] = {GROUP_SHARED, LEFTOVERS_STAY, PROTECTION_LIFELINE_AND_GUARD},
    [WRAPPER_SERVICE] = {GROUP_OWN, LEFTOVERS_KILL_GROUP, PROTECTION_LIFELINE_AND_GUARD},
    [WRAPPER_EXCLUSIVE_SERVICE] = {GROUP_OWN, LEFTOVERS_KILL_DESCENDANTS, PROTECTION_LIFELINE_AND_GUARD}};

/* ---- Starting ---- */

void wrapper_init(struct wrapper *wrapper, enum wrapper_kind kind, const struct arguments *arguments, size_t first) {
    size_t count = arguments->word_count - first;
    *wrapper = (struct wrapper){.kind = kind, .words = memory_zeroed(count + 1, sizeof *wrapper->words)};
    for (size_t i = 0; i < count; i++) {
        wrapper->words[i] = (char *)arguments->words[first + i].text;
    }
    (void)signals_catch(); /* wrapper_start reports a failure */
}

void wrapper_free(struct wrapper *wrapper) {
    free(wrapper->words);
}

static bool is_in_foreground(void) {
    int terminal = open("/dev/tty", O_RDONLY | O_NOCTTY | O_NONBLOCK | O_CLOEXEC);
    if (terminal < 0) {
        return false;
    }
    bool is_foreground = tcgetpgrp(terminal) == getpgrp();
    close(terminal);
    return is_foreground;
}

static bool fail_to_start(struct wrapper *wrapper, int why, struct error *error) {
    const char *program = wrapper->words[0];
    const char *problem = why == ENOENT || why == EACCES ? executable_check_interpreter(program) : NULL;
    wrapper->start_error = why;
    if (problem != NULL) {
        return error_set(error, "%s: %s", program, problem);
    }
    return error_set(error, "%s: %s%s", program, strerror(why), shell_syntax_advice(program));
}

static bool check_program(struct wrapper *wrapper, struct error *error) {
    if (!shell_syntax_check(wrapper->words[0], error)) {
        wrapper->start_error = ENOENT;
        return false;
    }
    return true;
}

/* The variable exists because cron mails whatever a job prints. */
static void warn_if_unprotected(const struct wrapper *wrapper) {
    const char *silence = getenv("SELKIE_NO_PLATFORM_WARNING");
    struct error ignored; /* a typo must not keep a job from running */
    bool is_hidden;
    if (process_control_is_complete()) {
        return;
    }
    if (silence != NULL && parse_yes_or_no(silence, &is_hidden, &ignored) && is_hidden) {
        return;
    }
    const bool shares_group = wrapper->supervisor.policy.group == GROUP_SHARED;
    const char *command = wrapper->kind == WRAPPER_SERVICE ? "register" : "run";
    fprintf(stderr,
            "selkie %s: warning: on this system, %sthe command survives if all selkie processes are killed at once: "
            "SELKIE_NO_PLATFORM_WARNING=1 hides this warning\n",
            command, shares_group ? "selkie cannot kill the processes that the command starts, and " : "");
}

bool wrapper_start(struct wrapper *wrapper, struct error *error) {
    struct supervisor *supervisor = &wrapper->supervisor;
    if (!check_program(wrapper, error)) {
        return false;
    }
    if (signals_file() < 0) {
        return fail_to_start(wrapper, EMFILE, error);
    }
    supervisor->policy = policies[wrapper->kind];
    if (is_in_foreground()) {
        supervisor->policy.group = GROUP_SHARED;
    }
    warn_if_unprotected(wrapper);
    int why = supervisor_start(supervisor,
                               &(struct launch){.words = wrapper->words, .reset_signal = supervisor->stop_signal});
    if (why != 0) {
        return fail_to_start(wrapper, why, error);
    }
    sigemptyset(&wrapper->forwarded);
    wrapper->is_exit_unreported = true;
    if (wrapper->kind == WRAPPER_JOB) { /* the other end of a pipe must notice when the command closes it */
        guard_release_stream(STDIN_FILENO);
        guard_release_stream(STDOUT_FILENO);
    }
    return true;
}

void wrapper_exec(struct wrapper *wrapper, struct error *error) {
    if (check_program(wrapper, error)) {
        (void)fail_to_start(wrapper, spawn_exec(wrapper->words), error);
    }
}

/* ---- Forwarding signals ---- */

/* Like a terminal, the wrapper suspends and continues a whole service. */
static void forward(struct wrapper *wrapper, int number) {
    bool is_job_control = signal_is_suspension(number) || number == SIGCONT;
    if (is_job_control && wrapper->kind != WRAPPER_JOB) {
        supervisor_signal_group(&wrapper->supervisor, number);
    } else {
        supervisor_signal_command(&wrapper->supervisor, number);
    }
}

void wrapper_forward_stop(struct wrapper *wrapper) {
    if (!wrapper->has_stop_reached) {
        forward(wrapper, wrapper->stop_request);
    }
    forward(wrapper, SIGCONT);
}

void wrapper_terminate(struct wrapper *wrapper, int grace_ms) {
    sigaddset(&wrapper->forwarded, supervisor_stop_signal(&wrapper->supervisor));
    supervisor_stop(&wrapper->supervisor, grace_ms);
}

/* Such as SIGPIPE after a message to a closed log, and the guard's SIGCONT. */
static bool is_internal(const struct wrapper *wrapper, const struct received_signal *received) {
    pid_t guard = wrapper->supervisor.guard.pid;
    return received->sender == getpid() || (guard != 0 && received->sender == guard);
}

/* A job's signals are the command's business, as long as there is a command. */
static bool is_stop_request(const struct wrapper *wrapper, int number) {
    bool is_job_running = wrapper->kind == WRAPPER_JOB && wrapper->is_exit_unreported;
    return signal_is_termination(number) && !signal_was_ignored(number) && !is_job_running;
}

static void note_job_control(struct wrapper *wrapper, int number) {
    if (signal_is_suspension(number) && !signal_was_ignored(number)) {
        wrapper->asked_suspension = number;
    } else if (number == SIGCONT) {
        wrapper->asked_suspension = 0;
    }
}

/* Returns true if the signal is a stop request. */
static bool handle_signal(struct wrapper *wrapper, const struct received_signal *received) {
    struct supervisor *supervisor = &wrapper->supervisor;
    int number = received->number;
    bool has_reached_command = guard_has_seen_signal(&supervisor->guard, received);
    sigaddset(&wrapper->forwarded, number);
    note_job_control(wrapper, number);
    if (is_stop_request(wrapper, number)) {
        wrapper->stop_request = number;
        wrapper->has_stop_reached = has_reached_command;
        supervisor_expect_stop(supervisor);
        return true;
    }
    if (!has_reached_command) {
        forward(wrapper, number);
    }
    if (signal_is_termination(number) && supervisor->suspension != 0) {
        forward(wrapper, SIGCONT);
    }
    return false;
}

/* Handles the queued signals up to the first stop request. Returns true if there was one. */
static bool handle_signals(struct wrapper *wrapper) {
    for (struct received_signal received; signals_next(&received);) {
        if (received.number == SIGCHLD) {
            supervisor_reap();
        } else if (!is_internal(wrapper, &received) && handle_signal(wrapper, &received)) {
            return true;
        }
    }
    return false;
}

/* ---- Job control ---- */

/* Whoever stops only the command will also continue only the command, so the guard must be able to see that. */
static bool must_follow_command(const struct wrapper *wrapper) {
    const struct supervisor *supervisor = &wrapper->supervisor;
    if (wrapper->kind != WRAPPER_JOB || supervisor->suspension == 0 || supervisor->guard.pid == 0) {
        return false;
    }
    bool is_new = wrapper->followed_suspensions != supervisor->suspension_count;
    return is_new && process_is_stopped(supervisor->pid);
}

/* After Ctrl-Z, the shell waits for the wrapper to stop. */
static void suspend_with_command(struct wrapper *wrapper) {
    const struct supervisor *supervisor = &wrapper->supervisor;
    bool is_command_running = supervisor->is_command_alive && supervisor->suspension == 0;
    if (is_command_running) {
        return;
    }
    if (must_follow_command(wrapper)) {
        wrapper->followed_suspensions = supervisor->suspension_count;
        guard_suspend_wrapper(&supervisor->guard, supervisor->suspension);
    } else if (wrapper->asked_suspension != 0) {
        signal_raise_default(wrapper->asked_suspension);
    }
    wrapper->asked_suspension = 0;
}

/* ---- Waiting ---- */

static int time_left_ms(uint64_t begin_us, int timeout_ms) {
    uint64_t waited_ms = (selkie_clock_us() - begin_us) / 1000;
    if (timeout_ms < 0) {
        return -1;
    }
    return waited_ms < (uint64_t)timeout_ms ? timeout_ms - (int)waited_ms : 0;
}

/* Signals are handled between reaping and advancing: a command that died of Ctrl-C has not exited by itself. */
enum wrapper_event wrapper_wait(struct wrapper *wrapper, int file, int timeout_ms) {
    struct supervisor *supervisor = &wrapper->supervisor;
    uint64_t begin_us = selkie_clock_us();
    for (;;) {
        supervisor_reap(); /* a full queue loses SIGCHLD */
        if (handle_signals(wrapper)) {
            return WRAPPER_STOP_REQUEST;
        }
        supervisor_advance(supervisor);
        if (supervisor->state == SUPERVISOR_EXITED && wrapper->is_exit_unreported) {
            wrapper->is_exit_unreported = false;
            return WRAPPER_EXITED;
        }
        suspend_with_command(wrapper);
        struct pollfd files[] = {{.fd = signals_file(), .events = POLLIN}, {.fd = file, .events = POLLIN}};
        int caller_ms = time_left_ms(begin_us, timeout_ms);
        int supervisor_ms = supervisor_timeout_ms(supervisor);
        bool is_caller_first = supervisor_ms < 0 || (caller_ms >= 0 && caller_ms <= supervisor_ms);
        int ready = poll(files, 2, is_caller_first ? caller_ms : supervisor_ms);
        if (ready == 0 && is_caller_first) {
            return WRAPPER_TIMEOUT;
        }
        if (ready > 0 && files[0].revents == 0) {
            return WRAPPER_READABLE;
        }
    }
}

/* ---- Exiting ---- */

int wrapper_fatal_signal(const struct wrapper *wrapper) {
    int status = wrapper->supervisor.status;
    return wrapper->start_error == 0 && WIFSIGNALED(status) ? WTERMSIG(status) : 0;
}

int wrapper_exit_status(const struct wrapper *wrapper) {
    int status = wrapper->supervisor.status;
    if (wrapper->start_error != 0) {
        return spawn_failure_status(wrapper->start_error);
    }
    return WIFSIGNALED(status) ? EXIT_SIGNAL + WTERMSIG(status) : WEXITSTATUS(status);
}

/* The command's core dump is the one that matters. */
static void disable_core_dump(void) {
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
    process_set_undumpable();
}

void wrapper_die_like_command(const struct wrapper *wrapper) {
    int number = wrapper_fatal_signal(wrapper);
    if (number == 0 || getpid() == 1) { /* process 1 cannot kill itself */
        return;
    }
    if (wrapper->kind == WRAPPER_JOB || sigismember(&wrapper->forwarded, number) == 1) {
        line_queue_flush_all();
        disable_core_dump();
        signal_raise_default(number);
    }
}
