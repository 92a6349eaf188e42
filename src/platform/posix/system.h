/* platform/system.h on POSIX. */
#ifndef SELKIE_PLATFORM_POSIX_SYSTEM_H
#define SELKIE_PLATFORM_POSIX_SYSTEM_H

#include <poll.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>

/* glibc defines __attribute__ as nothing for compilers like tcc, but leaves this spelling alone. */
#define PLATFORM_WEAK __attribute((weak))

static inline bool system_random(void *bytes, size_t size) {
    if (getentropy(bytes, size) == 0) {
        return true;
    }
    FILE *file = fopen("/dev/urandom", "rb");
    if (file == NULL) {
        return false;
    }
    (void)setvbuf(file, NULL, _IONBF, 0); /* a buffer would leave more random bytes in memory */
    const bool is_read = fread(bytes, 1, size, file) == size;
    fclose(file);
    return is_read;
}

static inline void system_sleep_ms(int ms) {
    (void)poll(NULL, 0, ms);
}

#endif
