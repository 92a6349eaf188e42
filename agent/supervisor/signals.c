#include "agent/supervisor/signals.h"

#include <errno.h>
#include <unistd.h>
#include <uv.h>

static sigset_t inherited_ignored;
static sigset_t inherited_mask;

/* A pipe that carries a struct received_signal from the handler to the loop. */
static int queue[2] = {-1, -1};

bool signal_is_termination(int number) {
    return number == SIGTERM || number == SIGINT || number == SIGQUIT;
}

bool signal_is_suspension(int number) {
    return number == SIGTSTP || number == SIGTTIN || number == SIGTTOU;
}

static bool is_crash(int number) {
    return number == SIGSEGV || number == SIGBUS || number == SIGFPE || number == SIGILL;
}

static void unblock_all(void) {
    sigset_t none;
    sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

/* ---- What a command inherits ---- */

void signals_record_inherited(void) {
    (void)sigprocmask(SIG_SETMASK, NULL, &inherited_mask);
    sigemptyset(&inherited_ignored);
    for (int number = 1; number <= LAST_SIGNAL; number++) {
        struct sigaction action;
        if (sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN) {
            sigaddset(&inherited_ignored, number);
        }
    }
}

bool signal_was_ignored(int number) {
    return sigismember(&inherited_ignored, number) == 1;
}

void signals_restore_inherited(void) {
    for (int number = 1; number <= LAST_SIGNAL; number++) {
        (void)signal(number, signal_was_ignored(number) ? SIG_IGN : SIG_DFL);
    }
    (void)sigprocmask(SIG_SETMASK, &inherited_mask, NULL);
}

void signals_restore_defaults(void) {
    for (int number = 1; number <= LAST_SIGNAL; number++) {
        (void)signal(number, SIG_DFL);
    }
    unblock_all();
}

void signal_restore_default(int number) {
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, number);
    (void)signal(number, SIG_DFL);
    (void)sigprocmask(SIG_UNBLOCK, &one, NULL);
}

/* ---- Receiving ---- */

static void on_signal(int number, siginfo_t *info, void *context) {
    int saved = errno;
    const struct received_signal received = {.number = number, .sender = info->si_pid};
    (void)context;
    (void)!write(queue[1], &received, sizeof received);
    errno = saved;
}

static void catch_signal(int number) {
    struct sigaction action = {.sa_sigaction = on_signal, .sa_flags = SA_SIGINFO};
    if (number != SIGTTOU) { /* a restarted write to the terminal would raise SIGTTOU again, without end */
        action.sa_flags |= SA_RESTART;
    }
    sigfillset(&action.sa_mask); /* nested handlers would reverse the order of signals */
    (void)sigaction(number, &action, NULL);
}

bool signals_catch(void) {
    if (queue[0] >= 0) {
        close(queue[0]);
        close(queue[1]);
    }
    if (uv_pipe(queue, UV_NONBLOCK_PIPE, UV_NONBLOCK_PIPE) != 0) {
        return false;
    }
    for (int number = 1; number <= LAST_SIGNAL; number++) {
        if (!is_crash(number)) {
            catch_signal(number);
        }
    }
    unblock_all();
    return true;
}

int signals_file(void) {
    return queue[0];
}

bool signals_next(struct received_signal *received) {
    return read(queue[0], received, sizeof *received) == sizeof *received;
}

void signal_raise_default(int number) {
    (void)signal(number, SIG_DFL);
    (void)raise(number);
    catch_signal(number);
}
