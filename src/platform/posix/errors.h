/* platform/errors.h on POSIX. */
#ifndef SELKIE_PLATFORM_POSIX_ERRORS_H
#define SELKIE_PLATFORM_POSIX_ERRORS_H

enum { PLATFORM_EDQUOT = -EDQUOT }; /* libuv has no name for it */

static inline int platform_error(int number) {
    return -number;
}

#endif
