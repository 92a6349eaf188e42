/* platform/system.h on Windows. */
#ifndef SELKIE_PLATFORM_WINDOWS_SYSTEM_H
#define SELKIE_PLATFORM_WINDOWS_SYSTEM_H

#include <ntsecapi.h>

#define PLATFORM_WEAK

static inline bool system_random(void *bytes, size_t size) {
    return RtlGenRandom(bytes, (ULONG)size);
}

static inline void system_sleep_ms(int ms) {
    Sleep((DWORD)ms);
}

#endif
