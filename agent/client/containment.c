#include "agent/client/containment.h"

#include <stdlib.h>

#ifdef __linux__

#include "cli/memory.h"

#include <dirent.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* Lists the children of this process. The caller frees the list. The kernel knows which they are, so a /proc of another
 * PID namespace can hide a child, but never makes a stranger look like one. */
static pid_t *list_children(size_t *count) {
    pid_t *children = NULL;
    size_t capacity = 0;
    DIR *processes = opendir("/proc");
    *count = 0;
    for (const struct dirent *entry; processes != NULL && (entry = readdir(processes)) != NULL;) {
        pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
        siginfo_t ignored;
        if (process > 0 && waitid(P_PID, (id_t)process, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0) {
            children = memory_for_one_more(children, *count, &capacity, sizeof *children);
            children[(*count)++] = process;
        }
    }
    if (processes != NULL) {
        (void)closedir(processes);
    }
    return children;
}

bool containment_init(struct containment *containment, struct error *error) {
    struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
    if (prctl(PR_SET_CHILD_SUBREAPER, 1) != 0 || timer_create(CLOCK_BOOTTIME, &event, &containment->timer) != 0) {
        return error_set(error, "cannot supervise a command: %s", strerror(errno));
    }
    containment->inherited = list_children(&containment->inherited_count);
    return true;
}

void containment_free(struct containment *containment) {
    (void)timer_delete(containment->timer);
    free(containment->inherited);
}

void containment_set_deadline(const struct containment *containment, uint64_t deadline_us) {
    const struct itimerspec time = {
        .it_value = {.tv_sec = (time_t)(deadline_us / 1000000), .tv_nsec = (long)(deadline_us % 1000000 * 1000)}};
    (void)timer_settime(containment->timer, TIMER_ABSTIME, &time, NULL);
}

static bool is_inherited(const struct containment *containment, pid_t process) {
    for (size_t i = 0; i < containment->inherited_count; i++) {
        if (containment->inherited[i] == process) {
            return true;
        }
    }
    return false;
}

/* The children of each process that dies become children of this one, for the next round. */
void containment_kill_descendants(const struct containment *containment) {
    for (size_t killed = 1; killed > 0;) {
        size_t count;
        pid_t *children = list_children(&count);
        killed = 0;
        for (size_t i = 0; i < count; i++) {
            if (!is_inherited(containment, children[i]) && kill(children[i], SIGKILL) == 0) {
                children[killed++] = children[i];
            }
        }
        for (size_t i = 0; i < killed; i++) {
            (void)waitpid(children[i], NULL, 0);
        }
        free(children);
    }
}

#else

bool containment_init(struct containment *containment, struct error *error) {
    (void)containment;
    return error_set(error, "--leader is only supported on Linux");
}

void containment_free(struct containment *containment) {
    (void)containment;
}

void containment_set_deadline(const struct containment *containment, uint64_t deadline_us) {
    (void)containment, (void)deadline_us;
}

void containment_kill_descendants(const struct containment *containment) {
    (void)containment;
}

#endif
