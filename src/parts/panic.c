/* The default selkie_panic. It is a weak symbol, so that a program can define its own. Weak definitions do not work on
 * Windows, so there this file is a separate object in the static library, which the linker uses only if the program has
 * no definition. */
#define _GNU_SOURCE /* for the platform layer */

#include <stdio.h>
#include <stdlib.h>

#include "platform/system.h"
#include "selkie/basics.h"

PLATFORM_WEAK void selkie_panic(const char *what) {
    fprintf(stderr, "selkie: panic: %s\n", what);
    abort();
}
