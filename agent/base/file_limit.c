#include "agent/base/file_limit.h"

#include <limits.h>
#include <sys/resource.h>

enum { AMPLE = 65536 };

static rlim_t inherited; /* 0: the limit has not been raised */

/* macOS refuses some values below the hard limit, so lower values are tried too. */
void file_limit_raise(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    for (rlim_t wanted = limit.rlim_max < AMPLE ? limit.rlim_max : AMPLE; wanted > limit.rlim_cur; wanted /= 2) {
        if (setrlimit(RLIMIT_NOFILE, &(struct rlimit){wanted, limit.rlim_max}) == 0) {
            inherited = limit.rlim_cur;
            return;
        }
    }
}

void file_limit_restore(void) {
    struct rlimit limit;
    if (inherited != 0 && getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur > inherited) {
        limit.rlim_cur = inherited;
        (void)setrlimit(RLIMIT_NOFILE, &limit);
    }
}

unsigned file_limit(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur > UINT_MAX) {
        return UINT_MAX;
    }
    return (unsigned)limit.rlim_cur;
}
