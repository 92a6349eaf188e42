/* The libraries report errors of the system with libuv's codes, also where they do not use libuv. */
#ifndef SELKIE_PLATFORM_ERRORS_H
#define SELKIE_PLATFORM_ERRORS_H

#include <errno.h>

/* Returns the libuv error for a value of errno. */
static inline int platform_error(int number);

#ifdef _WIN32
#include "platform/windows/errors.h"
#else
#include "platform/posix/errors.h"
#endif

#endif
