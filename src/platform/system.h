/* Random bytes and sleeping. PLATFORM_WEAK lets a program replace a function, where linkers can do that. */
#ifndef SELKIE_PLATFORM_SYSTEM_H
#define SELKIE_PLATFORM_SYSTEM_H

#include <stdbool.h>
#include <stddef.h>

#include "platform/errors.h"

/* Fills at most 256 bytes from the system's secure generator. */
static inline bool system_random(void *bytes, size_t size);

static inline void system_sleep_ms(int ms);

#ifdef _WIN32
#include "platform/windows/system.h"
#else
#include "platform/posix/system.h"
#endif

#endif
