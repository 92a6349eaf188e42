#include "agent/base/secret_memory.h"

#include "cli/memory.h"

#include <sodium.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

void secret_memory_protect(void *memory, size_t size) {
    /* With an address inside a page, sodium_mlock succeeds, but does not exclude the memory from dumps. */
    const size_t offset = (uintptr_t)memory % (size_t)sysconf(_SC_PAGESIZE);
    (void)sodium_mlock((char *)memory - offset, offset + size);
}

char *secret_memory_copy(const char *text) {
    const size_t size = strlen(text) + 1;
    char *copy = sodium_init() >= 0 ? sodium_malloc(size) : NULL;
    if (copy == NULL) {
        memory_exhausted();
    }
    return memcpy(copy, text, size);
}
